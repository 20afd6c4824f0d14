import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import {
  type Database,
  expectTail,
  fieldOf,
  mysqlDatabase,
  postgresDatabase,
  SLOWLY,
  sqliteDatabase,
  whileWriting,
} from "./databases.ts";
import { createShell, recipe } from "./shell.ts";

const [pg, my] = await Promise.all([postgresDatabase(), mysqlDatabase()]);
const documented = recipe("copy/tables");

async function setUp() {
  await pg.run("DROP SCHEMA public CASCADE; CREATE SCHEMA public");
  for (const table of await my.run("SHOW TABLES")) await my.run(`DROP TABLE ${table}`);
  const shell = await createShell({
    PG: pg.url,
    MY: my.url,
    PG_CDC: pg.url.replace("postgres:", "postgres-cdc:"),
    MY_CDC: my.url.replace("mysql:", "mysql-cdc:"),
  });
  return {
    ...shell,
    sqlite: (name: string) => sqliteDatabase(shell.dir.file(name)),
    linesOf: (name: string) => readFileSync(shell.dir.file(name), "utf8").split("\n").slice(0, -1),
  };
}

const range = (from: number, count: number): number[] => Array.from({ length: count }, (_, i) => from + i);
const values = (ids: number[], row: (id: number) => string): string => ids.map((id) => `(${row(id)})`).join();

it("loads CSV files", async () => {
  const { dir, succeed, run, sqlite, linesOf } = await setUp();
  const csv = "id,zip\n1,01234\n2,99999\n";
  writeFileSync(dir.file("orders.csv"), csv);
  expect((await run('mqb copy orders.csv "$PG?table=orders&on_conflict=skip"')).stderr).toContain("add key=COLUMN");
  expect(await pg.run("SELECT count(*) FROM pg_tables WHERE tablename = 'orders'")).toEqual(["0"]);
  await succeed(documented('mqb copy orders.csv "$PG?table=orders"'));
  expect(await pg.run("SELECT id + 1, zip FROM orders ORDER BY id")).toEqual(["2,01234", "3,99999"]);
  await pg.run("ALTER TABLE orders ADD PRIMARY KEY (id); UPDATE orders SET zip = 'old'");
  await succeed(documented("key=id"));
  expect(await pg.run("SELECT zip FROM orders ORDER BY id")).toEqual(["01234", "99999"]);
  await pg.run("DELETE FROM orders WHERE id = 2; UPDATE orders SET zip = 'kept'");
  expect((await succeed('mqb copy orders.csv "$PG?table=orders&on_conflict=skip"')).stdout).toContain(
    "copied 1 of 2 rows",
  );
  expect(await pg.run("SELECT zip FROM orders ORDER BY id")).toEqual(["kept", "99999"]);
  await pg.run("DELETE FROM orders WHERE id = 2");
  await run('mqb copy orders.csv "$PG?table=orders|dlq?endpoint=file:rejected.jsonl"');
  expect(linesOf("rejected.jsonl")).toEqual([expect.stringContaining("01234")]);
  expect(await pg.run("SELECT count(*) FROM orders")).toEqual(["2"]);
  await pg.run("INSERT INTO orders VALUES (3, 'stale')");
  await succeed(documented("--overwrite"));
  expect(await pg.run("SELECT zip FROM orders ORDER BY id")).toEqual(["01234", "99999"]);

  mkdirSync(dir.file("exports"));
  for (const name of ["a", "b"]) writeFileSync(dir.file(`exports/${name}.csv.gz`), gzipSync(csv));
  await succeed(documented("exports/"));
  expect(await sqlite("shop.db").run("SELECT sum(id), min(zip) FROM orders")).toEqual(["6,01234"]);
});

