import { readFileSync, writeFileSync } from "node:fs";
import { MongoClient } from "mongodb";
import { describe, expect, it, onTestFinished } from "vitest";
import { mysqlDatabase, postgresDatabase, sqliteDatabase, uniqueName } from "./databases.ts";
import { createShell, serverUrl } from "./shell.ts";

const [pg, my] = await Promise.all([postgresDatabase(), mysqlDatabase()]);

async function setUp() {
  const shell = await createShell({ MONGO: serverUrl("MONGODB") });
  const [source, target] = [sqliteDatabase(shell.dir.file("s.db")), sqliteDatabase(shell.dir.file("t.db"))];
  await source.run("CREATE TABLE t (id INTEGER PRIMARY KEY, a TEXT, b TEXT); INSERT INTO t VALUES (1, 'x', 'y')");
  const fail = async (command: string, text: string): Promise<void> =>
    expect(await shell.run(command)).toMatchObject({ code: 1, stdout: "", stderr: expect.stringContaining(text) });
  return { ...shell, source, target, fail };
}

describe("a copy that selects fields and deletes its source", () => {
  const MOVE = "mqb copy 'sqlite:s.db?table=t&outbox_order=id'";

  it("keeps the rows until the omitted columns are removed explicitly", async () => {
    const { source, fail, succeed } = await setUp();
    await fail(`${MOVE} - --consume --fields id --allow-missing-fields`, "'|edit?remove=a,b'");
    await fail(`${MOVE} 'out.csv?csv.columns=id,a'`, "use --fields");
    await fail(`${MOVE} 'out.jsonl|transform?mapping.id=id'`, "use the step edit");
    expect((await succeed(`${MOVE} '-|transform?mapping.n=id' --peek`)).lines).toEqual(['{"n":1}']);
    expect((await succeed(`${MOVE} - --fields id --peek`)).lines).toEqual(['{"id":1}']);
    expect((await succeed(`${MOVE} '-|edit?remove=a,b' --consume --fields id`)).lines).toEqual(['{"id":1}']);
    await source.run("INSERT INTO t VALUES (2, 'x', 'y')");
    expect((await succeed(`${MOVE} - --consume --fields b,a,id`)).lines).toEqual(['{"b":"y","a":"x","id":2}']);
    expect(await source.run("SELECT id FROM t")).toEqual([]);
  });

  it("keeps a MongoDB document", async () => {
    const { fail, succeed } = await setUp();
    const client = await MongoClient.connect(serverUrl("MONGODB"));
    const database = client.db(uniqueName());
    onTestFinished(() => database.dropDatabase().then(() => client.close()));
    const people = database.collection("people");
    await people.insertOne({ user: { name: "Ada", city: "London" } });
    const move = `mqb copy "$MONGO/${database.databaseName}?authSource=admin&collection=people&consume=consumer"`;
    await fail(`${move} - --consume --fields user.name`, "'|edit?remove=_id,user.city'");
    expect(await people.countDocuments()).toBe(1);
    const { lines } = await succeed(`${move} '-|edit?remove=_id,user.city' --consume --fields user.name`);
    expect([lines, await people.countDocuments()]).toEqual([['{"user":{"name":"Ada"}}'], 0]);
  });
});

it.each([
  "- --fields id,a",
  `- --filter "a = 'x'"`,
  "'-|edit?rename.b=c' --fields a,c",
  "'-|transform?mapping.value=a'",
])("a resumed copy to %s does not pass the rows of a renamed column", async (target) => {
  const { source, fail, succeed } = await setUp();
  const command = `mqb copy 'sqlite:s.db?table=t&cursor_column=id' ${target} --resume`;
  await succeed(command);
  await source.run("ALTER TABLE t RENAME a TO renamed; INSERT INTO t VALUES (2, 'x', 'y')");
  await fail(command, "which the source does not have; fields: id, renamed");
  await source.run("ALTER TABLE t RENAME renamed TO a");
  expect((await succeed(command)).lines).toHaveLength(1);
});

describe.each(["sqlite", "postgres", "mysql"] as const)("a column that the source has gained, in %s", (system) => {
  it.each([
    ["one table", "?table=t", "&key=id"],
    ["a database", "", "&on_conflict=update"],
  ])("is added to %s with the option that the error names", async (_, table, key) => {
    const { source, target: sqlite, fail, succeed } = await setUp();
    const target = { sqlite, postgres: pg, mysql: my }[system];
    await target.run("DROP TABLE IF EXISTS t");
    const command = (options: string): string =>
      `mqb copy 'sqlite:s.db${table}' '${target.url}${`${table}${key}${options}`.replace(/^&/, "?")}'`;
    await succeed(command(""));
    await source.run("ALTER TABLE t ADD c INTEGER; UPDATE t SET c = 7");
    await fail(command(""), "add_columns=true");
    expect((await succeed(command("&add_columns=true"))).stderr).toContain("added the column");
    expect(await target.run("SELECT * FROM t")).toEqual(["1,x,y,7"]);
  });

  it("is added by --overwrite, unless the source lacks another one", async () => {
    const { source, target: sqlite, fail, succeed } = await setUp();
    const target = { sqlite, postgres: pg, mysql: my }[system];
    await target.run("DROP TABLE IF EXISTS t");
    const command = `mqb copy 'sqlite:s.db?table=t' '${target.url}?table=t' --overwrite`;
    await succeed(command);
    await source.run("ALTER TABLE t ADD c INTEGER; UPDATE t SET id = 2, c = 7");
    await succeed(command);
    await source.run("ALTER TABLE t RENAME a TO renamed");
    await fail(command, "the table has no column for renamed");
    expect(await target.run("SELECT * FROM t")).toEqual(["2,x,y,7"]);
  });
});

