import { describe, expect, it } from "vitest";
import { ReserveResult, Table } from "../src/table/table.ts";

/** The words of key number `n`. */
function key(n: number): Uint32Array {
  return Uint32Array.of(Math.imul(n, 0x9e3779b1), Math.imul(n, 0x85ebca6b), n, n ^ 0x5bd1e995);
}

const FOREVER = 2 ** 52;

/** Reserves and accepts keys as one batch. */
function accept(table: Table, numbers: readonly number[], expiresAt = FOREVER, now = 0): number[] {
  table.evict(now);
  const first = table.begin(numbers.length);
  let count = 0;
  const found = numbers.map((n) => {
    const result = table.reserve(key(n), now, 1);
    if (result === ReserveResult.reserved) count++;
    return result;
  });
  for (let i = 0; i < count; i++) table.accept(first + i, expiresAt);
  return found;
}

describe("the table of keys", () => {
  it("tracks in-flight keys with their reservation, and accepted keys", () => {
    const table = new Table();
    const first = table.begin(2);
    expect(table.reserve(key(1), 0, 7)).toBe(ReserveResult.reserved);
    expect(table.reserve(key(1), 0, 8)).toBe(ReserveResult.inFlight);
    expect([table.foundReservation, table.foundEntry]).toEqual([7, first]);
    table.accept(first, 100);
    expect(table.reserve(key(1), 99, 8)).toBe(ReserveResult.accepted);
    expect(table.reserve(key(1), 100, 8)).toBe(ReserveResult.reserved);
  });

  it("claims a released key again", () => {
    const table = new Table();
    const first = table.begin(1);
    table.reserve(key(1), 0, 1);
    table.release(first);
    expect(table.size).toBe(0);
    expect(table.reserve(key(1), 0, 2)).toBe(ReserveResult.reserved);
  });

  it("does not grow when the same keys are released again and again", () => {
    const table = new Table();
    accept(table, [0]);
    const numbers = new Set<number>();
    for (let round = 0; round < 100_000; round++) {
      const first = table.begin(2);
      numbers.add(first);
      table.reserve(key(1 + round), 0, 1);
      table.reserve(key(1_000_000 + round), 0, 1);
      table.release(first);
      table.release(first + 1);
    }
    expect([numbers.size, table.size]).toEqual([1, 1]);
  });

  it("evicts the oldest keys beyond its limit and reports it", () => {
    const table = new Table(3);
    let evicted = 0;
    table.onEvicted = () => evicted++;
    accept(table, [1, 2, 3, 4]);
    table.evict(0);
    expect([table.size, evicted]).toEqual([3, 1]);
    expect(accept(table, [2, 3, 4])).toEqual([ReserveResult.accepted, ReserveResult.accepted, ReserveResult.accepted]);
    expect(accept(table, [1])).toEqual([ReserveResult.reserved]);
  });

  it("removes expired keys without counting them as evicted", () => {
    const table = new Table(2);
    table.onEvicted = () => expect.unreachable();
    accept(table, [1, 2, 3], 10);
    table.evict(10);
    expect(table.size).toBe(0);
  });

  it("keeps in-flight keys even beyond its limit", () => {
    const table = new Table(1);
    table.begin(3);
    for (const n of [1, 2, 3]) table.reserve(key(n), 0, 1);
    table.evict(0);
    expect(table.size).toBe(3);
    expect(table.reserve(key(1), 0, 2)).toBe(ReserveResult.inFlight);
  });

  it("removes the reply with its entry", () => {
    const table = new Table<string>(1);
    const first = table.begin(1);
    table.reserve(key(1), 0, 1);
    table.accept(first, FOREVER);
    table.replies.set(first, "yes");
    accept(table, [2]);
    table.evict(0);
    expect(table.replies.size).toBe(0);
  });

  it("continues when the sequence numbers wrap around", () => {
    const table = new Table(5);
    const internals = table as unknown as { head: number; next: number };
    internals.head = 2 ** 32 - 20;
    internals.next = 2 ** 32 - 20;
    for (let n = 0; n < 40; n += 2)
      expect(accept(table, [n, n + 1])).toEqual([ReserveResult.reserved, ReserveResult.reserved]);
    expect(accept(table, [39, 38, 37])).toEqual([
      ReserveResult.accepted,
      ReserveResult.accepted,
      ReserveResult.accepted,
    ]);
    table.evict(0);
    expect(table.size).toBe(5);
    expect(accept(table, [0])).toEqual([ReserveResult.reserved]);
  });

  it("exports consecutive entries in the log's format", () => {
    const table = new Table();
    const keys = Array.from({ length: 70_000 }, (_, n) => n);
    accept(table, keys, 42);
    const words = new Uint32Array(6 * 20);
    table.copyEntries(65_530, 20, words, 0);
    const expected = keys.slice(65_529, 65_549).flatMap((n) => [...key(n)]);
    expect(Array.from({ length: 20 }, (_, i) => [...words.subarray(6 * i, 6 * i + 4)]).flat()).toEqual(expected);
    expect(new Float64Array(words.buffer).filter((_, i) => i % 3 === 2)).toEqual(new Float64Array(20).fill(42));
  });

  it("loads external keys and keeps the later expiry", () => {
    const table = new Table();
    table.load(key(1), 10);
    table.load(key(1), 30);
    table.load(key(1), 20);
    expect(table.size).toBe(1);
    expect(table.reserve(key(1), 29, 1)).toBe(ReserveResult.accepted);
    expect(table.reserve(key(1), 30, 1)).toBe(ReserveResult.reserved);
  });
});

