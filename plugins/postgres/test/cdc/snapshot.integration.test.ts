import type { Message } from "@mqb/core/plugin";
import { TempDir } from "@mqb/testkit";
import pg from "pg";
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import type { Capture } from "../../../../packages/sql/test/capture.ts";
import { freshName } from "../server.ts";
import { openCapture } from "./capture.ts";
import { createSlotDatabase, type SlotDatabase } from "./slots.ts";

let db: SlotDatabase;
beforeEach(async () => {
  db = await createSlotDatabase();
  await db.sql("CREATE TABLE a (id int PRIMARY KEY, v int); CREATE TABLE b (name text PRIMARY KEY, v int)");
  await db.sql("CREATE PUBLICATION p FOR TABLE a, b");
});
afterEach(() => db.drop());

function config(more: Readonly<Record<string, unknown>> = {}): Readonly<Record<string, unknown>> {
  return {
    url: db.url,
    publication: "p",
    slot_name: db.slot,
    consume: "capture_all",
    ...more,
  };
}

/** Applies the changes in order, and counts the inserts of rows that already existed. */
class Replica {
  readonly rows = new Map<string, string>();
  duplicates = 0;
  changes = 0;

  apply(message: Message): void {
    const { metadata } = message;
    this.changes++;
    const key = `${metadata.get("postgres.table")}${metadata.get("postgres.key")}`;
    const operation = metadata.get("postgres.operation");
    if (operation === "insert" && this.rows.has(key)) this.duplicates++;
    if (operation === "delete") this.rows.delete(key);
    else this.rows.set(key, message.text());
  }
}

async function sourceRows(): Promise<Map<string, string>> {
  const rows = await db.sql(
    "SELECT 'a[' || id || ']', '{\"id\":' || id || ',\"v\":' || v || '}' FROM a UNION ALL SELECT 'b[' || to_json(name) || ']', '{\"name\":' || to_json(name) || ',\"v\":' || v || '}' FROM b",
  );
  return new Map(rows.map(([key, text]) => [key!, text!]));
}

/** Inserts, updates and deletes at random in separate transactions until it is stopped. */
async function writer(seed: number, stopped: () => boolean): Promise<void> {
  const client = new pg.Client(db.url);
  client.on("error", () => {});
  await client.connect();
  for (let n = 0; !stopped(); n++) {
    const id = 1 + ((seed * 7919 + n * 104_729) % 6000);
    await client.query(
      [
        `INSERT INTO a VALUES (${id}, ${n}) ON CONFLICT (id) DO UPDATE SET v = a.v + 1`,
        `DELETE FROM a WHERE id = ${id}`,
        `INSERT INTO b VALUES ('é${id}', ${n}) ON CONFLICT (name) DO UPDATE SET v = b.v + 1`,
        // Locks the rows in key order, so that two writers cannot deadlock.
        `UPDATE a SET v = v + 1 WHERE id IN (SELECT id FROM a WHERE id BETWEEN ${id} AND ${id + 5} ORDER BY id FOR UPDATE)`,
      ][n % 4]!,
    );
  }
  await client.end();
}

async function fill(): Promise<void> {
  await db.sql(
    "INSERT INTO a SELECT n, 0 FROM generate_series(1, 5000) n; INSERT INTO b SELECT 'é' || n, 0 FROM generate_series(1, 3000) n",
  );
}

async function applyAll(capture: Capture, replica: Replica, limit = Number.POSITIVE_INFINITY): Promise<void> {
  for (let count = 0; count < limit; ) {
    const { batch, commit } = await capture.receive(200);
    if (batch.length === 0 && limit === Number.POSITIVE_INFINITY) return;
    for (const message of batch) replica.apply(message);
    count += batch.length;
    await commit();
  }
}

