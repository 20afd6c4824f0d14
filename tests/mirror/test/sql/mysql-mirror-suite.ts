import { createReadStream } from "node:fs";
import { writeFile } from "node:fs/promises";
import { createBridge } from "@mqb/core";
import { isEndOfInput } from "@mqb/sdk";
import { recordingLogger, TempDir } from "@mqb/testkit";
import { createConnection } from "mysql2/promise";
import { describe, expect, it, onTestFinished } from "vitest";
import { type Database, registry } from "../../../sql/test/databases.ts";
import { createMirror } from "../../../sql/test/mirror.ts";

type MysqlServer = "mariadb" | "mysql8";

/** Statements are separated by semicolons. `$` is the scenario's table, which has the rows (1, 10) and (2, 20). */
interface Scenario {
  readonly sql: string;
  readonly setup?: string;
  readonly only?: MysqlServer;
}

const POLL = { timeout: 60_000 };
const TABLE = "CREATE TABLE $ (id int PRIMARY KEY, v int); INSERT INTO $ VALUES (1, 10), (2, 20)";
/** Tables whose names end with `_x` are not selected. */
const OTHER = TABLE.replaceAll("$", "$$_x");
const child = (action: string, parent = "$_x") =>
  `ALTER TABLE $ ADD CONSTRAINT $_fk FOREIGN KEY (id) REFERENCES ${parent} (id) ${action}`;
const asStatement = (sql: string) => `SET binlog_format = STATEMENT; ${sql}; SET binlog_format = ROW`;
const xa = (sql: string) => `XA START '$'; ${sql}; XA END '$'; XA PREPARE '$'`;

const COPIED: Readonly<Record<string, Scenario>> = {
  replaced_column: {
    sql: "ALTER TABLE $ ADD w int; UPDATE $ SET w = v * 100; ALTER TABLE $ DROP v; ALTER TABLE $ CHANGE w v int",
  },
  readded_column: { sql: "ALTER TABLE`$`DROP v, ADD v int" },
  swapped_columns: {
    setup: "ALTER TABLE $ ADD w int",
    sql: "ALTER TABLE $ CHANGE v w int AFTER id, CHANGE w v int AFTER id",
  },
  retyped_new_column: {
    sql: "ALTER TABLE $ ADD w text; UPDATE $ SET w = 'x'; UPDATE $ SET w = '1'; ALTER TABLE $ MODIFY w int",
  },
  not_null: {
    setup: "INSERT INTO $ VALUES (3, NULL)",
    sql: "SET sql_mode = ''; ALTER TABLE $ MODIFY v int NOT NULL; ALTER TABLE $ MODIFY v int; SET sql_mode = DEFAULT",
  },
  ignored_duplicates: { only: "mariadb", setup: "UPDATE $ SET v = 1", sql: "ALTER IGNORE TABLE $ ADD UNIQUE (v)" },
  swapped: { setup: `${OTHER}; DELETE FROM $_x WHERE id = 1`, sql: "RENAME TABLE $ TO $_old_x, $_x TO $" },
  recreated: { sql: "DROP TABLE $; CREATE TABLE IF NOT EXISTS $ (id int PRIMARY KEY, v int)" },
  or_replace: { only: "mariadb", sql: "CREATE OR REPLACE TABLE $ (id int PRIMARY KEY, v int) SELECT 5 AS id, 5 AS v" },
  exchanged: {
    setup: "CREATE TABLE $_x (id int PRIMARY KEY, v int) PARTITION BY HASH (id) PARTITIONS 1",
    sql: "ALTER TABLE $_x EXCHANGE PARTITION p0 WITH TABLE $",
  },
  temporary_key: {
    setup: "ALTER TABLE $ DROP PRIMARY KEY",
    sql: "CREATE UNIQUE INDEX u ON $ (id); UPDATE $ SET v = 5; DROP INDEX u ON $",
  },
  statement: { sql: asStatement("UPDATE $ SET v = v + 1") },
  statement_trigger: {
    setup: `${OTHER}; CREATE TRIGGER $_t AFTER DELETE ON $_x FOR EACH ROW UPDATE $ SET v = OLD.v`,
    sql: asStatement("DELETE FROM $_x WHERE id = 1"),
  },
  statement_view: { setup: "CREATE VIEW $_x AS SELECT * FROM $", sql: asStatement("DELETE FROM $_x WHERE id = 1") },
  minimal_image: { sql: "SET binlog_row_image = MINIMAL; UPDATE $ SET v = 5; SET binlog_row_image = FULL" },
  undecodable: { setup: "ALTER TABLE $ ADD s varchar(9) CHARACTER SET sjis", sql: "UPDATE $ SET s = 'x'" },
  xa_rollback: { sql: `${xa("INSERT INTO $ VALUES (3, 30); DELETE FROM $ WHERE id = 1")}; XA ROLLBACK '$'` },
  savepoint: {
    only: "mariadb",
    setup: "CREATE TABLE $_x (id int) ENGINE = MyISAM",
    sql: "BEGIN; UPDATE $ SET v = 1; SAVEPOINT s; DELETE FROM $; INSERT INTO $_x VALUES (1); ROLLBACK TO S; COMMIT",
  },
  cascade_replace: { setup: `${OTHER}; ${child("ON DELETE CASCADE")}`, sql: "REPLACE INTO $_x VALUES (1, 5)" },
  cascade_update: { setup: `${OTHER}; ${child("ON UPDATE CASCADE")}`, sql: "UPDATE $_x SET id = 3 WHERE id = 1" },
  cascade_ancestor: {
    setup: `${OTHER}; ${OTHER.replaceAll("_x", "_top_x")}; ${child("ON DELETE CASCADE")};
      ALTER TABLE $_x ADD FOREIGN KEY (id) REFERENCES $_top_x (id) ON DELETE CASCADE`,
    sql: "DELETE FROM $_top_x WHERE id = 1",
  },
  cascade_self: {
    setup: "UPDATE $ SET v = 1; ALTER TABLE $ ADD FOREIGN KEY (v) REFERENCES $ (id) ON DELETE SET NULL",
    sql: "DELETE FROM $ WHERE id = 1",
  },
  cascade_dropped: {
    setup: `${OTHER}; ${child("ON DELETE CASCADE")}`,
    sql: "RENAME TABLE $_x TO $_2_x; DELETE FROM $_2_x WHERE id = 1; ALTER TABLE $ DROP FOREIGN KEY $_fk",
  },
  cascade_transient: {
    setup: OTHER,
    sql: `${child("ON DELETE CASCADE")}; DELETE FROM $_x WHERE id = 1; ALTER TABLE $ DROP FOREIGN KEY $_fk`,
  },
};