it.each([
  ["PostgreSQL", pg],
  ["MySQL", my],
])("--overwrite does not wait indefinitely to add a column to a table that a query uses, in %s", async (_, target) => {
  const { fail } = await setUp();
  await target.run("CREATE TABLE used (id INTEGER, a TEXT)");
  await target.run("BEGIN; SELECT * FROM used");
  onTestFinished(async () => void (await target.run("ROLLBACK")));
  await fail(`mqb copy 'sqlite:s.db?table=t' '${target.url}?table=used' --overwrite`, "run this first: ALTER TABLE");
});

it.each(["add_columns=true", "columns=auto", "extra_column=b"])(
  "a resumed copy keeps its position with %s",
  async (option) => {
    const { source, target, fail, succeed } = await setUp();
    await target.run("CREATE TABLE t (id INTEGER, a TEXT, b TEXT)");
    const command = (options = ""): string =>
      `mqb copy 'sqlite:s.db?table=t&cursor_column=id' 'sqlite:t.db?table=t${options}' --resume`;
    await succeed(command());
    await source.run("ALTER TABLE t ADD c INTEGER; INSERT INTO t (id) VALUES (2)");
    await fail(command(), "set add_columns=true");
    await succeed(command(`&${option}`));
    expect(await target.run("SELECT id FROM t")).toEqual(["1", "2"]);
  },
);

it.each(["", "&insert_query=INSERT INTO u (id, a) VALUES (${payload:id}, ${payload:a})"])(
  "a load that exceeds SQLite's page cache reads the same file: %s",
  async (rest) => {
    const { source, succeed } = await setUp();
    await source.run(
      "CREATE TABLE u (id INTEGER PRIMARY KEY, a TEXT, b TEXT); WITH RECURSIVE n(i) AS (SELECT 2 UNION ALL SELECT i + 1 FROM n WHERE i < 100000) INSERT INTO t SELECT i, printf('%.300c', 'x'), 'y' FROM n",
    );
    await succeed(`mqb copy 'sqlite:s.db?table=t' 'sqlite:./s.db?table=u${rest}' --overwrite`);
    expect(await source.run("SELECT count(*) FROM u")).toEqual(["100000"]);
  },
);

it("an unquoted \\N is NULL in a database, and the text survives a round trip", async () => {
  const { dir, target, succeed } = await setUp();
  writeFileSync(dir.file("n.csv"), 'a,b,c,d\n\\N,"\\N",,""\n');
  const rowOf = (table: string) => target.run(`SELECT quote(a), quote(b), quote(c), quote(d) FROM ${table}`);
  expect((await succeed("mqb copy n.csv sqlite:t.db")).stderr).toContain(
    "with \\N are read as null; if they are text, add '?csv.null='",
  );
  expect(await rowOf("n")).toEqual(["NULL,'\\N',NULL,''"]);
  expect((await succeed("mqb copy 'n.csv?csv.null=' 'sqlite:t.db?table=chosen'")).stderr).not.toContain("read as null");
  expect(await rowOf("chosen")).toEqual(["'\\N','\\N',NULL,''"]);
  await succeed("mqb copy 'sqlite:t.db?table=n' back.csv");
  expect(readFileSync(dir.file("back.csv"), "utf8")).toBe('a,b,c,d\n,"\\N",,""\n');
});

it.each([
  ["TEXT", '{"id":5,"a":"x"}', "", "5,x,"],
  ["TEXT", '{"id":5,"a":"x"}', " --route-defaults --drain", '1,,{"id":5,"a":"x"}'],
  ["TEXT", '{"a":"x","other":1}', "", '1,,{"a":"x","other":1}'],
  ["TEXT NOT NULL", '{"a":"x"}', "", '1,,{"a":"x"}'],
])("a table with a column payload %s stores %s%s", async (type, message, flags, row) => {
  const { dir, target, succeed } = await setUp();
  await target.run(`CREATE TABLE e (id INTEGER PRIMARY KEY, a TEXT, payload ${type})`);
  writeFileSync(dir.file("e.jsonl"), `${message}\n`);
  await succeed(`mqb copy e.jsonl 'sqlite:t.db?table=e'${flags}`);
  expect(await target.run("SELECT id, a, CAST(payload AS TEXT) FROM e")).toEqual([row]);
});
