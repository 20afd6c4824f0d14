import { integer } from "@mqb/testkit";
import { type Column, StatementError, type Table } from "../databases/database.ts";
import { SMALL, typeOf } from "./column-types.ts";
import { SCRATCH_PREFIX, type Session, type Step } from "./session.ts";

const isInteger = (column: Column): boolean => typeOf(column).kind === "integer";
const names = (columns: readonly Column[]): string[] => columns.map(({ name }) => name);

/** The columns outside the key, or all columns if there are none. */
export function dataColumns({ columns, key }: Table): readonly Column[] {
  const data = columns.filter(({ name }) => !key.includes(name));
  return data.length > 0 ? data : columns;
}

function where(s: Session, table: Table): string {
  const integers = table.columns.filter(isInteger);
  if (integers.length === 0) return `WHERE ${s.id(s.pick(table.columns).name)} IS ${s.pick(["", "NOT "])}NULL`;
  const [column, n] = [s.id(s.pick(integers).name), integer(s.random, 0, SMALL)];
  return `WHERE ${column} ${s.pick([`= ${n}`, `BETWEEN ${n} AND ${n + 4}`, `% 4 = ${n % 4}`, `% 7 = ${n % 7}`])}`;
}

function values(s: Session, table: Table, count: number, value = (column: Column) => s.value(column)): string {
  const rows = Array.from({ length: count }, () => `(${table.columns.map((column) => value(column)).join(", ")})`);
  if (table.key.length === 0 && s.chance(0.5)) rows.push(rows[0]!, rows[0]!);
  return `INTO ${s.table(table.name)} (${s.ids(names(table.columns))}) VALUES ${rows.join(", ")}`;
}

/** MySQL's INSERT IGNORE would also turn invalid values into zero dates and empty enum values. */
function insertNew(s: Session, table: Table, rest: string): string {
  const column = s.id(table.columns[0]!.name);
  return `INSERT ${rest} ${s.either("ON CONFLICT DO NOTHING", `ON DUPLICATE KEY UPDATE ${column} = ${column}`)}`;
}

/** Runs a statement that may violate a constraint, without ending the transaction. */
async function attempt(s: Session, sql: string): Promise<void> {
  const needsSavepoint = s.isPostgres && s.inTransaction;
  if (needsSavepoint) await s.run("SAVEPOINT active_record_1");
  try {
    await s.run(sql);
  } catch (error) {
    // After a deadlock, MySQL has rolled back the whole transaction.
    if (!(error instanceof StatementError) || error.isSyntaxError || /deadlock/i.test(error.message)) throw error;
    if (needsSavepoint) await s.run("ROLLBACK TO SAVEPOINT active_record_1");
  }
  if (needsSavepoint) await s.run("RELEASE SAVEPOINT active_record_1");
}

/** The tables that a foreign key action can reach from `table`. */
export async function descendants(s: Session, table: Table): Promise<Table[]> {
  const found = new Set<Table>();
  const tables = await s.tables();
  const visit = (parent: string): void => {
    for (const child of tables.filter((other) => other.parents.includes(parent) && !found.has(other))) {
      found.add(child);
      visit(child.name);
    }
  };
  visit(table.name);
  return [...found];
}

/** Runs an update or a delete. MySQL does not log its cascades, and PostgreSQL needs a replica identity. */
async function modify(s: Session, table: Table, sql: string): Promise<void> {
  const children = await descendants(s, table);
  const unpublished = [table, ...children].filter(({ hasIdentity }) => !hasIdentity);
  s.markUnlogged(s.either(unpublished, children).map(({ name }) => name));
  await attempt(s, sql);
}

export async function insertRows(s: Session, table: Table, count = integer(s.random, 1, 5)): Promise<void> {
  if (table.parents.length === 0) return attempt(s, insertNew(s, table, values(s, table, count)));
  const parent = (await s.describe(table.parents[0]!)) ?? table;
  const key = s.id(parent.key[0] ?? parent.columns[0]!.name);
  const reference = `(SELECT ${key} FROM ${s.table(parent.name)} ORDER BY 1 LIMIT 1 OFFSET ${integer(s.random, 0, 5)})`;
  const value = (column: Column): string => (column.name === "parent_id" ? reference : s.value(column));
  for (let i = 0; i < count; i++) await attempt(s, insertNew(s, table, values(s, table, 1, value)));
}

const update: Step = (s, table) => {
  const column = s.pick(dataColumns(table));
  const filter = s.chance(0.85) ? where(s, table) : "";
  return modify(s, table, `UPDATE ${s.table(table.name)} SET ${s.id(column.name)} = ${s.value(column)} ${filter}`);
};

const remove: Step = (s, table) => {
  const [name, filter] = [s.table(table.name), where(s, table)];
  if (table.key.length > 0 || s.chance(0.4))
    return modify(s, table, `DELETE FROM ${name} ${s.chance(0.95) ? filter : ""}`);
  // Removes one of several equal rows.
  const one = s.either(`WHERE ctid = (SELECT min(ctid) FROM ${name} ${filter})`, `${filter} LIMIT 1`);
  return modify(s, table, `DELETE FROM ${name} ${one}`);
};

