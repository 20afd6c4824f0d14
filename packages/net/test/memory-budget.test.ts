import { describe, expect, it } from "vitest";
import { MemoryBudget, messageLimits } from "../src/unstable.ts";

const MIB = 1024 * 1024;

function setUp() {
  const time = { now: 0 };
  const budget = new MemoryBudget({ monotonic: () => time.now });
  const evicted: string[] = [];
  const reserve = (name: string, bytes = 0) => {
    const reservation = budget.reserve(16 * MIB, { evict: () => evicted.push(name) });
    expect(reservation.grow(bytes)).toBe(true);
    return reservation;
  };
  return { time, budget, evicted, reserve };
}

describe("a full budget", () => {
  it("rejects a large request while the others make progress, and evicts one that trickles", () => {
    const { time, budget, evicted, reserve } = setUp();
    const trickling = reserve("trickling", 6 * MIB);
    const uploading = reserve("uploading", 6 * MIB);
    expect(reserve("early").grow(4 * MIB)).toBe(false);
    time.now = 2000;
    trickling.grow(1);
    uploading.grow(MIB);
    reserve("late", 4 * MIB);
    expect([evicted, budget.used, trickling.grow(1)]).toEqual([["trickling"], 11 * MIB, false]);
  });

  it("keeps a reserve for small requests, and never evicts one that waits for the route", () => {
    const { time, evicted, reserve } = setUp();
    reserve("large", 14 * MIB).setPinned(true);
    for (const name of ["a", "b"]) reserve(name, MIB).setPinned(true);
    time.now = 2000;
    expect([reserve("c").grow(1), evicted]).toEqual([false, []]);
  });
});

it("holds the largest message that its listener accepts", () => {
  expect(messageLimits(undefined, MIB)).toEqual({ budgetBytes: 96 * MIB, messageBytes: MIB });
  expect(messageLimits(undefined, 200 * MIB)).toEqual({ budgetBytes: 300 * MIB, messageBytes: 200 * MIB });
  expect(messageLimits(3 * MIB, 64 * MIB)).toEqual({ budgetBytes: 3 * MIB, messageBytes: 2 * MIB });
});