const lenient = (sql: string) => `SET sql_mode = ''; ${sql}; SET sql_mode = DEFAULT`;
/** Only the nightly tier runs these. */
const ALSO_COPIED: Readonly<Record<string, Scenario>> = {
  converted: {
    setup: "ALTER TABLE $ ADD s varchar(9) DEFAULT 'ж'; UPDATE $ SET s = 'ж'; ALTER TABLE $ ALTER s SET DEFAULT ''",
    sql: lenient("ALTER TABLE $ CONVERT TO CHARACTER SET latin1; ALTER TABLE $ CONVERT TO CHARACTER SET utf8mb4"),
  },
  relabeled: {
    setup: "ALTER TABLE $ ADD e enum('a', 'b'); UPDATE $ SET e = 'b'",
    sql: lenient("ALTER TABLE $ MODIFY e enum('a'); ALTER TABLE $ MODIFY e enum('a', 'b')"),
  },
  partition_truncated: {
    setup: "ALTER TABLE $ PARTITION BY HASH (id) PARTITIONS 2",
    sql: "ALTER TABLE $ TRUNCATE PARTITION p1",
  },
  partial_json: {
    only: "mysql8",
    setup: "ALTER TABLE $ ADD j json; UPDATE $ SET j = JSON_ARRAY(1, REPEAT('x', 99))",
    sql: `SET binlog_row_value_options = PARTIAL_JSON; UPDATE $ SET v = 0, j = JSON_SET(j, CONCAT(CHAR(36 USING ascii), '[0]'), 2);
      SET binlog_row_value_options = ''`,
  },
  statement_cascade: { setup: `${OTHER}; ${child("ON DELETE CASCADE")}`, sql: asStatement("DELETE FROM $_x") },
  rollback_with_temporary_table: {
    only: "mariadb",
    sql: "BEGIN; DELETE FROM $; CREATE TEMPORARY TABLE $_x (id int); ROLLBACK; DROP TEMPORARY TABLE $_x",
  },
};

