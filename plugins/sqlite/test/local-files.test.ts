import { readdirSync, statSync } from "node:fs";
import { createBridge, createRegistry } from "@mqb/core";
import { batchOf, Message, systemClock } from "@mqb/core/plugin";
import { drainReadOnly, TempDir } from "@mqb/testkit";
import { expect, it } from "vitest";
import plugin from "../src/index.ts";

const registry = createRegistry([plugin]);
const TABLE = { url: "sqlite://queue.db", table: "jobs" };
const OUTPUT = { sqlx: { ...TABLE, auto_create_table: true } };
const INPUT = { sqlx: { ...TABLE, url: `${TABLE.url}?mode=rwc`, delete_after_read: true } };

async function write(baseDir: string, assertWritable?: (path: string) => void): Promise<void> {
  const publisher = await createBridge({ registry, baseDir, assertWritable }).openPublisher(OUTPUT, {
    storesDeadLetters: true,
  });
  await publisher.send(batchOf([new Message("a"), new Message("b")]), new AbortController().signal);
  await publisher.close();
}

it("a dry run delivers the messages and changes no file", async () => {
  await using dir = await TempDir.create();
  await expect(drainReadOnly([plugin], INPUT, dir.path)).rejects.toThrow();
  expect(readdirSync(dir.path)).toEqual([]);
  await write(dir.path);
  const files = () => readdirSync(dir.path, { recursive: true }).filter((name) => !/-(?:wal|shm)$/.test(String(name)));
  const before = files();
  for (let run = 0; run < 2; run++) expect(await drainReadOnly([plugin], INPUT, dir.path)).toHaveLength(2);
  expect(files()).toEqual(before);
});

it.runIf(process.platform !== "win32")("only the owner can read dead letters", async () => {
  await using dir = await TempDir.create();
  await write(dir.path);
  for (const name of readdirSync(dir.path, { recursive: true }))
    expect(statSync(dir.file(String(name))).mode & 0o077, String(name)).toBe(0);
});

it("creates nothing at a path that the host protects", async () => {
  await using dir = await TempDir.create();
  const forbid = (): never => {
    throw new Error("protected");
  };
  await expect(write(dir.path, forbid)).rejects.toThrow();
  expect(readdirSync(dir.path)).toEqual([]);
});

it("a probe or a dry run does not create the file of a state store", async () => {
  await using dir = await TempDir.create();
  const url = "sqlite://state.db";
  expect(await plugin.stores!["sqlite"]!.probe!(url, { baseDir: dir.path, clock: systemClock })).toMatchObject([
    { ok: true },
  ]);
  const store = await createBridge({ registry, baseDir: dir.path, readOnly: true }).openStore(url);
  await store.putMany([{ key: "k", value: Buffer.from("v") }]);
  expect(await store.getMany(["k", "other"])).toMatchObject([{ key: "k" }, undefined]);
  await store.close();
  expect(readdirSync(dir.path)).toEqual([]);
});

it("a statement cannot create another database file", async () => {
  await using dir = await TempDir.create();
  const sqlx = { ...TABLE, insert_query: "/* first */ ATTACH ${payload:path} AS other" };
  await expect(createBridge({ registry, baseDir: dir.path }).openPublisher({ sqlx })).rejects.toThrow(
    /another database/,
  );
});
