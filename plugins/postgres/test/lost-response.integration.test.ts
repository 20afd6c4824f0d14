import { createBridge, createRegistry } from "@mqb/core";
import standard from "@mqb/standard";
import { eventually, FaultProxy, recordingLogger } from "@mqb/testkit";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import plugin from "../src/index.ts";
import { freshDatabase, freshName, sql } from "./server.ts";

/** ReadyForQuery outside a transaction: all earlier statements are committed. */
const IDLE = Buffer.from("Z\0\0\0\x05I");

let database: Awaited<ReturnType<typeof freshDatabase>>;
beforeAll(async () => {
  database = await freshDatabase();
  await sql("CREATE TABLE source (id int PRIMARY KEY); INSERT INTO source VALUES (1), (2), (3)", database.url);
});
afterAll(() => database.drop());

/** A proxy that disconnects once instead of forwarding the response to a commit. */
async function dropOneResponse(): Promise<string> {
  const url = new URL(database.url);
  let state: "waiting" | "written" | "cut" = "waiting";
  const rewrite = (bytes: Buffer): Buffer => {
    if (state === "waiting" && /(?:INSERT 0|COPY) 3/.test(bytes.toString("latin1"))) state = "written";
    if (state === "written" && bytes.includes(IDLE)) {
      state = "cut";
      proxy.disconnect();
    }
    return bytes;
  };
  const proxy = await FaultProxy.to({ host: url.hostname, port: Number(url.port) }, { rewrite });
  onTestFinished(() => proxy.close());
  url.host = `${proxy.address.host}:${proxy.address.port}`;
  url.searchParams.set("sslmode", "disable");
  return url.href;
}

describe("rows whose commit response was lost", () => {
  const twice = /at_least_once .*a crash can repeat/;

  it.each([
    ["twice when they are appended", "", {}, "1,1,2,2,3,3", twice],
    ["twice when they are copied", "", { bulk_copy: true }, "1,1,2,2,3,3", twice],
    ["once with a key", "PRIMARY KEY", { key: "id" }, "1,2,3", /effectively_once/],
  ])("are stored %s, as the route logs at startup", async (_, constraint, options, ids, expectedLog) => {
    const table = freshName();
    await sql(`CREATE TABLE ${table} (id int ${constraint})`, database.url);
    const log = recordingLogger();
    const sqlx = { url: await dropOneResponse(), table, columns: "auto", ...options };
    const route = createBridge({ registry: createRegistry([plugin, standard]), log }).route("r", {
      startup_timeout_ms: 60_000,
      input: { sqlx: { url: database.url, table: "source", cursor_column: "id" } },
      output: { sqlx, middlewares: [{ retry: { max_attempts: 3, initial_interval_ms: 1 } }] },
      reconnect_interval_ms: 1,
    });
    onTestFinished(async () => void (await route.stop()));
    await route.start();
    await eventually(() => route.status().accounting.delivered === 3, "the rows");
    expect(route.status().accounting).toMatchObject({ nacked: 3, dropped: 0, deadLettered: 0 });
    expect(await sql(`SELECT string_agg(id::text, ',' ORDER BY id) FROM ${table}`, database.url)).toEqual([[ids]]);
    expect(JSON.stringify(log.entries)).toMatch(expectedLog);
  });
});
