import { systemClock } from "@mqb/core/plugin";
import standard from "@mqb/standard";
import { fakeContext, recordingLogger, TempDir } from "@mqb/testkit";
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { cdcSchema } from "../../src/cdc/config.ts";
import { checkpointCdc } from "../../src/cdc/checkpoint.ts";
import { mysqlCdc, probeCdc } from "../../src/cdc/endpoint.ts";
import { freshDatabase, freshName, isMysql, numbers, SERVER, sql } from "../server.ts";
import { openCapture } from "./capture.ts";
import { pin, withFiles } from "./fixture.ts";

let database: Awaited<ReturnType<typeof freshDatabase>>;
let dir: TempDir;
const rows = (query: string) => sql(query, database.url);
beforeEach(async () => {
  database = await freshDatabase();
  dir = await TempDir.create();
  await rows("CREATE TABLE t (id INT PRIMARY KEY, v INT)");
});
afterEach(async () => {
  await database.drop();
  await dir.remove();
});

const options = (more: Readonly<Record<string, unknown>> = {}) => ({
  url: database.url,
  cursor_id: "c",
  checkpoint_store: dir.file("state.json"),
  ...more,
});
const context = () => fakeContext({ clock: systemClock, plugins: [standard, withFiles] });
const checkpoint = () => checkpointCdc(cdcSchema.parse(options()), context())!;

describe("the position", () => {
  it("starts at the end of the log, and resumes after the last ack", async () => {
    await rows("INSERT INTO t VALUES (1, 1)");
    await pin(options());
    await rows("INSERT INTO t VALUES (2, 2), (3, 3); INSERT INTO t VALUES (4, 4)");
    const first = await openCapture(options());
    expect((await first.take(2, 2)).map((message) => message.text())).toEqual(['{"id":2,"v":2}', '{"id":3,"v":3}']);
    await first.close();
    const second = await openCapture(options());
    expect((await second.take(1)).map((message) => message.text())).toEqual(['{"id":4,"v":4}']);
    await second.close();
    const third = await openCapture(options(), { draining: true });
    expect(await third.drain()).toEqual([]);
    await third.close();
  });

  it("is known to the backlog probe while its store is down", async () => {
    const own = context();
    const config = cdcSchema.parse(options({ consume: "capture_new" }));
    await (await mysqlCdc.input!.open(config, own)).close();
    await rows("INSERT INTO t VALUES (1, 1)");
    const down = { ...config, checkpoint_store: "mysql://mqb@127.0.0.1:1/down" };
    const probe = (await mysqlCdc.openBacklog!(down, own))!;
    onTestFinished(() => probe.close());
    const backlog = await probe.measure(own.signal);
    expect(backlog!.bytes).toBeGreaterThan(0);
  });

  it("is never inside a transaction, which is redelivered with the same ids", async () => {
    await pin(options());
    await rows("INSERT INTO t VALUES (1, 1), (2, 2), (3, 3)");
    const first = await openCapture(options());
    const before = await first.take(1, 1);
    await first.close();
    const second = await openCapture(options());
    const again = await second.take(3);
    expect(again.map((message) => message.text())).toEqual(['{"id":1,"v":1}', '{"id":2,"v":2}', '{"id":3,"v":3}']);
    expect(again[0]!.id).toBe(before[0]!.id);
    await second.close();
    // The same process resumes at its exact row.
    await rows("INSERT INTO t VALUES (4, 4), (5, 5)");
    const third = await openCapture(options());
    await third.take(1, 1);
    await third.close();
    const fourth = await openCapture(options(), { session: third.session });
    expect((await fourth.take(1)).map((message) => message.text())).toEqual(['{"id":5,"v":5}']);
    await fourth.close();
  });

  it("can be shown, set and reset, and is rejected if the log lacks it", async () => {
    const position = checkpoint();
    expect(await position.read()).toBeUndefined();
    await pin(options());
    const { value } = (await position.read())!;
    expect(value).toMatch(/^binlog\.\d{6}:\d+$/);
    await rows("INSERT INTO t VALUES (1, 1)");
    const source = await openCapture(options());
    await source.take(1);
    await source.close();
    expect((await position.read())!.value).not.toBe(value);
    await position.write(value);
    const again = await openCapture(options());
    expect(await again.take(1)).toHaveLength(1);
    await again.close();
    for (const wrong of ["x", "binlog.000001", "other.000001:4", "binlog.999999:4"])
      await expect(position.write(wrong)).rejects.toMatchObject({ code: "MQB_CHECKPOINT_INVALID" });
    await position.clear();
    expect(await position.read()).toBeUndefined();
    await position.close?.();
  });

  it("fails the start if it belongs to another server or a purged log", async () => {
    await pin(options());
    const store = await context().openStore(`file://${dir.file("state.json")}`);
    const put = async (value: string, server?: string) => {
      const entry = (text: string) =>
        Buffer.from(JSON.stringify({ mqb_checkpoint: 1, source: "mysql_cdc:c", value: text, updated_at_ms: 1 }));
      await store.putMany([{ key: "mysql_cdc:c", value: entry(value) }]);
      if (server !== undefined) await store.putMany([{ key: "mysql_cdc:c:server", value: entry(server) }]);
    };
    await put("binlog.999999:4");
    await expect(openCapture(options())).rejects.toMatchObject({ code: "MQB_MYSQL_FOREIGN_POSITION", kind: "config" });
    await put("other.000001:4");
    await expect(openCapture(options())).rejects.toMatchObject({ code: "MQB_MYSQL_FOREIGN_POSITION", kind: "config" });
    await put("binlog.000000:4");
    const error = await openCapture(options()).catch((thrown: unknown) => thrown);
    expect(error).toMatchObject({ code: "MQB_MYSQL_PURGED", kind: "config" });
    expect((error as { hint: string }).hint).toContain("mqb checkpoint reset");
    const [[file, byte] = []] = (await sql("SHOW BINARY LOGS")).slice(-1);
    await put(`${file}:${byte}`, "another one");
    await expect(openCapture(options())).rejects.toMatchObject({ code: "MQB_MYSQL_FOREIGN_POSITION", kind: "config" });
    // Not the start of an event, so the server would wait there indefinitely.
    const [[identity] = []] = await rows((await isMysql()) ? "SELECT @@server_uuid" : "SELECT @@server_uid");
    await put(`${file}:${Number(byte) - 3}`, identity!);
    await expect(openCapture(options())).rejects.toMatchObject({ code: "MQB_MYSQL_FOREIGN_POSITION", kind: "config" });
    await expect(checkpoint().write(`${file}:${Number(byte) - 3}`)).rejects.toMatchObject({
      code: "MQB_CHECKPOINT_INVALID",
    });
    await store.close();
  });

  it("advances when only other tables change", async () => {
    await rows("CREATE TABLE other (id INT)");
    const source = await openCapture(options({ tables: ["t"], heartbeat_ms: 2000 }));
    const confirmedPosition = () => source.details()["confirmed_position"];
    const before = confirmedPosition();
    await rows("INSERT INTO other VALUES (1)");
    await expect.poll(confirmedPosition).not.toBe(before);
    const position = checkpoint();
    // Other tests write to this server, so the position keeps moving.
    await expect.poll(async () => (await position.read())?.value).not.toBe(before);
    expect(source.details()["lag_bytes"]).toBeTypeOf("number");
    await position.close?.();
    await source.close();
  });
});

