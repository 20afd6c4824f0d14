import { type Coercion, type ColumnInfo, qualifiedName, type TableInfo, type TableName } from "@mqb/sql/unstable";
import { type Field, holdsBytes, type Session } from "./client/session.ts";
import { baseOfCode, neutralType } from "./column-types.ts";
import { quoteName, textLiteral } from "./literal.ts";

const NO_SUCH_TABLE = 1146;
const UNSIGNED_FLAG = 32;
const ENUM_OR_SET_FLAGS = 256 | 2048;
/** The session's settings decide how the column's name is quoted. */
const JSON_CHECK = /^json_valid\((?:`((?:[^`]|``)+)`|"((?:[^"]|"")+)"|([^\s()]+))\)$/;

export interface MysqlColumn extends ColumnInfo {
  readonly base: string;
  readonly isAutoIncrement?: boolean;
}

export interface MysqlTable extends TableInfo {
  readonly columns: readonly MysqlColumn[];
}

/** Describes a table or view. The server's settings decide whether names are case-sensitive. */
export async function describe(session: Session, name: TableName): Promise<MysqlTable | undefined> {
  const sql = nameOf(name);
  let described: Awaited<ReturnType<Session["query"]>>;
  try {
    described = await session.query(`SHOW FULL COLUMNS FROM ${sql}`);
  } catch (error) {
    if ((error as { readonly errno?: unknown }).errno === NO_SUCH_TABLE) return undefined;
    throw error;
  }
  const jsons = session.isMariaDb ? await jsonColumns(session, name) : new Set();
  const names = new Set(described.rows.map(([column]) => String(column).toLowerCase()));
  const columns = described.rows.map((row): MysqlColumn => {
    const [column = "", type = "", collation = "", nullable, , , extra = ""] = row.map(String);
    const declared = /^[a-z0-9_]+/i.exec(type)![0].toLowerCase();
    const base = jsons.has(column.toLowerCase()) && /text|char/.test(declared) ? "json" : declared;
    return {
      name: column,
      type,
      base,
      neutral: neutralType(base, type),
      // MariaDB has types that MySQL lacks, and stores JSON as text.
      portableType: /^(?:json|uuid|inet[46])$/.test(base) ? undefined : type,
      notNull: nullable === "NO",
      defaultSql: row[5] === null ? undefined : "DEFAULT",
      optionalIn: optionalIn(row, names),
      isAutoIncrement: /\bauto_increment\b/i.test(extra),
      coercion: coercionOf(base, type, session.isMariaDb),
      ignoresCase: collation.endsWith("_ci"),
      generated: /\bgenerated\b/i.test(extra) && !/default_generated/i.test(extra),
    };
  });
  return { sql, ...(await propertiesOf(session, name)), columns, ...(await keysOf(session, sql)) };
}

/**
 * See `ColumnInfo.optionalIn`.
 * @param row A row of SHOW FULL COLUMNS.
 * @param names The table's columns, in lower case.
 */
function optionalIn(row: readonly unknown[], names: ReadonlySet<string>): ColumnInfo["optionalIn"] {
  const [, type = "", , nullable, , initial = "", extra = ""] = row.map((value) => String(value ?? "").toLowerCase());
  // DEFAULT is an error for such a column, even if a trigger would fill it.
  if (nullable === "no" && row[5] === null && !extra.includes("auto_increment")) return undefined;
  // A default that reads another column depends on the order of the statement's columns.
  if (/[`"]/.test(initial) || initial.split(/[^\p{L}\d_$]+/u).some((word) => names.has(word))) return undefined;
  // Assigning a column its own value disables ON UPDATE, and IF may turn bits into digits. MariaDB can fail an upsert
  // that mixes generated and negative ids.
  return /on update|auto_increment/.test(extra) || type.startsWith("bit") ? "inserts" : "upserts";
}

export async function exists(session: Session, name: TableName): Promise<boolean> {
  try {
    await session.query(`SELECT 1 FROM ${nameOf(name)} LIMIT 0`);
    return true;
  } catch (error) {
    if ((error as { readonly errno?: unknown }).errno === NO_SUCH_TABLE) return false;
    throw error;
  }
}

/** Describes a column of a query's result. */
export function columnOfField(field: Field): MysqlColumn {
  const { name, columnType, columnLength = 0, decimals = 0, flags = 0 } = field;
  const extended = [field.extendedFormat, field.extendedTypeName].find((one) => one === "json" || one === "uuid");
  const base = extended ?? baseOfCode(columnType, holdsBytes(field) && (flags & ENUM_OR_SET_FLAGS) === 0);
  const size = { decimal: `(65,${decimals})`, bit: `(${columnLength})` }[base] ?? `(${Math.min(decimals, 6)})`;
  const type = `${base}${size}${flags & UNSIGNED_FLAG ? " unsigned" : ""}`;
  return { name, base, type, neutral: neutralType(base, type), generated: false };
}

/** The server prints a FLOAT with six digits, and a DOUBLE(M,D) with D decimals, unless it is multiplied by 1e0. */
export function isPrintedRounded({ columnType, decimals = 0, orgName }: Field): boolean {
  const base = baseOfCode(columnType, false);
  // 31 or more stands for "not fixed".
  return base === "float" || (base === "double" && decimals < 31 && Boolean(orgName));
}

