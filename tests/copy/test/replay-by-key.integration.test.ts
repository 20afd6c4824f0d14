/** A replayed dead letter replaces a stored record with its key only if the replay is forced. */
import { eventually } from "@mqb/testkit";
import { Redis } from "ioredis";
import { MongoClient } from "mongodb";
import { afterAll, describe, expect, it } from "vitest";
import { clickhouseDatabase, type Database, mysqlDatabase, postgresDatabase, uniqueName } from "./databases.ts";
import { createShell, serverUrl } from "./shell.ts";

const [postgres, mysql, clickhouse] = await Promise.all([postgresDatabase(), mysqlDatabase(), clickhouseDatabase()]);
const mongo = await MongoClient.connect(serverUrl("MONGODB"));
const db = mongo.db(uniqueName());
const redis = new Redis(serverUrl("REDIS"));
const prefix = uniqueName();
const meilisearch = serverUrl("MEILISEARCH");
const MEILISEARCH_KEY = process.env["MQB_TEST_MEILISEARCH_KEY"] ?? "";
const callMeilisearch = (path: string, method = "GET") =>
  fetch(`${meilisearch}/indexes/${path}`, { method, headers: { authorization: `Bearer ${MEILISEARCH_KEY}` } });
afterAll(async () => {
  await Promise.all([db.dropDatabase(), callMeilisearch(prefix, "DELETE")]);
  for (const key of await redis.keys(`${prefix}*`)) await redis.del(key);
  await Promise.all([mongo.close(), redis.quit()]);
});

interface Target {
  readonly to: unknown;
  /** The stored versions of the ids 1 and 2. */
  versions(): Promise<unknown[]>;
}

async function table(database: Database, options: string, engine = ""): Promise<Target> {
  const name = uniqueName();
  await database.run(`CREATE TABLE ${name} (id int${engine ? "" : " PRIMARY KEY"}, version int) ${engine}`);
  const to = `${database.url}${database.url.includes("?") ? "&" : "?"}table=${name}${options}`;
  return { to, versions: () => database.run(`SELECT version FROM ${name} ${engine && "FINAL"} ORDER BY id`) };
}

function collection(to: (name: string) => unknown): Target {
  const name = uniqueName();
  const versions = () =>
    db
      .collection(name)
      .find()
      .sort("id")
      .map(({ version }) => version)
      .toArray();
  return { to: to(name), versions };
}

function keys(option: "key" | "hash"): Target {
  const read = async (key: string) =>
    option === "hash" ? await redis.hget(key, "version") : JSON.parse((await redis.get(key)) ?? "{}").version;
  return {
    to: `${serverUrl("REDIS")}?${option}=${prefix}:${option}:\${payload:id}`,
    versions: async () => (await Promise.all([1, 2].map((id) => read(`${prefix}:${option}:${id}`)))).filter(Boolean),
  };
}

/** Runs a route in which version 2 of the ids 1 and 2 becomes a dead letter, and corrects the step that rejected them. */
async function withLetters({ to }: Target) {
  const shell = await createShell();
  const configure = (steps: object[]) =>
    shell.dir.write(
      "mqb.yaml",
      JSON.stringify({ routes: { r: { from: "in.jsonl", steps, to, dead_letter: "dead.jsonl" } } }),
    );
  const rows = [
    { id: 1, version: 1, note: "a" },
    { id: 1, version: 2, note: 7 },
    { id: 2, version: 2, note: 7 },
    { id: 1, version: 3, note: "a" },
  ];
  await shell.dir.write("in.jsonl", rows.map((row) => `${JSON.stringify(row)}\n`).join(""));
  await configure([{ edit: { compute: { note: "upper(note)" } } }, { edit: { remove: "note" } }]);
  await shell.succeed("mqb run --drain");
  await configure([{ edit: { remove: "note" } }]);
  return shell;
}

const versionsOf = async (target: Target) => (await target.versions()).map(Number);
const mongoUrl = `${serverUrl("MONGODB")}/${db.databaseName}`;

