import type { PreparedLookup, StatementPieces, ValueOptions } from "@mqb/sql/unstable";
import type pg from "pg";
import { parameterTypes, validateStatement } from "../catalog.ts";
import type { Connections } from "../client/pool.ts";
import { numbered, type RawResult, raw, statementName } from "../client/query.ts";
import { checked, parameterCoercion, tokenEncoder } from "../convert.ts";
import { ValueForms } from "../values/forms.ts";
import { JsonRows } from "../values/json-rows.ts";
import { arraysOf, unnested } from "./unnest.ts";

type Rows = Parameters<PreparedLookup["execute"]>[0];

/** A read-only query runs once per batch. One that writes runs once per row, in one transaction. */
export async function prepareLookup(
  pool: Connections,
  query: StatementPieces,
  options: ValueOptions,
  signal?: AbortSignal,
): Promise<PreparedLookup> {
  const whole = numbered(query).replace(/;\s*$/, "");
  const { types, batched } = await pool.use(async (client) => {
    const found = await validateStatement(parameterTypes(client, whole), "lookup_query");
    if (/\b(?:insert|update|delete|merge)\b/i.test(whole)) return { types: found, batched: undefined };
    const { from, names } = unnested(found, { ordinal: true });
    const inner = query
      .map((piece) => (typeof piece === "number" ? names[piece] : piece))
      .join("")
      .replace(/;\s*$/, "");
    const sql = `SELECT mqb_values.n, mqb_result.* FROM ${from} CROSS JOIN LATERAL (SELECT * FROM (${inner}) AS mqb_rows LIMIT 1) AS mqb_result`;
    // A query that cannot be a subquery runs once per message.
    const canBatch = found.length > 0 && (await isValidStatement(client, sql));
    return { types: found, batched: canBatch ? sql : undefined };
  }, signal);
  const signature = JSON.stringify(types);
  // A prepared statement keeps its parameter types, so new types need a new name.
  const name = statementName(whole + signature);
  const forms = ValueForms.forQueries(options);
  return {
    signature,
    encoders: types.map(tokenEncoder),
    coercions: types.map(parameterCoercion),
    text: (_value, text) => checked(text, "a value"),
    execute: (rows, signal) =>
      batched === undefined
        ? pool.transaction((client) => lookUpEach(client, forms, whole, name, rows), signal)
        : pool.use((client) => lookUpBatch(client, forms, batched, rows, types.length), signal),
  };
}

async function lookUpBatch(
  client: pg.PoolClient,
  forms: ValueForms,
  sql: string,
  rows: Rows,
  width: number,
): Promise<(Buffer | undefined)[]> {
  const results = new Array<Buffer | undefined>(rows.length);
  const { rows: found, fields } = await raw(client, sql, arraysOf(rows, width), statementName(sql));
  const objects = await toObjects(
    client,
    forms,
    fields.slice(1),
    found.map((row) => row.slice(1)),
  );
  for (const [i, [n]] of found.entries()) results[Number(n) - 1] = objects[i];
  return results;
}

async function lookUpEach(
  client: pg.PoolClient,
  forms: ValueForms,
  sql: string,
  name: string,
  rows: Rows,
): Promise<(Buffer | undefined)[]> {
  const results: (Buffer | undefined)[] = [];
  for (const row of rows) {
    const { rows: found, fields } = await raw(client, sql, row, name);
    results.push((await toObjects(client, forms, fields, found.slice(0, 1)))[0]);
  }
  return results;
}

async function toObjects(
  client: pg.PoolClient,
  forms: ValueForms,
  fields: RawResult["fields"],
  rows: RawResult["rows"],
): Promise<Buffer[]> {
  await forms.load(
    client,
    fields.map(({ dataTypeID }) => dataTypeID),
  );
  const json = new JsonRows(fields.map(({ name, dataTypeID }) => ({ name, form: forms.of(dataTypeID) })));
  for (const row of rows) json.addRow(row);
  const { bytes, starts, ends } = json.take();
  return rows.map((_, i) => bytes.subarray(starts[i], ends[i]));
}

async function isValidStatement(client: pg.PoolClient, sql: string): Promise<boolean> {
  try {
    await parameterTypes(client, sql);
    return true;
  } catch {
    return false;
  }
}
