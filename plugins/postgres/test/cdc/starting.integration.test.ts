import { createBridge, createRegistry } from "@mqb/core";
import { type Message, systemClock } from "@mqb/core/plugin";
import standard from "@mqb/standard";
import { fakeContext, TempDir } from "@mqb/testkit";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { cdcSchema } from "../../src/cdc/config.ts";
import plugin from "../../src/index.ts";
import { freshName, sql } from "../server.ts";
import { openCapture } from "./capture.ts";
import { createSlotDatabase, dropSlots, type SlotDatabase } from "./slots.ts";

let db: SlotDatabase;
beforeEach(async () => {
  db = await createSlotDatabase();
  await db.sql("CREATE TABLE t (id int PRIMARY KEY, v text); CREATE TABLE two (a int, b int, PRIMARY KEY (a, b))");
});
afterEach(() => db.drop());

type Options = Readonly<Record<string, unknown>>;

function config(more: Options = {}): Options {
  return { url: db.url, publication: "p", slot_name: db.slot, ...more };
}

function open(more: Options = {}): Promise<unknown> {
  return createBridge({ registry: createRegistry([standard, plugin]) })
    .openConsumer({ postgres_cdc: config(more) })
    .then((consumer) => consumer.close());
}

async function slots(): Promise<unknown> {
  return db.sql("SELECT slot_name FROM pg_replication_slots WHERE database = current_database()");
}

describe("startup fails with a remedy and creates nothing", () => {
  it("without a slot if create_slot is false", async () => {
    await db.sql("CREATE PUBLICATION p FOR TABLE t");
    await expect(open({ slot_name: "gone", create_slot: false })).rejects.toMatchObject({
      code: "MQB_POSTGRES_NO_SLOT",
      kind: "config",
      message: expect.stringMatching(/slot_name "gone".*create_slot/),
    });
    expect(await slots()).toEqual([]);
  });

  it("with a temporary slot that it may not recreate", async () => {
    await db.sql("CREATE PUBLICATION p FOR TABLE t");
    await expect(open({ temporary_slot: true, create_slot: false })).rejects.toMatchObject({
      kind: "config",
      message: expect.stringMatching(/temporary_slot.*create_slot: false/),
    });
  });

  it("with an empty publication and a snapshot", async () => {
    await db.sql("CREATE PUBLICATION p");
    await expect(open({ consume: "snapshot" })).rejects.toMatchObject({
      code: "MQB_CDC_NO_TABLES",
      kind: "config",
    });
  });

  it("without the publication", async () => {
    await expect(open()).rejects.toMatchObject({ code: "MQB_POSTGRES_NO_PUBLICATION", kind: "config" });
    expect(await slots()).toEqual([]);
  });

  it("with a missing table to publish", async () => {
    await expect(open({ create_publication: true, publication_tables: ["t", "nothing"] })).rejects.toMatchObject({
      code: "MQB_CDC_NO_TABLE",
      message: expect.stringContaining('"nothing"'),
    });
    expect(await db.sql("SELECT pubname FROM pg_publication")).toEqual([]);
  });

  it("with tables to publish that have no replica identity", async () => {
    await db.sql(
      "CREATE TABLE bare (id int) PARTITION BY RANGE (id); CREATE TABLE leaf PARTITION OF bare DEFAULT; CREATE TABLE late (id int PRIMARY KEY DEFERRABLE)",
    );
    const expectRejection = (options: object) =>
      expect(open({ create_publication: true, ...options })).rejects.toMatchObject({
        code: "MQB_POSTGRES_NO_IDENTITY",
        message: expect.stringContaining("public.late, public.leaf"),
      });
    await expectRejection({});
    await expectRejection({ publication_tables: ["bare", "late"] });
    await db.sql("CREATE PUBLICATION p");
    await expectRejection({ publication_tables: ["bare", "late"] });
    await db.sql("UPDATE bare SET id = 1; DELETE FROM late");
  });

  it("with a slot of another plugin, type or database", async () => {
    await db.sql("CREATE PUBLICATION p FOR TABLE t");
    await db.sql(`SELECT pg_create_logical_replication_slot('${db.slot}', 'test_decoding')`);
    await expect(open()).rejects.toMatchObject({
      code: "MQB_POSTGRES_SLOT_UNUSABLE",
      kind: "config",
      message: expect.stringContaining("test_decoding"),
    });
    const physical = freshName("physical");
    await sql(`SELECT pg_create_physical_replication_slot('${physical}')`);
    await expect(open({ slot_name: physical })).rejects.toMatchObject({ code: "MQB_POSTGRES_SLOT_UNUSABLE" });
    await sql(`SELECT pg_drop_replication_slot('${physical}')`);
    const other = await createSlotDatabase();
    await other.sql(`SELECT pg_create_logical_replication_slot('${other.slot}', 'pgoutput')`);
    await expect(open({ slot_name: other.slot })).rejects.toMatchObject({
      code: "MQB_POSTGRES_SLOT_UNUSABLE",
      message: expect.stringContaining(new URL(other.url).pathname.slice(1)),
    });
    await other.drop();
  });

  it("with a slot that is in use", async () => {
    await db.sql("CREATE PUBLICATION p FOR TABLE t");
    const first = await openCapture(config());
    const drain = openCapture(config(), { draining: true });
    await expect(drain).rejects.toMatchObject({ code: "MQB_POSTGRES_SLOT_IN_USE", kind: "connection" });
    await first.close();
    await open();
  });

  it("for a user without the REPLICATION attribute", async () => {
    const user = freshName("user");
    await sql(`CREATE ROLE ${user} LOGIN PASSWORD 'x'`);
    await db.sql(`CREATE PUBLICATION p FOR TABLE t; GRANT SELECT ON t TO ${user}`);
    const url = new URL(db.url);
    url.username = user;
    url.password = "x";
    await expect(open({ url: url.href })).rejects.toMatchObject({
      code: "MQB_CDC_PERMISSION_DENIED",
      kind: "config",
      hint: expect.stringContaining("REPLICATION"),
    });
    await expect(open({ url: url.href, publication: "q", create_publication: true })).rejects.toMatchObject({
      code: "MQB_CDC_PERMISSION_DENIED",
    });
    await db.sql(`REVOKE ALL ON t FROM ${user}; DROP ROLE ${user}`);
  });

  it("with a stored position of another server", async () => {
    await using dir = await TempDir.create();
    await db.sql("CREATE PUBLICATION p FOR TABLE t");
    await open();
    const stored = { mqb_checkpoint: 1, source: `postgres_cdc:${db.slot}`, value: "FFFF/0", updated_at_ms: 1 };
    await dir.write("cp.json", JSON.stringify({ [`postgres_cdc:${db.slot}`]: JSON.stringify(stored) }));
    await expect(open({ checkpoint_store: `file://${dir.file("cp.json")}` })).rejects.toMatchObject({
      code: "MQB_CHECKPOINT_INVALID",
      message: expect.stringContaining("another server"),
    });
  });

  it("with a stored position of another source", async () => {
    await using dir = await TempDir.create();
    await db.sql("CREATE PUBLICATION p FOR TABLE t");
    const stored = { mqb_checkpoint: 1, source: "sqlx:orders:id", value: "int:3", updated_at_ms: 1 };
    await dir.write("cp.json", JSON.stringify({ [`postgres_cdc:${db.slot}`]: JSON.stringify(stored) }));
    await expect(open({ checkpoint_store: `file://${dir.file("cp.json")}` })).rejects.toMatchObject({
      code: "MQB_CHECKPOINT_INVALID",
      message: expect.stringContaining("sqlx:orders:id"),
    });
  });
});

