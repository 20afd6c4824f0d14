import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Writable } from "node:stream";
import { afterEach, beforeEach, expect, it } from "vitest";
import { main } from "../src/main.ts";
import { scratchFolder } from "./support/cli.ts";

let scratch: ReturnType<typeof scratchFolder>;
beforeEach(() => {
  scratch = scratchFolder();
});
afterEach(() => scratch.remove());

async function answered(
  argv: readonly string[],
  answers: readonly string[],
): Promise<{ code: number; asked: string[]; shown: string }> {
  const asked: string[] = [];
  let shown = "";
  const sink = new Writable({
    write: (chunk, _encoding, done) => {
      shown += String(chunk);
      done();
    },
  });
  const code = await main({
    argv: ["init", ...argv],
    environment: {},
    cwd: scratch.path,
    stop: new AbortController().signal,
    stdout: () => sink,
    stderr: () => sink,
    terminal: true,
    ask: async (question) => {
      asked.push(question);
      return answers[asked.length - 1]!;
    },
  });
  return { code, asked, shown };
}

const FROM = expect.stringContaining("Source");
const TO = expect.stringContaining("Target");
const NAME = expect.stringContaining("[from both ends]");

it("prompts for missing options on a terminal", async () => {
  const { code, asked } = await answered(["--to", "null:"], [" file:in.jsonl ", "orders"]);
  expect(code).toBe(0);
  expect(asked).toEqual([FROM, NAME]);
  expect(readFileSync(join(scratch.path, "config.yml"), "utf8")).toContain('"orders":');
});

it("uses the default for an empty answer, and does not prompt if both endpoints are given", async () => {
  expect((await answered([], ["file:in.jsonl", "null:", ""])).code).toBe(0);
  expect(readFileSync(join(scratch.path, "config.yml"), "utf8")).toMatch(/_to_null_\w{6}":/);
  expect(await answered(["--from", "file:a", "--to", "null:", "--force"], [])).toMatchObject({ code: 0, asked: [] });
});

it.each([
  ["is not a URI", "", /is empty/],
  ["has an unknown scheme", "fiel:in.jsonl", /unknown scheme "fiel:".*did you mean "file:"/s],
  ["has an unknown parameter", "file:in.jsonl?fromat=csv", /"fromat".*did you mean "format"/s],
  ["has an invalid value", "file:in.jsonl?format=xml", /format/],
  ["cannot be an input", "fanout:?to=null:", /can only be an output/],
])("reports an answer that %s and prompts again", async (_, wrong, message) => {
  const { code, asked, shown } = await answered([], [wrong, "file:in.jsonl", "null:", ""]);
  expect(shown).toMatch(message);
  expect([code, asked]).toEqual([0, [FROM, FROM, TO, NAME]]);
});

it("validates the output together with the input", async () => {
  const parts = "file:parts?name_by=source_position";
  const { code, asked, shown } = await answered(["--name", "r"], ["static:?body=x", parts, "null:"]);
  expect(shown).toMatch(/needs a source with a replayable position/);
  expect([code, asked]).toEqual([0, [FROM, TO, TO]]);
});

it("rejects an invalid option before prompting", async () => {
  expect(await answered(["--from", "fiel:a"], ["null:", ""])).toMatchObject({ code: 1, asked: [] });
});

it("does not prompt if the file exists", async () => {
  writeFileSync(join(scratch.path, "config.yml"), "mine");
  expect(await answered([], ["file:in.jsonl", "null:", ""])).toMatchObject({ code: 1, asked: [] });
});

it("writes nothing if every answer is invalid", async () => {
  expect(await answered([], ["", "null:", "x", "file:in.jsonl"])).toMatchObject({ code: 1, asked: [FROM, FROM, FROM] });
  expect(existsSync(join(scratch.path, "config.yml"))).toBe(false);
});
