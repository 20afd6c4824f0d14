import { isUtf8 } from "node:buffer";
import {
  type BeforeCommit,
  type ColumnInfo,
  type Duplicates,
  type InsertPlan,
  type PreparedInsert,
  quoteIdentifier,
  quoteString,
  rejected,
  sqlErrors,
  type TableInfo,
} from "@mqb/sql/unstable";
import type pg from "pg";
import { parameterTypes } from "../catalog.ts";
import { binaryRows, copiesAsInserts, copyIn } from "../client/copy.ts";
import type { Connections } from "../client/pool.ts";
import { numbered, raw, statementName } from "../client/query.ts";
import {
  checked,
  columnEncoder,
  conversionOf,
  hexText,
  isElement,
  type PgType,
  parameterCoercion,
  tokenEncoder,
  withoutQuotes,
} from "../convert.ts";
import { jsonTypeOf } from "./json-array.ts";
import { type Defaults, HAS_OPTIONAL_VALUE, passFlags, updateOfPresent, valueOrDefault } from "./optional-columns.ts";
import { columnArrays, RecordRows, type RunRecords, TextRows, type TextStatement } from "./text-rows.ts";
import { unnested } from "./unnest.ts";

type TemplatePlan = Extract<InsertPlan, { readonly kind: "template" }>;
type ColumnsPlan = Extract<InsertPlan, { readonly kind: "columns" }>;
/** The pool, or the one connection of a transaction. */
type Lender = Pick<Connections, "use" | "overwrite">;
type Values = Pick<TextStatement, "encoders" | "conversions" | "jsonTypes">;
type Write = <T>(
  statement: (client: pg.PoolClient) => Promise<T>,
  signal: AbortSignal,
  beforeCommit?: BeforeCommit,
) => Promise<T>;

const TEXT: PgType = { sql: "pg_catalog.text", base: "pg_catalog.text" };
const FLAGS: PgType = { sql: "pg_catalog.varbit", base: "pg_catalog.varbit" };
/** The alias of the target table in an upsert. */
const STORED = "mqb_stored";
/** Fewer payloads do not justify the extra round trip of a COPY. */
const MIN_COPY_ROWS = 32;

/** Each batch may have another set of optional columns. */
const MAX_NAMED_STATEMENTS = 32;

const namedStatements = new WeakMap<Lender, Set<string>>();

const binding: Pick<PreparedInsert, "text" | "bytes"> = {
  text: (_value, text) => checked(text, "a value"),
  bytes: (_value, bytes) => hexText(bytes),
};

export async function prepareTemplate(
  pool: Connections,
  plan: TemplatePlan,
  copied: TableInfo | undefined,
  signal?: AbortSignal,
): Promise<PreparedInsert> {
  const whole = numbered(plan.whole);
  const types = await pool.use(async (client) => {
    try {
      return await parameterTypes(client, whole);
    } catch (cause) {
      const { code, message } = cause as { readonly code?: unknown; readonly message: string };
      if (!/^(?:0A|22|42(?!P05))/.test(String(code))) throw cause;
      throw sqlErrors.STATEMENT({ field: "insert_query", reason: message }, { cause });
    }
  }, signal);
  const signature = JSON.stringify(types);
  const coercions = types.map(parameterCoercion);
  const encoders = types.map(tokenEncoder);
  const values = { encoders, conversions: types.map(conversionOf) };
  if (plan.copy && copied) return { ...copyInsert(pool, copyInto(copied.sql, plan.copy.columns), values), signature };
  const multiRow = plan.repeated && repeatedStatement(plan.repeated, types);
  const write = writerOf(pool, plan.payloadsInto === undefined && !plan.skipsDuplicates);
  if (multiRow !== undefined) {
    const insert = textInsert(arrayStatement(write, multiRow, values, [], plan.skipsDuplicates));
    return { ...(await payloadInsert(pool, insert, plan, types, signal)), signature, coercions };
  }
  // A prepared statement keeps its parameter types, so new types need a new name.
  const name = statementName(whole + signature);
  return {
    ...binding,
    signature,
    coercions,
    encoders,
    execute(rows, signal) {
      const run = async (client: Parameters<typeof raw>[0]): Promise<Duplicates> => {
        let written = 0;
        for (const row of rows) written += (await raw(client, whole, row, name)).rowCount;
        return plan.skipsDuplicates ? rows.length - written : undefined;
      };
      return rows.length === 1 ? write(run, signal) : pool.transaction(run, signal);
    },
  };
}

