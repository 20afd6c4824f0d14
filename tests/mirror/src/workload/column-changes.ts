import type { Column, Table } from "../databases/database.ts";
import { type ColumnType, ENUM, INTEGER, TEXT, typeOf, VARCHAR } from "./column-types.ts";
import { dataColumns, write } from "./dml.ts";
import type { Session, Step } from "./session.ts";

const MAX_COLUMNS = 8;

const keyword = (s: Session): string => s.pick(["COLUMN ", ""]);

/** MySQL's CHANGE and MODIFY repeat the whole definition. */
function definition(s: Session, column: Column, type = typeOf(column)): string {
  return `${s.typeName(type)} ${column.nullable ? "NULL" : "NOT NULL"}`;
}

function rename(s: Session, column: Column, to: string): string {
  if (s.isPostgres || s.chance(0.5)) return `RENAME COLUMN ${s.id(column.name)} TO ${s.id(to)}`;
  return `CHANGE ${keyword(s)}${s.id(column.name)} ${s.id(to)} ${definition(s, column)}`;
}

function retype(s: Session, column: Column, type: ColumnType, using?: string): string {
  const id = s.id(column.name);
  if (!s.isPostgres)
    return `${s.pick([`MODIFY ${keyword(s)}${id}`, `CHANGE ${id} ${id}`])} ${definition(s, column, type)}`;
  const change = `ALTER ${keyword(s)}${id} ${s.pick(["TYPE", "SET DATA TYPE"])} ${s.typeName(type)}`;
  return using ? `ALTER ${id} DROP DEFAULT, ${change} USING ${using}` : change;
}

const drop = (s: Session, { name }: Column): string => `DROP ${keyword(s)}${s.id(name)}`;

/** MySQL accepts a default for its large types only as an expression. */
function defaultOf(s: Session, type: ColumnType): string {
  const literal = s.literal(type);
  if (literal.length > 100) return defaultOf(s, type);
  return `DEFAULT ${!s.isPostgres && /text|blob|json/.test(s.typeName(type)) ? `(${literal})` : literal}`;
}

function add(s: Session, name: string, type: ColumnType): string {
  const options = s.pick(["NULL", "NULL", `NULL ${defaultOf(s, type)}`, `NOT NULL ${defaultOf(s, type)}`]);
  return `ADD ${keyword(s)}${s.id(name)} ${s.typeName(type)} ${options}${s.either("", s.pick(["", "", " FIRST"]))}`;
}

export function fillNulls(s: Session, table: Table, column: Column): Promise<void> {
  const id = s.id(column.name);
  return s.ddl(
    [table.name],
    `UPDATE ${s.table(table.name)} SET ${id} = ${s.literal(typeOf(column))} WHERE ${id} IS NULL`,
  );
}

const addColumn: Step = (s, table) => {
  if (table.columns.length >= MAX_COLUMNS) return dropColumn(s, table);
  return s.alter(table, add(s, s.newColumnName(table.columns), s.pick(s.types)));
};

/** Django fills a new column through a default that it drops at once. */
const addWithTemporaryDefault: Step = (s, table) => {
  const [id, type] = [s.id(s.newColumnName(table.columns)), s.pick([INTEGER, VARCHAR])];
  return s.alter(
    table,
    `ADD COLUMN ${id} ${s.typeName(type)} ${defaultOf(s, type)} NOT NULL`,
    `ALTER COLUMN ${id} DROP DEFAULT`,
  );
};

const dropColumn: Step = (s, table) =>
  table.columns.length > 2 ? s.alter(table, drop(s, s.pick(dataColumns(table)))) : addColumn(s, table);

const readdColumn: Step = async (s, table) => {
  if (table.columns.length < 2) return addColumn(s, table);
  const column = s.pick(dataColumns(table));
  const clauses = [drop(s, column), add(s, column.name, s.chance(0.7) ? typeOf(column) : s.pick(s.types))];
  await s.alter(table, ...(s.chance(0.3) ? [clauses.join(", ")] : clauses));
};

const renameColumn: Step = (s, table) =>
  s.alter(table, rename(s, s.pick(table.columns), s.newColumnName(table.columns)));

const changeCase: Step = (s, table) => {
  const column = s.pick(table.columns);
  const name = column.name.replace(/[a-z]/i, (c) => (c < "a" ? c.toLowerCase() : c.toUpperCase()));
  const canHaveBoth = s.isPostgres && s.options.caseSensitiveColumns;
  return s.alter(table, canHaveBoth && s.chance(0.7) ? add(s, name, VARCHAR) : rename(s, column, name));
};

const swapColumns: Step = (s, table) => {
  const a = s.pick(table.columns);
  const others = table.columns.filter((column) => column !== a);
  const b = others.find(({ type }) => type === a.type) ?? s.pick(others);
  if (!b) return addColumn(s, table);
  if (!s.isPostgres && s.chance(0.5)) return s.alter(table, `${rename(s, a, b.name)}, ${rename(s, b, a.name)}`);
  const name = s.uniqueName("tmp_");
  return s.alter(table, rename(s, a, name), rename(s, b, a.name), rename(s, { ...a, name }, b.name));
};

const renameAwayAndBack: Step = async (s, table) => {
  const [column, name] = [s.pick(table.columns), s.uniqueName("old_")];
  await s.alter(table, rename(s, column, name));
  await write(s, table.name, 3);
  await s.alter(table, rename(s, { ...column, name }, column.name));
};

const addWriteDrop: Step = async (s, table) => {
  const name = s.uniqueName("tmp_");
  await s.alter(table, add(s, name, s.pick(s.types)));
  await write(s, table.name, 3);
  await s.alter(table, `DROP COLUMN ${name}`);
};

