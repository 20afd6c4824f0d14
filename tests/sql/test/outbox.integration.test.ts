import { setTimeout } from "node:timers/promises";
import { createBridge, createRegistry } from "@mqb/core";
import http from "@mqb/http";
import { errors } from "@mqb/sdk";
import sqlite from "@mqb/sqlite";
import { FakeClock, httpStub } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { createDatabase, registry } from "./databases.ts";
import { insert, OUTBOX, open, receive, relay, remaining, testOutbox } from "./outbox-suite.ts";

describe.each(["postgres", "mariadb", "sqlite"] as const)("an outbox on %s", testOutbox);

it("stops at a rejected message and keeps its row", async () => {
  const db = await createDatabase("sqlite", OUTBOX, insert(1, 2, 3));
  const { route, sink } = relay(db, { exit_on_empty: true });
  sink.failWhen((message) => (message.text() === "2" ? errors.REJECTED({ target: "sink", reason: "no" }) : undefined));
  await route.start();

  expect((await route.done).outcome).toBe("failed");
  expect(await remaining(db)).toEqual(["2", "3"]);
});

it("writes the rest of a batch again after the retry of one message", async () => {
  const db = await createDatabase("sqlite", OUTBOX, insert(1, 2, 3));
  const { route, sink, texts } = relay(db, { exit_on_empty: true });
  const failures = [errors.THROTTLED({ target: "sink", reason: "busy" })];
  sink.failWhen((message) => (message.text() === "2" ? failures.pop() : undefined));
  await route.start();
  await route.done;

  expect(texts().slice(-2)).toEqual(["2", "3"]);
});

it("sends one HTTP request at a time", async () => {
  const db = await createDatabase("sqlite", OUTBOX, insert(1, 2, 3, 4));
  const received: string[] = [];
  await using api = await httpStub(({ text }) => ({ status: received.push(text) === 2 ? 503 : 200, json: {} }));
  const route = createBridge({ registry: createRegistry([sqlite, http]) }).route("relay", {
    input: { sqlx: { url: db.url, table: "outbox", outbox_order: "id" } },
    output: { http: { url: api.url } },
    exit_on_empty: true,
    startup_timeout_ms: 60_000,
  });
  await route.start();
  await route.done;

  expect(received).toEqual(["1", "2", "2", "3", "4"]);
});

it("deletes finished rows while a slow handler works on the rest of their batch", async () => {
  const db = await createDatabase("sqlite", OUTBOX, insert(1, 2, 3));
  const { route } = relay(
    db,
    { exit_on_empty: true },
    {
      async handler(message) {
        while (message.text() === "3" && (await remaining(db)).length > 1) await setTimeout(20);
        return message;
      },
    },
  );
  await route.start();

  expect((await route.done).outcome).toBe("completed");
  expect(await remaining(db)).toEqual([]);
});

it("ends a drain at its backlog while the application keeps writing", async () => {
  const db = await createDatabase("sqlite", OUTBOX, insert(1, 2));
  const { route, texts } = relay(
    db,
    { exit_on_empty: true, drain_end: "backlog", batch_size: 1 },
    {
      async handler(message) {
        await db.query("INSERT INTO outbox (payload) VALUES ('later')");
        return message;
      },
    },
  );
  await route.start();
  await route.done;

  expect([texts(), await remaining(db)]).toEqual([
    ["1", "2"],
    ["3", "4"],
  ]);
});

it("neither reads nor deletes after it has lost its lease", async () => {
  const db = await createDatabase("sqlite", OUTBOX, insert(1));
  const clock = new FakeClock();
  const input = { sqlx: { url: db.url, table: "outbox", outbox_order: "id" } };
  const former = await createBridge({ registry, clock }).openConsumer(input);
  onTestFinished(() => former.close());
  const stale = await receive(former);

  await db.query("UPDATE mqb_cursors_outbox SET last_value = json_set(last_value, '$.lease.id', 'successor')");
  await clock.advance(7000);

  await expect(stale.commit()).rejects.toThrow("lease");
  await expect(receive(former)).rejects.toThrow("lease");
  expect(await remaining(db)).toEqual(["1"]);
});

