import { describe, expect, it } from "vitest";
import {
  assign,
  decodeAssignment,
  decodeSubscription,
  encodeAssignment,
  encodeSubscription,
} from "../src/source/assignment.ts";

const members = [
  { id: "b", topics: ["t", "u"] },
  { id: "a", topics: ["t"] },
  { id: "c", topics: ["t", "u"] },
];

function assignments(strategy: "range" | "roundrobin", counts: Record<string, number>) {
  const result = assign(strategy, members, new Map(Object.entries(counts)));
  return Object.fromEntries([...result].map(([id, share]) => [id, Object.fromEntries(share)]));
}

describe("partition assignment", () => {
  it("range assigns adjacent partitions, and the remainder to the first members", () => {
    expect(assignments("range", { t: 7, u: 3 })).toEqual({
      a: { t: [0, 1, 2] },
      b: { t: [3, 4], u: [0, 1] },
      c: { t: [5, 6], u: [2] },
    });
  });

  it("roundrobin balances the counts", () => {
    expect(assignments("roundrobin", { t: 4, u: 3 })).toEqual({
      a: { t: [0, 3] },
      b: { t: [1], u: [0, 2] },
      c: { t: [2], u: [1] },
    });
  });

  it("skips topics without subscribers and allows idle members", () => {
    expect(assignments("range", { t: 1, other: 5 })).toEqual({ a: { t: [0] }, b: {}, c: {} });
  });

  it("survives encoding", () => {
    expect(decodeSubscription(encodeSubscription(["t", "grüße"]))).toEqual(["t", "grüße"]);
    const assignment = new Map([
      ["t", [0, 5]],
      ["u", []],
    ]);
    expect(decodeAssignment(encodeAssignment(assignment))).toEqual(assignment);
    expect(decodeAssignment(Buffer.alloc(0)).size).toBe(0);
  });
});

describe("another member's subscription", () => {
  const valid = encodeSubscription(["t"]);
  const negative = Buffer.from(valid);
  negative.writeInt16BE(-2, 6);
  const overcounted = Buffer.from(valid);
  overcounted.writeInt32BE(0x7fffffff, 2);

  it.each([
    ["is truncated", valid.subarray(0, 8)],
    ["is truncated before a length", valid.subarray(0, 7)],
    ["has a negative length", negative],
    ["declares more topics than it has", overcounted],
  ])("is empty if it %s", (_, bytes) => {
    expect(decodeSubscription(bytes)).toEqual([]);
  });
});
