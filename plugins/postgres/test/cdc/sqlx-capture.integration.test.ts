import { createBridge, createRegistry } from "@mqb/core";
import standard from "@mqb/standard";
import { recordingLogger, within } from "@mqb/testkit";
import { afterEach, beforeEach, expect, it } from "vitest";
import plugin from "../../src/index.ts";
import { createSlotDatabase, type SlotDatabase } from "./slots.ts";

let db: SlotDatabase;
beforeEach(async () => {
  db = await createSlotDatabase();
});
afterEach(() => db.drop());

it("an sqlx input with a publication reads changes with separate credentials", async () => {
  await db.sql("CREATE TABLE t (id int PRIMARY KEY); CREATE TABLE other (id int PRIMARY KEY)");
  const { username, password, host, pathname } = new URL(db.url);
  const log = recordingLogger();
  const bridge = createBridge({ registry: createRegistry([standard, plugin]), log });
  const consumer = await bridge.openConsumer({
    sqlx: {
      url: `postgresql://nobody:wrong@${host}${pathname}`,
      username: decodeURIComponent(username),
      password: decodeURIComponent(password),
      table: "t",
      publication: "p",
      slot_name: db.slot,
      create_publication: true,
      source_metadata: true,
    },
  });
  await db.sql("INSERT INTO other VALUES (1); INSERT INTO t VALUES (7)");
  const { batch, commit } = await within(consumer.receive(10, new AbortController().signal), "the change");
  const [message] = [...batch];
  expect(message!.text()).toBe('{"id":7}');
  expect(message!.metadata.get("mqb.src.postgres_slot")).toBe(db.slot);
  await commit();
  await consumer.close();
  expect(log.text()).not.toContain("tables other than");
  await bridge.stop();
});

it("an sqlx input with a publication warns about its other tables", async () => {
  await db.sql(
    "CREATE TABLE t (id int PRIMARY KEY); CREATE TABLE other (id int PRIMARY KEY); CREATE PUBLICATION p FOR TABLE t, other",
  );
  const log = recordingLogger();
  const bridge = createBridge({ registry: createRegistry([standard, plugin]), log });
  const sqlx = { url: db.url, table: "t", publication: "p", slot_name: db.slot };
  await (await bridge.openConsumer({ sqlx })).close();
  expect(log.text()).toContain(
    'publication "p" has tables other than "t", whose changes are delivered too: public.other',
  );
  await bridge.stop();
});
