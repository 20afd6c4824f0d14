import type { JsonObject } from "@mqb/json";
import type { ConnectorContext, MqbError } from "@mqb/sdk";
import { replayErrors } from "@mqb/sdk/commands";
import { loadEngine } from "./catalog.ts";
import { type Client, quoteBytes, quoteName, quoteString, quoteTable } from "./client.ts";
import type { Config } from "./config.ts";
import { writeRow } from "./row.ts";
import type { Table } from "./table.ts";

/** Adds a problem for each valid row that would replace a stored one, as it does by the sorting key of a ReplacingMergeTree. */
export async function rejectStoredKeys(
  { client, target }: ConnectorContext<Config, Client>,
  table: Table,
  rows: readonly { readonly fields: JsonObject }[],
  problems: (MqbError | undefined)[],
  signal: AbortSignal,
): Promise<void> {
  const { isReplacing, sortingKey } = await loadEngine(client, table.name, [], signal);
  if (!isReplacing) return;

  const key = sortingKey.map(quoteName).join(", ");
  const structure = sortingKey.map((name) => `${quoteName(name)} ${table.columns.get(name)?.type}`).join(", ");
  for (const [i, { fields }] of rows.entries()) {
    if (problems[i]) continue;
    // The server computes an expression or a default only when it inserts the row.
    if (key === "" || sortingKey.some((name) => !table.columns.has(name) || fields.get(name) == null)) {
      problems[i] = replayErrors.MAY_OVERWRITE({ target, reason: "its sorting key is not made of its fields" });
      continue;
    }

    const values = writeRow(new Map(sortingKey.map((name) => [name, fields.get(name)!])));
    const wanted = `SELECT ${key} FROM format(JSONEachRow, ${quoteString(structure)}, ${quoteBytes(values)})`;
    const query = `SELECT 1 FROM ${quoteTable(table.name)} WHERE (${key}) IN (${wanted}) LIMIT 1`;
    const found = await client.rows(query, { signal, settings: table.settings });
    if (found.length > 0) problems[i] = replayErrors.MAY_OVERWRITE({ target });
  }
}
