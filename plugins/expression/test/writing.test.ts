import { Message } from "@mqb/core/plugin";
import { slabBatch } from "@mqb/core/unstable";
import expression from "@mqb/expression";
import { integer, pick, type Random, randomFrom } from "@mqb/testkit";
import { expect, test } from "vitest";
import { writeValue } from "../src/compile/output.ts";
import { Bytes } from "./bytes.ts";
import { bothForms } from "./messages.ts";

const { evaluator } = expression.services!.expressions!;

const VALUES = [
  "null",
  "true",
  "false",
  "0",
  "-0",
  "0.0",
  "7",
  "7.0",
  "-7",
  "7.50",
  "7.5",
  "1e3",
  "1E-7",
  "0.000001",
  "0.0000001",
  "-0.25",
  "123456789012345",
  "1234567890123456",
  "123456789.123456",
  "0.1",
  "0.30000000000000004",
  "12345678901234567890123",
  "1e400",
  '""',
  '"a"',
  '"7.25"',
  '"\\u0061"',
  '"\\n\\""',
  '"ü€😀\u2028"',
  '"\\ud800"',
  "[7.0,{}]",
  '{"b":1,"a":[]}',
];
const ROWS = [
  ...VALUES.map((value) => `{"a":${value},"b":2}`),
  '{"b":"x"}',
  "[1]",
  "{",
  '"a"',
  ' { "b" : 1 , "a" : 2 } ',
];
const SOURCES = [
  "a",
  "b",
  "{ id: a, total: number(a) * 2, who: b }",
  "{ x: { y: a, z: b }, w: 'ü\"' }",
  "{ x: a, x: b }",
  "{}",
  "[a, b]",
  "'t'",
  "{ k: number(a) + number(b), l: a }",
  "a * b",
  "a / 3",
  "{ n: null, t: true, m: meta.k }",
  "$root",
  "number(a) * 0.5",
  "{ 'k\"': a > 1 ? 'more' : 1.5 }",
  "x = a; { y: x }",
];

const batch = bothForms(ROWS)[1]!;

function resultOrError(work: () => string): string {
  try {
    return work();
  } catch (error) {
    return `failed: ${(error as Error).message}`;
  }
}

test.each(SOURCES)("%s has the same result with the writer and the closures", (source) => {
  const one = evaluator(source);
  one.begin!(batch);
  for (const [index, row] of ROWS.entries()) {
    const into = new Bytes();
    into.ascii("before");
    const expected = resultOrError(() => Buffer.from(evaluator(source).evaluate(batch.at(index))).toString());
    const written = resultOrError(() => {
      one.write!(index, into);
      return into.text.slice("before".length);
    });
    expect(written, row).toBe(expected);
  }
});

const KEYS = ["a", "b", "c", "ü", "__proto__", "\\u0061", "\\/", "10", "2"];
const PASSING_SOURCES = [
  "$root",
  "{ whole: $root, part: a, list: [b, 1.50, $root] }",
  "merge([$root, { total: 1.0, a: b }])",
  "merge([{ c: 1, z: a }, $root])",
  "merge([a, null, b, { a: $root }, c])",
  "merge([$root, { a: merge([a, { b: c }]) }])",
  "merge([$root, c == null ? { 'ü': 1 } : c, { b: 1 / b }])",
  "merge([$root, { a: 1, a: 2 }, { [type(a)]: a }])",
  "mergeDeep([$root, { a: { b: [1] }, c: null }, { c: b }])",
  "mergeDeep([a, b, $root])",
  "type(a) == 'object' ? merge([a, $root]) : c",
  "a = 1; merge([$root, { b: a }])",
];

function randomJson(random: Random, depth: number, space: string): string {
  if (depth > 0 && random() < 0.3 * depth) return random() < 0.8 ? pick(random, VALUES) : "null";

  const count = depth === 0 && random() < 0.05 ? 50 : integer(random, 0, 4);
  const items = Array.from({ length: count }, () => randomJson(random, count > 4 ? 4 : depth + 1, space));
  if (depth > 0 && random() < 0.25) return `[${items.join(`,${space}`)}]`;

  const members = items.map((item, at) => `"${at < 4 ? pick(random, KEYS) : `k${at}`}":${space}${item}`);
  return `{${members.join(",")}${space}}`;
}