const upsert: Step = (s, table) => {
  if (table.key.length === 0) return insertRows(s, table);
  const [rest, column] = [values(s, table, 1), s.id(s.pick(dataColumns(table)).name)];
  const postgres = `INSERT ${rest} ON CONFLICT (${s.ids(table.key)}) DO UPDATE SET ${column} = excluded.${column}`;
  const mysql = s.pick([`REPLACE ${rest}`, `INSERT ${rest} ON DUPLICATE KEY UPDATE ${column} = VALUES(${column})`]);
  return modify(s, table, s.either(postgres, mysql));
};

/** Moves a row to a new key, or swaps the keys of two rows. */
const changeKey: Step = async (s, table) => {
  const column = s.pick(table.columns.filter(({ name }) => table.key.includes(name)));
  if (!column) return update(s, table);
  const [a, b] = [s.value(column), s.value(column)];
  const move = (from: string, to: string): Promise<void> =>
    modify(
      s,
      table,
      `UPDATE ${s.table(table.name)} SET ${s.id(column.name)} = ${to} WHERE ${s.id(column.name)} = ${from}`,
    );
  if (!isInteger(column) || s.chance(0.4)) return move(a, b);
  await move(a, "999");
  await move(b, a);
  await move("999", b);
};

const WRITES: readonly Step[] = [insertRows, insertRows, insertRows, update, update, update, remove, upsert, changeKey];

/** Applies a few random changes to a table as it is defined now. */
export async function write(s: Session, name: string, count = integer(s.random, 1, 3)): Promise<void> {
  for (let i = 0; i < count; i++) await s.pick(WRITES)(s, await s.describe(name));
}

/** Changes `table` and another table. Returns their names. */
async function writeSeveral(s: Session, table: Table): Promise<string[]> {
  const other = s.pick((await s.tables()).filter(({ name }) => !name.startsWith(SCRATCH_PREFIX)));
  for (const { name } of [table, other, table]) await write(s, name, integer(s.random, 1, 2));
  return [table.name, other.name];
}

const transaction: Step = (s, table) =>
  s.transaction(async () => void (await writeSeveral(s, table)), s.chance(0.7) ? "COMMIT" : "ROLLBACK");

const savepoints: Step = (s, table) =>
  s.transaction(async () => {
    const savepoint = s.id(s.pick(["s140_x1", "SAVEPOINT_1", "sa savepoint"]));
    await write(s, table.name);
    await s.run(`SAVEPOINT ${savepoint}`);
    const undone = await writeSeveral(s, table);
    // After this, MySQL keeps the undone rows in its log.
    if (!s.isPostgres && s.chance(0.3)) {
      await s.run(`CREATE TEMPORARY TABLE ${s.uniqueName("temporary_")} (id int)`);
      s.markUnlogged(undone);
    }
    await s.run(`ROLLBACK TO ${s.pick(["SAVEPOINT ", ""])}${savepoint}`);
    await write(s, table.name);
  });

const twoPhase: Step = async (s, table) => {
  const id = `'${s.database.name}'`;
  const end = s.pick(["COMMIT", "ROLLBACK"]);
  if (s.isPostgres) {
    await s.transaction(async () => void (await writeSeveral(s, table)), `PREPARE TRANSACTION ${id}`);
    return s.run(`${end} PREPARED ${id}`);
  }
  await s.tables();
  await s.run(`XA START ${id}`);
  const written = await writeSeveral(s, table);
  await s.run(`XA END ${id}`);
  if (s.chance(0.2)) return s.run(`XA COMMIT ${id} ONE PHASE`);
  if (end === "ROLLBACK") s.markUnlogged(written);
  await s.run(`XA PREPARE ${id}`);
  await s.run(`XA ${end} ${id}`);
};

/** One transaction of several batches. Most of its rows are deleted again, which keeps later steps fast. */
const largeTransaction: Step = async (s, table) => {
  const counter = table.columns.find((column) => isInteger(column) && (table.key[0] ?? column.name) === column.name);
  if (!counter || table.parents.length > 0) return transaction(s, table);
  const [name, id, first] = [s.table(table.name), s.id(counter.name), integer(s.random, 1, 9) * 3000];
  const short = (column: Column): string => {
    const value = s.value(column);
    return value.length < 100 ? value : short(column);
  };
  const constants = table.columns.map(short);
  const rows = Array.from(
    { length: integer(s.random, 1100, 2500) },
    (_, i) => `(${constants.with(table.columns.indexOf(counter), `${first + i}`).join()})`,
  );
  await s.transaction(async () => {
    await attempt(s, insertNew(s, table, `INTO ${name} (${s.ids(names(table.columns))}) VALUES ${rows.join()}`));
    await modify(
      s,
      table,
      `DELETE FROM ${name} WHERE ${id} BETWEEN ${first + 20} AND ${first + s.pick([900, 2999, 2999])}`,
    );
  });
};

const autocommit: Step = (s, table) => write(s, table.name, 3);

/** Steps that change only rows. Repetition is weight. */
export const DML_STEPS: readonly Step[] = [
  ...Array.from({ length: 10 }, () => autocommit),
  ...[transaction, transaction, transaction, savepoints, savepoints, twoPhase, twoPhase, largeTransaction],
];
