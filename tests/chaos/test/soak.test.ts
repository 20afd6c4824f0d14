import { describe, expect, it } from "vitest";
import { detectGrowth, detectLeaks, type Sample, thirds } from "../src/soak/growth.ts";

const MEBIBYTE = 1 << 20;
const steady: Sample = { rss: 100 * MEBIBYTE, heapUsed: 20 * MEBIBYTE, external: 0, handles: 12, fds: 30, cpu: 0 };
const soak = (change: (n: number) => Partial<Sample>, count = 30): Sample[] =>
  Array.from({ length: count }, (_, n) => ({ ...steady, ...change(n) }));

describe("soak test evaluation", () => {
  it("accepts constant usage and growth during warm-up", () => {
    expect(detectGrowth(soak(() => ({})))).toEqual([]);
    expect(detectGrowth(soak((n) => ({ rss: Math.min(60 + 10 * n, 150) * MEBIBYTE })))).toEqual([]);
  });

  it("finds memory that grows a little at each restart", () => {
    expect(detectGrowth(soak((n) => ({ rss: (100 + 2 * n) * MEBIBYTE })))).toEqual([
      `rss grew by ${38 * MEBIBYTE} in the last two thirds`,
    ]);
    expect(detectGrowth(soak((n) => ({ rss: (200 + 0.4 * n) * MEBIBYTE })))).toHaveLength(1);
  });

  it("accepts fluctuating and decreasing usage", () => {
    expect(detectGrowth(soak((n) => ({ rss: (100 + 3 * (n % 2)) * MEBIBYTE, handles: 12 + (n % 3) })))).toEqual([]);
    expect(detectGrowth(soak((n) => ({ rss: (100 - n) * MEBIBYTE })))).toEqual([]);
  });

  it("detects leaked handles and files", () => {
    const after = soak((n) => ({ handles: 14 + n, fds: 32 + n }), 3);
    expect(detectLeaks([steady], after)).toEqual(["idle handles grew from 12 to 14", "idle fds grew from 30 to 32"]);
  });

  it("does not take a request in flight for a leak", () => {
    expect(detectLeaks([steady], [{ ...steady, handles: 20 }, steady])).toEqual([]);
  });

  it("fails with too few samples", () => {
    expect(detectGrowth(soak(() => ({}), 3))).toEqual(["only 3 samples"]);
  });

  it("computes the mean of each third", () => {
    expect(thirds(soak((n) => ({ fds: n }), 9)).find(({ metric }) => metric === "fds")?.means).toEqual([1, 4, 7]);
  });
});
