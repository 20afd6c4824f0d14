import { expect, it } from "vitest";
import { isRandomUuid } from "../src/source/cursor-order.ts";

it.each([
  ["version 4", "ffe3c1d2-5b1a-4c7e-9d20-0123456789ab", true],
  ["version 4 without dashes", "3fe3c1d25b1a4c7e9d200123456789ab", true],
  ["version 1", "c232ab00-9414-11ec-b3c8-9f6bdeced846", true],
  ["version 6", "1ec9414c-232a-6b00-b3c8-9f6bdeced846", false],
  ["version 7", "019b76da-a800-7000-8000-000000000000", false],
  ["a ULID", "019b76da-a800-4f31-92c4-5d0e11aa7b03", false],
  ["Laravel's ordered UUID", "9b7e1c52-3f0a-4d6b-8a51-7c2e9f04b1d3", false],
  ["a counter", "00000000-0000-0000-0000-000000000005", false],
  ["other text", "order-17", false],
])("isRandomUuid recognizes %s", (_, value, expected) => {
  expect(isRandomUuid(value, Date.UTC(2026, 5))).toBe(expected);
});
