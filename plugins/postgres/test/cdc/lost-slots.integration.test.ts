import { ACKED } from "@mqb/cdc";
import { Session, systemClock } from "@mqb/core/plugin";
import standard from "@mqb/standard";
import { eventually, fakeContext, recordingLogger, TempDir, within } from "@mqb/testkit";
import pg from "pg";
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { cdcSchema } from "../../src/cdc/config.ts";
import { SERVER } from "../../src/cdc/open/open-stream.ts";
import { parseLsn } from "../../src/cdc/server/lsn.ts";
import plugin from "../../src/index.ts";
import { openCapture } from "./capture.ts";
import { createSlotDatabase, dropSlots, type SlotDatabase } from "./slots.ts";

let db: SlotDatabase;
beforeEach(async () => {
  db = await createSlotDatabase();
  await db.sql("CREATE TABLE t (id int PRIMARY KEY, v text)");
});
afterEach(() => db.drop());

const { input, pin } = plugin.endpoints!["postgres_cdc"]!;

type Options = Readonly<Record<string, unknown>>;

function config(more: Options = {}): Options {
  return { url: db.url, publication: "p", slot_name: db.slot, ...more };
}

const slots = () => db.sql("SELECT slot_name FROM pg_replication_slots WHERE database = current_database()");
const isBeingCreated = async (): Promise<boolean> =>
  (
    await db.sql(
      `SELECT 1 FROM pg_replication_slots WHERE slot_name = '${db.slot}' AND confirmed_flush_lsn IS NULL AND active`,
    )
  ).length > 0;

function contextOf(session = new Session()) {
  return fakeContext({ log: recordingLogger(), clock: systemClock, plugins: [standard, plugin], session });
}

/** A transaction that has written something and is open. */
async function openTransaction(): Promise<pg.Client> {
  const client = new pg.Client(db.url);
  client.on("error", () => {});
  await client.connect();
  onTestFinished(() => client.end());
  await client.query("BEGIN; INSERT INTO t VALUES (1, 'open then')");
  return client;
}

describe("a slot that is still being created", () => {
  it("is not used for a snapshot, which would miss the open transactions", async () => {
    await db.sql("CREATE PUBLICATION p FOR TABLE t");
    const writer = await openTransaction();
    const context = contextOf();
    const opening = Promise.resolve(input!.open(cdcSchema.parse(config({ consume: "capture_all" })), context));
    const aborted = expect(opening).rejects.toThrow();
    await eventually(isBeingCreated, "the slot");
    await eventually(() => context.log.text().includes("waits for open transactions"), "the warning");
    context.abort(new Error("too late"));
    await aborted;
    await eventually(async () => !(await isBeingCreated()), "the slot to be removed");

    // A process that is killed cannot remove its slot.
    const creating = db.sql(`SELECT pg_create_logical_replication_slot('${db.slot}', 'pgoutput')`);
    await eventually(isBeingCreated, "the slot");
    for (const consume of ["capture_all", "capture_new"])
      await expect(openCapture(config({ consume }))).rejects.toMatchObject({
        code: "MQB_POSTGRES_SLOT_IN_USE",
        kind: "connection",
        message: expect.stringContaining("being created"),
      });
    await expect(pin!(cdcSchema.parse(config()), contextOf())).rejects.toMatchObject({
      code: "MQB_POSTGRES_SLOT_IN_USE",
    });
    await writer.query("COMMIT");
    await creating;
    const capture = await openCapture(config({ consume: "capture_all" }));
    expect((await capture.take(1)).map((message) => message.text())).toEqual(['{"id":1,"v":"open then"}']);
    await capture.close();
  });

  it("does not delay stopping a sequence", async () => {
    await db.sql("CREATE PUBLICATION p FOR TABLE t");
    await openTransaction();
    const context = contextOf();
    const ended = Promise.resolve(pin!(cdcSchema.parse(config()), context)).then(
      () => "made",
      () => "aborted",
    );
    await eventually(isBeingCreated, "the slot");
    context.abort();
    expect(await within(ended, "the end")).toBe("aborted");
  });
});

describe("a dropped slot", () => {
  it("is not recreated during a snapshot", async () => {
    await db.sql("CREATE PUBLICATION p FOR TABLE t; INSERT INTO t VALUES (1, 'a')");
    const capture = await openCapture(config({ consume: "capture_all" }));
    const { commit } = await capture.receive();
    await dropSlots(db.url);
    await db.sql("INSERT INTO t VALUES (2, 'missed')");
    await commit();
    await expect(capture.receive()).rejects.toMatchObject({ code: "MQB_POSTGRES_SLOT_DROPPED", kind: "permanent" });
    expect(await slots()).toEqual([]);
    await capture.close();
  });

  it("is not recreated during an earlier phase of a sequence", async () => {
    await db.sql("CREATE PUBLICATION p FOR TABLE t");
    const context = contextOf();
    for (let reconnects = 0; reconnects < 2; reconnects++) await pin!(cdcSchema.parse(config()), context);
    expect(await slots()).toEqual([[db.slot]]);
    await dropSlots(db.url);
    const gone = { code: "MQB_POSTGRES_SLOT_DROPPED", kind: "permanent" };
    await expect(pin!(cdcSchema.parse(config()), context)).rejects.toMatchObject(gone);
    await expect(openCapture(config(), { session: context.session })).rejects.toMatchObject(gone);
    expect(await slots()).toEqual([]);
  });
});