it("advances a sequence past the copied keys, or prints the statement", async () => {
  const { dir, succeed } = await setUp();
  await pg.run('CREATE TABLE "Users" (id serial PRIMARY KEY, name text)');
  const copy = async (id: number, rest = "") => {
    writeFileSync(dir.file("users.csv"), `id,name\n${id},a\n`);
    return (await succeed(`mqb copy users.csv "$PG?table=Users"${rest}`)).stderr;
  };
  const nextId = async () => (await pg.run(`INSERT INTO "Users" (name) VALUES ('b') RETURNING id`))[0];
  expect(await copy(1)).toMatch(/^advanced the sequence of column id of .* to 1$/m);
  expect(await nextId()).toBe("2");
  await pg.run(/run (SELECT setval.*)/.exec(await copy(10, "'&advance_sequences=false'"))![1]!);
  expect(await nextId()).toBe("11");
  expect(await copy(5, " --overwrite")).not.toContain("sequence");
  expect(await nextId()).toBe("12");
  expect(await copy(20, " --overwrite")).not.toContain("setval");
  expect(await nextId()).toBe("21");
  await pg.run('ALTER SEQUENCE "Users_id_seq" MAXVALUE 30');
  expect(await copy(40)).toContain("run SELECT setval");
});

it("leads to the command that fills a column next to the whole payload", async () => {
  const { dir, succeed } = await setUp();
  await pg.run("CREATE TABLE hooks (id serial PRIMARY KEY, type text, payload jsonb)");
  writeFileSync(dir.file("hooks.jsonl"), '{"id":7,"type":"paid","amount":5}\n');
  const { stderr } = await succeed('mqb copy hooks.jsonl "$PG?table=hooks"');
  const edit = /'&json.*'/.exec(stderr)![0].replace("FIELD", "type");
  await succeed(`mqb copy hooks.jsonl "$PG?table=hooks"${edit}`);
  const rows = await pg.run("SELECT coalesce(type, 'none'), payload ->> 'id' FROM hooks ORDER BY id");
  expect(rows).toEqual(["none,7", "paid,7"]);
});

it("does not suggest set_null alone for a NOT NULL column", async () => {
  const { dir, run } = await setUp();
  await pg.run("CREATE TABLE days (day date NOT NULL)");
  writeFileSync(dir.file("days.csv"), "day\n0000-00-00\n");
  expect((await run('mqb copy days.csv "$PG?table=days"')).stderr).toContain("set invalid_dates to clamp, or");
});

it("keeps the type of each JSON value through a CSV file", async () => {
  const { succeed } = await setUp();
  const rows = ['"123"', "123", '"true"', "true", '"null"', "null", '"{}"', '{"a": 1}', '"text"'];
  await pg.run("CREATE TABLE a (id int PRIMARY KEY, v jsonb); CREATE TABLE b (LIKE a)");
  await pg.run(`INSERT INTO a VALUES (-1, NULL), ${rows.map((json, id) => `(${id}, '${json}')`)}`);

  await succeed('mqb copy "$PG?table=a" a.csv');
  await succeed('mqb copy a.csv "$PG?table=b"');
  expect(await pg.run("SELECT coalesce(v::text, 'none') FROM b ORDER BY id")).toEqual(["none", ...rows]);
});

it("exports tables", async () => {
  const { succeed, sqlite, linesOf } = await setUp();
  const create = `CREATE TABLE orders (id int PRIMARY KEY, tenant int NOT NULL); INSERT INTO orders VALUES ${values(range(1, 7), (id) => `${id}, ${id % 2}`)}`;
  for (const database of [pg, my, sqlite("shop.db")]) await database.run(create);
  await succeed(documented("orders.parquet"));
  expect(fieldOf((await succeed("mqb copy orders.parquet -")).lines, "id")).toEqual(range(1, 7));
  await succeed('mqb copy "$PG?table=orders" orders.csv');
  expect(linesOf("orders.csv").slice(0, 2)).toEqual(["id,tenant", "1,1"]);
  expect((await succeed('mqb copy "$PG?table=orders&where=id > 5&select_columns=tenant,id" -')).lines).toEqual([
    '{"tenant":0,"id":6}',
    '{"tenant":1,"id":7}',
  ]);
  expect((await succeed(documented("count(*)"))).lines).toEqual(['{"count":7}']);
  expect(fieldOf((await succeed(documented("--last"))).lines, "id")).toEqual(range(3, 5));
  await succeed(documented("orders.jsonl"));
  expect(fieldOf(linesOf("orders.jsonl"), "id")).toEqual(range(1, 7));
  await succeed(documented("orders.tsv"));
  expect(linesOf("orders.tsv").at(-1)).toBe("7\t1");
  await succeed(
    'mqb copy "$PG?table=orders&cursor_column=tenant,id&checkpoint_store=position.json" export.jsonl --resume',
  );
  expect(fieldOf(linesOf("export.jsonl"), "id")).toEqual([2, 4, 6, 1, 3, 5, 7]);
});

