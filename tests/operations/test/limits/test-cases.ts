import { expect, it } from "vitest";
import type { Cases } from "./harness.ts";
import { listedLimits } from "./page.ts";

/** These errors name their limit by a code of the protocol or in a larger unit, instead of by its number. */
const OTHER_WORDINGS: Readonly<Record<string, string>> = {
  "Header of a CSV file": "first MiB",
  "HTTP request headers": "Request Header Fields Too Large",
  "WebSocket message": "closed with 1009",
  "Request to the admin API": "exceeds 2 MiB",
};

/** Defines a test for each case, with the number that the page lists. */
export function testCases(cases: Cases): void {
  const limits = listedLimits().filter(({ name }) => name in cases);

  it.each(limits)("rejects input just past the limit: $name", async ({ name, value }) => {
    const error = await cases[name]!(value);

    expect(error).toMatch(OTHER_WORDINGS[name] ?? new RegExp(`\\b${value}\\b`));
  });
}
