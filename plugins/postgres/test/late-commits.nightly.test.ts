import { setTimeout as sleep } from "node:timers/promises";
import { createBridge, createRegistry } from "@mqb/core";
import standard from "@mqb/standard";
import { eventually, integer, randomFrom } from "@mqb/testkit";
import pg from "pg";
import { afterAll, beforeAll, expect, it } from "vitest";
import plugin from "../src/index.ts";
import { freshDatabase, sql } from "./server.ts";

/** The duration of the writes. For a long run, set MQB_TEST_LATE_COMMITS_SECONDS=300. */
const SECONDS = Number(process.env["MQB_TEST_LATE_COMMITS_SECONDS"] ?? "12");
const WRITERS = 50;
const LONGEST_MS = 400;

let database: Awaited<ReturnType<typeof freshDatabase>>;
beforeAll(async () => {
  database = await freshDatabase();
  await sql(
    "CREATE TABLE late (id bigserial PRIMARY KEY, at timestamptz NOT NULL DEFAULT now()); CREATE INDEX ON late (at)",
    database.url,
  );
});
afterAll(() => database.drop());

/** Commits rows in sequence, each after its own delay. */
async function write(seed: number, until: AbortSignal): Promise<void> {
  const random = randomFrom(seed);
  const client = new pg.Client({ connectionString: database.url });
  await client.connect();
  try {
    while (!until.aborted) {
      await client.query("BEGIN");
      // A timestamp is the start of its transaction, which may be long before the write.
      if (random() < 0.2) await sleep(integer(random, 0, LONGEST_MS));
      await client.query("INSERT INTO late DEFAULT VALUES");
      await sleep(integer(random, 0, LONGEST_MS));
      await client.query(random() < 0.05 ? "ROLLBACK" : "COMMIT");
    }
  } finally {
    await client.end();
  }
}

/** Reads concurrently and records the delivered rows. */
class Reader {
  readonly ids = new Set<string>();
  readonly times = new Map<string, number>();
  private readonly stop = new AbortController();
  private readonly reading: Promise<void>;

  constructor(options: Readonly<Record<string, unknown>>) {
    this.reading = this.read({ url: database.url, table: "late", polling_interval_ms: 10, ...options });
  }

  async end(): Promise<void> {
    this.stop.abort();
    await this.reading;
  }

  private async read(options: Readonly<Record<string, unknown>>): Promise<void> {
    const bridge = createBridge({ registry: createRegistry([standard, plugin]) });
    const consumer = await bridge.openConsumer({ sqlx: options });
    while (!this.stop.signal.aborted) {
      const delivery = await consumer.receive(1000, this.stop.signal);
      for (const message of delivery.batch) {
        const [, id] = /"id":(\d+)/.exec(message.text())!;
        this.times.set(id!, (this.times.get(id!) ?? 0) + 1);
        this.ids.add(id!);
      }
      await delivery.commit();
    }
    await consumer.close();
  }
}

it(`rows that ${WRITERS} writers commit late are skipped by a plain cursor, but not by a safe one`, {
  timeout: (SECONDS + 300) * 1000,
}, async () => {
  const readers = {
    plain: new Reader({ cursor_column: "id", cursor_safety: "none" }),
    "plain, by time": new Reader({ cursor_column: "at", cursor_safety: "none" }),
    snapshot: new Reader({ cursor_column: "id" }),
    "snapshot, by time": new Reader({ cursor_column: "at" }),
    lag: new Reader({ cursor_column: "id", cursor_safety: "lag", cursor_lag_ms: 4 * LONGEST_MS }),
  };
  const until = AbortSignal.timeout(SECONDS * 1000);
  await Promise.all(Array.from({ length: WRITERS }, (_, seed) => write(seed, until)));
  const all = (await sql("SELECT id FROM late", database.url)).map(([id]) => id!);
  const isComplete = (reader: Reader) => all.every((id) => reader.ids.has(id));
  const { plain, "plain, by time": byTime, ...safe } = readers;
  const lost = (reader: Reader) => all.filter((id) => !reader.ids.has(id)).length;
  try {
    for (const [name, reader] of Object.entries(safe)) await eventually(() => isComplete(reader), name);
  } finally {
    for (const reader of Object.values(readers)) await reader.end();
    process.stderr.write(
      `${all.length} rows; lost by ${Object.entries(readers)
        .map(([name, reader]) => `${name}: ${lost(reader)}`)
        .join(", ")}\n`,
    );
  }
  expect(lost(plain)).toBeGreaterThan(0);
  expect(lost(byTime)).toBeGreaterThan(0);
  for (const reader of Object.values(safe)) {
    expect(lost(reader)).toBe(0);
    expect(reader.ids.size).toBe(all.length);
    expect(Math.max(...reader.times.values())).toBe(1);
  }
});
