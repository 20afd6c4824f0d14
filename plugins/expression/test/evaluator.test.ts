import { Message } from "@mqb/core/plugin";
import expression from "@mqb/expression";
import { describe, expect, test } from "vitest";

const { evaluator } = expression.services!.expressions!;
const evaluate = (source: string, payload: string, metadata: Record<string, string> = {}): string =>
  Buffer.from(evaluator(source).evaluate(new Message(payload, new Map(Object.entries(metadata))))).toString();

describe("a computed document", () => {
  test("has the members of an object literal in reverse, as mq-bridge writes them", () => {
    const source = "{ n: null, t: true, s: 'str', arr: [1, 'a', null], o: { k: 1, l: 2 } }";
    expect(evaluate(source, "{}")).toBe('{"o":{"l":2,"k":1},"arr":[1,"a",null],"s":"str","t":true,"n":null}');
  });

  test("uses the first duplicate key", () => {
    expect(evaluate("{ a: 1, a: 2 }", "{}")).toBe('{"a":1}');
  });

  test.each([
    ["x", '{"x":9007199254740993}', "9007199254740993"],
    ["x", '{"x":18446744073709551615}', "18446744073709551615"],
    ["x", '{"x":0.30000000000000004}', "0.30000000000000004"],
    ["x", '{"x":123456789012345678901234567890.5}', "123456789012345678901234567890.5"],
    ["x", '{"x":1.0}', "1"],
    ["x", '{"x":1e21}', "1e+21"],
    ["x", '{"x":-0.0}', "0"],
    ["x", '{"x":1E2}', "100"],
    ["x + 1", '{"x":9007199254740993}', "9007199254740994"],
    ["x * 2", '{"x":9007199254740993}', "18014398509481986"],
    ["0.1 + 0.2", "{}", "0.3"],
    ["x / 3", '{"x":7}', "2.3333333333333335"],
    ["1 / 3 * 3", "{}", "1.0"],
    ["x - 0.9", '{"x":1}', "0.1"],
    ["1.1 * 1.1", "{}", "1.21"],
    ["1 ^ 500", "{}", "1"],
    ["(-1) ^ 501", "{}", "-1"],
    ["0.1 ^ 500", "{}", "0"],
    ["0 ^ 500", "{}", "0"],
    ["123456789.123456789 + 0.000000001", "{}", "123456789.12345679"],
    ["x / 0", '{"x":1}', "null"],
    ["x % 0", '{"x":1}', "null"],
    ["-7 % 2", "{}", "-1"],
    ["7922816251426433759354395033 + 1", "{}", "7922816251426433759354395034"],
  ])("%s over %s is %s", (source, payload, expected) => expect(evaluate(source, payload)).toBe(expected));

  test("reads metadata, whole and by key", () => {
    const metadata = { kind: "order", cnt: "5", "a.b": "dot" };
    expect(
      evaluate('{ mid: meta.kind, miss: meta.nope, num: number(meta.cnt) >= 4, dotted: meta["a.b"] }', "{}", metadata),
    ).toBe('{"dotted":"dot","num":true,"miss":null,"mid":"order"}');
    expect(evaluate("meta", "{}", metadata)).toBe(JSON.stringify(metadata));
  });

  test.each([
    ["n + 1", '{"n":"text"}', "number(n) + 1"],
    ["n + 1", '{"n":null}', "n is null or missing"],
    ["x ^ 2", '{"x":1e15}', "power"],
    ["10 ^ 28 * 10", "{}", "too large"],
    ["x + 1", '{"x":1e300}', "too large"],
    ["sum([])", "{}", undefined],
    ["avg([])", "{}", "empty"],
  ])("%s over %s fails, if it does, with a coded error", (source, payload, reason) => {
    if (reason === undefined) expect(evaluate(source, payload)).toBe("0");
    else {
      expect(() => evaluate(source, payload)).toThrow(
        expect.objectContaining({
          code: "MQB_EXPRESSION_EVALUATION",
          kind: "permanent",
          message: expect.stringContaining(reason),
        }),
      );
    }
  });

  test("keeps a key called __proto__ an ordinary key", () => {
    expect(evaluate('{ ["__proto__"]: 1, b: $root }', '{"__proto__":{"x":1}}')).toBe(
      '{"b":{"__proto__":{"x":1}},"__proto__":1}',
    );
  });
});

describe("hostile input", () => {
  test("a pattern with nested repetition takes linear time", () => {
    const text = `${"a".repeat(50_000)}!`;
    expect(evaluate('matches(name, "^(a+)+$")', JSON.stringify({ name: text }))).toBe("false");
  });

  test("stops a huge range at the step limit before allocating it", () => {
    expect(() => evaluate("count([1..1000000000], # > 1)", "{}")).toThrow(
      expect.objectContaining({ code: "MQB_EXPRESSION_STEP_LIMIT" }),
    );
  });

  test("loops within loops share one budget", () => {
    const list = JSON.stringify({ l: Array.from({ length: 2000 }, (_, index) => index) });
    expect(() => evaluate("count(l, some(l, # < 0))", list)).toThrow(
      expect.objectContaining({ code: "MQB_EXPRESSION_STEP_LIMIT" }),
    );
  });

  test("copies a million-digit number but does not compute with it", () => {
    const digits = "9".repeat(1_000_000);
    expect(() => evaluate("x + 1", `{"x":${digits}}`)).toThrow(
      expect.objectContaining({ code: "MQB_EXPRESSION_EVALUATION" }),
    );
  });

  test.each([
    ["a date", "d(x)", `2024-01-01${" ".repeat(5_000_000)}x`],
    ["a date as seconds", "date(x)", `2024-01-01${" ".repeat(5_000_000)}x`],
    ["a time of day", "time(x)", `10:20${" ".repeat(5_000_000)}x`],
    ["a duration", "duration(x)", "1d ".repeat(2_000_000)],
    ["a number", "number(x)", `${"1".repeat(5_000_000)}x`],
    ["a number with underscores", "isNumeric(x)", `1${"_".repeat(5_000_000)}x`],
    ["a compared text", "x > 100", `${"1".repeat(5_000_000)}x`],
    ["a string of spaces", 'trim(x) == ""', " ".repeat(5_000_000)],
  ])("handles %s of millions of characters in linear time", (_, source, text) => {
    let ended = false;
    try {
      evaluate(source, JSON.stringify({ x: text }));
      ended = true;
    } catch (error) {
      ended = (error as { code?: string }).code === "MQB_EXPRESSION_EVALUATION";
    }
    // A quadratic implementation would exceed the test timeout.
    expect(ended).toBe(true);
  });

  test.each([
    ["some(a, # in b)", 4000],
    ["count(a, contains(b, #))", 4000],
    ["fuzzyMatch(t, t[0])", 0],
  ])("%s over long lists shares the budget", (source, length) => {
    const list = Array.from({ length }, (_, index) => index);
    const texts = Array.from({ length: 100 }, () => "x".repeat(1000));
    const payload = JSON.stringify({ a: list, b: list.map((one) => -1 - one), t: texts });
    expect(() => evaluate(source, payload)).toThrow(expect.objectContaining({ code: "MQB_EXPRESSION_STEP_LIMIT" }));
  });

  test("an error never holds a value of the message", () => {
    expect(() => evaluate("len(x)", '{"x":{"password":"hunter2"}}')).toThrow(
      expect.objectContaining({ message: expect.not.stringContaining("hunter2") }),
    );
  });
});
