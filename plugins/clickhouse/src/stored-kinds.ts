import type { ConnectorContext } from "@mqb/sdk";
import type { StoredKinds } from "@mqb/sdk/unstable";
import { describeTable } from "./catalog.ts";
import type { Client } from "./client.ts";
import type { Config } from "./config.ts";
import { columnName } from "./column-names.ts";
import { quoteTable } from "./client.ts";
import { parseType } from "./types.ts";

/** Implements `declareTypedCells` for a table, which may not exist. */
export async function storedKinds(
  { client, signal }: ConnectorContext<Config, Client>,
  table: string,
): Promise<StoredKinds | undefined> {
  const [found] = await client.objects<{ result: number }>(`EXISTS TABLE ${quoteTable(table)}`, { signal });
  if (!found?.result) return undefined;

  const columns = await describeTable(client, table, signal);
  const types = new Map(columns.map(({ name, type }) => [name, parseType(type).name]));
  return (field) => {
    const type = types.get(columnName(field));
    if (type === undefined) return undefined;
    if (type.startsWith("Date")) return "time";
    return /^(?:U?Int\d|B?Float|Decimal)/.test(type) ? "number" : "text";
  };
}