it("copies tables between databases", async () => {
  const { succeed, run, sqlite, linesOf } = await setUp();
  await my.run("CREATE TABLE film (film_id int PRIMARY KEY, rate decimal(4,2)); INSERT INTO film VALUES (1, 4.90)");
  expect((await succeed(documented('"$PG?table=film"'))).stderr).toContain("constraints are not copied");
  expect(await pg.run("SELECT film_id, rate, pg_typeof(rate)::text FROM film")).toEqual(["1,4.90,numeric"]);
  await succeed('mqb copy "$MY?table=film" sqlite://sakila.db');
  expect(await sqlite("sakila.db").run("SELECT film_id FROM film")).toEqual(["1"]);

  await my.run("CREATE TABLE actor (name text); INSERT INTO actor VALUES ('a'), ('a'); CREATE TABLE other (id int)");
  await succeed(documented("some.db"));
  expect(await sqlite("some.db").run("SELECT name FROM actor")).toEqual(["a", "a"]);
  expect(await sqlite("some.db").run("SELECT name FROM sqlite_master WHERE name = 'other'")).toEqual([]);

  await sqlite("sakila.db").run(`CREATE TABLE copies (id integer PRIMARY KEY, film_id int REFERENCES film);
    INSERT INTO copies VALUES (7, 1); CREATE TABLE untyped (x, y text); INSERT INTO untyped VALUES (1, 'a')`);
  await pg.run("DELETE FROM film; CREATE TABLE copies (id serial PRIMARY KEY, film_id int REFERENCES film)");
  await succeed(documented('sakila.db "$PG"'));
  expect(await pg.run("INSERT INTO copies DEFAULT VALUES; SELECT id FROM copies ORDER BY id")).toEqual(["7", "8"]);
  expect(await pg.run("SELECT x, y FROM untyped")).toEqual(["1,a"]);

  await succeed("mqb copy \"$PG?tables=*\" 'export/${metadata:table}.csv'");
  expect(linesOf("export/public.film.csv")).toEqual(["film_id,rate", "1,4.90"]);
  expect((await run('mqb copy "$PG?tables=*" all.jsonl')).stderr).toContain("one file per table");
});

it("exports every table to a file of its own, also a table without rows", async () => {
  const { run, succeed, sqlite, linesOf } = await setUp();
  const create =
    "CREATE TABLE log (id integer PRIMARY KEY); INSERT INTO log VALUES (1); CREATE TABLE idle (a int, b text)";
  for (const database of [pg, sqlite("app.db")]) await database.run(create);
  await succeed(documented("app.db"));
  expect([linesOf("csv/log.csv"), linesOf("csv/idle.csv")]).toEqual([["id", "1"], ["a,b"]]);
  expect((await run(documented("app.db"))).stderr).toContain("--append");
  expect(linesOf("csv/log.csv")).toEqual(["id", "1"]);
  await succeed('mqb copy "$PG" out/');
  expect([linesOf("out/public.log.jsonl"), linesOf("out/public.idle.jsonl")]).toEqual([['{"id":1}'], []]);
  await succeed("mqb copy app.db 'columns/${metadata:table}.parquet'");
  await succeed("mqb copy columns/idle.parquet idle.csv");
  await succeed("mqb copy 'app.db?query=select id, id + 1 as next from log where id < 0' none.csv");
  expect([linesOf("idle.csv"), linesOf("none.csv")]).toEqual([["a,b"], ["id,next"]]);
});

it("leaves no table of its own in the target of a one-time copy", async () => {
  const { succeed, sqlite } = await setUp();
  await sqlite("app.db").run("CREATE TABLE log (id integer PRIMARY KEY); INSERT INTO log VALUES (1)");
  for (const uris of ['app.db "$PG"', '"$PG" "$MY"', '"$MY" back.db']) await succeed(`mqb copy ${uris}`);
  expect(await pg.run("SELECT tablename FROM pg_tables WHERE schemaname = 'public'")).toEqual(["log"]);
  expect(await my.run("SHOW TABLES")).toEqual(["log"]);
  expect(await sqlite("back.db").run("SELECT name FROM sqlite_master WHERE type = 'table'")).toEqual(["log"]);
});

