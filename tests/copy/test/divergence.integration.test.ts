/** A change stream gives its target the source's rows, or fails. */
import { MongoClient } from "mongodb";
import { describe, expect, it, onTestFinished } from "vitest";
import { type Database, mysqlDatabase, postgresDatabase, sqliteDatabase, uniqueName } from "./databases.ts";
import { createShell, serverUrl } from "./shell.ts";

const [postgres, mariadb] = await Promise.all([postgresDatabase(), mysqlDatabase()]);

type Form = "a copy" | "a short route" | "a long route";
const FORMS: readonly Form[] = ["a copy", "a short route", "a long route"];

/** Captures the table `@` into a SQLite table. Each `drain` is a new run. */
async function setUp(form: Form, from: Database, definition: string) {
  const shell = await createShell();
  const table = uniqueName();
  const to = sqliteDatabase(shell.dir.file("out.db"));
  const source = (sql: string) => from.run(sql.replaceAll("@", table));
  await source(definition);

  async function drain(more: Readonly<Record<string, string | boolean>> = {}) {
    const slot = from === postgres ? { slot_name: table } : {};
    const position = more["consume"] === "snapshot" ? {} : { ...slot, cursor_id: "c", checkpoint_store: "c.json" };
    const options = { tables: table, consume: "capture_all", ...position, ...more };
    const query = Object.entries(options).map(([name, value]) => `${name}=${value}`);
    const ends = { from: `${from.url.replace(":", "-cdc:")}?${query.join("&")}`, to: `${to.url}?table=t` };
    if (form === "a copy") return await shell.run(`mqb copy '${ends.from}' '${ends.to}' --drain`);

    const input = { [from === postgres ? "postgres_cdc" : "mysql_cdc"]: { url: from.url, ...options } };
    const output = { sqlx: { url: to.url, table: "t", columns: "auto", key: "id", auto_create_table: true } };
    const route = form === "a short route" ? ends : { input, output };
    await shell.dir.write("mqb.yaml", JSON.stringify({ routes: { r: { ...route, exit_on_empty: true } } }));
    return await shell.run("mqb run --no-metrics");
  }
  return { table, source, target: (sql: string) => to.run(sql), drain };
}

const SUCCESS = { code: 0 };
const failure = (text: string) => ({
  code: expect.toSatisfy((code) => code !== 0),
  stderr: expect.stringContaining(text),
});
const ROWS = "SELECT * FROM t ORDER BY id";
const GENERATED =
  "CREATE TABLE @ (id int PRIMARY KEY, twice int GENERATED ALWAYS AS (2 * id) STORED); INSERT INTO @ VALUES (1)";