const REFILL = "INSERT INTO $ VALUES (9, 90)";
const NOT_COPIED: Readonly<Record<string, Scenario>> = {
  truncate_comment: { sql: `truncate table $/* app:web */; ${REFILL}` },
  truncate_backticks: { sql: `truncate\`$\`; ${REFILL}` },
  truncate_ansi: { sql: `SET sql_mode = ANSI_QUOTES; /*!50100 truncate */ "$"; SET sql_mode = DEFAULT; ${REFILL}` },
  truncate_for: { only: "mariadb", sql: `set statement lock_wait_timeout=5 for truncate table $; ${REFILL}` },
  indexes: { sql: "CREATE INDEX i ON $ (v); ALTER TABLE $ DROP INDEX i, ADD UNIQUE (v); UPDATE $ SET v = -v" },
  comments: {
    sql: "ALTER TABLE $ COMMENT 'drop v', ALTER v SET DEFAULT 1; ALTER TABLE $ MODIFY v integer DEFAULT 2 COMMENT 'x'",
  },
  maintenance: { sql: "OPTIMIZE TABLE $; ANALYZE TABLE $; CREATE TABLE IF NOT EXISTS $ (id int)" },
  nullable_column: { sql: "ALTER TABLE $ ADD w varchar(9); UPDATE $ SET w = 'x' WHERE id = 1" },
  mentioned: {
    sql: `CREATE TABLE $_x LIKE $; ALTER TABLE $_x ADD $ int DEFAULT 1 COMMENT '$', ADD FOREIGN KEY (v) REFERENCES $ (id);
      ALTER TABLE $_x RENAME COLUMN $ TO w; CREATE VIEW $_v AS SELECT * FROM $; DELETE FROM $ WHERE id = 1`,
  },
  statement_elsewhere: { setup: OTHER, sql: asStatement("REPLACE INTO $_x SELECT * FROM $") },
  xa_commit: { sql: `${xa("DELETE FROM $ WHERE id = 1")}; XA COMMIT '$'` },
  no_cascade: {
    setup: `${OTHER}; ${child("ON DELETE CASCADE ON UPDATE CASCADE")}`,
    sql: `UPDATE $_x SET v = 0; INSERT INTO $_x VALUES (3, 0);
      SET foreign_key_checks = 0; DELETE FROM $_x WHERE id = 1; SET foreign_key_checks = 1`,
  },
  former_cascade: {
    setup: `${OTHER}; ${child("ON DELETE CASCADE")}`,
    sql: "ALTER TABLE $ DROP FOREIGN KEY $_fk; DELETE FROM $_x",
  },
};

async function run(database: Pick<Database, "query">, table: string, statements = ""): Promise<void> {
  for (const sql of statements.split(";").filter(Boolean)) await database.query(sql.replaceAll("$", table));
}

/** A mirror into SQLite that records which tables it copies again. */
async function open(server: MysqlServer, options: object = {}) {
  const mirror = await createMirror(server, "sqlite");
  const input = { mysql_cdc: { ...mirror.route.input.mysql_cdc, tables: "*,!*_x", ...options } };
  const route = { ...mirror.route, input, startup_timeout_ms: 60_000 };
  const log = recordingLogger();
  const bridge = createBridge({ registry, log });
  onTestFinished(async () => void (await bridge.stop()));
  let runs = 0;
  const rowsOf = async (database: Database, tables: readonly string[]) => {
    const rows: Record<string, string[]> = {};
    for (const table of tables) rows[table] = (await database.query(`SELECT * FROM ${table}`)).sort();
    return rows;
  };
  return {
    input,
    source: mirror.source,
    start: () => bridge.route("running", route).start(),
    async drain() {
      const draining = bridge.route(`drain${runs++}`, { ...route, exit_on_empty: true });
      await draining.start();
      expect(await draining.done, JSON.stringify(log.entries)).toMatchObject({ outcome: "completed" });
    },
    sourceRows: (...tables: string[]) => rowsOf(mirror.source, tables),
    targetRows: (...tables: string[]) => rowsOf(mirror.target, tables),
    copiedAgain: () => [
      ...new Set(log.entries.flatMap(({ message }) => /^copying \w+\.(\w+) again/.exec(message)?.[1] ?? [])),
    ],
  };
}