describe("an incremental load", () => {
  it("copies the rows whose cursor is NULL, and does not duplicate them in a file", async () => {
    const { succeed, run, linesOf } = await setUp();
    await my.run(`CREATE TABLE orders (id int PRIMARY KEY, updated_at datetime);
      INSERT INTO orders VALUES (1, NULL), (3, '2024-01-02')`);
    const command = 'mqb copy "$MY?table=orders&cursor_column=updated_at" "$PG?table=orders" --resume';
    await succeed(command);
    await my.run("INSERT INTO orders VALUES (2, NULL)");
    await succeed(command);
    expect(await pg.run("SELECT id FROM orders ORDER BY id")).toEqual(["1", "2", "3"]);

    const toFile = (option: string) =>
      `mqb copy "$PG?table=orders&cursor_column=updated_at${option}" orders.jsonl --resume`;
    expect((await run(toFile(""))).stderr).toContain("cursor_nulls=reread");
    await succeed(toFile("&cursor_nulls=skip"));
    await succeed(toFile("&cursor_nulls=reread"));
    expect(fieldOf(linesOf("orders.jsonl"), "id").sort()).toEqual([1, 2, 3]);
  });

  it("keeps the last version of a key that is spelled in two ways, among rows with other fields", async () => {
    const { dir, succeed, sqlite } = await setUp();
    await sqlite("t.db").run("CREATE TABLE t (id TEXT COLLATE NOCASE PRIMARY KEY, v TEXT, x TEXT)");
    const rows = ["b", "c"].flatMap((id) => [
      { id: `${id}0`, v: "" },
      { id, v: "old", x: "" },
      { id: id === "b" ? id : "C", v: "new" },
    ]);
    writeFileSync(dir.file("t.jsonl"), rows.map((row) => `${JSON.stringify(row)}\n`).join(""));
    await succeed('mqb copy t.jsonl "sqlite://t.db?table=t&key=id"');
    expect(await sqlite("t.db").run("SELECT v FROM t WHERE id IN ('b', 'c')")).toEqual(["new", "new"]);
  });

  it("copies new and updated rows, also at the last value, and stores its position in the target", async () => {
    const { succeed, start } = await setUp();
    await my.run(`CREATE TABLE orders (id int PRIMARY KEY, total int, updated_at datetime NOT NULL);
      INSERT INTO orders VALUES (1, 10, '2024-01-01'), (3, 30, '2024-01-02'), (4, 40, '2024-01-02')`);
    const command = documented('mqb copy "$MY?table=orders&cursor_column=updated_at" "$PG?table=orders" --resume');
    const first = await succeed(command);
    expect(first.stdout).toContain("copied 3 rows");
    expect(first.stderr).not.toContain("stores its position");
    await my.run(`INSERT INTO orders VALUES (2, 20, '2024-01-02');
      UPDATE orders SET total = 11, updated_at = '2024-01-03' WHERE id = 1; UPDATE orders SET total = 41 WHERE id = 4`);
    expect((await succeed(command)).stdout).toContain("copied 3 rows");
    const totals = () => pg.run("SELECT total FROM orders ORDER BY id");
    expect(await totals()).toEqual(["11", "20", "30", "41"]);
    expect((await succeed(command)).stdout).toContain("copied 0 rows");
    expect(await my.run("SHOW TABLES")).toEqual(["orders"]);

    for (const statement of ["DROP TABLE", "TRUNCATE"]) {
      await pg.run(`${statement} orders`);
      await succeed(command);
      expect(await totals()).toEqual(["11", "20", "30", "41"]);
    }
    await pg.run("TRUNCATE orders");
    const staging = command.replace("updated_at", "updated_at&restart_if_empty=false");
    expect((await succeed(staging)).stdout).toContain("copied 0 rows");
    await succeed(command);

    await pg.run("UPDATE orders SET total = 0");
    start('mqb copy "$MY?table=orders&cursor_column=updated_at" "$PG?table=orders" --resume --follow');
    for (const id of [5, 6]) {
      await my.run(`INSERT INTO orders VALUES (${id}, 1, '2024-01-04')`);
      await expect.poll(totals).toHaveLength(id);
    }
    expect(await totals()).toEqual(["0", "0", "0", "0", "1", "1"]);
  });

  it("creates nothing in the source without saying so", async () => {
    const { succeed, linesOf, dir } = await setUp();
    await pg.run("CREATE TABLE orders (id int PRIMARY KEY); INSERT INTO orders VALUES (1)");
    const tables = () => pg.run("SELECT tablename FROM pg_tables WHERE schemaname = 'public' ORDER BY 1");
    await succeed('mqb copy "$PG?table=orders&cursor_column=id" -');
    await succeed('mqb copy "$PG?table=orders&cursor_column=id&checkpoint_store=position.json" orders.jsonl --resume');
    await pg.run("INSERT INTO orders VALUES (2)");
    await succeed('mqb copy "$PG?table=orders&cursor_column=id&checkpoint_store=position.json" orders.jsonl --resume');
    expect(fieldOf(linesOf("orders.jsonl"), "id")).toEqual([1, 2]);
    expect(existsSync(dir.file("position.json"))).toBe(true);
    expect(await tables()).toEqual(["orders"]);
    const { stderr } = await succeed('mqb copy "$PG?table=orders&cursor_column=id" - --resume');
    expect(stderr.split("\n")[0]).toContain("mqb_cursors_orders");
    expect(await tables()).toEqual(["mqb_cursors_orders", "orders"]);
  });

  it.for([
    ["PG", pg],
    ["MY", my],
  ] as const)("applies the log of $%s", async ([name, source]) => {
    const { succeed, sqlite } = await setUp();
    await source.run("CREATE TABLE orders (id int PRIMARY KEY); INSERT INTO orders VALUES (1), (2)");
    await succeed(documented(`$${name}_CDC?tables=${name === "PG" ? "public.*" : "*"}`));
    expect(await sqlite("snapshot.db").run("SELECT id FROM orders")).toEqual(["1", "2"]);
    const command = documented(`$${name}_CDC?tables=orders`);
    // Creating the slot waits for the open transactions of all tests on the server.
    const { stderr } = await succeed(`${command} --startup-timeout 120`);
    await source.run("DELETE FROM orders WHERE id = 1");
    expect((await succeed(command)).stdout).toContain("copied 1 row");
    expect(await sqlite("replica.db").run("SELECT id FROM orders")).toEqual(["2"]);
    if (source !== pg) return;
    const [slot] = await pg.run("SELECT slot_name FROM pg_replication_slots WHERE database = current_database()");
    expect(stderr.split("\n")[0]).toMatch(new RegExp(`slot ${slot} .* retains WAL`));
  });
});

