import { integer } from "@mqb/testkit";
import { quote, type Table } from "../databases/database.ts";
import { INTEGER, SMALL, TEXT, typeOf } from "./column-types.ts";
import { descendants, insertRows, write } from "./dml.ts";
import { SCRATCH_PREFIX, type Session, type Step } from "./session.ts";

const MAX_TABLES = 5;
const SHAPES = ["key", "key", "key", "composite", "composite", "keyless", "keyless", "partitioned", "child"] as const;
const HALF = SMALL / 2;

type Shape = (typeof SHAPES)[number];

async function foreignKey(s: Session, child: string): Promise<string[]> {
  const parents = (await s.tables()).filter(
    ({ name, key, columns, partitions }) =>
      name !== child &&
      !name.startsWith(SCRATCH_PREFIX) &&
      key.length === 1 &&
      partitions.length === 0 &&
      columns.some((column) => column.name === key[0] && typeOf(column) === INTEGER),
  );
  const parent = s.pick(parents);
  if (!parent) return [];
  const actions = `ON DELETE ${s.pick(["CASCADE", "SET NULL"])} ON UPDATE CASCADE`;
  return ["parent_id int", `FOREIGN KEY (parent_id) REFERENCES ${s.id(parent.name)} (${s.ids(parent.key)}) ${actions}`];
}

/** Creates a table with random columns, and fills it. */
export async function createTable(s: Session, name: string, shape: Shape = s.pick(SHAPES)): Promise<void> {
  const columns = [{ name: "id", type: INTEGER }];
  const addColumn = (type = s.pick(s.types)) => columns.push({ name: s.newColumnName(columns), type });
  if (shape === "composite") addColumn(s.pick(s.types.filter(({ isKeyType }) => isKeyType)));
  const key = shape === "keyless" ? [] : columns.map((column) => column.name);
  for (let i = integer(s.random, 1, 3); i > 0; i--) addColumn();
  if (s.chance(0.5)) addColumn(s.pick([INTEGER, TEXT]));
  const parts = columns.map((column) => `${s.id(column.name)} ${s.typeName(column.type)}`);
  if (shape === "child") parts.push(...(await foreignKey(s, name)));
  if (key.length > 0) parts.push(`PRIMARY KEY (${s.ids(s.chance(0.5) ? key : key.toReversed())})`);
  const ranges = ` (PARTITION low VALUES LESS THAN (${HALF}), PARTITION high VALUES LESS THAN MAXVALUE)`;
  const partitioning = shape === "partitioned" ? ` PARTITION BY RANGE (id)${s.either("", ranges)}` : "";
  await s.ddl(
    [name],
    `CREATE TABLE ${s.pick(["", "IF NOT EXISTS "])}${s.table(name)} (${parts.join(", ")})${partitioning}`,
  );
  if (s.isPostgres && shape === "partitioned")
    for (const bounds of [`FOR VALUES FROM (MINVALUE) TO (${HALF})`, "DEFAULT"])
      await s.ddl([name], `CREATE TABLE ${s.uniqueName("part_")} PARTITION OF ${s.table(name)} ${bounds}`);
  if (s.isPostgres && shape === "keyless" && s.chance(0.85)) await s.alter({ name }, "REPLICA IDENTITY FULL");
  if (s.chance(0.9)) await insertRows(s, await s.describe(name), integer(s.random, 5, 20));
}

/** Renames tables, in MySQL usually in one statement. */
async function rename(s: Session, ...pairs: (readonly [from: string, to: string])[]): Promise<void> {
  // Until mqb reads MySQL's catalog again, a foreign key also applies to the table that takes its parent's name.
  const renamed = s.isPostgres ? [] : (await s.tables()).filter(({ name }) => pairs.flat().includes(name));
  for (const table of renamed) s.markUnlogged((await descendants(s, table)).map(({ name }) => name));

  if (s.isPostgres || s.chance(0.3)) {
    for (const [from, to] of pairs) await s.ddl([from, to], `ALTER TABLE ${s.table(from)} RENAME TO ${s.id(to)}`);
    return;
  }
  await s.ddl(
    pairs.flat(),
    `RENAME TABLE ${pairs.map(([from, to]) => `${s.table(from)} TO ${s.table(to)}`).join(", ")}`,
  );
}