describe("a snapshot under concurrent writes", () => {
  it("and the following changes deliver each row once, without a gap", async () => {
    await fill();
    let isStopped = false;
    const writers = [1, 2, 3].map((seed) => writer(seed, () => isStopped));
    onTestFinished(() => void (isStopped = true));
    const replica = new Replica();
    const capture = await openCapture(config());
    await applyAll(capture, replica, 12_000);
    isStopped = true;
    await Promise.all(writers);
    await capture.close();
    const rest = await openCapture(config({ consume: "capture_new" }), { session: capture.session, draining: true });
    await applyAll(rest, replica);
    await rest.close();
    expect(replica.rows).toEqual(await sourceRows());
    expect(replica.duplicates).toBe(0);
    expect(replica.changes).toBeGreaterThanOrEqual(12_000);
  });

  it("converges after a restart in any phase", async () => {
    await using dir = await TempDir.create();
    const withStore = config({ checkpoint_store: `file://${dir.file("cp.json")}` });
    await fill();
    let isStopped = false;
    const writers = [4, 5].map((seed) => writer(seed, () => isStopped));
    onTestFinished(() => void (isStopped = true));
    const replica = new Replica();
    let rows = 0;
    for (const limit of [1200, 3000, 2500, 1000, 600]) {
      const capture = await openCapture(withStore);
      await applyAll(capture, replica, limit);
      rows += Number(capture.details()["rows"] ?? 0) > 0 ? 1 : 0;
      // Unacked messages may be redelivered.
      await capture.receive(50);
      await capture.close();
    }
    isStopped = true;
    await Promise.all(writers);
    const capture = await openCapture(withStore, { draining: true });
    await applyAll(capture, replica);
    expect(capture.details()["mode"]).toBe("stream");
    await capture.close();
    expect(replica.rows).toEqual(await sourceRows());
    expect(rows).toBeGreaterThan(1);
  });
});

describe("a key change that omits a large value", () => {
  /** Interrupts the snapshot within `large`, which follows `early`, and runs the statements before and after its end. */
  async function streamAfter(during: string, after: string, read: (next: Capture) => Promise<Message[]>) {
    await using dir = await TempDir.create();
    const withStore = config({ checkpoint_store: `file://${dir.file("cp.json")}` });
    for (const table of ["early", "large"])
      await db.sql(`CREATE TABLE ${table} (id int PRIMARY KEY, body text);
        ALTER TABLE ${table} ALTER body SET STORAGE EXTERNAL;
        INSERT INTO ${table} SELECT n, repeat(n::text, 9000) FROM generate_series(1, 3) n;
        ALTER PUBLICATION p ADD TABLE ${table}`);
    const first = await openCapture(withStore);
    await first.take(4, 1);
    await first.close();

    await db.sql(during);
    const second = await openCapture(withStore, { draining: true });
    await second.take(2);
    // This stores the end of the snapshot. The change stays unacked, so the next run must know the overlap too.
    const error = await second.receive().then(() => undefined, String);
    await second.close();

    await db.sql(after);
    const third = await openCapture(withStore, { draining: true });
    const messages = await read(third);
    await third.close();
    return { error, messages };
  }

  it("fails if another row has taken the old key, and then reads all rows again", async () => {
    const swap = "UPDATE large SET id = 7 WHERE id = 2; UPDATE large SET id = 2 WHERE id = 3";
    const { error, messages } = await streamAfter(swap, "SELECT 1", (next) => next.take(6));
    expect(error).toContain("a key of public.large passed to another row");
    expect(messages.map(({ metadata }) => metadata.get("postgres.snapshot"))).toEqual(Array(6).fill("true"));
  });

  it("is delivered if the key stays vacant, and makes the next run read all rows again", async () => {
    const move = "UPDATE large SET id = 9 WHERE id = 3";
    const { error, messages } = await streamAfter(move, "SELECT 1", (next) => next.take(6));
    expect(error).toBeUndefined();
    expect(messages.map(({ metadata }) => metadata.get("postgres.snapshot"))).toEqual(Array(6).fill("true"));
  });

  it("is delivered in a table that was complete, and after the snapshot", async () => {
    const { messages } = await streamAfter(
      "UPDATE early SET id = 7 WHERE id = 2; UPDATE early SET id = 2 WHERE id = 3",
      "UPDATE large SET id = 9 WHERE id = 3; UPDATE large SET id = 3 WHERE id = 2",
      (next) => next.drain(),
    );
    expect(messages.map((change) => change.json())).toEqual([{ id: 7 }, { id: 2 }, { id: 9 }, { id: 3 }]);
  });
});

