import {
  type PreparedLookup,
  type StatementPieces,
  sqlErrors,
  type ValueOptions,
  withPlaceholders,
} from "@mqb/sql/unstable";
import { columnOfField, isPrintedRounded } from "../catalog.ts";
import type { Connections } from "../client/pool.ts";
import { type Cell, type Field, holdsBytes, type Session } from "../client/session.ts";
import { tokenEncoder } from "../convert.ts";
import { quoteName, textLiteral } from "../literal.ts";
import { modeFor } from "../source/pages.ts";
import { JsonRows } from "../values/json-rows.ts";
import { validateStatement } from "./insert.ts";
import { hasOwnLimit, isOrdered, returnedColumnsQuery, typesDependOnValues } from "./query-shape.ts";
import { checkSize, interpolate } from "./statement.ts";

type Rows = Parameters<PreparedLookup["execute"]>[0];

/** The maximum number of lookups per statement. */
const MAX_LOOKUPS = 100;

interface Lookup {
  /** Starts the statement of a batch. */
  readonly select: string;
  readonly pattern: StatementPieces;
  /** The result starts with the number of the lookup. */
  readonly isWrapped: boolean;
  /** The names of the FLOAT columns. Unless the query is wrapped, their exact values follow the other columns. */
  readonly floats: readonly string[];
  readonly options: ValueOptions;
  readonly target: string;
}

/** A read-only query is batched. One that writes runs once per row, in one transaction. */
export async function prepareLookup(
  pool: Connections,
  statement: StatementPieces,
  options: ValueOptions,
  signal?: AbortSignal,
): Promise<PreparedLookup> {
  const query = withoutSemicolon(statement);
  const values = query.filter((piece) => typeof piece === "number").length;
  const sql = withPlaceholders(query);
  const prepared = await validateStatement(pool, sql, values, "lookup_query", signal);
  const returning = prepared.fields.length === 0 ? returnedColumnsQuery(sql) : undefined;
  const { fields } = returning ? await pool.use((session) => session.prepare(returning), signal) : prepared;
  if (fields.length === 0) throw invalid("it returns no rows; a statement that writes needs RETURNING");
  const reads = /^\s*(?:select|with)\b/i.test(sql) && !/\b(?:insert|update|delete|replace|into)\b/i.test(sql);
  const canBatch = reads && !typesDependOnValues(query);
  const wrapped =
    canBatch || fields.some((field) => needsWidening(field, query))
      ? await wrappedQuery(pool, query, fields)
      : undefined;
  const isBatched = canBatch && wrapped !== undefined;
  const floats = fields.filter((field) => columnOfField(field).base === "float");
  const select = `SELECT ${modeFor(fields.map(columnOfField))}`;
  const pattern = wrapped
    ? [...(isBatched ? [] : [`${select}0`]), ...wrapped]
    : await returningExactly(pool, query, floats);
  const names = floats.map(({ name }) => name);
  const lookup = { select, pattern, isWrapped: wrapped !== undefined, floats: names, options, target: pool.target };
  return {
    signature: JSON.stringify([pattern, names]),
    encoders: new Array<typeof tokenEncoder>(values).fill(tokenEncoder),
    text: (_value, text) => textLiteral(text),
    execute: (rows, signal) =>
      isBatched
        ? pool.use((session) => lookUpBatch(session, lookup, rows), signal)
        : pool.transaction((session) => lookUpEach(session, lookup, rows), signal),
  };
}

/** MariaDB describes any arithmetic with a token as a DOUBLE, although its result may be an integer. */
function needsWidening(field: Field, query: StatementPieces): boolean {
  return isPrintedRounded(field) && (columnOfField(field).base === "float" || !typesDependOnValues(query));
}

function invalid(reason: string): Error {
  return sqlErrors.STATEMENT({ field: "lookup_query", reason });
}

/**
 * Wraps the query as a subquery, after `SELECT n`, that returns its first row with exact floats. Returns `undefined` if
 * the query cannot be a subquery, or would then return another row.
 */
