import { expect, it } from "vitest";
import { routeLines } from "./support.ts";

const dedup = (key: string) => `{deduplication: {store: "memory:", ttl_seconds: 5${key}}}`;
const lines = (endpoint: string, key = "") => routeLines(`input: {${endpoint}, middlewares: [${dedup(key)}]}`);

it("warns about deduplication by IDs that the source regenerates", () => {
  expect(lines("file: {path: in.csv, format: csv}")).toEqual([
    expect.stringMatching(
      /^warning MQB_LINT_UNSTABLE_IDS .*"deduplication" uses the message_id, which "file" regenerates/,
    ),
  ]);
});

it("accepts a key or stable IDs", () => {
  expect(lines("file: {path: in.csv, format: csv}", ', key: "${payload:id}"')).toEqual([]);
  expect(lines("file: {path: in.jsonl}")).toEqual([]);
  expect(lines("memory: {topic: a}")).toEqual([]);
});