/**
 * Prepares the insert or upsert of rows by their columns. If it `takesFlags`, each row starts with one bit for each optional
 * column, which is set if the row lacks the value. A new row then gets the column's default, and a stored row keeps its value.
 *
 * A plan without optional columns can have `defaults` too, for rows that replace the stored ones. Each column then has a bit.
 */
export function prepareColumns(pool: Lender, plan: ColumnsPlan, defaults: Defaults = new Map()): PreparedInsert {
  const { table, columns, key, copy, skipsDuplicates, optional } = plan;
  const updatesRows = key.length > 0 && !skipsDuplicates;
  const keepsStoredValues = optional !== undefined && updatesRows;
  // In a new row, an absent column without a default is just NULL.
  const takesFlags = defaults.size > 0 || keepsStoredValues;
  const names = columns.map((column) => column.name);
  const parameters = takesFlags ? ["", ...names] : names;
  const types = [...(takesFlags ? [FLAGS] : []), ...columns.map(typeOf)];
  const encoders = types.map((type, i) => columnEncoder(type, parameters[i]!));
  const values = { encoders, conversions: types.map(conversionOf) };
  if (copy && !takesFlags) return copyInsert(pool, copyInto(table, names), values);

  const into = `INSERT INTO ${table} AS ${STORED} (${list(names)}) OVERRIDING SYSTEM VALUE SELECT`;
  const tail = conflictClause(plan);
  const sql = `${into} ${selection(plan, types, defaults, keepsStoredValues)}${tail}`;
  const write = writerOf(pool, updatesRows);
  const isNamed = optional ? claimName(pool, sql) : !takesFlags;
  const statement = arrayStatement(
    write,
    sql,
    { ...values, jsonTypes: types.map(jsonTypeOf) },
    parameters,
    skipsDuplicates,
    isNamed,
  );
  if (skipsDuplicates) return { ...textInsert(statement), takesFlags };

  const insert = explainIdentityConflict({ ...textInsert(statement), takesFlags }, columns, key);
  if (optional || takesFlags || !prefersRecords(types)) return insert;

  const whole = `${into} ${list(names)} FROM json_populate_recordset(NULL::${table}, $1)${tail}`;
  const name = statementName(whole);
  const runRecords: RunRecords = (json, signal, beforeCommit) =>
    write(async (client) => void (await raw(client, whole, [json], name)), signal, beforeCommit);
  return { ...insert, bulk: () => new RecordRows(statement, runRecords) };
}

/** Whether rows are better sent as JSON records than as one array for each column. */
function prefersRecords(types: readonly PgType[]): boolean {
  // The server parses arrays of scalars and of JSON faster than records.
  if (types.every(isElement)) return false;
  // json_populate_recordset does not decode hex, and reports an invalid regclass value like a missing table.
  return !types.some(({ base }) => /\.(?:bytea$|reg)/.test(base));
}

/** Returns what follows SELECT. `types` has those of the columns, after that of the flags if the statement takes them. */
function selection(plan: ColumnsPlan, types: readonly PgType[], defaults: Defaults, passesFlags: boolean): string {
  const { table, columns, optional } = plan;
  const { from, names } = unnested(types.map((type) => (isInterval(type) ? TEXT : type)));
  const flags = names[0]!;
  const required = optional ? columns.length - optional.count : 0;

  const values = names.slice(-columns.length).map((name, i) => {
    const column = columns[i]!;
    const value = isInterval(typeOf(column)) ? intervalOf(name, table, column.name) : name;
    return valueOrDefault(value, column, defaults, flags, i - required);
  });
  return `${values.join(", ")} FROM ${from}${passesFlags ? passFlags(flags) : ""}`;
}

