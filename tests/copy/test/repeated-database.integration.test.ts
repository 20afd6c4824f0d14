import { describe, expect, it } from "vitest";
import { type Database, mysqlDatabase, postgresDatabase, sqliteDatabase } from "./databases.ts";
import { createShell } from "./shell.ts";

const [source, pg, my] = await Promise.all([postgresDatabase(), postgresDatabase(), mysqlDatabase()]);

/** The number of rows in each table. */
async function counts(database: Database, ...tables: string[]): Promise<string | undefined> {
  const [row] = await database.run(`SELECT ${tables.map((table) => `(SELECT count(*) FROM ${table}) AS ${table}`)}`);
  return row;
}

describe.each(["sqlite", "postgres", "mysql"] as const)("a second copy of a database into %s", (system) => {
  async function setUp(tables: string) {
    const shell = await createShell();
    const target = { sqlite: sqliteDatabase(shell.dir.file("t.db")), postgres: pg, mysql: my }[system];
    await source.run("DROP SCHEMA public CASCADE; CREATE SCHEMA public");
    const command = (options = ""): string => `mqb copy '${source.url}?tables=${tables}' '${target.url}${options}'`;
    return { ...shell, target, command };
  }

  it("stops, or replaces each table with --overwrite", async () => {
    const { run, succeed, target, command } = await setUp("t,link,log,emptied");
    await source.run(`CREATE TABLE t (id int PRIMARY KEY); CREATE TABLE link (a int, b int, UNIQUE (a, b));
      CREATE TABLE log (a int); CREATE TABLE emptied (a int);
      INSERT INTO t VALUES (1), (2); INSERT INTO link VALUES (1, 1), (1, 2); INSERT INTO log VALUES (1), (1); INSERT INTO emptied VALUES (1)`);
    await succeed(command());
    await source.run("DELETE FROM t WHERE id = 1; DELETE FROM emptied; ALTER TABLE t ADD added int DEFAULT 7");

    expect(await run(command())).toMatchObject({ code: 1, stderr: expect.stringContaining("--overwrite") });
    // No key tells which rows of `log` are already there.
    expect(await run(command("?on_conflict=update"))).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("log"),
    });
    expect(await counts(target, "t", "link", "log", "emptied")).toBe("2,2,2,1");

    await succeed(`${command()} --overwrite`);
    expect(await counts(target, "t", "link", "log", "emptied")).toBe("1,2,2,0");
    expect(await target.run("SELECT * FROM t")).toEqual(["2,7"]);
  });

  it("checks foreign keys at the end, and changes no table if one is violated", async () => {
    const { run, succeed, target, command } = await setUp("child,parent");
    const schema = `CREATE TABLE parent (id int PRIMARY KEY);
      CREATE TABLE child (id int PRIMARY KEY, parent int, FOREIGN KEY (parent) REFERENCES parent (id))`;
    await source.run(`${schema}; INSERT INTO parent VALUES (2); INSERT INTO child VALUES (20, 2)`);
    await target.run(`${schema}; INSERT INTO parent VALUES (1); INSERT INTO child VALUES (10, 1);
      CREATE TABLE note (parent int, FOREIGN KEY (parent) REFERENCES parent (id) ON DELETE CASCADE); INSERT INTO note VALUES (1)`);

    const refused = await run(`${command()} --overwrite`);
    expect(refused).toMatchObject({ code: 1, stderr: expect.stringMatching(/foreign key .* of \S*note/) });
    expect(await target.run("SELECT * FROM child")).toEqual(["10,1"]);

    await source.run("INSERT INTO parent VALUES (1)");
    await succeed(`${command()} --overwrite`);
    expect(await target.run("SELECT * FROM child")).toEqual(["20,2"]);
    expect(await counts(target, "parent", "note")).toBe("2,1");
  });
});

it("checks a MATCH FULL foreign key of a partition, whose columns have another collation", async () => {
  const { run } = await createShell();
  const schema = `CREATE TABLE p (a varchar(9) COLLATE "C", b int, PRIMARY KEY (a, b));
    CREATE TABLE c (id int PRIMARY KEY, a text COLLATE "POSIX", b bigint) PARTITION BY HASH (id);
    CREATE TABLE c0 PARTITION OF c FOR VALUES WITH (MODULUS 1, REMAINDER 0)`;
  await source.run(
    `${schema}; INSERT INTO p VALUES ('x', 1); INSERT INTO c VALUES (1, 'x', 1), (2, NULL, NULL), (3, 'x', NULL)`,
  );
  await pg.run(`${schema}; ALTER TABLE c0 ADD CONSTRAINT whole FOREIGN KEY (a, b) REFERENCES p MATCH FULL`);

  expect(await run(`mqb copy '${source.url}?tables=p,c' '${pg.url}' --overwrite`)).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/foreign key whole .* is violated: 1 of its rows/),
  });
});

it("creates MySQL tables with a computed column, although a load cannot contain DDL", async () => {
  const { succeed } = await createShell();
  await source.run(`CREATE TABLE one (id int PRIMARY KEY); CREATE TABLE two (a int);
    INSERT INTO one VALUES (1); INSERT INTO two VALUES (2)`);

  await succeed(`mqb copy '${source.url}?tables=one,two' '${my.url}|edit?set.origin=shop' --overwrite`);
  expect(await my.run("SELECT * FROM one UNION ALL SELECT * FROM two ORDER BY 1")).toEqual(["1,shop", "2,shop"]);
});
