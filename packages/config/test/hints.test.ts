import { describe, expect, it } from "vitest";
import { unitHint } from "../src/fields/explain.ts";
import { checkConfiguration, loadConfiguration, renderProblem } from "../src/index.ts";
import { workspaceRegistry } from "./workspace.ts";

const registry = await workspaceRegistry();

function linesOf(text: string, format: "yaml" | "json" = "yaml"): string[] {
  const loaded = loadConfiguration([{ name: "c", text, format }], {});
  const { problems } = checkConfiguration(loaded, registry, { concurrency: 1, batch_size: 1024 });
  return problems.map((item) => renderProblem(item));
}

const route = (fields: string, more = ""): string => `${more}r: {input: {memory: {topic: in}}, ${fields}}`;

describe("a number with a unit", () => {
  it.each([
    ["30s", "timeout_ms", '"timeout_ms" is in milliseconds: write 30000'],
    ["1.5 m", "timeout_ms", '"timeout_ms" is in milliseconds: write 90000'],
    ["2h", "ttl_seconds", '"ttl_seconds" is in seconds: write 7200'],
    ["1D", "idle_secs", '"idle_secs" is in seconds: write 86400'],
    ["15min", "ttl_seconds", '"ttl_seconds" is in seconds: write 900'],
    ["1h30m", "ttl_seconds", '"ttl_seconds" is in seconds: write 5400'],
    ["250ms", "idle_secs", '"idle_secs" is in seconds: write the number alone'],
    ["64KiB", "max_bytes", '"max_bytes" is in bytes: write 65536'],
    ["1MB", "max_bytes", '"max_bytes" is in bytes: write 1000000'],
    ["5s", "max_bytes", '"max_bytes" is in bytes: write the number alone'],
    ["5s", "batch", "write the number alone"],
    ["many", "timeout_ms", undefined],
    ["5 apples", "timeout_ms", undefined],
  ])("%s in %s", (text, field, hint) => {
    expect(unitHint(text, field)).toBe(hint);
  });

  it("gets a hint for route options too", () => {
    expect(linesOf(route("startup_timeout_ms: 5s"))).toEqual([
      expect.stringMatching(/; "startup_timeout_ms" is in milliseconds: write 5000$/),
    ]);
  });
});

describe("a quote that is not closed", () => {
  it.each([
    ['a: "x"\nb: {c: "in.jsonl}\nd: 1\n', "c:2:8", '"'],
    ["a: 'x'\nb: 'in.jsonl\n", "c:2:4", "'"],
  ])("is reported where it opens: %j", (text, location, quote) => {
    expect(linesOf(text)).toEqual([
      `${location}: not YAML: the quote ${quote} that opens here is never closed; add the closing ${quote}`,
    ]);
  });

  it("is reported in JSON and after a variable", () => {
    expect(linesOf('{"a": "x}', "json")).toEqual([expect.stringMatching(/^c:1:7: not JSON: the quote "/)]);
    expect(linesOf('a: {b: ${B:-c}, d: "x}')).toEqual([expect.stringMatching(/^c:1:20: not YAML: the quote "/)]);
  });
});

describe("a reference to an undefined publisher", () => {
  it("lists the publishers and how to add one", () => {
    const publishers = "publishers: {archive: {memory: {topic: a}}}\n";
    expect(linesOf(route("output: {ref: letters}", publishers))).toEqual([
      expect.stringMatching(/registered names: archive; .*publishers: /),
    ]);
    expect(linesOf(route("output: {ref: letters}", "publishers: {letters: {memory: {topic: a}}}\n"))).toEqual([]);
  });
});

it("reports a mistake in the named endpoint of a short route where it is written", () => {
  const text = "publishers:\n  a: {file: {path: a.jsonl, formt: raw}}\nroutes: {r: {from: in.jsonl, to: {ref: a}}}";
  expect(linesOf(text)).toEqual([expect.stringMatching(/c:2:29 publishers\.a\.file\.formt: .*"format"/)]);
});

describe("required_delivery", () => {
  it("names the required setting only if there is one", () => {
    expect(linesOf(route("required_delivery: at_least_once"))).toEqual([
      expect.stringMatching(/; set enable_nack: true on the source, or remove required_delivery$/),
    ]);
    const followed = "r: {input: {memory: {topic: in, subscribe_mode: true}}, required_delivery: at_least_once}";
    expect(linesOf(followed)).toEqual([expect.stringMatching(/; ask for at_most_once, or remove required_delivery$/)]);
    const nacked = "r: {input: {memory: {topic: in, enable_nack: true}}, required_delivery: at_least_once}";
    expect(linesOf(nacked)).toEqual([]);
  });
});

it("two endpoints in an output suggest fanout", () => {
  expect(linesOf(route("output: {memory: {topic: a}, file: {path: b}}"))).toEqual([
    expect.stringMatching(/; keep one, or list them under fanout$/),
  ]);
});

it("a missing required field is reported next to an unrelated unknown one", () => {
  expect(linesOf(route("output: {file: {zzzzzz: 1}}"))).toEqual([
    expect.stringMatching(/needs the field "path"$/),
    expect.stringMatching(/has no field "zzzzzz"/),
  ]);
});

const lookup = (options: string): string =>
  route(`output: {null: null, middlewares: [{lookup: {into: c, from: {sqlx: {url: "sqlite:a.db", ${options}}}}}]}`);

it.each([
  [lookup('query: "select * from c where id = ${payload:id}"'), "lookup_query"],
  [lookup('table: c, query: "select * from c where id = ${payload:id}"'), "lookup_query"],
  [route("output: {switch: {cases: [{if: a > 1, to: {file: {path: a}}}]}}"), "when: [{ if: "],
  [route("output: {switch: {when: {a: {file: {path: a}}}}}"), "when: [{ if: "],
  [route("output: {path: a, format: csv}"), "inside the endpoint's type"],
  ['r: {input: {sqlx: {url: "postgres://h/d", table: "tag_*"}}, output: {sqlx: {url: "sqlite:a.db"}}}', "tables="],
])("reports only the fix for %s", (text, fix) => {
  expect(linesOf(text)).toEqual([expect.stringContaining(fix)]);
});
