import { compileExpression, compileUnary } from "@mqb/expression";
import { parseJson } from "@mqb/json";
import { expect, test } from "vitest";
import { type EngineResult, isSame, type Query, queryEngine } from "./oracle/client.ts";
import { CONTEXT, generate } from "./oracle/generate.ts";
import { TABLE, UNARY } from "./oracle/table.ts";

const TABLE_CONTEXT = {
  ...{ a: 5, b: 2.5, s: "abc", t: "def", n: null, bo: true, d: "2024-03-15T10:20:30Z" },
  ...{ o: { k: "v", z: 1 }, arr: [1, 2, 3], sa: ["x", "y"], nest: { x: { y: [{ z: 1 }, { z: 2 }] } } },
};

test("every rule matches the ZEN engine", async () => {
  const queries = TABLE.map((source) => ({ source, context: TABLE_CONTEXT }));
  expect(differences(queries, await queryEngine(queries))).toEqual([]);
});

test("6,000 random expressions match the ZEN engine, including errors", async () => {
  const queries = generate(6000, 1).map((source) => ({ source, context: CONTEXT }));
  const responses = await queryEngine(queries);
  expect(differences(queries, responses)).toEqual([]);
  const errors = responses.filter((response) => "error" in response).length;
  expect(errors).toBeGreaterThan(300);
  expect(errors).toBeLessThan(2000);
});

test("unary tests hold for the same values", async () => {
  const values = [5, 1, 7, 101, "a", "abc", null, true];
  const queries = UNARY.flatMap((source) => values.map(($) => ({ source, context: { $ }, unary: true })));
  expect(differences(queries, await queryEngine(queries))).toEqual([]);
});

// A deliberate difference, listed in docs/compatibility.md.
test.each([
  ["string(3 / 2)", "1.5", "1.50"],
  ["`${(1 + 2.5) / 2}`", "1.75", "1.750"],
  ["string(avg([1, 2]))", "1.5", "1.50"],
  ["string(median([1, 2.5]))", "1.75", "1.750"],
])("formats a quotient without trailing zeros: %s", async (source, actual, theirs) => {
  expect(evaluate(source, {})).toEqual({ value: actual });
  expect(await queryEngine([{ source, context: {} }])).toEqual([{ value: theirs }]);
});

// Also listed there.
test.each([
  ['date("2024-03-15 10:20")', { value: 1710498000 }, { error: expect.any(String) }],
  ['duration("-1h")', { value: -3600 }, { error: expect.any(String) }],
  ["d(text)", { error: "text is not a date in ISO 8601 or a Unix time" }, { value: "Invalid date" }],
  ["d(null)", { value: null }, { value: "Invalid date" }],
])("reads more times, and has no placeholder for the others: %s", async (source, actual, theirs) => {
  const context = { text: "x" };
  expect(evaluate(source, context)).toEqual(actual);
  expect(await queryEngine([{ source, context }])).toEqual([theirs]);
});

function differences(queries: readonly Query[], responses: readonly EngineResult[]): object[] {
  return queries.flatMap(({ source, context, unary }, index) => {
    const response = responses[index]!;
    const actual = evaluate(source, context, unary);
    const same =
      "value" in response
        ? "value" in actual && isSame(actual.value, response.value)
        : "error" in actual && "error" in response;
    return same ? [] : [{ source, actual, response }];
  });
}

function evaluate(source: string, context: unknown, unary = false): { value: unknown } | { error: string } {
  try {
    const expression = unary ? compileUnary(source) : compileExpression(source);
    return { value: JSON.parse(expression.evaluate(parseJson(Buffer.from(JSON.stringify(context))))) };
  } catch (error) {
    // An uncoded error is a bug, so it is rethrown.
    if ((error as { code?: string }).code?.startsWith("MQB_EXPRESSION_")) return { error: (error as Error).message };
    throw error;
  }
}