it("fails instead of repeating a row that it cannot delete", async () => {
  const keep = "CREATE TRIGGER keep BEFORE DELETE ON outbox BEGIN SELECT RAISE(IGNORE); END";
  const consumer = await open(await createDatabase("sqlite", OUTBOX, keep, insert(1)));
  await (await receive(consumer)).commit();

  await expect(receive(consumer)).rejects.toThrow("DELETE left the row with the key 1");
});

it("refuses a cascade that MariaDB hides from a user with table privileges", async () => {
  const chain =
    "ALTER TABLE outbox ADD cause integer, ADD FOREIGN KEY (cause) REFERENCES outbox (id) ON DELETE CASCADE";
  const db = await createDatabase("mariadb", OUTBOX, chain);
  const user = `${db.name}@'127.0.0.1'`;
  await db.query(`GRANT SELECT, DELETE ON outbox TO ${user} IDENTIFIED BY 'relay-password'`);
  onTestFinished(async () => void (await db.query(`DROP USER ${user}`)));
  const url = Object.assign(new URL(db.url), { username: db.name, password: "relay-password" });

  await expect(open(db, { url: url.href })).rejects.toThrow("outbox references it");
});

it("rejects the outbox as its own target", async () => {
  const db = await createDatabase("sqlite", "CREATE TABLE outbox (id integer PRIMARY KEY, note text)", insert(1));
  const { route } = relay(db, { output: { sqlx: { url: db.url, table: "outbox", columns: "auto", key: "id" } } });

  await expect(route.start()).rejects.toThrow("the outbox itself");
});

it("leads from the plain queue mode to the outbox", async () => {
  const db = await createDatabase(
    "sqlite",
    OUTBOX,
    "CREATE TABLE jobs (id integer, payload text, locked_until datetime, kind text)",
  );
  const queue = { outbox_order: null, delete_after_read: true };

  await expect(open(db, queue)).rejects.toMatchObject({ hint: expect.stringContaining("outbox_order") });
  await expect(open(db, { ...queue, where: "true" })).rejects.toThrow(
    "where cannot be combined with delete_after_read",
  );
  await expect(open(db, { table: "jobs" })).rejects.toThrow("has no primary key");
});

it.each([
  ["postgres", "timestamptz"],
  ["mariadb", "datetime(6)"],
  ["sqlite", "text"],
] as const)("a queue on %s delivers its other columns as metadata", async (server, time) => {
  const db = await createDatabase(
    server,
    `CREATE TABLE t (id integer PRIMARY KEY, payload text, locked_until ${time})`,
    "INSERT INTO t VALUES (1, 'a', NULL)",
  );
  const sqlx = { url: db.url, table: "t", delete_after_read: true, polling_interval_ms: 5 };
  const consumer = await createBridge({ registry }).openConsumer({ sqlx });
  onTestFinished(() => consumer.close());
  const next = async () => {
    const { batch, commit } = await consumer.receive(10, new AbortController().signal);
    const messages = Array.from(batch, (message) => [message.text(), Object.fromEntries(message.metadata)]);
    await commit();
    return messages;
  };
  expect(await next()).toEqual([["a", {}]]);

  for (const column of ["tenant text", "n int"]) await db.query(`ALTER TABLE t ADD ${column}`);
  const delayed = [3, 4].map((id) => `(${id}, 'later', '2999-01-01', 'x', 0)`).join();
  await db.query(`INSERT INTO t VALUES (2, 'b', NULL, 'acme', NULL), ${delayed}, (5, 'c', NULL, 'é', 7)`);
  expect(await next()).toEqual([
    ["b", { tenant: "acme" }],
    ["c", { tenant: "é", n: "7" }],
  ]);
});