function conflictClause(plan: ColumnsPlan): string {
  const { key, skipsDuplicates } = plan;
  if (key.length === 0) return skipsDuplicates ? " ON CONFLICT DO NOTHING" : "";
  return ` ON CONFLICT (${list(key)}) ${skipsDuplicates ? "DO NOTHING" : updateOf(plan)}`;
}

/** Whether a statement with optional columns may be prepared on the server, which keeps it while the connection lasts. */
function claimName(pool: Lender, sql: string): boolean {
  const names = namedStatements.get(pool) ?? new Set();
  namedStatements.set(pool, names);

  const name = statementName(sql);
  if (names.size < MAX_NAMED_STATEMENTS) names.add(name);
  return names.has(name);
}

/** An insert that arrives late can only repeat a row, so it commits by itself. */
function writerOf(pool: Lender, mayOverwrite: boolean): Write {
  if (!mayOverwrite) return (statement, signal) => pool.use(statement, signal);

  return (statement, signal, beforeCommit) =>
    pool.overwrite(async (client) => {
      const result = await statement(client);
      await beforeCommit?.();
      return result;
    }, signal);
}

/** Replaces the error raised by the guard in `updateOf`. */
function explainIdentityConflict(
  insert: PreparedInsert,
  columns: readonly ColumnInfo[],
  key: readonly string[],
): PreparedInsert {
  const column = columns.find(({ identity, name }) => identity && !key.includes(name));
  if (!column || key.length === 0) return insert;
  return {
    ...insert,
    execute: (rows, signal) =>
      insert.execute(rows, signal).catch((error: Error) => {
        if (!error.message.includes("more than one row returned")) throw error;
        const message = `the existing row has another value in the identity column ${column.name}, which cannot be updated`;
        throw rejected(message, {
          hint: "remove the field from the message, or declare the column GENERATED BY DEFAULT",
        });
      }),
  };
}

function copyInsert(pool: Lender, sql: string, values: Values): PreparedInsert {
  const run: TextStatement["run"] = ([lines], signal) => pool.use((client) => copyIn(client, sql, lines!), signal);
  return textInsert({ ...values, form: "lines", run });
}

/** @param columns The column of each parameter, for errors. */
function arrayStatement(
  write: Write,
  sql: string,
  values: Values,
  columns: readonly string[] = [],
  skipsDuplicates = false,
  isNamed = true,
): TextStatement {
  const name = isNamed ? statementName(sql) : undefined;
  const nameColumn = (error: { where?: string; column?: string | undefined }): never => {
    error.column ??= columns[Number(/portal .*parameter \$(\d+)/.exec(error.where ?? "")?.[1]) - 1];
    throw error;
  };
  return {
    ...values,
    form: "arrays",
    async run(encoded, signal, rows, beforeCommit) {
      // A JSON column is already a binary array. The others are elements as text, each with a comma after it.
      const arrays = encoded.map((elements, column) =>
        values.jsonTypes?.[column] ? elements : `{${elements.toString("utf8", 0, elements.length - 1)}}`,
      );
      const { rowCount } = await write(
        (client) => raw(client, sql, arrays, name).catch(nameColumn),
        signal,
        beforeCommit,
      );
      return skipsDuplicates ? rows - rowCount : undefined;
    },
  };
}

function textInsert(statement: TextStatement): PreparedInsert {
  return {
    ...binding,
    encoders: statement.encoders,
    bulk: () => new TextRows(statement),
    execute(rows, signal) {
      if (statement.form === "arrays") return statement.run(columnArrays(statement, rows), signal, rows.length);

      const writer = new TextRows(statement);
      for (const row of rows) for (let value = 0; value < row.length; value++) writer.bound(value, row[value]);
      return writer.execute(signal);
    },
  };
}

