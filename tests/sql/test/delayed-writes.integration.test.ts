import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { describe, expect, it, onTestFinished } from "vitest";
import { createDatabase, type Database, openSink } from "./databases.ts";

/**
 * A proxy that holds a client's bytes from the first match of `pattern` on, as a network partition does. `release` delivers
 * them and closes the connection, as TCP does for a process that has died. It resolves when the server has closed its side.
 */
async function holdingProxy({ url }: Database) {
  const address = new URL(url);
  const upstream = { host: address.hostname, port: Number(address.port) };
  const sockets: Socket[] = [];
  const held: Buffer[] = [];
  let pattern: RegExp | undefined;
  let partitioned: Socket | undefined;

  const listener = createServer((client) => {
    const server = connect(upstream);
    for (const socket of [client, server]) sockets.push(socket.on("error", () => {}));
    server.on("data", (bytes) => partitioned === server || client.write(bytes));
    client.on("data", (bytes: Buffer) => {
      if (!partitioned && pattern?.test(bytes.toString("latin1"))) partitioned = server;
      if (partitioned === server) held.push(bytes);
      else server.write(bytes);
    });
  });
  await once(listener.listen(0, "127.0.0.1"), "listening");
  const close = (): void => {
    listener.close();
    for (const socket of sockets) socket.destroy();
  };
  onTestFinished(close);

  address.host = `127.0.0.1:${(listener.address() as AddressInfo).port}`;
  address.search = url.startsWith("postgres") ? "sslmode=disable" : "ssl-mode=disabled";
  return {
    url: address.href,
    holdFrom: (first: RegExp) => void (pattern = first),
    held: () => Buffer.concat(held).toString("latin1"),
    async release() {
      if (partitioned) await once(partitioned.end(Buffer.concat(held)), "close");
      close();
    },
  };
}

const version = (v: number): string => JSON.stringify({ k: 1, v: `version ${v}` });
const INSERT = "INSERT INTO t (k, v) VALUES (${payload:k}, ${payload:v})";

describe.each([
  ["postgres", "ON CONFLICT (k) DO UPDATE SET v = EXCLUDED.v"],
  ["mariadb", "ON DUPLICATE KEY UPDATE v = VALUES(v)"],
] as const)("on %s", (server, upsert) => {
  /** The old sink has written version 4. The new one has its own bridge, and so does not know the old one's session. */
  async function setUp(options: object) {
    const db = await createDatabase(server, "CREATE TABLE t (k int PRIMARY KEY, v text)");
    const proxy = await holdingProxy(db);
    const [old, restarted] = [await openSink(proxy, options), await openSink(db, options)];
    expect(await old.send(version(4))).toEqual(["ok"]);
    return { db, proxy, old, restarted };
  }

  it.each([
    ["key", { columns: "auto", key: "k" }],
    ["an upsert", { insert_query: `${INSERT} ${upsert}` }],
    ["another statement", { insert_query: "UPDATE t SET v = ${payload:v} WHERE k = ${payload:k}" }],
  ])("a delayed write with %s does not overwrite a newer version", async (_, options) => {
    const { db, proxy, old, restarted } = await setUp(options);
    if ((await db.query("SELECT k FROM t")).length === 0) await db.query("INSERT INTO t VALUES (1, 'version 4')");
    proxy.holdFrom(/version 5/);
    const delayed = old.send(version(5));
    await expect.poll(proxy.held).toContain("version 5");

    expect(await restarted.send(version(5), version(6))).toEqual(["ok", "ok"]);
    await proxy.release();
    expect(await delayed).toEqual([expect.stringMatching(/^connection/)]);
    expect(await db.query("SELECT v FROM t")).toEqual(["version 6"]);
  });

  it("a restarted sink waits for a delayed COMMIT", async () => {
    const { db, proxy, old, restarted } = await setUp({ columns: "auto", key: "k" });
    proxy.holdFrom(/COMMIT/);
    const delayed = old.send(version(5));
    await expect.poll(proxy.held).toContain("COMMIT");

    const repeated = restarted.send(version(5), version(6));
    await expect(db.query("SELECT v FROM t FOR UPDATE NOWAIT")).rejects.toThrow(/lock/i);
    await proxy.release();
    await delayed;
    expect(await repeated).toEqual(["ok", "ok"]);
    expect(await db.query("SELECT v FROM t")).toEqual(["version 6"]);
  });

  it("the server ends a transaction whose COMMIT is lost after 30 seconds", async () => {
    const timeout = server === "postgres" ? "current_setting('idle_in_transaction_session_timeout')" : "@@wait_timeout";
    const { db } = await setUp({ insert_query: `${INSERT.replace("${payload:v}", timeout)} ${upsert}` });
    expect(await db.query("SELECT v FROM t")).toEqual([expect.stringMatching(/^30s?$/)]);
  });
});

it.each([0, 399])("a delayed half of a batch does not overwrite a newer version of row %i", async (k) => {
  const db = await createDatabase("postgres", "CREATE TABLE t (k int PRIMARY KEY, v text)");
  const proxy = await holdingProxy(db);
  const options = { columns: "auto", key: "k" };
  const [old, restarted] = [await openSink(proxy, options), await openSink(db, options)];
  const batch = (v: string) => Array.from({ length: 400 }, (_, i) => JSON.stringify({ k: i, v: i === k ? v : "" }));
  proxy.holdFrom(/version 5/);
  const delayed = old.send(...batch("version 5"));
  await expect.poll(proxy.held).toContain("version 5");

  expect(await restarted.send(JSON.stringify({ k, v: "version 6" }))).toEqual(["ok"]);
  await proxy.release();
  expect((await delayed)[k]).toMatch(/^connection/);
  expect(await db.query(`SELECT v FROM t WHERE k = ${k}`)).toEqual(["version 6"]);
});