/** Expand and contract: a new column is filled and takes the place of the old one. */
const replaceColumn: Step = async (s, table) => {
  const [column, name] = [s.pick(dataColumns(table)), s.uniqueName("new_")];
  const type = typeOf(column);
  await s.alter(table, `ADD ${name} ${s.typeName(type)} NULL`);
  const value = type.kind === "integer" ? `${s.id(column.name)} % 100 * 100` : s.literal(type);
  await s.ddl([table.name], `UPDATE ${s.table(table.name)} SET ${name} = ${value}`);
  await s.alter(table, drop(s, column), rename(s, { ...column, name, nullable: true }, column.name));
};

/** The types to which both servers convert a column's values, or fail. None of these conversions creates a zero date. */
function conversions(s: Session, table: Table, column: Column): ColumnType[] {
  const from = typeOf(column);
  const isNumber = ({ kind }: ColumnType): boolean => ["integer", "decimal", "float"].includes(kind);
  const hasDate = (type: ColumnType): boolean => /^date|^timestamp/.test(s.typeName(type));
  return s.types.filter((to) => {
    if (to === from || (table.key.includes(column.name) && !to.isKeyType)) return false;
    if (to === TEXT || to === VARCHAR) return from.kind !== "bytes";
    return (isNumber(from) && isNumber(to)) || (hasDate(from) && hasDate(to));
  });
}

const changeType: Step = (s, table) => {
  const column = s.pick(table.columns);
  const type = s.pick(conversions(s, table, column)) ?? typeOf(column);
  const cast = `${s.id(column.name)}::${s.typeName(type)}`;
  return s.alter(table, retype(s, column, type, s.chance(0.5) ? cast : undefined));
};

/** The round trip rounds numbers and removes the time from timestamps. */
const changeTypeAndBack: Step = async (s, table) => {
  const column = s.pick(table.columns);
  const original = typeOf(column);
  for (const type of [s.pick(conversions(s, table, column)) ?? original, original]) {
    await s.alter(table, retype(s, column, type, `${s.id(column.name)}::${s.typeName(type)}`));
    if (s.chance(0.4)) await write(s, table.name);
  }
};

/** Changes values without row events and without changing the type. */
const rewriteValues: Step = async (s, table) => {
  const column = s.pick(dataColumns(table));
  const [id, type] = [s.id(column.name), typeOf(column)];
  if (s.isPostgres) {
    const using = type.kind === "integer" ? `${id} / 2` : `${s.literal(type)}::${s.typeName(type)}`;
    return s.alter(table, retype(s, column, type, using));
  }
  if (s.database.server === "mariadb" && type.isKeyType && s.chance(0.5)) {
    const index = s.uniqueName("unique_");
    await s.ddl([table.name], `ALTER IGNORE TABLE ${s.table(table.name)} ADD UNIQUE ${index} (${id})`);
    return s.alter(table, `DROP INDEX ${index}`);
  }
  if (type === ENUM || !["integer", "decimal", "text"].includes(type.kind)) return changeTypeAndBack(s, table);
  // Without strict mode, NULL becomes zero or an empty string.
  await s.run("SET sql_mode = ''");
  await s.alter(table, retype(s, { ...column, nullable: false }, type));
  await s.run("SET sql_mode = DEFAULT");
};

const changeNullability: Step = async (s, table) => {
  const column = s.pick(dataColumns(table));
  if (column.nullable) await fillNulls(s, table, column);
  const postgres = `ALTER ${keyword(s)}${s.id(column.name)} ${column.nullable ? "SET" : "DROP"} NOT NULL`;
  await s.alter(table, s.either(postgres, retype(s, { ...column, nullable: !column.nullable }, typeOf(column))));
};

const changeDefault: Step = (s, table) => {
  const column = s.pick(dataColumns(table));
  const action = s.chance(0.7) ? `SET ${defaultOf(s, typeOf(column))}` : "DROP DEFAULT";
  return s.alter(table, `ALTER ${keyword(s)}${s.id(column.name)} ${action}`);
};

const changeEnum: Step = async (s, table) => {
  const column = table.columns.find((candidate) => typeOf(candidate) === ENUM);
  if (!column) return s.alter(table, add(s, s.newColumnName(table.columns), ENUM));
  const label = s.uniqueName("label_");
  if (!s.isPostgres) {
    const labels = s.pick([`'new','open','it''s done','${label}'`, `'${label}','it''s done','open','new'`]);
    return s.alter(table, `MODIFY ${s.id(column.name)} enum(${labels})`);
  }
  const users = (await s.tables()).filter(({ columns }) => columns.some((other) => typeOf(other) === ENUM));
  const affected = users.map(({ name }) => name);
  if (s.chance(0.3)) return s.ddl(affected, `ALTER TYPE mood ADD VALUE '${label}' BEFORE 'open'`);
  const relabel = (from: string, to: string) => s.ddl(affected, `ALTER TYPE mood RENAME VALUE '${from}' TO '${to}'`);
  await relabel("open", label);
  if (s.chance(0.5)) await write(s, table.name);
  else {
    await relabel("new", "open");
    return relabel(label, "new");
  }
  await relabel(label, "open");
};

export const COLUMN_STEPS: readonly Step[] = [
  ...[addColumn, addColumn, addWithTemporaryDefault, dropColumn, readdColumn, renameColumn, changeCase, swapColumns],
  ...[renameAwayAndBack, addWriteDrop, replaceColumn, changeType, changeType, changeTypeAndBack, rewriteValues],
  ...[changeNullability, changeDefault, changeEnum],
];
