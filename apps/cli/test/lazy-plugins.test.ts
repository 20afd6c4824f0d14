import { beforeEach, describe, expect, it } from "vitest";
import { ROUTE } from "./support/folder.ts";
import { inProcessFolder } from "./support/in-process.ts";

const folder = inProcessFolder();

/** A project with ten plugins that throw when they are imported. */
beforeEach(() => {
  const names = Array.from({ length: 10 }, (_, i) => `mqb-plugin-fake-${i}`);
  folder.write("package.json", JSON.stringify({ dependencies: Object.fromEntries(names.map((name) => [name, "1"])) }));
  for (const [i, name] of names.entries()) {
    const mqb = { apiVersion: 2, endpoints: [`fake_${i}`], middlewares: [`fake_middle_${i}`], schemes: [`fake-${i}`] };
    folder.write(`node_modules/${name}/package.json`, JSON.stringify({ name, main: "index.js", type: "module", mqb }));
    folder.write(`node_modules/${name}/index.js`, 'throw new Error("IMPORTED");');
  }
  folder.write("config.yml", ROUTE);
  folder.write("in.jsonl", "");
});

describe("with ten plugins installed, none is imported by", () => {
  it.each([
    [["--version"]],
    [["--help"]],
    [["help", "copy"]],
    [["plugins", "info", "--help"]],
    [["completion", "bash"]],
    [["completion", "zsh"]],
    [["completion", "fish"]],
    [["plugins", "list"]],
    [["check"]],
    [["explain"]],
    [["doctor"]],
    [["copy", "file:in.jsonl", "null:", "--drain"]],
  ])("mqb %j", async (args) => {
    const { code, stderr } = await folder.mqb(args);
    expect([code, stderr]).toEqual([0, ""]);
  });

  it("except the one that the configuration uses", async () => {
    folder.write("config.yml", ROUTE.replace("file: { path: out.jsonl }", "fake_7: {}"));
    expect(await folder.mqb(["check"])).toMatchObject({ code: 1, stderr: expect.stringContaining("IMPORTED") });
  });
});