describe.each<[string, () => Target | Promise<Target>]>([
  ["PostgreSQL", () => table(postgres, "&key=id")],
  ["PostgreSQL with on_conflict", () => table(postgres, "&on_conflict=update")],
  ["MySQL", () => table(mysql, "&key=id")],
  ["ClickHouse", () => table(clickhouse, "", "ENGINE = ReplacingMergeTree ORDER BY id")],
  ["MongoDB", () => collection((name) => `${mongoUrl}?collection=${name}&key=id`)],
  ["MongoDB with merge", () => collection((name) => `${mongoUrl}?collection=${name}&id_field=id&merge=true`)],
  ["a Redis string", () => keys("key")],
  ["a Redis hash", () => keys("hash")],
  [
    "Meilisearch",
    () => ({
      to: { meilisearch: { url: meilisearch, index: prefix, api_key: MEILISEARCH_KEY } },
      async versions() {
        const { results } = (await (await callMeilisearch(`${prefix}/documents`)).json()) as {
          results: { version: number }[];
        };
        return results.map(({ version }) => version);
      },
    }),
  ],
  [
    "a branch of a fan-out",
    async () => {
      const target = await table(postgres, "&key=id");
      return { ...target, to: ["null:", target.to] };
    },
  ],
])("%s", (_, create) => {
  it("gets a letter whose key is new, and the others only with --force", async () => {
    const target = await create();
    const { run, succeed } = await withLetters(target);

    const replay = await run("mqb dlq replay r --all");
    expect(replay).toMatchObject({
      code: 1,
      stdout: expect.stringMatching(/^replayed 1 dead letter; 1 could overwrite.*its key exists.*--force/s),
    });
    expect(await versionsOf(target)).toEqual([3, 2]);

    await succeed("mqb dlq replay r --all --force");
    expect(await versionsOf(target)).toEqual([2, 2]);
  });
});

it("holds every letter for a statement that updates rows, but not for one that keeps them", async () => {
  await postgres.run("CREATE TABLE upserted (id int PRIMARY KEY, version int)");
  const target = (action: string): Target => ({
    to: {
      sqlx: {
        url: postgres.url,
        insert_query: `INSERT INTO upserted (id, version) VALUES (\${payload:id}, \${payload:version}) ON CONFLICT (id) DO ${action}`,
      },
    },
    versions: () => postgres.run("SELECT version FROM upserted ORDER BY id"),
  });

  const updating = target("UPDATE SET version = EXCLUDED.version");
  const replay = await (await withLetters(updating)).run("mqb dlq replay r --all --json");
  expect(JSON.parse(replay.stdout)).toMatchObject({ replayed: 0, failed: 2, held: 2 });
  expect(await versionsOf(updating)).toEqual([3]);

  await (await withLetters(target("NOTHING"))).succeed("mqb dlq replay r --all");
  expect(await versionsOf(updating)).toEqual([3, 2]);
});

describe("a long-form route whose table has rejected version 2", () => {
  const dlq = { dlq: { endpoint: { file: { path: "dead.jsonl" } } } };

  it.each<[string, (sink: object) => object]>([
    ["its own letter file", (sink) => ({ output: sink })],
    ["a dlq step", (sink) => ({ output: { ...sink, middlewares: [dlq] } })],
    ["a switch", (sink) => ({ output: { switch: { when: [{ if: "id > 0", to: sink }] } } })],
    ["a named endpoint", () => ({ output: { ref: "customers" } })],
  ])("keeps version 3, with %s", async (_, route) => {
    const name = uniqueName();
    await postgres.run(`CREATE TABLE ${name} (id int PRIMARY KEY, version int CONSTRAINT odd CHECK (version <> 2))`);
    const sink = { sqlx: { url: postgres.url, table: name, columns: "auto", key: "id" } };
    const input = { file: { path: "in.jsonl", format: "raw" } };
    const { dir, run, succeed } = await createShell();
    await dir.write("in.jsonl", '{"id":1,"version":2}\n{"id":1,"version":3}\n');
    await dir.write(
      "mqb.yaml",
      JSON.stringify({ publishers: { customers: sink }, routes: { r: { input, ...route(sink) } } }),
    );
    await run("mqb run --drain");
    await postgres.run(`ALTER TABLE ${name} DROP CONSTRAINT odd`);
    const versions = async () => (await postgres.run(`SELECT version FROM ${name}`)).map(Number);

    const replay = await run("mqb dlq replay r --all");
    expect(replay).toMatchObject({ code: 1, stdout: expect.stringContaining("1 could overwrite") });
    expect(await versions()).toEqual([3]);

    await succeed("mqb dlq replay r --all --force");
    expect(await versions()).toEqual([2]);
  });
});

it.each([
  ["a cursor", "&cursor_column=version"],
  ["a whole table", ""],
])("keeps the newer row of %s, whose key the target takes from the source", async (_, options) => {
  const [source, target] = [uniqueName(), uniqueName()];
  await postgres.run(`CREATE TABLE ${source} (id int PRIMARY KEY, version int NOT NULL UNIQUE); INSERT INTO ${source} VALUES (1, 2);
    CREATE TABLE ${target} (id int PRIMARY KEY, version int CONSTRAINT odd CHECK (version <> 2))`);
  const { dir, run, succeed } = await createShell();
  const [from, to] = [`${postgres.url}?table=${source}${options}`, `${postgres.url}?table=${target}`];
  await dir.write("mqb.yaml", JSON.stringify({ routes: { r: { from, to, dead_letter: "dead.jsonl" } } }));
  await succeed("mqb run --drain");
  await postgres.run(`UPDATE ${source} SET version = 3; ALTER TABLE ${target} DROP CONSTRAINT odd`);
  await succeed("mqb run --drain");

  expect(await run("mqb dlq replay r --all")).toMatchObject({ code: 1 });
  expect((await postgres.run(`SELECT version FROM ${target}`)).map(Number)).toEqual([3]);
});