it("a snapshot phase of a sequence creates no slot", async () => {
  await db.sql("CREATE PUBLICATION p FOR TABLE t");
  await pin!(cdcSchema.parse(config({ consume: "snapshot" })), contextOf());
  expect(await slots()).toEqual([]);
});

it("a repeated snapshot has no position later than the slot's changes", async () => {
  await db.sql("CREATE PUBLICATION p FOR TABLE t");
  await (await openCapture(config())).close();
  await db.sql("INSERT INTO t VALUES (1, 'a')");
  await db.sql("UPDATE t SET v = 'b'");
  const capture = await openCapture(config({ consume: "capture_all" }));
  const messages = await capture.take(3);
  await capture.close();
  const positions = messages.map(({ metadata }) => parseLsn(metadata.get("postgres.lsn")!)!);
  expect(messages.map(({ metadata }) => metadata.get("postgres.snapshot"))).toEqual(["true", undefined, undefined]);
  expect(positions[0]! <= positions[1]!).toBe(true);
  expect(positions[1]! < positions[2]!).toBe(true);
});

describe("a position of another server or timeline", () => {
  it("is ignored in the store in favor of the slot's position", async () => {
    await using dir = await TempDir.create();
    await db.sql("CREATE PUBLICATION p FOR TABLE t");
    await (await openCapture(config())).close();
    await db.sql("INSERT INTO t VALUES (1, 'a')");
    const key = `postgres_cdc:${db.slot}`;
    const stored = (value: string) =>
      JSON.stringify({ mqb_checkpoint: 1, source: key, value, updated_at_ms: Date.now() });
    await dir.write("cp.json", JSON.stringify({ [key]: stored("FFFF/0"), [`${key}:server`]: stored("7/1") }));
    const withStore = config({ checkpoint_store: `file://${dir.file("cp.json")}` });
    const capture = await openCapture(withStore);
    expect(await capture.take(1)).toHaveLength(1);
    expect(capture.log.text()).toContain("different server");
    await capture.close();
    const written = JSON.parse(await dir.read("cp.json")) as Record<string, string>;
    const [[system]] = (await db.sql("SELECT system_identifier FROM pg_control_system()")) as [[string]];
    expect(JSON.parse(written[`${key}:server`]!)).toMatchObject({ value: `${system}/1` });
    const again = await openCapture(withStore, { draining: true });
    expect(await again.drain()).toEqual([]);
    expect(again.log.text()).not.toContain("different server");
    await again.close();
  });

  it("is discarded on reconnect", async () => {
    await db.sql("CREATE PUBLICATION p FOR TABLE t");
    const first = await openCapture(config());
    await db.sql("INSERT INTO t VALUES (0, 'acked')");
    await first.take(1);
    await first.close();
    await db.sql("INSERT INTO t VALUES (1, 'a')");
    // Left by a server that was ahead of the promoted one.
    const { session } = first;
    session.set(SERVER, "7/1");
    session.set(ACKED, parseLsn("FFFF/0")!);
    const second = await openCapture(config(), { session });
    expect((await second.take(1)).map((message) => message.text())).toEqual(['{"id":1,"v":"a"}']);
    expect(second.log.text()).toContain("different server");
    await second.close();
  });
});

it("adds tables to a publication that has a partitioned table", async () => {
  await db.sql(
    "CREATE TABLE parted (id int PRIMARY KEY) PARTITION BY RANGE (id); CREATE TABLE part PARTITION OF parted DEFAULT; CREATE PUBLICATION p FOR TABLE parted",
  );
  const capture = await openCapture(config({ create_publication: true, publication_tables: ["parted", "t"] }));
  await capture.close();
  expect(await db.sql("SELECT prrelid::regclass FROM pg_publication_rel ORDER BY 1::text")).toEqual([
    ["parted"],
    ["t"],
  ]);
});

it("a publication that is newer than the slot's changes ends the route with a remedy", async () => {
  await db.sql(`SELECT pg_create_logical_replication_slot('${db.slot}', 'pgoutput')`);
  await db.sql("INSERT INTO t VALUES (1, 'a')");
  await db.sql("CREATE PUBLICATION of_slot FOR TABLE t");
  const capture = await openCapture(config({ publication: "of_slot" }));
  await expect(capture.receive()).rejects.toMatchObject({
    code: "MQB_POSTGRES_PUBLICATION_LATE",
    kind: "config",
    message: expect.stringContaining('"of_slot"'),
  });
  await capture.close();
});
