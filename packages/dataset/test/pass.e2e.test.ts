import { expect, it } from "vitest";
import { compareKeys, type ObjectInfo } from "../src/bucket.ts";
import { Pass, windowStart } from "../src/read/pass.ts";

const WINDOW_MS = 10_000;
const object = (key: string, modifiedMs: number, version = "1"): ObjectInfo => ({ key, size: 1, version, modifiedMs });

/** Reads at most `limit` objects. */
function run(position: string | undefined, objects: Iterable<ObjectInfo>, now: number, limit = Infinity) {
  const listing = [...objects].sort((a, b) => compareKeys(a.key, b.key));
  const pass = new Pass(position, listing, windowStart(listing, now, WINDOW_MS));
  const read = pass.pending.slice(0, limit);
  for (const one of read) pass.complete(one);
  return { read, keys: read.map(({ key }) => key), position: pass.position, missed: pass.missed };
}

it.each([1, 2, 3, 4, 5])("reads each object once, whatever its key, delay and the interruptions (seed %i)", (seed) => {
  let state = seed;
  const random = (below: number): number => (state = (state * 48_271) % 2_147_483_647) % below;
  const objects = new Map<string, ObjectInfo>();
  const seen = new Set<ObjectInfo>();
  let position: string | undefined;
  for (let step = 0, now = 1_000_000; step < 300; step++, now += random(8000)) {
    const isWriting = step < 297;
    for (let count = isWriting ? random(5) : 0; count > 0; count--) {
      const key = `k${random(400)}`;
      const seconds = Math.floor((now - random(WINDOW_MS - 1000)) / 1000);
      objects.set(key, object(key, seconds * 1000, `${step}.${count}`));
    }
    const result = run(position, objects.values(), now, isWriting ? random(4) : Infinity);
    expect(result.missed).toBe(0);
    expect(result.read.filter((one) => seen.has(one))).toEqual([]);
    for (const one of result.read) seen.add(one);
    position = result.position;
  }
  expect([...objects.values()].filter((one) => !seen.has(one))).toEqual([]);
});

it("remembers only the objects in the window, also in the middle of a pass", () => {
  const objects = Array.from({ length: 5000 }, (_, index) => object(`k${index}`, 1_000_000 + index * 1000));
  for (const limit of [4000, Infinity]) expect(run(undefined, objects, 9e9, limit).position.length).toBeLessThan(300);
});

it("finds one more among many objects of the same second", () => {
  const objects = Array.from({ length: 20_000 }, (_, index) => object(`k${index}`, 1_000_000));
  const { position } = run(undefined, objects, 9e9);
  expect(run(position, [...objects, object("a", 1_000_000)], 9e9).keys).toEqual(["a"]);
});

it("is not advanced by a time in the future", () => {
  const future = object("z", 9e12);
  const { position } = run(undefined, [future], 1_000_000);
  expect(run(position, [future, object("a", 1_000_000)], 1_000_000).keys).toEqual(["a"]);
});

it("reports an object from before the window once", () => {
  const objects = [object("old", 1000), object("new", 1_000_000)];
  const { position } = run(undefined, objects, 1_000_000);
  objects.push(object("late", 2000));
  const second = run(position, objects, 1_000_000);
  expect(second).toMatchObject({ keys: [], missed: 1 });
  expect(run(second.position, objects, 1_000_000).missed).toBe(0);
});
