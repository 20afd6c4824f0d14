import { createBridge } from "@mqb/core";
import { expect, it, onTestFinished } from "vitest";
import { createDatabase, registry } from "./databases.ts";
import { TABLE } from "./sink-suite.ts";

it.each(["postgres", "mariadb"] as const)("a queue keeps its rows while INSERT is revoked on %s", async (server) => {
  const source = await createDatabase(
    "postgres",
    "CREATE TABLE q (id bigserial PRIMARY KEY, payload text, locked_until timestamptz)",
  );
  const target = await createDatabase(server, TABLE);
  const user = target.name;
  await target.query(`CREATE USER ${user} ${server === "postgres" ? "PASSWORD" : "IDENTIFIED BY"} 'test-password'`);
  await target.query(`GRANT SELECT, INSERT ON t TO ${user}`);
  const bridge = createBridge({ registry });
  onTestFinished(async () => {
    await bridge.stop();
    await target.query("DROP TABLE t");
    await target.query(`DROP USER ${user}`);
  });
  const route = bridge.route("r", {
    input: { sqlx: { url: source.url, table: "q", delete_after_read: true } },
    output: { sqlx: { url: target.url, username: user, password: "test-password", table: "t", columns: "auto" } },
    reconnect_interval_ms: 20,
    startup_timeout_ms: 60_000,
  });
  await route.start();
  await target.query(`REVOKE INSERT ON t FROM ${user}`);
  await source.query("INSERT INTO q (payload) SELECT json_build_object('id', n) FROM generate_series(1, 100) n");
  await expect.poll(() => route.status()).toMatchObject({ healthy: false, error: expect.stringContaining("denied") });
  expect(await source.query("SELECT count(*) FROM q")).toEqual(["100"]);
  await target.query(`GRANT INSERT ON t TO ${user}`);
  await expect.poll(() => target.query("SELECT count(*) FROM t")).toEqual(["100"]);
  expect(route.status().accounting).toMatchObject({ dropped: 0, deadLettered: 0 });
});
