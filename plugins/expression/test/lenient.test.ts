import { batchOf, Message } from "@mqb/core/plugin";
import expression from "@mqb/expression";
import { expect, test } from "vitest";

const { evaluator, predicate, computation, renameMetadata } = expression.services!.expressions!;
const OPTIONS = { lenient: true, isField: true };

const ROWS = batchOf([
  new Message('{"id":"1","n":"5","m":2,"name":"Ada","day":"2024-01-05","Unit Price":"9.5","zip":"007"}', {
    "trace-id": "a",
    "mqb.src.mqtt_topic": "x/1",
  }),
  new Message('{"id":2,"n":null,"m":3,"name":null,"day":"2024-03-01T10:00:00+02:00","metadata":{"kind":"own"}}', {
    kind: "header",
  }),
  new Message('{"id":"3","n":"200","m":1,"name":"a.b","day":"2023-12-31","zip":"7","topic":"own"}', { kind: "header" }),
]);

test.each<[string, number[]]>([
  ["id = 2", [1]],
  ["id == '2'", [1]],
  ["id <> 2 AND id !== 3", [0]],
  ["id IN (1, 2)", [0, 1]],
  ["id NOT IN ('2')", [0, 2]],
  ["id in (1..3)", [1]],
  ["NOT id = 1", [1, 2]],
  ["zip = '7'", [2]],
  ["n > m", [0, 2]],
  ["n + n BETWEEN 9 AND 11 and m = 2", [0]],
  ["n NOT BETWEEN 1 AND 10", [2]],
  ["n > 100 OR m > 2", [1, 2]],
  ["n <> 5", [1, 2]],
  ["name IS NULL", [1]],
  ["has(zip) and rand() <= 1", [0, 2]],
  ["COALESCE(n, m) = 3", [1]],
  ["name is not null", [0, 2]],
  ["name LIKE 'A_a'", [0]],
  ["name ILIKE 'a%'", [0, 2]],
  ["name LIKE '%.%'", [2]],
  ["name NOT LIKE 'A%'", [2]],
  ["name contains 'd'", [0]],
  ["LOWER(.name).startsWith('ad')", [0]],
  ["'1704153600000' >= '2024-01-02T00:00:00Z' and 1704153600 < '2024-01-02 00:00:01'", [0, 1, 2]],
  ["day > 1704153600000000000 and day < '1709280000000'", [0]],
  ["day >= '2024-01-01' and day < '2024-03-01 09:00:00'", [0, 1]],
  ['"Unit Price" > 9 and `Unit Price` < 10', [0]],
  ["headers.trace-id = 'a'", [0]],
  ["metadata.kind = 'own'", [1]],
  ["meta.kind = 'header'", [1, 2]],
  ["meta.mqb.src.mqtt_topic = 'x/1'", [0]],
  ["topic = 'own'", [2]],
])("%s", (source, matched) => {
  const result = predicate(source, OPTIONS).test(ROWS);
  expect([[...result.matched], result.failed]).toEqual([matched, undefined]);
});

test.each(["on", "on == true", "false != on", "bool(on)", "not (not on)", "on and true", "(on ? 1 : 0) == 1"])(
  "%s reads the booleans of any source",
  (source) => {
    const values = [true, "true", 1, "1", "t", "\u0001", false, "FALSE", 0, "0", "f", "\u0000"];
    const result = predicate(source, OPTIONS).test(batchOf(values.map((on) => new Message(JSON.stringify({ on })))));
    expect([[...result.matched], result.failed]).toEqual([[0, 1, 2, 3, 4, 5], undefined]);
  },
);

test("a boolean and a BIT(1) equal 1 or 0", () => {
  const batch = batchOf([true, "\u0001", false, "\u0000"].map((on) => new Message(JSON.stringify({ on }))));
  expect(["on == 1", "on != 0"].map((source) => [...predicate(source, OPTIONS).test(batch).matched])).toEqual([
    [0, 1],
    [0, 1],
  ]);
});

