import { expect, it } from "vitest";
import { isStaleTag, offsetTag } from "../src/source/incarnation.ts";

const current = { clusterId: "c", topicId: "new" };

it.each([
  ["this topic", offsetTag(current), false],
  ["a deleted topic", offsetTag({ clusterId: "c", topicId: "old" }), true],
  ["another cluster, from which it was translated", offsetTag({ clusterId: "d", topicId: "old" }), false],
  ["another client", "processed by worker 7", false],
  ["a broker without ids", undefined, false],
])("whether an offset with the tag of %s is stale", (_, tag, isStale) => {
  expect(isStaleTag(tag, current)).toBe(isStale);
});
