import { describe, expect, it } from "vitest";
import { CASES, EDIT, nested, PROTOCOL_ERRORS, withValues } from "./cases.ts";
import { expectServing, listen, post, refusal, run } from "./harness.ts";
import { listedLimits } from "./page.ts";

/** Its limits need a server or gigabytes of input, so they are left to the tests of their packages. */
const OTHER_SECTION = "Other systems and formats";
const SQLITE = "sqlite://out.db?table=t";

const limits = listedLimits().filter(({ section }) => section !== OTHER_SECTION);
const maxValues = limits.find(({ name }) => name === "Values of a parsed message")!.value;
const manyKeys = `{${Array.from({ length: maxValues }, (_, index) => `"k${index}":1`).join()}}`;

/** A file with `line` between two small messages. */
function between(line: string): Record<string, string> {
  return { "in.jsonl": `{"id":0,"items":[0]}\n${line}\n{"id":2,"items":[2]}\n` };
}

describe("with a heap of 256 MiB", () => {
  it("has a case for each listed limit, and no other", () => {
    expect(limits.map(({ name }) => name).sort()).toEqual(Object.keys(CASES).sort());
  });

  it.each(limits)("rejects input just past the limit: $name", async ({ name, value }) => {
    const error = await CASES[name]!(value);

    expect(error).toMatch(PROTOCOL_ERRORS[name] ?? new RegExp(`\\b${value}\\b`));
  });

  it("edits a message with as many values as the limit allows", async () => {
    const { code, stderr } = await run(between(withValues(maxValues)), "copy", "in.jsonl", EDIT);

    expect(code, stderr).toBe(0);
  });

  it.for([
    ["too many values", "out.parquet", withValues(maxValues + 1), `${maxValues} values`],
    ["too many values", "null:|transform?expression={a:items}", withValues(2 * maxValues), `${maxValues} values`],
    [
      "too many values",
      "null:|aggregate?key=${payload:items}&into=n&fields.n=count",
      withValues(2 * maxValues),
      `${maxValues} values`,
    ],
    ["too many keys", SQLITE, manyKeys, `${maxValues} values`],
    ["too many keys", "out.csv", manyKeys, `${maxValues} values`],
    ["too many levels", SQLITE, nested(2000), "1024 levels"],
    ["too many levels", "null:|split?path=items", nested(2000), "1024 levels"],
    ["too many levels", "out.json", nested(2000), "1024 levels"],
  ] as const)("rejects only the message with %s for %s", async ([, target, line, limit]) => {
    const error = await refusal(between(line), "copy", "in.jsonl", target);

    expect(error).toContain(limit);
    expect(error).toContain("2 of 3 rows");
    expect(error).not.toMatch(/not (?:a |valid )?JSON/);
  });

  it("keeps serving after messages that it cannot parse", async () => {
    const { port, log } = await listen("http", [{ edit: { set: { seen: 1 } } }]);
    const smallObjects = `{"items":[${'{"a":0,"b":"x"},'.repeat(1_000_000)}{}]}`;

    for (const body of [smallObjects, withValues(30_000_000), nested(513)]) {
      const response = await post(port, body);
      expect(response.status, response.text).toBe(422);
      await expectServing(port);
    }
    expect(log()).toContain(`${maxValues} values`);
  });

  it("reads a log line on which a backtracking engine would never finish", async () => {
    const log = "INFO: started\nCaused by ConnectionPoolTimeoutException while waiting for a connection\nINFO: done\n";
    const source = `in.log?record_start=${encodeURIComponent(String.raw`^(\w+ ?)+: `)}`;

    const { code, stdout, stderr } = await run({ "in.log": log }, "copy", source, "null:");

    expect(code, stderr).toBe(0);
    expect(stdout).toContain("2 rows");
  });
});