describe.each(FORMS)("%s", (form) => {
  it("stops at a unique index that only the target has, also in the next run", async () => {
    const { source, target, drain } = await setUp(form, postgres, "CREATE TABLE @ (id int PRIMARY KEY, email text)");
    await target("CREATE TABLE t (id int PRIMARY KEY, email text); CREATE UNIQUE INDEX u ON t (email)");
    await source("INSERT INTO @ VALUES (1, 'a')");
    expect(await drain()).toMatchObject(SUCCESS);

    await source("INSERT INTO @ VALUES (2, 'a'), (3, 'b')");
    for (let run = 0; run < 2; run++) expect(await drain()).toMatchObject(failure("the source may have both rows"));
    expect(await target("SELECT id FROM t WHERE email = 'a'")).toEqual(["1"]);

    await target("DROP INDEX u");
    expect(await drain()).toMatchObject(SUCCESS);
    expect(await target(ROWS)).toEqual(["1,a", "2,a", "3,b"]);
  });

  it("refuses a generated column until the target computes it", async () => {
    const { table, target, drain } = await setUp(form, postgres, GENERATED);
    expect(await drain({ consume: "mirror" })).toMatchObject(failure(`generated column twice of public.${table}`));
    expect(await postgres.run(`SELECT 1 FROM pg_replication_slots WHERE slot_name = '${table}'`)).toEqual([]);

    await target("CREATE TABLE t (id int PRIMARY KEY, twice int AS (2 * id))");
    expect(await drain({ consume: "mirror" })).toMatchObject(SUCCESS);
    expect(await target(ROWS)).toEqual(["1,2"]);
  });

  it("refuses an unlogged table", async () => {
    const { table, drain } = await setUp(form, postgres, "CREATE UNLOGGED TABLE @ (id int PRIMARY KEY)");
    expect(await drain({ consume: "mirror" })).toMatchObject(failure(`,!public.${table}`));
  });

  it("needs a mirror for the cascades of MariaDB", async () => {
    const { source, target, drain } = await setUp(
      form,
      mariadb,
      `CREATE TABLE @_parent (id int PRIMARY KEY); INSERT INTO @_parent VALUES (1), (2);
      CREATE TABLE @ (id int PRIMARY KEY, FOREIGN KEY (id) REFERENCES @_parent (id) ON DELETE CASCADE);
      INSERT INTO @ VALUES (1), (2)`,
    );
    expect(await drain()).toMatchObject(failure("consume: mirror"));

    expect(await drain({ consume: "mirror" })).toMatchObject(SUCCESS);
    await source("DELETE FROM @_parent WHERE id = 1");
    expect(await drain({ consume: "mirror" })).toMatchObject(SUCCESS);
    expect(await target(ROWS)).toEqual(["2"]);
  });
});

// `absent-fields.integration.test.ts` has the same for a copy.
it.each(["short", "long"])("clears a removed field, but not the column of another %s route", async (form) => {
  const shell = await createShell();
  const [url, database] = [serverUrl("MONGODB"), uniqueName()];
  const client = await MongoClient.connect(url);
  onTestFinished(() =>
    client
      .db(database)
      .dropDatabase()
      .then(() => client.close()),
  );
  const to = sqliteDatabase(shell.dir.file("out.db"));
  await to.run("CREATE TABLE t (_id int PRIMARY KEY, name text, phone text, score int)");

  async function deliver(collection: string, fields: object) {
    const documents = client.db(database).collection<{ _id: number }>(collection);
    await documents.replaceOne({ _id: 1 }, fields, { upsert: true });
    const input = { mongodb: { url, database, collection, consume: "capture_all", cursor_id: collection } };
    const output = { sqlx: { url: to.url, table: "t", columns: "auto", key: "_id" } };
    const ends = { from: `${url}/${database}?collection=${collection}`, to: `${to.url}?table=t` };
    const route = { ...(form === "short" ? ends : { input, output }), exit_on_empty: true };
    await shell.dir.write("mqb.yaml", JSON.stringify({ routes: { [collection]: route } }));
    await shell.succeed("mqb run --no-metrics");
  }
  await deliver("people", { name: "a", phone: "555" });
  await deliver("scores", { score: 5 });
  await deliver("people", { name: "b" });
  expect(await to.run("SELECT * FROM t")).toEqual(["1,b,,5"]);
});

it.each([
  { from: postgres, scheme: "postgres", change: "SET UNLOGGED" },
  { from: mariadb, scheme: "mysql", change: "ADD SYSTEM VERSIONING" },
])("continues a copy from $scheme with the hint that excludes a table after $change", async ({ from, change }) => {
  const shell = await createShell();
  const name = uniqueName();
  const source = (sql: string) => from.run(sql.replaceAll("@", name));
  const copy = (query: string) =>
    shell.run(`mqb copy '${from.url.replace(":", "-cdc:")}?${query}' sqlite://out.db --drain`);
  await source("CREATE TABLE @_a (id int PRIMARY KEY); CREATE TABLE @_b (id int PRIMARY KEY)");
  await source("INSERT INTO @_a VALUES (1)");
  expect(await copy(`tables=${name}_*`)).toMatchObject(SUCCESS);

  await source(`DROP TABLE @_b; CREATE TABLE @_b (id int PRIMARY KEY); ALTER TABLE @_b ${change}`);
  await source("INSERT INTO @_a VALUES (2)");
  const refused = await copy(`tables=${name}_*`);
  expect(refused).toMatchObject(failure("exclude the table with"));

  const [query] = /(?<=exclude the table with )\S+/.exec(refused.stderr)!;
  expect(await copy(query)).toMatchObject({ code: 0, stderr: expect.stringContaining("resuming after") });
  expect(await sqliteDatabase(shell.dir.file("out.db")).run(`SELECT id FROM ${name}_a ORDER BY id`)).toEqual([
    "1",
    "2",
  ]);
});

