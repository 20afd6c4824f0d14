import { createBridge, createRegistry } from "@mqb/core";
import type { Plugin, Publisher } from "@mqb/core/plugin";
import { CollectingPublisher, eventually, FakeClock, fakePlugin, recordingLogger, texts } from "@mqb/testkit";
import { describe, expect, it } from "vitest";

interface QueueDatabase {
  readonly plugin: Plugin;
  /** The URL of a database without queue tables. */
  url(): string;
  /** Runs a statement through an independent client. */
  sql(statement: string): Promise<unknown[][]>;
  /** Opens a connection of an independent client. Absent if the database has no row locks. */
  connect?(): Promise<{ query(statement: string): Promise<unknown>; end(): Promise<unknown> }>;
  /** The column types of `payload` and `locked_until`. */
  readonly types: { readonly bytes: string; readonly time: string };
}

const never = new AbortController().signal;

/** A lease is identified by its expiry, which SQLite measures in milliseconds. */
async function nextMillisecond(): Promise<void> {
  const start = Date.now();
  await eventually(() => Date.now() > start + 1, "a later time");
}

/** The behavior that all queue inputs share. */
export function testQueueLeases({ plugin, url, sql, connect, types }: QueueDatabase): void {
  const [id, payload, lockedUntil] = ["id bigint PRIMARY KEY", `payload ${types.bytes}`, `locked_until ${types.time}`];

  function open(table: string, clock?: FakeClock) {
    const bridge = createBridge({ registry: createRegistry([plugin]), ...(clock && { clock }) });
    return bridge.openConsumer({
      sqlx: { url: url(), table, delete_after_read: true, polling_interval_ms: 5, shared: false },
    });
  }

  async function createQueue(table: string): Promise<void> {
    await sql(`CREATE TABLE ${table} (${id}, ${payload}, ${lockedUntil})`);
    await sql(`INSERT INTO ${table} (id, payload) VALUES (1, 'a'), (2, 'b')`);
  }

  describe("a lease of rows", () => {
    it("of a dead reader delays newer rows on a route that keeps an order", async () => {
      await createQueue("q_ordered");
      await sql("INSERT INTO q_ordered VALUES (3, 'delayed', '2037-01-01 00:00:00')");
      const dead = await open("q_ordered", new FakeClock());
      await dead.receive(1, never);

      const [sink, log] = [new CollectingPublisher(), recordingLogger()];
      const serial = fakePlugin({ sink: { publisher: sink, output: { keepsOrder: "is serial" } } });
      const route = createBridge({ registry: createRegistry([plugin, serial]), log }).route("r", {
        input: { sqlx: { url: url(), table: "q_ordered", delete_after_read: true } },
        output: { sink: {} },
        exit_on_empty: true,
        startup_timeout_ms: 60_000,
      });
      await route.start();
      await eventually(() => JSON.stringify(log.entries).includes("for 1 unacknowledged"), "the wait");

      await sql("UPDATE q_ordered SET locked_until = '2020-01-01 00:00:00' WHERE id = 1");
      expect((await route.done).outcome).toBe("completed");
      expect(sink.messages.map((message) => message.text())).toEqual(["a", "b"]);
      await dead.close();
    });

    it("that has expired cannot be acked or nacked by its former owner", async () => {
      await createQueue("q_expired");
      const clock = new FakeClock();
      const [former, current] = [await open("q_expired", clock), await open("q_expired")];
      const stale = [await former.receive(1, never), await former.receive(1, never)];
      await sql("UPDATE q_expired SET locked_until = '2020-01-01 00:00:00'");
      await nextMillisecond();
      const fresh = await current.receive(10, never);
      expect(stale.flatMap(({ batch }) => texts(batch))).toEqual(["a", "b"]);
      expect(texts(fresh.batch)).toEqual(["a", "b"]);
      const leases = () => sql("SELECT id, locked_until FROM q_expired ORDER BY id");
      const before = await leases();
      await stale[0]!.commit();
      // The former owner notices the loss when it tries to renew the lease.
      await clock.advance(20_000);
      await expect(stale[1]!.commit()).rejects.toThrow("another reader may have them");
      await former.close();
      expect(await leases()).toEqual(before);
      await fresh.commit();
      expect(await leases()).toEqual([]);
      await current.close();
    });

    it("is renewed every 20 s while in flight, and released immediately by a nack", async () => {
      await createQueue("q_renewed");
      const clock = new FakeClock();
      const consumer = await open("q_renewed", clock);
      const delivery = await consumer.receive(10, never);
      const expiry = async () => (await sql("SELECT DISTINCT locked_until FROM q_renewed"))[0]![0];
      const first = await expiry();
      await nextMillisecond();
      await clock.advance(20_000);
      await eventually(async () => (await expiry()) !== first, "a renewed lease");
      await delivery.commit([{ type: "nack", error: new Error("failed") }, { type: "ack" }]);
      const rows = await sql("SELECT id, locked_until FROM q_renewed");
      expect(rows.map(([key, time]) => [String(key), time])).toEqual([["1", null]]);
      await consumer.close();
    });
  });

  describe("a drain that ends at its backlog", () => {
    /** Returns the delivered payloads. `onFirstBatch` runs before the first ack. */
    async function drain(table: string, onFirstBatch: () => Promise<unknown>): Promise<string[]> {
      const delivered: string[] = [];
      const publisher: Publisher = {
        async send(batch) {
          const isFirst = delivered.length === 0;
          delivered.push(...texts(batch));
          if (isFirst) await onFirstBatch();
          return undefined;
        },
        close: async () => {},
      };
      const route = createBridge({ registry: createRegistry([plugin, fakePlugin({ sink: { publisher } })]) }).route(
        "r",
        {
          input: { sqlx: { url: url(), table, delete_after_read: true, polling_interval_ms: 5 } },
          output: { sink: {} },
          exit_on_empty: true,
          drain_end: "backlog",
          startup_timeout_ms: 60_000,
        },
      );

      await route.start();
      expect((await route.done).outcome).toBe("completed");
      return delivered;
    }

    it("leaves newer rows in the queue", async () => {
      await createQueue("q_newer");
      const produce = () => sql("INSERT INTO q_newer (id, payload) VALUES (3, 'c')");

      expect(await drain("q_newer", produce)).toEqual(["a", "b"]);
      expect((await sql("SELECT id FROM q_newer")).map(String)).toEqual(["3"]);
    });

    if (!connect) return;

    it("delivers a row that was locked when it claimed the last one", async () => {
      await createQueue("q_locked");
      const other = await connect();
      try {
        await other.query("START TRANSACTION");
        await other.query("SELECT id FROM q_locked WHERE id = 1 FOR UPDATE");

        expect(await drain("q_locked", () => other.query("COMMIT"))).toEqual(["b", "a"]);
      } finally {
        await other.end();
      }
    });
  });

  it.each([
    ["no lease column", `${id}, ${payload}`, "MQB_SQL_NO_COLUMN", /names "locked_until"/],
    ["no payload", `${id}, ${lockedUntil}`, "MQB_SQL_NO_COLUMN", /names "payload"/],
    ["an id that is not an integer", `id char(9), ${payload}, ${lockedUntil}`, "MQB_SQL_STATEMENT", /char/],
  ])("a table with %s is rejected as a queue at startup", async (_, columns, code, message) => {
    await sql("DROP TABLE IF EXISTS q_invalid");
    await sql(`CREATE TABLE q_invalid (${columns})`);
    await expect(open("q_invalid")).rejects.toMatchObject({
      code,
      kind: "config",
      message: expect.stringMatching(message),
    });
  });
}
