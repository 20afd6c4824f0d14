import type { OffsetRange, SourcePartition, SourcePosition } from "@mqb/core/plugin";
import { integer, randomFrom } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { Coverage } from "../src/position/coverage.ts";
import { OffsetSet } from "../src/position/offset-set.ts";

it("keeps the same offsets as a Set", () => {
  const random = randomFrom(1);
  const all = Array.from({ length: 60 }, (_, i) => i - 20);
  const model = new Set<number>();
  let set = new OffsetSet();
  for (let step = 0; step < 500; step++) {
    const from = integer(random, -20, 30);
    const to = from + integer(random, 0, 6);
    const method = integer(random, 0, 1) === 0 ? "add" : "delete";
    set[method](BigInt(from), BigInt(to));
    for (let offset = from; offset < to; offset++) model[method](offset);
    set = OffsetSet.parse(set.toJSON());
    expect(all.filter((offset) => set.has(BigInt(offset)))).toEqual(all.filter((offset) => model.has(offset)));
  }
});

function reader(from: number, incarnation?: string) {
  const partition = { id: "p", incarnation, settled: { from: BigInt(from), to: BigInt(from) } as OffsetRange };
  return {
    at: (offset: number, index = 0): SourcePosition => ({
      partition,
      offset: BigInt(offset),
      part: index > 0 ? { split: "s", index } : undefined,
    }),
    read: (text?: string) => new Coverage(partition, text),
    ack(to: number): void {
      partition.settled = { from: BigInt(from), to: BigInt(to) };
    },
  };
}

it("stays small over many readers that filter, split and crash", () => {
  let text: string | undefined;
  for (let start = 0; start < 50_000; start += 100) {
    const { at, read, ack } = reader(start);
    for (let first = start; first < start + 100; first += 20) {
      const coverage = read(text);
      for (let offset = first + 1; offset < first + 18; offset += 2)
        for (const part of [0, 1, 2]) coverage.add(at(offset, part), "table");
      text = coverage.serialize();
      ack(first + 20);
    }
  }
  expect(text!.length).toBeLessThan(1000);
});

it("covers neither the offsets before its first reader, nor those of another incarnation", () => {
  const late = reader(100, "a");
  late.ack(200);
  const text = late.read().serialize();
  const { at, read } = reader(0, "a");
  expect([99, 100, 199, 200].map((offset) => read(text).has(at(offset), undefined))).toEqual([
    false,
    true,
    true,
    false,
  ]);
  expect(reader(0, "b").read(text).has(at(100), undefined)).toBe(false);
});

it("uncovers the later messages of a sequence when an earlier one is written late", () => {
  const { at, read } = reader(0);
  const coverage = read();
  coverage.add(at(2), "orders");
  coverage.add(at(3), "items");
  coverage.add(at(1), "orders");
  const stored = read(coverage.serialize());
  expect([stored.has(at(1), "orders"), stored.has(at(2), "orders"), stored.has(at(3), "items")]).toEqual([
    true,
    false,
    true,
  ]);
});

describe("a log that lost its end and has grown again", () => {
  /** A reader that began at offset 0, has acked up to `settledEnd`, and has read a message with `latestTime`. */
  function readerAt(settledEnd: bigint, latestTime: number): SourcePartition {
    return { id: "p", streamId: "topic", latestTime, settled: { from: 0n, to: settledEnd } };
  }

  it("is noticed after a replayed batch was stored while newer messages were read ahead", () => {
    const original = new Coverage(readerAt(100n, 5), undefined).serialize();

    const partition = readerAt(50n, 9);
    const afterReplay = new Coverage(partition, original).serialize();

    expect(new Coverage(partition, afterReplay).contradicts({ partition, offset: 90n, time: 9 })).toBe(true);
  });

  it("is not suspected because of a newer message that was acked without a write", () => {
    const original = new Coverage(readerAt(100n, 5), undefined).serialize();

    const partition = readerAt(101n, 9);
    const afterFilter = new Coverage(partition, original).serialize();

    expect(new Coverage(partition, afterFilter).contradicts({ partition, offset: 100n, time: 9 })).toBe(false);
  });

  it.each(["add", "merge"] as const)("is not suspected because of a newer message that %s has covered", (method) => {
    const original = new Coverage(readerAt(100n, 5), undefined).serialize();

    const partition = readerAt(100n, 9);
    const position = { partition, offset: 100n, time: 9 };
    const coverage = new Coverage(partition, original);
    const written = method === "add" ? coverage : new Coverage(partition, undefined);
    written.add(position, undefined);
    if (method === "merge") coverage.merge(written);

    expect(new Coverage(partition, coverage.serialize()).contradicts(position)).toBe(false);
  });
});
