import { expect, it } from "vitest";
import { batchOf, Message } from "../src/index.ts";
import { OverlappingCursor } from "../src/tables/source/overlap.ts";
import type { OpenPass } from "../src/tables/source/ties.ts";
import { systemClock } from "@mqb/core/plugin";

const START = Date.parse("2026-01-01T00:00:00Z");
const { signal } = new AbortController();

/** The position of a time in PostgreSQL's notation, which omits trailing zeros. */
function at(ms: number): string {
  const text = new Date(START + ms).toISOString();
  return `str:${text.slice(0, 10)} ${text.slice(11, 19)}${text.slice(19, 23).replace(/\.?0+$/, "")}+00`;
}

/** A table whose rows are an id and a time, and a target that upserts them. */
function setUp() {
  const table = new Map<number, number>();
  const target = new Map<number, number>();
  const openPass: OpenPass = async (start) => {
    const bound = start ? Date.parse(start.position.slice(4)) - START : -Infinity;
    const rows = [...table]
      .filter(([, ms]) => ms > bound || (ms === bound && start?.inclusive))
      .sort((a, b) => a[1] - b[1] || a[0] - b[0]);
    return async (max) => {
      const part = rows.splice(0, max);
      if (part.length === 0) return undefined;
      return {
        batch: batchOf(part.map((row) => new Message(JSON.stringify(row)))),
        positionAt: (i) => at(part[i]![1]),
      };
    };
  };
  const open = () => new OverlappingCursor(openPass, { clock: systemClock, drain: {} });
  const state = { position: undefined as string | undefined, cursor: open() };

  /** Reads one page and acks as many of its rows as `acks` returns. Returns their number, or `undefined` at the end. */
  const step = async (max: number, acks = (length: number) => length) => {
    const page = await state.cursor.read(state.position, max, signal);
    if (!page) return undefined;
    const count = acks(page.batch.length);
    for (let i = 0; i < count; i++)
      target.set(...(JSON.parse(Buffer.from(page.batch.payload(i)).toString()) as [number, number]));
    if (count === page.batch.length) state.position = page.position;
    else if (count > 0) state.position = page.positionBefore?.(count) ?? state.position;
    return count;
  };
  /** Runs a new process to its end, and returns the number of delivered rows. */
  const drain = async (max = 100) => {
    state.cursor = open();
    let total = 0;
    for (let count = await step(max); count !== undefined; count = await step(max)) total += count;
    return total;
  };
  return { table, target, state, open, step, drain };
}

it("delivers only the late and the new rows", async () => {
  const { table, drain } = setUp();
  table.set(1, 0).set(2, 40_000).set(3, 40_500);
  expect(await drain()).toBe(3);
  expect(await drain()).toBe(0);
  table.set(4, 11_000).set(5, 40_250);
  expect(await drain()).toBe(2);
  table.set(2, 41_000);
  expect(await drain()).toBe(1);
  expect(await drain()).toBe(0);
});

it("repeats only the second that has changed if the rows are too many to list", async () => {
  const { table, target, drain } = setUp();
  for (let id = 0; id < 3000; id++) table.set(id, id);
  expect(await drain()).toBe(3000);
  expect(await drain()).toBe(0);
  table.set(-1, 1500).delete(1600);
  expect(await drain()).toBe(1000);
  expect(target.get(-1)).toBe(1500);
  expect(await drain()).toBe(0);
});

it("never reads behind a position that a user has set", async () => {
  const { table, target, state, drain } = setUp();
  table.set(1, 1000).set(2, 2000).set(3, 4000);
  state.position = "str:2026-01-01T02:00:02+02:00";
  expect(await drain()).toBe(1);
  table.set(4, 3000).set(5, 1500);
  expect(await drain()).toBe(1);
  expect([...target.keys()]).toEqual([3, 4]);
});

it.each([3, 4, 6])("loses no row with late writes, nacks and restarts (seed %i)", async (seed) => {
  const { table, target, state, open, step, drain } = setUp();
  const random = (below: number): number => (seed = (seed * 48_271) % 2_147_483_647) % below;
  let now = 0;
  for (let round = 0; round < 60; round++) {
    now += random(3000);
    const time = now - random(29_000);
    for (let n = random(8) === 0 ? 600 : random(4); n > 0; n--) table.set(random(5000), time + random(20));
    if (random(5) === 0) state.cursor = open();
    for (let n = random(8); n > 0; n--)
      await step(1 + random(500), (length) => (random(4) ? length : random(length + 1)));
  }
  await drain();
  expect(target).toEqual(table);
  expect(await drain()).toBe(0);
});