async function connect({ url }: Database): Promise<Pick<Database, "query">> {
  const client = await createConnection(url);
  onTestFinished(() => client.end());
  return { query: (sql) => client.query(sql).then(() => []) };
}

/** @param isThorough Also runs the slower tests. */
export function testMysqlMirror(server: MysqlServer, isThorough: boolean): void {
  const applicable = (scenarios: typeof COPIED) =>
    Object.entries(scenarios).filter(([, { only = server }]) => only === server);
  const needCopy = { ...COPIED, ...(isThorough && ALSO_COPIED) };
  const scenarios = applicable({ ...needCopy, ...NOT_COPIED });
  const tables = scenarios.map(([name]) => name);

  describe(`a mirror from ${server}`, { timeout: 300_000 }, () => {
    it.each(isThorough ? ["stopped", "running"] : ["stopped"])(
      "copies exactly the tables again that changed without row events while it was %s",
      async (mode) => {
        const mirror = await open(server);
        const expectEqual = async () => {
          const expected = await mirror.sourceRows(...tables);
          if (mode === "running") return expect.poll(() => mirror.targetRows(...tables), POLL).toEqual(expected);
          await mirror.drain();
          expect(await mirror.targetRows(...tables)).toEqual(expected);
        };
        for (const [name, { setup = "" }] of scenarios) await run(mirror.source, name, `${TABLE};${setup}`);
        if (mode === "running") await mirror.start();
        await expectEqual();
        for (const [name, { sql }] of scenarios) await run(mirror.source, name, sql);
        await expectEqual();
        const copied = applicable(needCopy).map(([name]) => name);
        if (mode === "running") expect(copied).toEqual(expect.arrayContaining(mirror.copiedAgain()));
        else expect(mirror.copiedAgain().sort()).toEqual(copied.sort());
      },
    );

    it.each(["COMMIT", "ROLLBACK"])("has only committed rows after each drain around XA %s", async (outcome) => {
      const mirror = await open(server);
      const [early, late] = [await connect(mirror.source), await connect(mirror.source)];
      const { name } = mirror.source;
      const expectEqual = async () => {
        await mirror.drain();
        expect(await mirror.targetRows("a", "b")).toEqual(await mirror.sourceRows("a", "b"));
      };
      await run(mirror.source, "a", TABLE);
      await run(mirror.source, "b", `${TABLE}; ALTER TABLE $ DROP PRIMARY KEY`);
      try {
        await run(early, `${name}a`, xa("DELETE FROM a WHERE id = 1"));
        await expectEqual();
        await run(late, `${name}b`, xa("INSERT INTO b VALUES (3, 30)"));
        await expectEqual();
      } finally {
        await early.query(`XA ${outcome} '${name}a'`);
        await late.query(`XA ${outcome} '${name}b'`);
      }
      await expectEqual();
    });

    if (!isThorough) return;

    it("follows a statement whose trigger was dropped before the mirror read it", async () => {
      const mirror = await open(server);
      await run(mirror.source, "t", `${TABLE}; ${COPIED["statement_trigger"]!.setup}`);
      await mirror.drain();
      await run(mirror.source, "t", `${COPIED["statement_trigger"]!.sql}; DROP TRIGGER $_t`);
      await mirror.drain();
      expect(await mirror.targetRows("t")).toEqual({ t: ["1|10", "2|10"] });
    });

    it("follows statements in another client character set, and a dropped database", async () => {
      const mirror = await open(server);
      const { name, url } = mirror.source;
      await run(mirror.source, "tä", TABLE);
      await mirror.drain();
      const client = await createConnection({ uri: url, charset: "latin1" });
      try {
        await client.query("TRUNCATE tä");
      } finally {
        await client.end();
      }
      await mirror.drain();
      expect(await mirror.targetRows("tä")).toEqual({ tä: [] });
      await run(mirror.source, "tä", REFILL);
      await mirror.drain();
      const recreate = `DROP DATABASE ${name}; CREATE DATABASE ${name} CHARACTER SET utf8mb4; USE ${name}`;
      await run(mirror.source, "tä", `${recreate}; CREATE TABLE IF NOT EXISTS $ (id int PRIMARY KEY, v int)`);
      await mirror.drain();
      expect(await mirror.targetRows("tä")).toEqual({ tä: [] });
    });

    it("follows a stored function and LOAD DATA that were logged as statements", async () => {
      const mirror = await open(server);
      await using dir = await TempDir.create();
      for (const table of ["a", "b", "c"]) await run(mirror.source, table, TABLE);
      await mirror.source.query("CREATE FUNCTION f() RETURNS int DETERMINISTIC BEGIN DELETE FROM a; RETURN 1; END");
      await mirror.drain();
      await run(mirror.source, "", asStatement("DO f()"));
      // MySQL rejects LOAD DATA LOCAL by default.
      if (server === "mariadb") {
        await writeFile(dir.file("rows"), "3\t30\n");
        const client = await createConnection({ uri: mirror.source.url, infileStreamFactory: createReadStream });
        await client.query("SET binlog_format = STATEMENT");
        try {
          await client.query(`LOAD DATA LOCAL INFILE '${dir.file("rows")}' INTO TABLE b`);
        } finally {
          await client.end();
        }
      }
      await mirror.drain();
      expect(await mirror.targetRows("a", "b")).toEqual(await mirror.sourceRows("a", "b"));
      expect(mirror.copiedAgain()).toEqual(server === "mariadb" ? ["a", "b"] : ["a"]);
    });

    it("blocks DDL on the tables that a snapshot has not read yet, and repeats no row of a MyISAM table", async () => {
      const mirror = await open(server);
      await run(mirror.source, "a", TABLE);
      await run(mirror.source, "b", "CREATE TABLE $ (v int) ENGINE = MyISAM");
      const consumer = await createBridge({ registry }).openConsumer(mirror.input, { draining: true });
      let rows: string[] = [];
      try {
        await mirror.source.query("SET lock_wait_timeout = 1");
        await expect(mirror.source.query("ALTER TABLE b ADD w int")).rejects.toMatchObject({ errno: 1205 });
        await mirror.source.query("INSERT INTO b VALUES (1)");
        for (;;) {
          const { batch, commit } = await consumer.receive(100, new AbortController().signal);
          for (const message of batch) {
            if (message.metadata.get("mysql.table") !== "b") continue;
            rows = message.metadata.get("mqb.change.operation") === "truncate" ? [] : [...rows, message.text()];
          }
          await commit();
        }
      } catch (error) {
        if (!isEndOfInput(error)) throw error;
      } finally {
        await consumer.close();
      }
      expect(rows).toEqual(['{"v":1}']);
    });

    it("copies and streams the other tables while one is locked", async () => {
      const mirror = await open(server);
      const locker = await connect(mirror.source);
      for (const table of ["a", "b"]) await run(mirror.source, table, TABLE);
      await locker.query("LOCK TABLES a WRITE");
      try {
        await mirror.start();
        await expect.poll(() => mirror.targetRows("b"), POLL).toEqual({ b: ["1|10", "2|20"] });
        await mirror.source.query("DELETE FROM b");
        await expect.poll(() => mirror.targetRows("b"), POLL).toEqual({ b: [] });
      } finally {
        await locker.query("UNLOCK TABLES");
      }
      await expect.poll(() => mirror.targetRows("a"), POLL).toEqual({ a: ["1|10", "2|20"] });
    });

    it("mirrors tables with hidden index columns from their row events", async () => {
      const mirror = await open(server);
      const index = server === "mariadb" ? "UNIQUE (s)" : "UNIQUE ((lower(left(s, 9))))";
      await run(mirror.source, "t", `${TABLE}; ALTER TABLE $ ADD s text, ADD ${index}`);
      await run(mirror.source, "u", "CREATE TABLE $ (s varchar(20) NOT NULL, v int, UNIQUE (s(5)))");
      await mirror.drain();
      await run(mirror.source, "t", "UPDATE $ SET s = id; INSERT INTO u VALUES ('a', 1); UPDATE u SET v = 2");
      await mirror.drain();
      expect(await mirror.targetRows("t", "u")).toEqual(await mirror.sourceRows("t", "u"));
      expect(mirror.copiedAgain()).toEqual([]);
    });
  });
}