it("encodes an old change for the readers of Debezium's envelopes only with --force", async () => {
  const name = uniqueName();
  await postgres.run(`CREATE TABLE ${name} (id int PRIMARY KEY); INSERT INTO ${name} VALUES (1);
    CREATE PUBLICATION ${name} FOR TABLE ${name}`);
  const { dir, run, succeed } = await createShell();
  const from = `${postgres.url.replace(":", "-cdc:")}?publication=${name}&slot_name=${name}&consume=capture_all`;
  const to = { uri: `${serverUrl("REDIS")}?stream=${prefix}:changes`, steps: [{ debezium: { apply_changes: true } }] };
  const configure = (steps: object[]) =>
    dir.write("mqb.yaml", JSON.stringify({ routes: { r: { from, steps, to, dead_letter: "dead.jsonl" } } }));
  await configure([{ edit: { compute: { note: "upper(id)" } } }]);
  await succeed("mqb run --drain");
  await configure([]);

  const replay = await run("mqb dlq replay r --all --json");
  expect(JSON.parse(replay.stdout)).toMatchObject({ replayed: 0, held: 1 });
  await succeed("mqb dlq replay r --all --force");
  expect(await redis.xlen(`${prefix}:changes`)).toBe(1);
});

it("finds the letter file of a route that loads no plugin for files", async () => {
  const [source, target] = [uniqueName(), uniqueName()];
  await postgres.run(`CREATE TABLE ${source} (id int PRIMARY KEY, version int); INSERT INTO ${source} VALUES (1, 2);
    CREATE TABLE ${target} (id int PRIMARY KEY, version int CONSTRAINT odd CHECK (version <> 2))`);
  const input = { sqlx: { url: postgres.url, table: source, cursor_column: "id" } };
  const output = { sqlx: { url: postgres.url, table: target, columns: "auto", key: "id" } };
  const { dir, run, succeed } = await createShell();
  await dir.write("mqb.yaml", JSON.stringify({ routes: { r: { input, output } } }));
  expect(await run("mqb run --drain")).toMatchObject({ code: 1 });
  await postgres.run(`ALTER TABLE ${target} DROP CONSTRAINT odd`);

  await succeed("mqb dlq replay r --all");
  expect((await postgres.run(`SELECT version FROM ${target}`)).map(Number)).toEqual([2]);
  expect(await run("mqb dlq list r")).toMatchObject({ code: 0, stdout: "no dead letters\n" });
});

it("replays through the API of a running route, whose source allows only one reader", async () => {
  const name = uniqueName();
  await postgres.run(`CREATE TABLE ${name} (id int PRIMARY KEY, version int CONSTRAINT odd CHECK (version <> 2))`);
  const input = { file: { path: "in.jsonl", format: "raw", mode: "group_subscribe", group_id: "g" } };
  const output = { sqlx: { url: postgres.url, table: name, columns: "auto", key: "id" } };
  const { dir, start } = await createShell();
  await dir.write("in.jsonl", '{"id":1,"version":2}\n{"id":2,"version":2}\n{"id":1,"version":3}\n');
  await dir.write("mqb.yaml", JSON.stringify({ ui_addr: "127.0.0.1:0", routes: { r: { input, output } } }));
  const service = start("mqb run");
  const url = await eventually(
    async () => /console at (\S+)/.exec(service.stdout + service.stderr)?.[1],
    "the console",
  );
  const call = async (operation: string, options: object = {}): Promise<unknown> => {
    const request = {
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ route: "r", ...options }),
    };
    return await (await fetch(`${url}/api/v1/${operation}`, { method: "POST", ...request })).json();
  };
  const versions = async () => (await postgres.run(`SELECT version FROM ${name} ORDER BY id`)).map(Number);
  await expect.poll(() => call("dlq_list")).toMatchObject({ total: 2 });
  await expect.poll(versions).toEqual([3]);
  await postgres.run(`ALTER TABLE ${name} DROP CONSTRAINT odd`);

  expect(await call("dlq_replay")).toMatchObject({ replayed: 1, held: 1 });
  expect(await versions()).toEqual([3, 2]);

  expect(await call("dlq_replay", { force: true })).toMatchObject({ replayed: 1, held: 0 });
  expect(await versions()).toEqual([2, 2]);
});
