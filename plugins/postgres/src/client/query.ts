import { createHash } from "node:crypto";
import type { SqlValue } from "@mqb/sql/unstable";
import type pg from "pg";

const BYTEA = 17;
const RAW_TEXT_TYPES = { getTypeParser: () => (value: string) => value } as unknown as pg.CustomTypesConfig;

export interface RawResult {
  readonly rows: readonly (readonly (string | null)[])[];
  /** The number of rows that the statement returned or wrote. */
  readonly rowCount: number;
  readonly fields: readonly { readonly name: string; readonly dataTypeID: number }[];
}

/** Behind a pooler the server process varies, so each transaction runs this statement to be identifiable. */
export function tagStatementOf(client: pg.ClientBase): string | undefined {
  return (client as { readonly tagStatement?: string }).tagStatement;
}

/** Whether a pooler such as PgBouncer shares the client's server connection with other clients. */
export function isBehindPooler(client: pg.ClientBase): boolean {
  return tagStatementOf(client) !== undefined;
}

/** Runs a statement and returns its values as text. A named statement is prepared once per direct connection. */
export async function raw(
  client: pg.ClientBase,
  text: string,
  values: readonly unknown[] = [],
  name?: string,
): Promise<RawResult> {
  const query = {
    text,
    values: [...values],
    rowMode: "array",
    types: RAW_TEXT_TYPES,
    ...(name === undefined || isBehindPooler(client) ? {} : { name }),
  } as const;
  const result = await client.query<(string | null)[]>(query);
  return { rows: result.rows, fields: result.fields, rowCount: result.rowCount ?? 0 };
}

export async function rawRows(
  client: pg.ClientBase,
  text: string,
  values: readonly unknown[] = [],
): Promise<RawResult["rows"]> {
  return (await raw(client, text, values)).rows;
}

/** Like `rawRows`, for one of a fixed set of statements. Planning a catalog query takes far longer than running it. */
export async function preparedRows(
  client: pg.ClientBase,
  text: string,
  values: readonly unknown[],
): Promise<RawResult["rows"]> {
  return (await raw(client, text, values, statementName(text))).rows;
}

/** Derives the name of a prepared statement from its text. */
export function statementName(sql: string): string {
  return `mqb_${createHash("sha256").update(sql).digest("hex").slice(0, 24)}`;
}

/** Implements `SqlDatabase.execute`. */
export async function execute(client: pg.ClientBase, sql: string, values: readonly SqlValue[]): Promise<SqlValue[][]> {
  let n = 0;
  // Without values, a question mark is part of a quoted name.
  const text = values.length === 0 ? sql : sql.replace(/\?/g, () => `$${++n}`);
  const bound = values.map((value) => {
    if (typeof value === "bigint") return String(value);
    return value instanceof Uint8Array ? Buffer.from(value) : value;
  });
  const { rows, fields } = await raw(client, text, bound);
  return rows.map((row) =>
    row.map((value, i) =>
      value !== null && fields[i]!.dataTypeID === BYTEA ? Buffer.from(value.slice(2), "hex") : value,
    ),
  );
}

/** Runs several statements without parameters in one round trip, and returns the rows of the last one. */
export async function lastRows(client: pg.ClientBase, text: string): Promise<RawResult["rows"]> {
  const result: unknown = await client.query({ text, rowMode: "array", types: RAW_TEXT_TYPES });
  const results = (Array.isArray(result) ? result : [result]) as readonly RawResult[];
  return results.at(-1)!.rows;
}

/**
 * Sends `first` and the one statement of `second` without waiting in between. pg's pipeline mode rejects COPY, so it is
 * enabled only for this call.
 */
export async function pipelined<T>(client: pg.ClientBase, first: string, second: () => Promise<T>): Promise<T> {
  Object.assign(client, { pipeline: true });
  const [prelude, result] = await Promise.allSettled([client.query(first), second()]);
  Object.assign(client, { pipeline: false });

  if (prelude.status === "rejected") throw prelude.reason;
  if (result.status === "rejected") throw result.reason;
  return result.value;
}

/** Joins the fragments of a statement with the placeholders `$1`, `$2`, …. */
export function numbered(pieces: readonly (string | number)[]): string {
  return pieces.map((piece) => (typeof piece === "number" ? `$${piece + 1}` : piece)).join("");
}

/** Formats integer ids as an array literal. */
export function arrayOf(ids: readonly string[]): string {
  return `{${ids.join(",")}}`;
}