/** Adapts an insert to a plan with `payloadsInto`. Bytes are sent with a binary COPY, which needs no hex encoding. */
async function payloadInsert(
  pool: Connections,
  insert: PreparedInsert,
  { payloadsInto: table }: TemplatePlan,
  [type]: readonly PgType[],
  signal: AbortSignal | undefined,
): Promise<PreparedInsert> {
  if (table === undefined || !type) return insert;
  if (type.base !== "pg_catalog.bytea") return { ...insert, bytes: (_value, bytes) => payloadText(bytes, type) };
  if (!(await pool.use((client) => copiesAsInserts(client, table), signal))) return insert;
  const sql = `${copyInto(table, ["payload"])} (FORMAT binary)`;
  return {
    ...insert,
    bytes: (_value, bytes) => bytes,
    execute(rows, signal) {
      const payloads = rows.map(([payload]) => payload as Uint8Array);
      if (payloads.length < MIN_COPY_ROWS) {
        const encoded = payloads.map((payload) => [hexText(payload)]);
        return insert.execute(encoded, signal);
      }
      const data = binaryRows(payloads);
      return pool.use((client) => copyIn(client, sql, data), signal);
    },
  };
}

/** A text or JSON column would store the hex encoding literally. */
function payloadText(bytes: Uint8Array, type: PgType): string {
  if (isUtf8(bytes)) return checked(Buffer.from(bytes).toString(), "the payload");
  const hint = "a bytea column takes any bytes";
  throw rejected(`the payload is not UTF-8, and its column has the type ${type.base}`, { hint });
}

/**
 * Rewrites the VALUES tuple as a SELECT from the rows. Returns `undefined` if it uses DEFAULT, which requires VALUES.
 */
function repeatedStatement(
  { head, row, tail }: NonNullable<TemplatePlan["repeated"]>,
  types: readonly PgType[],
): string | undefined {
  const { from, names } = unnested(types);
  const group = row
    .map((piece) => (typeof piece === "number" ? names[piece] : piece))
    .join("")
    .trim();
  const texts = row.filter((piece) => typeof piece === "string").join(" ");
  if (/\bdefault\b/i.test(texts) || !/\bvalues\s*$/i.test(head)) return undefined;
  return `${head.replace(/\bvalues\s*$/i, "")}SELECT ${group.slice(1, -1)} FROM ${from}${tail.replace(/;\s*$/, "")}`;
}

function isInterval({ sql }: PgType): boolean {
  return withoutQuotes(sql) === "pg_catalog.interval";
}

/**
 * Only `interval` input depends on the column's modifier: 5 is five minutes in an `interval minute`, and otherwise five
 * seconds.
 */
function intervalOf(text: string, table: string, column: string): string {
  const modifier = `SELECT atttypmod FROM pg_attribute WHERE attrelid = ${quoteString(table)}::regclass AND attname = ${quoteString(column)}`;
  return `interval_in(textout(${text}), 0, (${modifier}))`;
}

export function copyInto(table: string, columns: readonly string[]): string {
  return `COPY ${table} (${list(columns)}) FROM STDIN`;
}

/** Updates the supplied columns. An identity column cannot be updated, so a different value fails the row. */
function updateOf({ columns, key, optional }: ColumnsPlan): string {
  const assign = ({ name }: ColumnInfo): string => `${quoteIdentifier(name)} = EXCLUDED.${quoteIdentifier(name)}`;
  const required = columns.slice(0, columns.length - (optional?.count ?? 0));
  const others = required.filter(({ name }) => !key.includes(name));
  const identities = others.filter(({ identity }) => identity);
  const updated = identities.length === 0 ? others : required.filter(({ identity }) => !identity);

  const assignments = updated.map(assign);
  if (optional) assignments.push(updateOfPresent(columns.slice(required.length), STORED));
  if (assignments.length === 0) return "DO NOTHING";

  // A row with nothing to update leaves the stored one alone, and fires no trigger.
  const conditions = updated.length === 0 ? [HAS_OPTIONAL_VALUE] : [];
  if (identities.length > 0) {
    const same = identities.map((column) => `${STORED}.${assign(column)}`).join(" AND ");
    // SQL has no RAISE; a scalar subquery with two rows fails only when it is evaluated.
    conditions.push(`CASE WHEN ${same} THEN true ELSE (VALUES (true), (true)) END`);
  }
  return `DO UPDATE SET ${assignments.join(", ")}${conditions.length > 0 ? ` WHERE ${conditions.join(" AND ")}` : ""}`;
}

export function typeOf({ type, base }: ColumnInfo): PgType {
  return { sql: type, base: base ?? withoutQuotes(type) };
}

function list(names: readonly string[]): string {
  return names.map(quoteIdentifier).join(", ");
}
