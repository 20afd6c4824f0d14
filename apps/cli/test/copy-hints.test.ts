import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, describe, expect, it } from "vitest";
import { inProcessFolder } from "./support/in-process.ts";

const folder = inProcessFolder();
const ROW = '{"id":1,"price":2,"note":"x"}\n';
const read = (name: string): string => readFileSync(join(folder.path, name), "utf8");
const write = (name: string, text: string): void => writeFileSync(join(folder.path, name), text);
const copy = (...args: string[]) => folder.mqb(["copy", ...args]);

beforeEach(() => write("in.jsonl", ROW));

describe("the URI in a hint works", () => {
  it("for metadata that no message has", async () => {
    const { code, stderr } = await copy("in.jsonl", "out.jsonl|edit?set.file=${metadata:filepath}");
    expect(code).toBe(1);
    await copy("in.jsonl", `out.jsonl|edit?set.file=\${metadata:${/did you mean "(.+)"/.exec(stderr)![1]}}`);
    expect(JSON.parse(read("out.jsonl"))).toMatchObject({ file: "in.jsonl" });
  });

  it("for literal braces", async () => {
    await copy("in.jsonl", "row-%7Bid%7D.jsonl");
    expect(read("row-{id}.jsonl")).toBe(ROW);
  });
});

it("rejects an unknown option of a middleware while other plugins are not loaded", async () => {
  const { code, stderr } = await copy("in.jsonl", "out.jsonl|retry?max_tries=2");
  expect([code, stderr]).toEqual([1, expect.stringMatching(/"max_tries" of "retry".*max_attempts/s)]);
});

it("rejects an option of the other side", async () => {
  const { code, stderr } = await copy("in.jsonl", "out.jsonl?read_from_tail=true");
  expect([code, stderr]).toEqual([1, expect.stringMatching(/"read_from_tail".*only on a source.*mqb describe file/)]);
});

it("leads from an unknown flag to the options of endpoints", async () => {
  const { code, stderr } = await copy("in.jsonl", "out.db", "--table", "orders");
  expect([code, stderr]).toEqual([2, expect.stringContaining("mqb describe NAME")]);
});

it("exits with 3 if a plugin is missing, and with 1 for a misspelled one", async () => {
  const targets = ["kafka://h/t", "null:|otel", "kafak://h/t"];
  const results = await Promise.all(targets.map((target) => copy("in.jsonl", target)));
  expect(results.map(({ code }) => code)).toEqual([3, 3, 1]);
});

it("prints plain lines, and the cause of a dropped row once", async () => {
  write("in.jsonl", `${ROW}oops\n`);
  const { code, stderr } = await copy("in.jsonl", "out.jsonl|edit?remove=note");
  expect(code).toBe(1);
  expect(stderr).toMatch(/^error: dropped record 2 of in\.jsonl: .*\nerror\[/);
  expect(stderr.match(/requires a valid JSON payload/g)).toHaveLength(1);
});