test("reads only metadata of a payload that is not JSON", () => {
  const batch = batchOf([new Message("open", { topic: "door" })]);
  expect([...predicate("headers.topic = 'door'", OPTIONS).test(batch).matched]).toEqual([0]);
  expect(predicate("headers.topic = 'door' and a = 1", OPTIONS).test(batch).failed).toHaveLength(1);
});

const compute = (source: string): unknown => {
  const row = new Message('{"a":"12","b":"05","word":"x","none":null}');
  return JSON.parse(Buffer.from(evaluator(source, OPTIONS).evaluate(row)).toString());
};

test.each<[string, unknown]>([
  ["a + b", 17],
  ["'0' + a", "012"],
  ["a + '' + b", "1205"],
  ["string(a) + b", "1205"],
  ["a * none", null],
])("computes %s", (source, value) => {
  expect(compute(source)).toBe(value);
});

test("a null that has a default does not hide an error", () => {
  expect(() => compute("number(word) * coalesce(none, 1)")).toThrow();
});

test.each<[string, number[]]>([
  ["m = 2", [0]],
  ["m = 2 or m = 3", [0, 1]],
  ["m <> 2 AND name IS NOT NULL", [2]],
  ["NOT (m == 2)", [1, 2]],
  ["m IN (1, 2) AND LOWER(name) LIKE 'a_a'", [0]],
  ["m BETWEEN 2 AND 3", [0, 1]],
  ["limit = 2; m > limit", [1]],
  // Valid in mq-bridge, where it compares two strings.
  ['"name" == "Ada"', []],
])("parses %s without lenient", (source, matched) => {
  expect([...predicate(source).test(ROWS).matched]).toEqual(matched);
});

test.each([true, false])("a document keeps its assignments and its errors with lenient: %s", (lenient) => {
  const evaluate = (source: string) => Buffer.from(evaluator(source, { lenient }).evaluate(ROWS.at(1))).toString();

  expect(evaluate("total = m * 2")).toBe('{"total":6}');
  expect(evaluate("{ last: m = 3 AND n IS NULL }")).toBe('{"last":true}');
  expect(() => evaluate("{ total: m * n }")).toThrow();
  expect(computation("id IN (1, 2)", [], { lenient }).compute(ROWS, 0, [])).toBe(lenient);
});

test.each([
  ["meta.topic = 'meta.topic' OR a.meta.topic", `meta["K"] = 'meta.topic' OR a.meta.topic`],
  ["meta [ 'topic' ] + meta.mqtt.topic + meta.topic.x", 'meta ["K"] + meta["K"] + meta.topic.x'],
  ["`${meta.topic}/${headers.topic}`", '`${meta["K"]}/${headers.topic}`'],
  ["meta.topic BETWEEN 1 AND meta.topic.len()", 'meta["K"] BETWEEN 1 AND meta["K"].len()'],
  ["meta.topic[0:2] + meta.topic-id", 'meta["K"][0:2] + meta.topic-id'],
])("renames the metadata in %s", (source, renamed) => {
  expect(renameMetadata(source, (key) => (/^(?:mqtt\.)?topic$/.test(key) ? "K" : undefined))).toBe(renamed);
});

test("a standard predicate keeps its types", () => {
  expect([...predicate("id in [1, 2] or metadata.kind == 'header'").test(ROWS).matched]).toEqual([1]);
});

test("lists what it reads, and which of that may be absent", () => {
  const { references } = predicate("order.state == 'new' and note != null and (n ?? 0) > 1 and meta.kind == 'a'");
  expect(references).toEqual([
    { name: "order.state", paths: [["order", "state"]], isOptional: false },
    { name: "note", paths: [["note"]], isOptional: true },
    { name: "n", paths: [["n"]], isOptional: true, isNumeric: true },
    { name: "meta.kind", paths: [], key: "kind", isOptional: false },
  ]);
});