/** A simple reference model of the table. */
class Model {
  private readonly entries = new Map<number, { expiresAt: number } | "in flight">();

  reserve(n: number, now: number): number {
    const entry = this.entries.get(n);
    if (entry === "in flight") return ReserveResult.inFlight;
    if (entry && entry.expiresAt > now) return ReserveResult.accepted;
    this.entries.set(n, "in flight");
    return ReserveResult.reserved;
  }

  end(n: number, expiresAt: number | undefined): void {
    if (expiresAt === undefined) this.entries.delete(n);
    else this.entries.set(n, { expiresAt });
  }
}

function random(seed: number): (randomBelow: number) => number {
  let state = seed;
  return (randomBelow) => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return Math.floor((state / 2 ** 32) * randomBelow);
  };
}

it.each([1, 2, 3, 4])("behaves like a map when many batches settle in any order: seed %i", (seed) => {
  const randomBelow = random(seed);
  const table = new Table();
  const model = new Model();
  const open: { first: number; keys: number[] }[] = [];
  let now = 0;
  for (let step = 0; step < 4_000; step++) {
    now += randomBelow(3);
    table.evict(now);
    if (open.length < 6 && randomBelow(2) === 0) {
      const size = 1 + randomBelow(40);
      const first = table.begin(size);
      const keys: number[] = [];
      for (let i = 0; i < size; i++) {
        const n = randomBelow(5_000);
        const found = table.reserve(key(n), now, open.length);
        if (found !== model.reserve(n, now)) expect.unreachable(`step ${step}: found ${found}`);
        if (found === ReserveResult.reserved) keys.push(n);
      }
      open.push({ first, keys });
    } else if (open.length > 0) {
      const [{ first, keys }] = open.splice(randomBelow(open.length), 1) as [{ first: number; keys: number[] }];
      const expiries = keys.map(() => (randomBelow(3) === 0 ? undefined : now + 1 + randomBelow(400)));
      for (const [i, expiresAt] of expiries.entries()) if (expiresAt !== undefined) table.accept(first + i, expiresAt);
      for (const [i, expiresAt] of expiries.entries()) if (expiresAt === undefined) table.release(first + i);
      for (const [i, n] of keys.entries()) model.end(n, expiries[i]);
    }
  }
});
