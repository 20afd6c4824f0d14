import { batchOf, Message } from "@mqb/core/plugin";
import expression from "@mqb/expression";
import { expect, test } from "vitest";

const { evaluator, predicate } = expression.services!.expressions!;

function failure(source: string, payload: string, metadata?: Record<string, string>): unknown {
  const message = new Message(payload, metadata && new Map(Object.entries(metadata)));
  return predicate(source).test(batchOf([message])).failed?.[0]?.error;
}

const ROW = '{"amount":"s3cr3t","limit":"100","order":{"total":"n/a"},"count":3}';

test.each([
  ["amount > 100", "amount is a non-numeric string, and > compares it with a number"],
  ["100 <= order.total", "order.total is a non-numeric string, and <= compares it with a number"],
  ["meta.size > 1", "meta.size is a non-numeric string, and > compares it with a number"],
  [
    "amount > limit",
    "amount and limit are strings, and > takes numbers: write number(amount) > number(limit), or d(…) on both sides for times",
  ],
  ["amount > count", "amount is a string, and > takes numbers: write number(amount) > count"],
  ["count < limit", "limit is a string, and < takes numbers: write count < number(limit)"],
  ["amount * 2 > 100", "amount is a string, and * takes numbers: write number(amount) * 2"],
  ["count + limit > 100", "limit is a string, and + takes numbers: write count + number(limit)"],
  ["some(['a'], # > count)", "# is a string, and > takes numbers: write number(#) > count"],
  ["lower(amount) - 1 > 0", "… is a string, and - takes numbers: write number(…) - 1"],
])("%s on strings names the field and suggests a fix", (source, message) => {
  expect(failure(source, ROW, { size: "big" })).toMatchObject({ code: "MQB_EXPRESSION_EVALUATION", message });
});

test("the suggested fix works", () => {
  const row = '{"amount":"250","limit":"100"}';
  expect([...predicate("number(amount) > number(limit)").test(batchOf([new Message(row)])).matched]).toEqual([0]);
});

const NO_MATCH = "extract() found no match, or no such group; give a default, as in (extract(…)[1] ?? '')";

test.each([
  ["active > 1", "> takes two numbers or two dates, but got a bool and a number"],
  [
    "text + extract(text, 'x(.)')[1] == ''",
    `+ takes two numbers or two strings, but got a string and null: ${NO_MATCH}`,
  ],
  [
    "extract(text, 'x') + text == ''",
    `+ takes two numbers or two strings, but got an empty array and a string: ${NO_MATCH}`,
  ],
  [
    "len([2 * no]) > 0",
    "* takes numbers, but got a number and null: no is null or missing; give a default, as in (no ?? …)",
  ],
  ["text in active", expect.stringMatching(/^in takes .*, but got a string and a bool$/)],
  ["not text", "not takes true or false, but got a string"],
  ["-text == 1", "- takes a number, but got a string"],
  ["text and active", "a condition must be true or false, but got a string"],
  ["some([text], #)", "a condition must be true or false, but got a string"],
  ["some(text, true)", "a function over items takes an array or a range of numbers, but got a string"],
  ["active[0:1] == ''", "a slice takes a string or an array, but got a bool"],
  ["1 in [text..2]", "a range takes two numbers or two dates, but got a string and a number"],
  ["text.year() == 1", ".year() takes a date, such as d(…), but got a string"],
])("%s names the types that it takes and got, but no value", (source, message) => {
  const payload = new Message('{"active":true,"text":"s3cr3t","no":null}');
  expect(() => evaluator(source).evaluate(payload)).toThrow(expect.objectContaining({ message }));
});

test("the suggested default replaces a missing match", () => {
  const result = evaluator("'id ' + (extract(text, 'x(.)')[1] ?? '')").evaluate(new Message('{"text":"a"}'));
  expect(Buffer.from(result).toString()).toBe('"id "');
});