it("repeats rows as changes if they changed during an interruption", async () => {
  await using dir = await TempDir.create();
  const withStore = config({ checkpoint_store: `file://${dir.file("cp.json")}` });
  await db.sql("INSERT INTO a SELECT n, 0 FROM generate_series(1, 100) n");
  const first = await openCapture(withStore);
  await first.take(40, 20);
  await first.close();
  for (const statement of [
    "UPDATE a SET v = 1 WHERE id IN (5, 95)",
    "UPDATE a SET v = 2 WHERE id IN (5, 95)",
    "DELETE FROM a WHERE id IN (6, 96)",
    "INSERT INTO a VALUES (101, 7), (102, 8)",
    "DELETE FROM a WHERE id = 102",
  ])
    await db.sql(statement);
  const second = await openCapture(withStore, { draining: true });
  const received = new Map<number, string[]>();
  const ids = new Set<string>();
  const messages = await second.drain();
  await second.close();
  for (const message of messages) {
    const { id, v } = message.json() as { readonly id: number; readonly v: number | null };
    const { metadata } = message;
    const kind = metadata.get("postgres.snapshot") === "true" ? "row" : metadata.get("postgres.operation");
    received.set(id, [...(received.get(id) ?? []), `${kind} ${v}`]);
    ids.add(message.id);
  }
  expect(ids.size).toBe(messages.length);
  const changed: readonly [number, readonly string[]][] = [
    [5, ["update 1", "update 2"]],
    [6, ["delete null"]],
    [95, ["row 2", "update 1", "update 2"]],
    [96, ["delete null"]],
    [101, ["row 7", "insert 7"]],
    [102, ["insert 8", "delete null"]],
  ];
  for (const [key, wanted] of changed) {
    expect(received.get(key), `row ${key}`).toEqual(wanted);
    received.delete(key);
  }
  // The other remaining rows arrive once.
  expect([...received].sort(([a], [b]) => a - b)).toEqual(
    Array.from({ length: 60 }, (_, i) => [41 + i, ["row 0"]]).filter(([key]) => key !== 95 && key !== 96),
  );
});

it.each([
  ["standard", "abcd03"],
  ["mq_bridge", "q80D"],
])("continues after a binary key, and describes its form, with value_format: %s", async (value_format, last) => {
  await using dir = await TempDir.create();
  await db.sql(`CREATE TABLE c (id bytea PRIMARY KEY); CREATE PUBLICATION q FOR TABLE c;
    INSERT INTO c VALUES ('\\xabcd01'), ('\\xabcd02'), ('\\xabcd03')`);
  const withStore = config({ publication: "q", value_format, checkpoint_store: `file://${dir.file("cp.json")}` });
  const first = await openCapture(withStore);
  await first.take(2, 2);
  await first.close();

  const second = await openCapture(withStore, { draining: true });
  const [description] = await second.consumer.describe!();
  const messages = await second.drain();
  await second.close();

  expect(messages.map((message) => message.json())).toEqual([{ id: last }]);
  expect(description!.columns[0]!.type.kind).toBe(value_format === "standard" ? "binary" : "string");
});