describe("a user without privileges", () => {
  it("gets an error that names them and omits the password", async () => {
    const user = freshName("u");
    const name = new URL(database.url).pathname.slice(1);
    await sql(`CREATE USER ${user} IDENTIFIED BY 'secret-word'; GRANT SELECT ON ${name}.* TO ${user}`);
    const url = new URL(database.url);
    url.username = user;
    url.password = "secret-word";
    const log = recordingLogger();
    const failing = async () => {
      const error = (await openCapture(options({ url: url.href })).catch((thrown: unknown) => thrown)) as Error;
      expect(error).toMatchObject({ code: "MQB_CDC_PERMISSION_DENIED", kind: "config" });
      expect((error as { hint?: string }).hint).toContain("GRANT REPLICATION SLAVE");
      expect(`${error.message} ${JSON.stringify(log)}`).not.toContain("secret-word");
    };
    await failing();
    await sql(`GRANT REPLICATION CLIENT ON *.* TO ${user}`);
    await failing();
    await sql(`GRANT REPLICATION SLAVE ON *.* TO ${user}`);
    const source = await openCapture(options({ url: url.href }));
    await rows("INSERT INTO t VALUES (1, 1)");
    expect(await source.take(1)).toHaveLength(1);
    await source.close();
    await sql(`DROP USER ${user}`);
  });
});

it("reads the log over TLS", async () => {
  await pin(options());
  await rows(`INSERT INTO t SELECT seq, seq FROM ${numbers(1, 5000)}`);
  const source = await openCapture(options({ url: `${database.url}?ssl-mode=REQUIRED` }), { draining: true });
  expect(await source.drain()).toHaveLength(5000);
  await source.close();
});

it("the probe passes a valid setup and names each problem", async () => {
  const probe = (more: Readonly<Record<string, unknown>>) =>
    probeCdc(cdcSchema.parse(options(more)), { ...context(), signal: new AbortController().signal } as never);
  const found = await probe({ consume: "capture_all" });
  expect(found.map(({ check, ok }) => [check, ok])).toEqual([
    ["reachable", true],
    ["settings", true],
    ["privileges", true],
    ["exists", true],
  ]);
  expect((await probe({ tables: ["nothing"] })).at(-1)).toMatchObject({ check: "readable", ok: false });
  const unreachable = new URL(SERVER);
  unreachable.port = "1";
  expect(await probe({ url: unreachable.href })).toMatchObject([{ check: "reachable", ok: false }]);
});

it("delivers a large transaction incrementally, and advances the position only after it", async () => {
  await rows("CREATE TABLE big (id INT PRIMARY KEY, v VARCHAR(500))");
  await pin(options());
  await rows(`INSERT INTO big SELECT seq, REPEAT('x', 500) FROM ${numbers(1, 40000)}`);
  const first = await openCapture(options());
  // Until the first row arrives, the position may advance over the transactions of other databases.
  const held = await first.receive(1);
  const before = first.details()["confirmed_position"];
  await held.commit();
  expect((await first.take(5000)).length).toBeGreaterThanOrEqual(5000);
  expect(first.details()["confirmed_position"]).toBe(before);
  await first.close();
  const second = await openCapture(options(), { draining: true });
  expect((await second.drain()).map((message) => (message.json() as { id: number }).id)).toEqual(
    Array.from({ length: 40_000 }, (_, i) => i + 1),
  );
  await second.close();
});