function coercionOf(base: string, declared: string, isMariaDb: boolean): Coercion | undefined {
  const scale = Number(/(\d+)\)/.exec(declared)?.[1] ?? 0);
  if (/^(?:tiny|small|medium|big)?int$/.test(base)) return { type: "decimal", scale: 0 };
  if (base === "decimal") return { type: "decimal", scale };
  if (/^(?:datetime|timestamp|time)$/.test(base))
    return { type: "time", scale, dropsZone: true, dropsDate: base === "time" };
  if (base === "json") return { type: "json", strings: "parse", rejectsNumbers: true, roundsNumbers: !isMariaDb };
  if (base === "varchar") return { type: "string", length: scale, padded: false };
  if (base === "char") return { type: "trimmed", length: scale };
  if (base === "binary") return { type: "binary", length: scale };
  if (base === "year") return { type: "year" };
  if (base === "enum" || base === "set")
    return { type: "label", labels: Array.from(declared.matchAll(/'((?:[^']|'')*)'/g), ([, label]) => label!) };
  if (base === "float" || base === "double")
    return { type: base === "float" ? "float32" : "float64", ...(declared.includes(",") && { scale }) };
  return base === "date" ? { type: "date" } : undefined;
}

/** Returns the quoted name. */
export function nameOf(name: TableName): string {
  return qualifiedName(name, quoteName);
}

/** The server lists triggers only to a user with the TRIGGER privilege. */
async function propertiesOf(
  session: Session,
  { schema, table }: TableName,
): Promise<Pick<TableInfo, "hasForeignKeys" | "hasIndependentRows" | "nonTransactionalEngine">> {
  const database = schema === undefined ? "DATABASE()" : textLiteral(schema);
  const name = textLiteral(table);
  const where = `TABLE_SCHEMA = ${database} AND TABLE_NAME = ${name}`;
  const selfReference = `SELECT max(REFERENCED_TABLE_NAME = TABLE_NAME) FROM information_schema.KEY_COLUMN_USAGE WHERE ${where} AND REFERENCED_TABLE_NAME IS NOT NULL`;
  const trigger = `SELECT 1 FROM information_schema.TRIGGERS WHERE EVENT_OBJECT_SCHEMA = ${database} AND EVENT_OBJECT_TABLE = ${name} LIMIT 1`;
  const engine = `SELECT ENGINE FROM information_schema.TABLES WHERE ${where} AND ENGINE IN (SELECT ENGINE FROM information_schema.ENGINES WHERE TRANSACTIONS = 'NO') LIMIT 1`;
  const { rows } = await session.query(`SELECT (${selfReference}), (${trigger}), (${engine})`);

  // `referencesItself` is NULL for a table without foreign keys.
  const [referencesItself, hasTrigger, engineName] = rows[0]!;
  return {
    hasForeignKeys: referencesItself !== null,
    hasIndependentRows: referencesItself !== "1" && hasTrigger === null,
    nonTransactionalEngine: engineName == null ? undefined : String(engineName),
  };
}

/**
 * Returns the names in lower case. MariaDB stores JSON as text with a CHECK constraint, which keeps its own name when the
 * column is renamed, so only its clause identifies the column.
 */
async function jsonColumns(session: Session, { schema, table }: TableName): Promise<Set<string>> {
  const where = schema === undefined ? "DATABASE()" : textLiteral(schema);
  const { rows } = await session.query(
    `SELECT CHECK_CLAUSE FROM information_schema.CHECK_CONSTRAINTS WHERE CONSTRAINT_SCHEMA = ${where} AND TABLE_NAME = ${textLiteral(table)}`,
  );

  const names = new Set<string>();
  for (const [clause] of rows) {
    const [, backticked, quoted, bare] = JSON_CHECK.exec(String(clause)) ?? [];
    const name = backticked?.replaceAll("``", "`") ?? quoted?.replaceAll('""', '"') ?? bare;
    if (name !== undefined) names.add(name.toLowerCase());
  }
  return names;
}

/** Lists the unique indexes, the primary key first. A part that is a prefix or an expression has an empty name. */
export async function uniqueKeys(session: Session, sql: string): Promise<string[][]> {
  return (await keysOf(session, sql)).uniqueKeys;
}

async function keysOf(session: Session, sql: string): Promise<{ uniqueKeys: string[][]; primaryKey: string[] }> {
  const { rows, fields } = await session.query(`SHOW INDEX FROM ${sql}`);
  const at = (name: string): number => fields.findIndex((field) => field.name.toLowerCase() === name);
  const [notUnique, index, column, part] = [at("non_unique"), at("key_name"), at("column_name"), at("sub_part")];
  const keys = new Map<string, string[]>();
  for (const row of rows) {
    if (row[notUnique] !== "0") continue;
    const name = row[column] === null || row[part] !== null ? "" : String(row[column]);
    keys.set(String(row[index]), [...(keys.get(String(row[index])) ?? []), name]);
  }
  const primary = keys.get("PRIMARY");
  keys.delete("PRIMARY");
  const primaryKey = rows.filter((row) => row[index] === "PRIMARY").map((row) => String(row[column]));
  return { uniqueKeys: [...(primary ? [primary] : []), ...keys.values()], primaryKey };
}