it("consume: snapshot delivers rows with their table and key, and creates no slot", async () => {
  await db.sql("INSERT INTO a VALUES (1, 10), (2, 20); INSERT INTO b VALUES (E'x\\ty\\\\z', 30)");
  const capture = await openCapture(config({ consume: "snapshot" }), { draining: true });
  const messages = await capture.drain();
  await capture.close();
  expect(
    messages.map((message) => [
      message.metadata.get("postgres.table"),
      message.metadata.get("postgres.key"),
      message.text(),
    ]),
  ).toEqual([
    ["a", "[1]", '{"id":1,"v":10}'],
    ["a", "[2]", '{"id":2,"v":20}'],
    ["b", String.raw`["x\ty\\z"]`, String.raw`{"name":"x\ty\\z","v":30}`],
  ]);
  expect(messages[0]!.metadata.get("postgres.snapshot")).toBe("true");
  expect(await db.sql("SELECT 1 FROM pg_replication_slots WHERE database = current_database()")).toEqual([]);
});

it("a snapshot applies the publication's column lists and row filters", async () => {
  await db.sql(
    "CREATE TABLE c (id int PRIMARY KEY, shown text, hidden text); INSERT INTO c VALUES (1, 'a', 'x'), (2, 'b', 'y'); CREATE PUBLICATION few FOR TABLE c (id, shown) WHERE (id > 1)",
  );
  const capture = await openCapture(config({ consume: "snapshot", publication: "few" }), { draining: true });
  expect((await capture.drain()).map((message) => message.text())).toEqual(['{"id":2,"shown":"b"}']);
  await capture.close();
});

it("a snapshot delivers rows of inheritance children and partitions once, under their published name", async () => {
  await db.sql(
    "CREATE TABLE parent (id int PRIMARY KEY); CREATE TABLE child (PRIMARY KEY (id)) INHERITS (parent); INSERT INTO parent VALUES (1); INSERT INTO child VALUES (2)",
  );
  await db.sql(
    "CREATE TABLE whole (id int PRIMARY KEY) PARTITION BY RANGE (id); CREATE TABLE part PARTITION OF whole FOR VALUES FROM (0) TO (9); INSERT INTO whole VALUES (3)",
  );
  await db.sql(
    "CREATE PUBLICATION leaves FOR TABLE parent, whole; CREATE PUBLICATION root FOR TABLE parent, whole WITH (publish_via_partition_root)",
  );
  for (const [publication, table] of [
    ["leaves", "part"],
    ["root", "whole"],
  ]) {
    const capture = await openCapture(config({ consume: "snapshot", publication }), { draining: true });
    const read = (await capture.drain()).map(
      (message) => `${message.metadata.get("postgres.table")} ${message.text()}`,
    );
    await capture.close();
    expect(read).toEqual(['child {"id":2}', 'parent {"id":1}', `${table} {"id":3}`].sort());
  }
});

it("a snapshot fails instead of omitting rows that row-level security hides", async () => {
  const user = freshName("user");
  await db.sql(`CREATE ROLE ${user} LOGIN REPLICATION PASSWORD 'x'`);
  await db.sql(
    `INSERT INTO a VALUES (1, 1), (2, 2); ALTER TABLE a ENABLE ROW LEVEL SECURITY; CREATE POLICY few ON a USING (id = 1); GRANT SELECT ON a, b TO ${user}`,
  );
  const url = new URL(db.url);
  url.username = user;
  url.password = "x";
  const restricted = config({ url: url.href, consume: "snapshot" });
  const rejected = await openCapture(restricted, { draining: true });
  await expect(rejected.drain()).rejects.toMatchObject({
    code: "MQB_CDC_PERMISSION_DENIED",
    kind: "config",
    message: expect.stringContaining('"a"'),
    hint: expect.stringContaining("BYPASSRLS"),
  });
  await rejected.close();
  await db.sql(`ALTER ROLE ${user} BYPASSRLS`);
  const capture = await openCapture(restricted, { draining: true });
  expect(await capture.drain()).toHaveLength(2);
  await capture.close();
  await db.sql(`REVOKE ALL ON a, b FROM ${user}; DROP ROLE ${user}`);
});