it("fails a long route without checkpoint_store whose slot is lost, until its position is reset", async () => {
  const shell = await createShell();
  const name = uniqueName();
  const input = { postgres_cdc: { url: postgres.url, tables: name, slot_name: name, consume: "capture_new" } };
  const output = { file: { path: "out.jsonl", format: "raw" } };
  await shell.dir.write("mqb.yaml", JSON.stringify({ routes: { r: { input, output, exit_on_empty: true } } }));
  await postgres.run(`CREATE TABLE ${name} (id int PRIMARY KEY)`);
  await shell.succeed("mqb run --no-metrics");

  await postgres.run(`SELECT pg_drop_replication_slot('${name}')`);
  await postgres.run(`INSERT INTO ${name} VALUES (1)`);
  expect(await shell.run("mqb run --no-metrics")).toMatchObject(failure("was dropped or lost"));

  await shell.succeed("mqb checkpoint reset --route r");
  await shell.succeed("mqb run --no-metrics");
  await postgres.run(`INSERT INTO ${name} VALUES (2)`);
  await shell.succeed("mqb run --no-metrics");
  expect(await shell.dir.read("out.jsonl")).toBe('{"id":2}\n');
});

it.each([
  { index: "is in the source too", collation: "", late: "a", outcome: SUCCESS, rows: ["1,a"] },
  { index: "ignores case", collation: "COLLATE NOCASE", late: "A", outcome: failure("unique"), rows: ["2,A"] },
])("replaces an outdated row only if the source forbids both: the index $index", async (test) => {
  const { source, target, drain } = await setUp(
    "a copy",
    postgres,
    "CREATE TABLE @ (id int PRIMARY KEY, v text UNIQUE)",
  );
  await target(`CREATE TABLE t (id int PRIMARY KEY, v text ${test.collation} UNIQUE)`);
  await drain();
  await target(`INSERT INTO t VALUES (2, '${test.late}')`);

  await source("INSERT INTO @ VALUES (1, 'a')");
  expect(await drain()).toMatchObject(test.outcome);
  expect(await target(ROWS)).toEqual(test.rows);
});

it.each([
  { options: { consume: "snapshot" }, definition: GENERATED, rows: ["1,2"] },
  { options: { consume: "snapshot" }, definition: GENERATED.replace("TABLE", "UNLOGGED TABLE"), rows: ["1,2"] },
  { options: { omit_generated_columns: true }, definition: GENERATED, rows: ["1"] },
])("copies $rows of a table with a generated column with $options", async ({ options, definition, rows }) => {
  const { target, drain } = await setUp("a copy", postgres, definition);
  expect(await drain(options)).toMatchObject(SUCCESS);
  expect(await target(ROWS)).toEqual(rows);
});

it("captures a table without a replica identity until it has an update", async () => {
  const { source, drain } = await setUp("a copy", postgres, "CREATE TABLE @ AS SELECT 1 AS id");
  expect(await drain()).toMatchObject(SUCCESS);

  await source("UPDATE @ SET id = 2; SELECT pg_stat_force_next_flush()");
  expect(await drain()).toMatchObject(failure("REPLICA IDENTITY FULL"));
});