async function drop(s: Session, name: string): Promise<void> {
  await s.ddl([name], `DROP TABLE ${s.pick(["", "IF EXISTS "])}${s.table(name)}${s.either(" CASCADE", "")}`);
}

function createLike(s: Session, name: string, table: Table): Promise<void> {
  const like = s.either(`(LIKE ${s.table(table.name)} INCLUDING ALL)`, `LIKE ${s.table(table.name)}`);
  return s.ddl([name], `CREATE TABLE ${s.table(name)} ${like}`);
}

/** A temporary name, which the reader may or may not select. */
const temporaryName = (s: Session): string => s.uniqueName(s.pick([SCRATCH_PREFIX, "_gho_"]));

const selected = async (s: Session): Promise<Table[]> =>
  (await s.tables()).filter(({ name }) => !name.startsWith(SCRATCH_PREFIX));

const addTable: Step = async (s, table) => {
  if ((await selected(s)).length >= MAX_TABLES) return drop(s, table.name);
  const name = await s.newTableName();
  if (s.chance(0.7)) return createTable(s, name);
  await s.ddl([name], `CREATE TABLE ${s.table(name)} AS SELECT * FROM ${s.table(table.name)}`);
};

const dropTable: Step = async (s, table) => ((await selected(s)).length > 2 ? drop(s, table.name) : addTable(s, table));

const recreateTable: Step = async (s, { name }) => {
  await drop(s, name);
  await createTable(s, name);
};

const renameTable: Step = async (s, { name }) => rename(s, [name, await s.newTableName()]);

const renameAwayAndBack: Step = async (s, { name }) => {
  const away = temporaryName(s);
  await rename(s, [name, away]);
  await write(s, away, 3);
  await rename(s, [away, name]);
};

const swapTables: Step = async (s, table) => {
  const other = s.pick((await selected(s)).filter(({ name }) => name !== table.name));
  if (!other) return addTable(s, table);
  const away = temporaryName(s);
  await rename(s, [table.name, away], [other.name, table.name], [away, other.name]);
};

/** gh-ost and pt-online-schema-change fill a changed copy and swap it in. */
const onlineSchemaChange: Step = async (s, table) => {
  const [ghost, old] = [temporaryName(s), temporaryName(s)];
  const columns = s.ids(table.columns.map(({ name }) => name));
  await createLike(s, ghost, table);
  if (s.chance(0.5)) await s.alter({ name: ghost }, `ADD COLUMN ${s.id(s.newColumnName(table.columns))} int DEFAULT 1`);
  await s.run(`INSERT INTO ${s.table(ghost)} (${columns}) SELECT ${columns} FROM ${s.table(table.name)}`);
  await write(s, ghost);
  await rename(s, [table.name, old], [ghost, table.name]);
  await drop(s, old);
};

/** The statements of mysqldump and pg_dump, which restore a table with the same columns and other rows. */
const restoreDump: Step = async (s, table) => {
  const name = s.either("public.", "") + quote(s.database.server, table.name);
  const columns = table.columns.map((column) => `${s.id(column.name)} ${s.typeName(typeOf(column))}`);
  const key = table.key.length > 0 ? [`PRIMARY KEY (${s.ids(table.key)})`] : [];
  const run = (...statements: string[]) => s.ddl([table.name], ...statements);
  if (s.isPostgres) {
    await run(`DROP TABLE IF EXISTS ${name} CASCADE`, `CREATE TABLE ${name} (\n    ${columns.join(",\n    ")}\n)`);
    for (let i = 0; i < 3; i++) await insertRows(s, { ...table, parents: [] }, 1);
    return run(`ALTER TABLE ONLY ${name}\n    ${key.length > 0 ? `ADD ${key}` : "REPLICA IDENTITY FULL"}`);
  }
  await run(
    "/*!40014 SET FOREIGN_KEY_CHECKS=0 */",
    `DROP TABLE IF EXISTS ${name}`,
    `CREATE TABLE ${name} (\n  ${[...columns, ...key].join(",\n  ")}\n) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4`,
    `LOCK TABLES ${name} WRITE`,
    `/*!40000 ALTER TABLE ${name} DISABLE KEYS */`,
  );
  await insertRows(s, { ...table, parents: [] }, 8);
  await run(`/*!40000 ALTER TABLE ${name} ENABLE KEYS */`, "UNLOCK TABLES", "/*!40014 SET FOREIGN_KEY_CHECKS=1 */");
};

