import { FakeClock } from "@mqb/testkit";
import { expect, it, vi } from "vitest";
import { SchemaCache } from "../src/sink/schema-cache.ts";
import { TableVersions } from "../src/sink/table-versions.ts";
import type { TableName } from "../src/options/table-name.ts";

const { signal } = new AbortController();

/** Caches for tables whose definition is a string, which is also its version. */
function cachesOf(definitions: Record<string, string>, duringLoad = (): void => {}) {
  const clock = new FakeClock();
  const poll = vi.fn(async (tables: readonly TableName[]) => tables.map(({ table }) => definitions[table]!));
  const versions = new TableVersions(poll, clock);
  const loads: string[] = [];
  const caches = Object.keys(definitions).map((name) => {
    const load = async () => {
      const value = definitions[name]!;
      loads.push(name);
      duringLoad();
      return { value, signature: value };
    };
    return new SchemaCache(load, clock, name, { table: { table: name, written: name }, versions });
  });
  return { clock, poll, loads, caches, getAll: () => Promise.all(caches.map((cache) => cache.get(signal))) };
}

it("polls once for all tables, and reloads only the one that has changed", async () => {
  const definitions = { a: "1", b: "1", c: "1" };
  const { clock, poll, loads, getAll } = cachesOf(definitions);
  await getAll();
  poll.mockClear();
  await clock.advance(1000);
  await getAll();
  expect(poll).toHaveBeenCalledTimes(1);

  definitions.b = "2";
  await clock.advance(1000);
  expect(await getAll()).toEqual(["1", "2", "1"]);
  expect(loads).toEqual(["a", "b", "c", "b"]);
});

it("notices a migration that ran while the table was being loaded", async () => {
  const definitions = { a: "1" };
  const { clock, getAll } = cachesOf(definitions, () => void (definitions.a = "2"));
  expect(await getAll()).toEqual(["1"]);
  await clock.advance(1000);
  expect(await getAll()).toEqual(["2"]);
});

it("stops polling an idle table, and checks it again before its next use", async () => {
  const definitions = { busy: "1", idle: "1" };
  const { clock, poll, caches, getAll } = cachesOf(definitions);
  await getAll();
  await clock.advance(61_000);
  await caches[0]!.get(signal);
  expect(poll.mock.lastCall?.[0]).toMatchObject([{ table: "busy" }]);

  definitions.idle = "2";
  expect(await getAll()).toEqual(["1", "2"]);
});