async function wrappedQuery(
  pool: Connections,
  query: StatementPieces,
  fields: readonly Field[],
): Promise<StatementPieces | undefined> {
  // The name of an expression changes with the value of its token.
  if (fields.some(({ name, orgName }) => !orgName && name.includes("?"))) return undefined;
  const selectList = fields
    .map((field) => {
      const name = quoteName(field.name);
      if (needsWidening(field, query)) return `${name} * 1e0 AS ${name}`;
      // A UNION would turn the labels of a binary ENUM or SET into bytes.
      return holdsBytes(field) && columnOfField(field).base === "text"
        ? `CONVERT(${name} USING utf8mb4) AS ${name}`
        : name;
    })
    .join(", ");
  // The server ignores the order of a subquery without a LIMIT.
  const limited = [`, ${selectList} FROM (`, ...query, "\nLIMIT 1) AS mqb_rows"];
  if (await isValidQuery(pool, ["SELECT 0", ...limited])) return limited;
  if (isOrdered(query) && !hasOwnLimit(query)) return undefined;
  const whole = [`, ${selectList} FROM (`, ...query, ") AS mqb_rows LIMIT 1"];
  return (await isValidQuery(pool, ["SELECT 0", ...whole])) ? whole : undefined;
}

/** Appends the exact value of each FLOAT to the RETURNING clause. Throws if there is a FLOAT but no such clause. */
async function returningExactly(
  pool: Connections,
  query: StatementPieces,
  floats: readonly Field[],
): Promise<StatementPieces> {
  if (floats.length === 0) return query;
  const pattern = [...query, ...floats.map(({ orgName = "" }) => `\n, ${quoteName(orgName)} * 1e0`)];
  if (/\breturning\b/i.test(withPlaceholders(query)) && (await isValidQuery(pool, pattern))) return pattern;
  const { name } = floats[0]!;
  throw invalid(`the server would round the FLOAT ${name} to six digits; select it as CAST(… AS DOUBLE)`);
}

async function isValidQuery(pool: Connections, query: StatementPieces): Promise<boolean> {
  try {
    await pool.use((session) => session.prepare(withPlaceholders(query)));
    return true;
  } catch {
    return false;
  }
}

async function lookUpBatch(session: Session, lookup: Lookup, rows: Rows): Promise<(Buffer | undefined)[]> {
  const results = new Array<Buffer | undefined>(rows.length);
  for (let from = 0; from < rows.length; from += MAX_LOOKUPS) {
    const parts = rows
      .slice(from, from + MAX_LOOKUPS)
      .map((row, n) => `(${n === 0 ? lookup.select : "SELECT "}${from + n}${interpolate(lookup.pattern, row)})`);
    const { rows: found, fields } = await session.query(checkSize(parts.join(" UNION ALL "), session, lookup.target));
    const toJson = resultWriter(lookup, fields);
    for (const row of found) results[Number(row[0])] = toJson(row);
  }
  return results;
}

async function lookUpEach(session: Session, lookup: Lookup, rows: Rows): Promise<(Buffer | undefined)[]> {
  const results: (Buffer | undefined)[] = [];
  for (const row of rows) {
    const found = await session.query(checkSize(interpolate(lookup.pattern, row), session, lookup.target));
    results.push(found.rows[0] && resultWriter(lookup, found.fields)(found.rows[0]));
  }
  return results;
}

/** The types are those of the result, which depend on the tokens and on migrations, except that a FLOAT was widened. */
function resultWriter(
  { isWrapped, floats, options }: Lookup,
  fields: readonly Field[],
): (row: readonly Cell[]) => Buffer {
  const [start, end] = isWrapped ? [1, fields.length] : [0, fields.length - floats.length];
  const columns = fields.slice(start, end).map(({ name }, i) => {
    const float = floats.indexOf(name);
    const index = float < 0 || isWrapped ? start + i : end + float;
    const { base } = columnOfField(fields[index]!);
    return { name, index, base: float >= 0 && base === "double" ? "float" : base };
  });
  const json = new JsonRows(columns, options);
  return (row) => json.addCells(columns.map(({ index }) => row[index] ?? null));
}

function withoutSemicolon(query: StatementPieces): StatementPieces {
  const last = query.at(-1);
  return typeof last === "string" ? [...query.slice(0, -1), last.replace(/;\s*$/, "")] : query;
}