const truncate: Step = async (s, table) => {
  const [name, quoted] = [s.table(table.name), quote(s.database.server, table.name)];
  const affected = [table, ...(await descendants(s, table))].map((other) => other.name);
  const common = [[`TRUNCATE ${name}`], [`TRUNCATE TABLE ${name}/* app:web */`], [`TRUNCATE${quoted}`]];
  const postgres = [
    [`TRUNCATE TABLE ${name} RESTART IDENTITY CASCADE`],
    [`DO $$ BEGIN TRUNCATE ${name} CASCADE; END $$`],
  ];
  const mysql = [
    ["SET sql_mode = 'ANSI_QUOTES'", `TRUNCATE TABLE ${quote("postgres", table.name)}`, "SET sql_mode = DEFAULT"],
    ["SET FOREIGN_KEY_CHECKS = 0", `TRUNCATE TABLE ${name}`, "SET FOREIGN_KEY_CHECKS = 1"],
    [`/*!50001 TRUNCATE TABLE ${name} */`],
    [`# cleanup\nTRUNCATE ${s.database.schema} . ${quoted}`],
    [`PREPARE cleanup FROM ${s.string(`TRUNCATE ${name}`)}`, "EXECUTE cleanup"],
  ];
  if (s.database.server === "mariadb")
    mysql.push([`SET STATEMENT lock_wait_timeout=5 FOR TRUNCATE TABLE ${name}`], [`TRUNCATE ${name} WAIT 5`]);
  await s.ddl(affected, ...s.pick([...common, ...s.either(postgres, mysql)]));
  await write(s, table.name);
};

const changePartitions: Step = async (s, fallback) => {
  const table = (await selected(s)).find(({ partitions }) => partitions.length > 0);
  if (!table) return createTable(s, await s.newTableName(), "partitioned");
  const partition = s.pick(table.partitions);
  if (s.chance(0.3))
    return s.isPostgres
      ? s.ddl([table.name], `TRUNCATE ${partition}`)
      : s.alter(table, `TRUNCATE PARTITION ${partition}`);
  if (table.partitions.length > 1 && s.chance(0.2))
    return s.isPostgres
      ? s.ddl([table.name], `DROP TABLE ${partition}`)
      : s.alter(table, `DROP PARTITION ${partition}`);
  if (s.isPostgres) {
    const [[bounds] = []] = await s.database.execute(
      `SELECT pg_get_expr(relpartbound, oid) FROM pg_class WHERE relname = '${partition}'`,
    );
    const alter = (clause: string) => s.ddl([table.name, partition], `ALTER TABLE ${s.table(table.name)} ${clause}`);
    await alter(`DETACH PARTITION ${partition}`);
    await write(s, partition, 1);
    return alter(`ATTACH PARTITION ${partition} ${bounds}`);
  }
  const archive = temporaryName(s);
  await createLike(s, archive, table);
  await s.alter({ name: archive }, "REMOVE PARTITIONING");
  await s.ddl(
    [table.name, archive],
    `ALTER TABLE ${s.table(table.name)} EXCHANGE PARTITION ${partition} WITH TABLE ${archive}`,
  );
  await write(s, fallback.name);
};

/** Changes that bypass the log for a while, or convert all strings. */
const changeStorage: Step = async (s, table) => {
  if (!s.isPostgres)
    return s.alter(table, `CONVERT TO CHARACTER SET utf8mb4 COLLATE ${s.pick(["utf8mb4_bin", "utf8mb4_unicode_ci"])}`);
  await s.transaction(async () => {
    await s.alter(table, "SET UNLOGGED");
    await write(s, table.name, 3);
    await s.alter(table, "SET LOGGED");
  });
};

export const TABLE_STEPS: readonly Step[] = [
  ...[addTable, dropTable, recreateTable, renameTable, renameAwayAndBack, swapTables, onlineSchemaChange, restoreDump],
  ...[truncate, truncate, changePartitions, changeStorage],
];
