import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { loadEnvFile } from "../src/env-file.ts";
import { inProcessFolder } from "./support/in-process.ts";

const folder = inProcessFolder();
const file = (name: string): string => join(folder.path, name);

/** The ways in which Windows programs save text that is not UTF-8. */
const OTHER_ENCODINGS: [string, (text: string) => Buffer][] = [
  ["Windows-1252", (text) => Buffer.from(text, "latin1")],
  ["UTF-16", (text) => Buffer.from(`\uFEFF${text}`, "utf16le")],
  ["UTF-16 of only ASCII, without a byte-order mark", (text) => Buffer.from(text.replaceAll("ö", "o"), "utf16le")],
];

describe(".env", () => {
  async function load(content: string | Buffer, environment: NodeJS.ProcessEnv = {}): Promise<NodeJS.ProcessEnv> {
    writeFileSync(file(".env"), content);
    await loadEnvFile(file(".env"), environment);
    return environment;
  }

  it("may have a byte-order mark, CRLF, quotes, comments and export", async () => {
    const lines = ["\uFEFFCITY=Köln", "# a comment", "export A=1 # one", "B='x # $y'", 'C="first', 'second"', "D=", ""];
    expect(await load(lines.join("\r\n"))).toEqual({ CITY: "Köln", A: "1", B: "x # $y", C: "first\nsecond", D: "" });
  });

  it("does not override a variable, even an empty one", async () => {
    expect(await load("A=1\nB=2\nC=3\n", { A: "set", B: "" })).toEqual({ A: "set", B: "", C: "3" });
  });

  it.each(OTHER_ENCODINGS)("is rejected in %s", async (_, save) => {
    await expect(load(save("CITY=Köln\n"))).rejects.toThrow(/\.env: it is not UTF-8 text; save it as UTF-8$/);
  });

  it("is ignored if it is absent or a folder", async () => {
    const environment = {};
    await loadEnvFile(file(".env"), environment);
    mkdirSync(file(".env"));
    await loadEnvFile(file(".env"), environment);
    expect(environment).toEqual({});
  });
});

describe.each([
  [
    "the configuration",
    "c.yaml",
    "from: in.jsonl\nsteps: [{ filter: city == 'Köln' }]\nto: out.jsonl\n",
    ["run", "-c", "c.yaml", "--drain", "--no-metrics"],
  ],
  ["a secret", "city.txt", "Köln\r\n", ["copy", "in.jsonl", "out.jsonl|edit?set.city=${file:city.txt}"]],
  [
    "a schema",
    "s.json",
    '{"properties":{"city":{"enum":["Köln"]}}}',
    ["copy", "in.jsonl", "out.jsonl|transform?schema_file=s.json"],
  ],
])("%s", (_, name, text, args) => {
  const ROW = '{"city":"Köln"}\n';
  function run(content: string | Buffer) {
    folder.write("in.jsonl", ROW);
    writeFileSync(file(name), content);
    return folder.mqb(args);
  }

  it("may have a byte-order mark", async () => {
    const { code, stderr } = await run(`\uFEFF${text}`);
    expect(code, stderr).toBe(0);
    expect(readFileSync(file("out.jsonl"), "utf8")).toBe(ROW);
  });

  it.each(OTHER_ENCODINGS)("is rejected in %s", async (_, save) => {
    const { code, stderr } = await run(save(text));
    expect(code).toBe(1);
    expect(stderr).toMatch(new RegExp(`${name}.*is not UTF-8 text; save it as UTF-8`));
  });
});
