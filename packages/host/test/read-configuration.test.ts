import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { readConfiguration } from "../src/configuration/read.ts";
import type { ConfigurationSource } from "../src/context.ts";
import { scratchFolder } from "./support.ts";

let folder: ReturnType<typeof scratchFolder>;
const text = (level: string, file = "x"): string => `log_level: ${level}\nr: {input: {file: {path: ${file}}}}\n`;

beforeAll(() => {
  folder = scratchFolder();
  mkdirSync(join(folder.path, "other"));
  writeFileSync(join(folder.path, "main.yml"), text("main"));
  writeFileSync(join(folder.path, "other/init.yml"), text("init"));
});
afterAll(() => folder.remove());

async function read(source: ConfigurationSource, environment: Record<string, string> = {}) {
  const { configuration, folder: from, name } = await readConfiguration({ source, cwd: folder.path, environment });
  return { level: configuration.settings.logLevel, from, name, sources: configuration.sources.map((one) => one.name) };
}

describe("the source of a configuration", () => {
  it("is the file if it exists", async () => {
    const both = await read({ file: "main.yml", initialFile: "other/init.yml", initialText: text("string") });
    expect(both).toMatchObject({ level: "main", name: "main.yml", from: folder.path, sources: ["main.yml"] });
  });

  it("is the initial file, or else the initial text, if the file does not exist", async () => {
    expect(await read({ file: "gone.yml", initialFile: "other/init.yml", initialText: text("string") })).toMatchObject({
      level: "init",
      name: "other/init.yml",
      from: join(folder.path, "other"),
    });
    expect(await read({ file: "gone.yml", initialText: text("string") })).toMatchObject({
      level: "string",
      name: "--init-config-str",
      from: folder.path,
    });
  });

  it("can be set by variables, which options override", async () => {
    const environment = { CONFIG_FILE: "gone.yml", INIT_CONFIG_FILE: "other/init.yml", INIT_CONFIG_STRING: text("s") };
    expect(await read({}, environment)).toMatchObject({ level: "init" });
    expect(await read({}, { ...environment, INIT_CONFIG_FILE: "" })).toMatchObject({
      level: "s",
      name: "INIT_CONFIG_STRING",
    });
    expect(await read({ file: "main.yml" }, environment)).toMatchObject({ level: "main" });
  });

  it("is overlaid by the text, and then by variables", async () => {
    const source = { file: "main.yml", text: "log_level: over" };
    expect(await read(source, { CONFIG_STRING: "log_level: never" })).toMatchObject({
      level: "over",
      sources: ["main.yml", "--config-str"],
    });
    expect(await read({ file: "main.yml" }, { CONFIG_STRING: "log_level: variable" })).toMatchObject({
      level: "variable",
      sources: ["main.yml", "CONFIG_STRING"],
    });
    expect(await read(source, { MQB__LOG_LEVEL: "last" })).toMatchObject({
      level: "last",
      sources: ["main.yml", "--config-str", "MQB__LOG_LEVEL"],
    });
  });

  it("is reported by name if it is missing and there is no fallback", async () => {
    await expect(read({ file: "gone.yml" })).rejects.toThrow(/gone\.yml: there is no such file/);
    await expect(read({ file: "gone.yml", initialFile: "gone-too.yml" })).rejects.toThrow(/gone-too\.yml/);
    expect(await read({ file: "gone.yml", text: text("text") })).toMatchObject({ level: "text" });
    expect(await read({})).toMatchObject({ level: "info", sources: [] });
  });
});