it("warns once about tables whose updates PostgreSQL will reject", async () => {
  await db.sql("CREATE TABLE keyless (v text); CREATE PUBLICATION p FOR TABLE t, keyless");
  const capture = await openCapture(config());
  expect(capture.log.text()).toContain("public.keyless");
  expect(capture.log.text()).not.toMatch(/public\.t\b/);
  await capture.close();
  const again = await openCapture(config(), { session: capture.session });
  expect(again.log.text()).not.toContain("public.keyless");
  await again.close();
});

it("creates the slot before reading, and resumes from it after a restart", async () => {
  await db.sql("CREATE PUBLICATION p FOR TABLE t");
  await open();
  await db.sql("INSERT INTO t VALUES (1, 'while nobody reads')");
  const capture = await openCapture(config());
  expect((await capture.take(1)).map((message: Message) => message.text())).toEqual([
    '{"id":1,"v":"while nobody reads"}',
  ]);
  await capture.close();
});

it("drops a temporary slot after a graceful stop, unless changes are unacked", async () => {
  await db.sql("CREATE PUBLICATION p FOR TABLE t");
  const left = await openCapture(config({ temporary_slot: true }));
  await db.sql("INSERT INTO t VALUES (1, 'a')");
  await left.receive(1);
  await left.close();
  expect(await slots()).toEqual([[db.slot]]);
  const taken = await openCapture(config({ temporary_slot: true }));
  await taken.take(1);
  await taken.close();
  expect(await slots()).toEqual([]);
  expect(taken.log.text()).not.toContain("pg_drop_replication_slot");
});

describe("a missing slot", () => {
  it("ends a route that has read it, because changes were missed", async () => {
    await db.sql("CREATE PUBLICATION p FOR TABLE t");
    const first = await openCapture(config());
    await first.close();
    await dropSlots(db.url);
    await expect(openCapture(config(), { session: first.session })).rejects.toMatchObject({
      code: "MQB_POSTGRES_SLOT_DROPPED",
      kind: "permanent",
    });
  });

  it.each(["capture_all", "capture_new"])("prevents a start with %s until the checkpoint is reset", async (consume) => {
    await using dir = await TempDir.create();
    await db.sql("CREATE PUBLICATION p FOR TABLE t");
    const withStore = config({ consume, checkpoint_store: `file://${dir.file("cp.json")}` });
    await (await openCapture(withStore)).close();
    await dropSlots(db.url);
    const gone = { code: "MQB_POSTGRES_SLOT_DROPPED", hint: expect.stringContaining("mqb checkpoint reset") };
    await expect(openCapture(withStore)).rejects.toMatchObject(gone);
    const { pin, commands } = plugin.endpoints!["postgres_cdc"]!;
    const context = fakeContext({ clock: systemClock, plugins: [standard, plugin] });
    await expect(pin!(cdcSchema.parse(withStore), context)).rejects.toMatchObject(gone);
    const stored = commands!.checkpoint!(cdcSchema.parse(withStore), context)!;
    await stored.clear();
    await stored.close?.();
    const second = await openCapture(withStore);
    expect(second.log.text()).toMatch(/created the replication slot.*earlier changes are not captured/);
    await second.close();
  });
});
