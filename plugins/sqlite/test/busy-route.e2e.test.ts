import { setImmediate as nextTurn } from "node:timers/promises";
import { createBridge, createRegistry } from "@mqb/core";
import type { Consumer } from "@mqb/core/plugin";
import { CollectingPublisher, fakePlugin, lineBatch, TempDir } from "@mqb/testkit";
import { expect, it } from "vitest";
import plugin from "../src/index.ts";
import { sql } from "./endpoints.ts";

/** Far more batches than the event loop turns that the other route needs. */
const ROWS = 50_000;
const TURNS = 5;

/** Each message needs a turn of the event loop, like one from a socket. */
const trickle: Consumer = {
  receive: () => nextTurn({ batch: lineBatch(1), commit: async () => {} }),
  close: async () => {},
};

it.each([1, 4])(
  "a busy route from SQLite to SQLite does not starve another route: concurrency %i",
  async (concurrency) => {
    await using dir = await TempDir.create();
    await sql(
      dir.file("s.db"),
      "CREATE TABLE a (id INTEGER PRIMARY KEY)",
      "CREATE TABLE b (id INTEGER)",
      `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${ROWS}) INSERT INTO a SELECT i FROM n`,
    );
    const url = `sqlite://${dir.file("s.db")}`;
    const sink = new CollectingPublisher();
    const fakes = fakePlugin({ trickle: { consumer: trickle }, sink: { publisher: sink } });
    const bridge = createBridge({ registry: createRegistry([plugin, fakes]) });
    const busy = bridge.route("busy", {
      startup_timeout_ms: 60_000,
      input: { sqlx: { url, table: "a", cursor_column: "id" } },
      output: { sqlx: { url, table: "b", columns: "auto" } },
      batch_size: 1,
      concurrency,
    });
    try {
      await bridge.route("other", { startup_timeout_ms: 60_000, input: { trickle: {} }, output: { sink: {} } }).start();
      await busy.start();
      // The progress of the busy route when each message of the other arrived.
      const seen = new Set<number>();
      while (seen.size < TURNS && !seen.has(ROWS)) {
        await sink.collected(sink.messages.length + 1);
        seen.add(busy.status().accounting.delivered);
      }
      expect(Math.max(...seen)).toBeLessThan(ROWS);
    } finally {
      await bridge.stop();
    }
  },
);
