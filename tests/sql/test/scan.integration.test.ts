import { createBridge } from "@mqb/core";
import { recordingLogger } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { createDatabase, type Database, registry } from "./databases.ts";

/** More than the socket buffers and the prefetch hold, so that the statement is still running when the sink stalls. */
const ROWS = 40_000;
const QUERIES = {
  postgres: `SELECT n AS id, repeat('x', 1000) AS pad FROM generate_series(1, ${ROWS}) n`,
  mariadb: `SELECT seq AS id, repeat('x', 1000) AS pad FROM seq_1_to_${ROWS}`,
};

async function killOthers({ server, name, query }: Database): Promise<void> {
  if (server === "postgres")
    await query(
      "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = current_database() AND pid <> pg_backend_pid()",
    );
  else
    for (const id of await query(
      `SELECT id FROM information_schema.processlist WHERE db = '${name}' AND id <> connection_id()`,
    ))
      await query(`KILL ${id}`);
}

describe.each(["postgres", "mariadb"] as const)("a query on %s", (server) => {
  it("continues after a fault of the sink without repeating a row", async () => {
    const source = await createDatabase(server);
    const target = await createDatabase(
      "postgres",
      "CREATE TABLE t (id int) PARTITION BY RANGE (id)",
      "CREATE TABLE low PARTITION OF t FOR VALUES FROM (0) TO (5000)",
    );
    const log = recordingLogger();
    const bridge = createBridge({ registry, log });
    onTestFinished(async () => void (await bridge.stop()));
    const route = bridge.route("copy", {
      input: { sqlx: { url: source.url, query: QUERIES[server] } },
      output: { sqlx: { url: target.url, table: "t", columns: "auto" } },
      startup_timeout_ms: 60_000,
      reconnect_interval_ms: 50,
    });
    await route.start();
    await expect.poll(() => JSON.stringify(log.entries)).toContain("partition");
    await target.query("CREATE TABLE high PARTITION OF t DEFAULT");
    expect(await route.done).toMatchObject({ outcome: "completed", accounting: { dropped: 0, deadLettered: 0 } });
    expect(await target.query("SELECT count(*), count(DISTINCT id) FROM t")).toEqual([`${ROWS}|${ROWS}`]);
  });

  it("fails instead of ending early or starting over when its connection is lost", async () => {
    const source = await createDatabase(server);
    const query = QUERIES[server].replace(`${ROWS}`, `${10 * ROWS}`);
    const consumer = await createBridge({ registry, log: recordingLogger() }).openConsumer({
      sqlx: { url: source.url, query },
    });
    onTestFinished(() => consumer.close());
    const { signal } = new AbortController();
    const next = async () => (await consumer.receive(1000, signal)).commit();
    await next();
    await killOthers(source);
    await expect(async () => {
      for (;;) await next();
    }).rejects.toMatchObject({ code: "MQB_SCAN_INTERRUPTED", kind: "permanent" });
  });

  it("closes while the statement is running", async () => {
    const source = await createDatabase(server);
    const consumer = await createBridge({ registry, log: recordingLogger() }).openConsumer({
      sqlx: { url: source.url, query: QUERIES[server] },
    });
    expect((await consumer.receive(10, new AbortController().signal)).batch.length).toBe(10);
    await consumer.close();
    const sessions =
      server === "postgres"
        ? "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND backend_type = 'client backend'"
        : `SELECT count(*) FROM information_schema.processlist WHERE db = '${source.name}'`;
    await expect.poll(() => source.query(sessions)).toEqual(["1"]);
  });
});