describe.for(["PostgreSQL", "MySQL", "SQLite"] as const)("%s", (system) => {
  async function open() {
    const shell = await setUp();
    const database: Database = { PostgreSQL: pg, MySQL: my, SQLite: shell.sqlite("shop.db") }[system];
    return { ...shell, database, from: (params: string) => `mqb copy '${database.url}?${params}'` };
  }

  it("ends at the rows that existed, and misses none that is updated meanwhile", async () => {
    const { succeed, database, from } = await open();
    const rows = (ids: number[]) => `INSERT INTO t VALUES ${values(ids, (id) => `${id}, ${id}`)}`;
    await database.run(`CREATE TABLE t (id int PRIMARY KEY, version int NOT NULL); ${rows(range(1, 20))}`);
    const byId = await whileWriting(
      (n) => database.run(rows(range(100 + 2 * n, 2))),
      () => succeed(`${from("table=t&cursor_column=id")} ${SLOWLY}`),
    );
    expect(fieldOf(byId.lines, "id").slice(0, 20)).toEqual(range(1, 20));
    await database.run("DELETE FROM t WHERE id > 20");
    const byVersion = await whileWriting(
      () => database.run("UPDATE t SET version = version + 100"),
      () => succeed(`${from("table=t&cursor_column=version")} ${SLOWLY}`),
    );
    expect(fieldOf(byVersion.lines, "id")).toEqual(range(1, 20));
  });

  it("reads the last rows, and follows them", async () => {
    const shell = await open();
    const { succeed, run, database, from } = shell;
    await database.run(`CREATE TABLE t (name varchar(9) PRIMARY KEY, day date);
      INSERT INTO t VALUES ('a', '2024-01-03'), ('b', NULL), ('c', '2024-01-01'), ('d', '2024-01-02')`);
    const last = `${from("table=t&cursor_column=day")} - --last 2`;
    expect(fieldOf((await succeed(last)).lines, "name")).toEqual(["d", "a"]);
    const all = await succeed(`${from("table=t&cursor_column=day&select_columns=name")} - --last 4`);
    expect(all.lines).toEqual(["b", "c", "d", "a"].map((name) => `{"name":"${name}"}`));
    expect(all.stderr).toContain("day is NULL count as the oldest");
    const write = () => database.run("INSERT INTO t VALUES ('e', '2024-01-04')");
    await expectTail(shell, `${last} --follow`, "name", { before: ["d", "a"], write, added: ["e"] });
    const unordered = await run(`${from("table=t")} - --last 2`);
    expect(unordered).toMatchObject({ stdout: "", stderr: expect.stringContaining("query=select * from t order by") });
    expect(unordered.code).not.toBe(0);
  });

  it("resumes the rows that where selects, and skips or updates existing ones", async () => {
    const { succeed, database, from } = await open();
    await database.run(`CREATE TABLE t (id int PRIMARY KEY, v int); CREATE TABLE u (id int PRIMARY KEY, v int);
      INSERT INTO t VALUES (1, 1), (2, 2), (3, NULL), (4, 4), (5, NULL); INSERT INTO u VALUES (1, 0)`);
    const selected = from("table=t&where=id = 1 or id in (2, 3) -- some&cursor_column=v");
    const rows = () => database.run("SELECT id, v FROM u ORDER BY id");
    await succeed(`${selected} '${database.url}?table=u&on_conflict=skip'`);
    expect(await rows()).toEqual(["1,0", "2,2", "3,"]);
    await succeed(`${selected} '${database.url}?table=u&on_conflict=update' --resume`);
    expect(await rows()).toEqual(["1,1", "2,2", "3,"]);
  });

  it("copies the rows of a table that has the columns of a queue and others", async () => {
    const { succeed, database, from } = await open();
    const columns = "(id int PRIMARY KEY, payload text, locked_until timestamp NULL, attempts int)";
    await database.run(
      `CREATE TABLE tasks ${columns}; CREATE TABLE copies ${columns}; INSERT INTO tasks VALUES (1, 'a', NULL, 3)`,
    );
    await succeed(`${from("table=tasks")} '${database.url}?table=copies'`);
    expect(await database.run("SELECT id, payload, attempts FROM copies")).toEqual(["1,a,3"]);
  });

  it("consumes a queue only on request, and ends at its backlog", async () => {
    const { succeed, database, from } = await open();
    const jobs = (ids: number[]) => `INSERT INTO jobs (id, payload) VALUES ${values(ids, (id) => `${id}, '${id}'`)}`;
    await database.run(
      `CREATE TABLE jobs (id int PRIMARY KEY, payload text, locked_until timestamp NULL); ${jobs(range(1, 12))}`,
    );
    const consuming = from("table=jobs&delete_after_read=true");
    for (const command of [`${from("table=jobs")} - --batch-size 5`, `${consuming} - --peek`]) {
      expect((await succeed(command)).lines.map(Number)).toEqual(range(1, 12));
      expect(await database.run("SELECT count(*), count(locked_until) FROM jobs")).toEqual(["12,0"]);
    }
    let written = 12;
    const write = () => database.run(jobs(range((written += 20) - 19, 20)));
    const { lines, stderr } = await whileWriting(write, () =>
      succeed(`${consuming} '-|delay?delay_ms=60' --consume --batch-size 15`),
    );
    expect(stderr.split("\n")[0]).toContain("deletes the rows");
    expect([...lines, ...(await database.run("SELECT id FROM jobs ORDER BY id"))].map(Number)).toEqual(
      range(1, written),
    );
    expect(lines.length).toBeGreaterThanOrEqual(12);
  });
});

it("rejects --follow for a table without a cursor", async () => {
  const { code, stderr } = await (await createShell()).run("mqb copy 'sqlite://shop.db?table=t' - --follow");
  expect(stderr).toContain("set cursor_column");
  expect(code).not.toBe(0);
});
