import { createBridge, createRegistry } from "@mqb/core";
import standard from "@mqb/standard";
import { CollectingPublisher, fakePlugin } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import plugin from "../src/index.ts";

const silent = { silent: { publisher: new CollectingPublisher(), output: { replies: false } } };
const bridge = createBridge({ registry: createRegistry([standard, plugin, fakePlugin(silent)]) });
const from = { static: "x" };

function problemsIn(lookup: unknown) {
  return bridge.check("r", { input: { memory: { topic: "a" }, middlewares: [{ lookup }] } }).problems;
}

function problemsOf(lookup: unknown): string[] {
  return problemsIn(lookup).map(({ level, path, code }) => `${level} ${path.slice(3).join(".")} ${code}`);
}

describe("the check of a lookup", () => {
  it.each<[lookup: unknown, expected: string, reason?: string]>([
    [{}, "error lookup MQB_INVALID_CONFIG", "lookup.from or lookup.entries is missing"],
    [{ into: "x" }, "error lookup MQB_INVALID_CONFIG", "lookup.from or lookup.entries is missing"],
    [{ from: null, into: "x" }, "error lookup MQB_INVALID_CONFIG", "lookup.from or lookup.entries is missing"],
    [{ from }, "error lookup.into MQB_INVALID_CONFIG", "lookup.into is missing"],
    [{ from, into: "" }, "error lookup.into MQB_INVALID_CONFIG", "lookup.into is empty"],
    [{ entries: [{ from, into: "" }] }, "error lookup.entries.0.into MQB_INVALID_CONFIG", "lookup.into is empty"],
    [{ from, into: "a..b" }, "error lookup.into MQB_INVALID_CONFIG", "a result cannot be written"],
    [{ from, into: "a[0]" }, "error lookup.into MQB_INVALID_CONFIG", "a result cannot be written"],
    [
      { from, into: "$", entries: [{ from, into: "x" }] },
      "error lookup.into MQB_INVALID_CONFIG",
      "must be the only lookup",
    ],
    [
      {
        entries: [
          { from, into: "x" },
          { from, into: "$" },
        ],
      },
      "error lookup.entries.1.into MQB_INVALID_CONFIG",
      "must be the only lookup",
    ],
    [
      {
        entries: [
          { from, into: "a" },
          { from, into: "a.b" },
        ],
      },
      "error lookup.entries.1.into MQB_INVALID_CONFIG",
      "are the same field",
    ],
    [
      { from, into: "a.b", entries: [{ from, into: "$.a.b" }] },
      "error lookup.entries.0.into MQB_INVALID_CONFIG",
      "are the same field",
    ],
    [{ entries: [{ from, into: "a" }], into: "b" }, "error lookup.into MQB_INVALID_CONFIG", "applies to lookup.from"],
    [
      { entries: [{ from, into: "a" }], cache: { key: "k" } },
      "error lookup.cache MQB_INVALID_CONFIG",
      "applies to lookup.from",
    ],
    [{ from, into: "a", metadata: { p: "/${payload:id" } }, "error lookup.metadata.p MQB_TEMPLATE_INVALID_TOKEN"],
    [{ from, into: "a", payload: "${gen:no}" }, "error lookup.payload MQB_TEMPLATE_INVALID_TOKEN"],
    [
      { from, into: "a", cache: { key: ["x", "${env:LOOKUP_IS_NOT_SET}"] } },
      "error lookup.cache.key MQB_TEMPLATE_INVALID_TOKEN",
    ],
    [
      { from, into: "a", cache: { key: "${gen:uuid}" } },
      "error lookup.cache.key MQB_INVALID_CONFIG",
      "is different each time",
    ],
    [{ from: { silent: {} }, into: "a" }, "error lookup.from MQB_LOOKUP_NEVER_REPLIES"],
    [{ entries: [{ from: { silent: {} }, into: "a" }] }, "error lookup.entries.0.from MQB_LOOKUP_NEVER_REPLIES"],
  ])("of %j", (lookup, expected, reason = "") => {
    expect(problemsOf(lookup)).toEqual([expected]);
    expect(problemsIn(lookup)[0]!.message).toContain(reason);
  });

  it.each([
    [{ from, into: "a", concurrency: 0 }, "lookup.concurrency"],
    [{ from, into: "a", cache: {} }, "lookup.cache.key"],
    [{ from, into: "a", cache: { key: [] } }, "lookup.cache.key"],
    [{ from, into: "a", on_missing: "ignore" }, "lookup.on_missing"],
    [{ entries: [{ into: "a" }] }, "lookup.entries.0.from"],
    [{ entries: [{ from }] }, "lookup.entries.0.into"],
    [{ from: { nothing: {} }, into: "a" }, "lookup.from.nothing"],
  ])("of %j names the path %s", (lookup, location) => {
    expect(problemsOf(lookup)).toEqual([expect.stringMatching(`^error ${location} `)]);
  });

  it.each([
    [{ from, into: "a" }],
    [{ from, into: "$" }],
    [
      {
        from,
        into: "a",
        entries: [
          { from, into: "b" },
          { from, into: "a2.b" },
        ],
      },
    ],
    [{ entries: [{ from, into: "$" }] }],
    [{ from, into: "a", metadata: { p: "$${payload:id} ${other:x}" } }],
    [{ from, into: "a", cache: null, on_error: null, on_missing: null, timeout_ms: null, concurrency: null }],
    [{ from: { static: "x", middlewares: [{ delay: { delay_ms: 1 } }] }, into: "a" }],
  ])("accepts %j", (lookup) => expect(problemsOf(lookup)).toEqual([]));
});
