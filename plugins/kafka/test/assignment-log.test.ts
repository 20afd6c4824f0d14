import { expect, it } from "vitest";
import { describeAssignment } from "../src/source/assignment-log.ts";

it.each<[Record<string, number[]>, string]>([
  [{}, "no partitions"],
  [{ orders: [2] }, "partition 2 of orders"],
  [{ orders: [10, 1, 0, 2, 5, 9] }, "partitions 0-2, 5, 9-10 of orders"],
  [{ refunds: [1], orders: [0, 1] }, "partitions 0-1 of orders and partition 1 of refunds"],
])("describes the assignment %j", (topics, expected) => {
  const partitions = Object.entries(topics).flatMap(([topic, numbers]) => numbers.map((number) => ({ topic, number })));

  expect(describeAssignment(partitions)).toBe(expected);
});