test.each(PASSING_SOURCES)("%s copies generated payloads as the closures write them", (source) => {
  const random = randomFrom(1);
  const rows = Array.from({ length: 300 }, () => randomJson(random, 0, pick(random, ["", "", " "])));

  for (const [form, rowBatch] of bothForms(rows).entries()) {
    const options = { lenient: form === 1 && !source.includes(";") };
    const [writing, reference] = [evaluator(source, options), evaluator(source, options)];
    writing.begin!(rowBatch);

    for (const [index, row] of rows.entries()) {
      const into = new Bytes();
      const written = resultOrError(() => {
        writing.write!(index, into);
        return into.text;
      });
      expect(written, row).toBe(resultOrError(() => Buffer.from(reference.evaluate(rowBatch.at(index))).toString()));
    }
  }
});

test.each([
  ["merge([$root, { n: 1 }])", '{"n":0, "a":7.50,"b":"x","a":[1e3,"\\u00fc"]}', '{"n":1,"a":[1000,"ü"],"b":"x"}'],
  ["merge([{ b: 0 }, $root])", '{"a":{"x":-0,"y":1.0},"b":2}', '{"b":2,"a":{"x":0,"y":1}}'],
  ["merge([a, b])", '{"a":[1],"b":[2]}', "[1,2]"],
  ["mergeDeep([$root, { a: { y: [2] } }])", '{"a":{"y":[1],"x":0}}', '{"a":{"y":[1,2],"x":0}}'],
  ["merge([$root, { n: 1 }])", '{"n":1e400}', "failed: a number is too large"],
])("%s writes %s as %s", (source, row, expected) => {
  const one = evaluator(source);
  const into = new Bytes();
  one.begin!(bothForms([row])[1]!);

  const written = resultOrError(() => {
    one.write!(0, into);
    return into.text;
  });

  expect(written).toBe(expected);
});

test("a field that is not UTF-8 fails instead of being replaced", () => {
  const bytes = Buffer.from('{"a":"\xff"}', "latin1");
  const broken = slabBatch({ bytes, starts: Uint32Array.of(0), ends: Uint32Array.of(bytes.length) });
  const one = evaluator("{ a: a }");
  one.begin!(broken);
  const into = new Bytes();
  expect(() => one.write!(0, into)).toThrow("not valid UTF-8");
});

test.each([
  ["d + 0.01", "12345678901234567.89", "12345678901234567.9"],
  ["d * 2", "1234567890.123456789012345678", "2469135780.246913578024691356"],
  ["-d / 2", "12345678901234567.89", "-6172839450617283.945"],
  ["d / 3", "1", "0.3333333333333333"],
  ["d / 3 + 1", "1", "1.3333333333333333"],
  ["d / 3", "100000000000000000", "33333333333333333.333333333333"],
  ["d", "1e-400", "failed"],
  ["d", "1.2345678901234567890123e100", "failed"],
])("%s with d = %s is %s", (source, d, expected) => {
  const result = resultOrError(() => Buffer.from(evaluator(source).evaluate(new Message(`{"d":${d}}`))).toString());
  expect(result.split(":")[0]).toBe(expected);
});

test("numbers are written as JavaScript writes them", () => {
  const numbers = [
    0,
    -0,
    1,
    -1,
    0.1,
    -0.1,
    1e-6,
    1e-7,
    1.5e-6,
    123456.789,
    999999999.999999,
    1e9,
    1e15,
    1e21,
    0.1 + 0.2,
    5e-324,
  ];
  for (let i = 0; i < 3000; i++)
    numbers.push((((i * 7919) % 100_003) - 50_000) / 10 ** (i % 9), Math.sin(i) * 10 ** (i % 20));
  for (const number of numbers) {
    const into = new Bytes();
    writeValue(number, into);
    expect(into.text).toBe(String(number));
  }
});
