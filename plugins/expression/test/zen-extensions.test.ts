import { batchOf, Message } from "@mqb/core/plugin";
import expression, { compileExpression, compileUnary } from "@mqb/expression";
import { parseJson } from "@mqb/json";
import { expect, test } from "vitest";

const { evaluator, predicate } = expression.services!.expressions!;
const json = (text: string) => parseJson(Buffer.from(text));
const evaluate = (source: string): unknown =>
  JSON.parse(compileExpression(source).evaluate(json('{"xs":[{"n":1},{"n":2}],"o":{"k":"v"}}')));

// Results of ZEN 0.54.0. The engine that the oracle test runs is older.
test.each<[string, unknown]>([
  ["merge([{a:1,b:{x:1}},{b:{y:2},c:3}])", { a: 1, b: { y: 2 }, c: 3 }],
  ["merge([[1,2],[3,[4]]])", [1, 2, 3, [4]]],
  ["merge([])", {}],
  ["merge([{a:1},{a:null}])", { a: null }],
  ["mergeDeep([{a:{x:1,l:[1]}},{a:{y:2,l:[2]}}])", { a: { l: [1, 2], x: 1, y: 2 } }],
  ["mergeDeep([{a:{x:1}},{a:null}])", { a: null }],
  ["mergeDeep([{a:1},{a:{x:1}}])", { a: { x: 1 } }],
  ["mergeDeep([])", {}],
  ["mergeDeep([null,{a:1}])", { a: 1 }],
  ["flatten([[1,[2]],3,null])", [1, [2], 3, null]],
  ["map(xs as x, x.n)", [1, 2]],
  [
    "map(xs as x, map([1,2] as y, x.n*y + #))",
    [
      [2, 4],
      [3, 6],
    ],
  ],
  ["filter(xs as x, #.n>1)", [{ n: 2 }]],
  ["map(xs as a, a.n)", [1, 2]],
  ["map(xs as x, x.n)[0] + (x ?? 7)", 8],
  ["a.b = 1", { a: { b: 1 } }],
  ["a.b = 1; a.c = 2", { a: { b: 1, c: 2 } }],
  ["a.b = 1; a", { b: 1 }],
  ["o.z = 1; o", { k: "v", z: 1 }],
  ["o.z = 1", { o: { z: 1 } }],
  ["o.z = 1; o.k", "v"],
  ["x = {p:1}; x.q = 2", { x: { p: 1, q: 2 } }],
  ["x=1; x.y=2", { x: 1 }],
  ["x = 1; $root", { o: { k: "v" }, x: 1, xs: [{ n: 1 }, { n: 2 }] }],
  ["x=1; y=x+1;", { x: 1, y: 2 }],
  ["d('2024-03-05T07:08:09.123456Z').timestamp()", 1709622489123],
  ["d('2024-03-05T07:08:09.123456Z')", "2024-03-05T07:08:09Z"],
  ["d('2024-03-05T07:08:09.123456Z').tz('UTC')", "2024-03-05T07:08:09Z"],
  ["d('2024-03-05T07:08:09.123456Z').tz('Europe/London')", "2024-03-05T07:08:09Z"],
  ["d('2024-03-05T07:08:09.123456Z').tz('UTC').format()", "2024-03-05 07:08:09.123456 UTC"],
  ["d(1700000000123).format('%.f')", ".123"],
  ["date('2024-03-05T07:08:09.9Z')", 1709622489],
  ["d('2024-03-05T07:08:09.9Z').diff('2024-03-05T07:08:09.1Z')", 800],
  ["d('2024-03-05T07:08:09.9Z').endOf('day').format('%T%.f')", "23:59:59.999999999"],
  ["d('2024-03-05T07:08:09.9Z').startOf('second').format('%T%.f')", "07:08:09"],
  ["d('2024-03-05T07:08:09.9Z').set('second',1).format('%T%.f')", "07:08:01.900"],
  ["d('2024').isValid()", false],
  ["d('2024-03').isValid()", false],
  ["d('2024-03-05T07:08:09.123456Z').format('%f|%.f|%3f|%.3f|%6f|%9f')", "123456000|.123456|123|.123|123456|123456000"],
  [
    "d('2024-03-05T07:08:09.123456Z').format('%-d|%_m|%0e|%:z|%D|%R|%h|%k|%l|%P|%C|%G|%g|%w|%U|%W|%r|%c|%+|%v')",
    "5| 3|05|+00:00|03/05/24|07:08|Mar| 7| 7|am|20|2024|24|2|09|10|07:08:09 AM|Tue Mar  5 07:08:09 2024|2024-03-05T07:08:09.123456+00:00| 5-Mar-2024",
  ],
])("%s", (source, expected) => {
  expect(evaluate(source)).toEqual(expected);
});

test.each(["merge([{a:1},[1]])", "merge([1])", "mergeDeep([[1]])", "flatten(1)", "xs[0].n = 5", "len(xs as x)"])(
  "%s is an error",
  (source) => {
    expect(() => evaluate(source)).toThrow(
      expect.objectContaining({ code: expect.stringMatching(/^MQB_EXPRESSION_/) }),
    );
  },
);

test.each([
  ["> 5 and < 7", [6]],
  ["> 5 and < 7, 1", [1, 6]],
  ["[1..3] or > 6", [1, 7]],
  ["< 2 and > 5 or 7", [7]],
])("the unary test %s holds for %j", (source, values) => {
  expect([1, 6, 7].filter((value) => compileUnary(source).evaluate(json(`{"$":${value}}`)) === "true")).toEqual(values);
});

test("a zone name is the current time in that zone", () => {
  expect(evaluate("[d('Asia/Tokyo').format('%z'), d('Asia/Tokyo').year() > 2024, d('Asia/Nope').isValid()]")).toEqual([
    "+0900",
    true,
    false,
  ]);
});

test.each(["merge([$root, {z: 1}])", "z = 1; $root"])("%s keeps the order and digits of other fields", (source) => {
  const fields = '"b":12345678901234567890123456789012,"a":0.1234567890123456789';
  expect(Buffer.from(evaluator(source).evaluate(new Message(`{${fields}}`))).toString()).toBe(`{${fields},"z":1}`);
});

test.each([
  ["paid == true", [0, 1, 2]],
  ["false == paid", [3]],
  ["paid != true", [3, 4, 5]],
])("%s reads strings as booleans", (source, matches) => {
  const batch = batchOf(
    [true, "true", "TRUE", "false", "yes", null].map((paid) => new Message(JSON.stringify({ paid }))),
  );
  expect([...predicate(source).test(batch).matched]).toEqual(matches);
});

// Results of mq-bridge 1.2.0. The older engine reads a UTC time as local time, and cannot convert a date.
test.each([
  ['d("2024-03-15T10:20:30Z", "Europe/Berlin")', "2024-03-15T11:20:30+01:00"],
  ['d("2024-03-15T10:20:30+00:00", "Asia/Tokyo")', "2024-03-15T19:20:30+09:00"],
  ['string(d("2024-03-15"))', "2024-03-15T00:00:00Z"],
  ['`at ${d("2024-03-15T10:20:30+02:00")}`', "at 2024-03-15T08:20:30Z"],
])("%s is %s", (source, expected) => {
  expect(evaluate(source)).toBe(expected);
});
