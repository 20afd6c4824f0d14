import { type Bound, type PreparedLookup, sqlErrors, type StatementPieces, withPlaceholders } from "@mqb/sql";
import type { Connections } from "../client/pool.ts";
import type { Field, Session } from "../client/session.ts";
import { tokenEncoder } from "../convert.ts";
import { quoteName, textLiteral } from "../literal.ts";
import { validateStatement } from "./insert.ts";
import { hasOwnLimit, isOrdered, typesDependOnValues } from "./query-shape.ts";
import { isReal, ResultJson } from "./result-json.ts";
import { checkSize, interpolate } from "./statement.ts";

type Rows = Parameters<PreparedLookup["execute"]>[0];

/** The maximum number of lookups per statement. */
const MAX_LOOKUPS = 100;

/** A read-only query is batched. One that writes runs once per row, in one transaction. */
export async function prepareLookup(
  pool: Connections,
  statement: StatementPieces,
  signal?: AbortSignal,
): Promise<PreparedLookup> {
  const query = withoutSemicolon(statement);
  const values = query.filter((piece) => typeof piece === "number").length;
  const sql = withPlaceholders(query);
  const { fields } = await validateStatement(pool, sql, values, "lookup_query", signal);
  if (fields.length === 0)
    throw sqlErrors.STATEMENT({
      field: "lookup_query",
      reason: "it returns no rows; a statement that writes needs RETURNING",
    });
  const encoders = new Array<typeof tokenEncoder>(values).fill(tokenEncoder);
  const pattern = await batchedQuery(pool, query, fields);
  return {
    signature: JSON.stringify(pattern ?? query),
    encoders,
    text: (_value, text) => textLiteral(text),
    execute: (rows, signal) =>
      pattern === undefined
        ? pool.transaction((session) => lookUpEach(session, query, rows, pool.target), signal)
        : pool.use((session) => lookUpBatch(session, { pattern, target: pool.target }, rows), signal),
  };
}

/**
 * Wraps the query as a subquery, after `SELECT n`, that returns its first row with exact floats. Returns `undefined` if
 * the query writes, cannot be a subquery, or would return other results in a batch.
 */
async function batchedQuery(
  pool: Connections,
  query: StatementPieces,
  fields: readonly Field[],
): Promise<StatementPieces | undefined> {
  const sql = withPlaceholders(query);
  const reads = /^\s*(?:select|with)\b/i.test(sql) && !/\b(?:insert|update|delete|replace|into)\b/i.test(sql);
  const names = fields.map(({ name }) => name.toLowerCase());
  if (!reads || new Set(names).size < names.length || typesDependOnValues(query)) return undefined;
  const selectList = fields
    .map((field) => {
      const name = quoteName(field.name);
      return isReal(field) ? `${name} * 1e0 AS ${name}` : name;
    })
    .join(", ");
  // The server ignores the order of a subquery without a LIMIT.
  const limited = [`, ${selectList} FROM (`, ...query, "\nLIMIT 1) AS mqb_rows"];
  if (await isValidQuery(pool, limited)) return limited;
  if (isOrdered(query) && !hasOwnLimit(query)) return undefined;
  const whole = [`, ${selectList} FROM (`, ...query, ") AS mqb_rows LIMIT 1"];
  return (await isValidQuery(pool, whole)) ? whole : undefined;
}

async function isValidQuery(pool: Connections, pattern: StatementPieces): Promise<boolean> {
  try {
    await pool.use((session) => session.prepare(`SELECT 0${withPlaceholders(pattern)}`));
    return true;
  } catch {
    return false;
  }
}

interface BatchedQuery {
  readonly pattern: StatementPieces;
  readonly target: string;
}

async function lookUpBatch(
  session: Session,
  { pattern, target }: BatchedQuery,
  rows: Rows,
): Promise<(Buffer | undefined)[]> {
  const results = new Array<Buffer | undefined>(rows.length);
  for (let from = 0; from < rows.length; from += MAX_LOOKUPS) {
    const parts = rows
      .slice(from, from + MAX_LOOKUPS)
      .map((row, n) => `(SELECT ${from + n}${interpolate(pattern, row)})`);
    const { rows: found, fields } = await session.query(checkSize(parts.join(" UNION ALL "), session, target));
    const json = new ResultJson(fields.slice(1));
    for (const [n, ...row] of found) results[Number(n)] = Buffer.from(json.text(row));
  }
  return results;
}

async function lookUpEach(
  session: Session,
  query: StatementPieces,
  rows: readonly (readonly Bound[])[],
  target: string,
): Promise<(Buffer | undefined)[]> {
  const results: (Buffer | undefined)[] = [];
  for (const row of rows) {
    const { rows: found, fields } = await session.query(checkSize(interpolate(query, row), session, target));
    const [first] = found;
    results.push(first && Buffer.from(new ResultJson(fields).text(first)));
  }
  return results;
}

function withoutSemicolon(query: StatementPieces): StatementPieces {
  const last = query.at(-1);
  return typeof last === "string" ? [...query.slice(0, -1), last.replace(/;\s*$/, "")] : query;
}
