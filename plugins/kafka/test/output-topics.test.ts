import { expect, it } from "vitest";
import { mayWrite } from "../src/output-topics.ts";

it.each([
  ["a.b", "a.b", true],
  ["a.b", "a-b", false],
  ["a.b", "a.b2", false],
  ["copy.${metadata:mqb.kafka.topic}", "copy.orders", true],
  ["copy.${metadata:mqb.kafka.topic}", "orders", false],
  ["${payload:topic}", "orders", false],
])("a pattern input treats the output %s as the writer of %s: %s", (output, topic, expected) => {
  expect(mayWrite(output, topic)).toBe(expected);
});
