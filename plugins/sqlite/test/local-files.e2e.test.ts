import { readdirSync } from "node:fs";
import { createBridge, createRegistry } from "@mqb/core";
import { systemClock } from "@mqb/core/plugin";
import { TempDir, testLocalFiles } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import plugin from "../src/index.ts";

const registry = createRegistry([plugin]);
const TABLE = { url: "sqlite://queue.db", table: "jobs" };
const OUTPUT = { sqlx: { ...TABLE, auto_create_table: true } };
const INPUT = { sqlx: { ...TABLE, url: `${TABLE.url}?mode=rwc`, delete_after_read: true } };

testLocalFiles({ describe, it }, { plugin, output: OUTPUT, input: INPUT });

it("a probe or a dry run does not create the file of a state store", async () => {
  await using dir = await TempDir.create();
  const url = "sqlite://state.db";
  expect(
    await plugin.stores!["sqlite"]!.commands!.probe!(url, { baseDir: dir.path, clock: systemClock }),
  ).toMatchObject([{ ok: true }]);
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
