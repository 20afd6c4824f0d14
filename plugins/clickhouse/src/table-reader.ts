import { classifyError, errors, type Logger } from "@mqb/sdk";
import type { EndpointCommands, ReadableTable } from "@mqb/sdk/commands";
import { describeTable, loadEngine } from "./catalog.ts";
import { Client, quoteName, quoteTable } from "./client.ts";
import { parseUrl, schema } from "./config.ts";
import { classify } from "./errors.ts";
import { RowConverter } from "./read-values.ts";
import { scanRows } from "./scan.ts";
import { binaryColumns, loadSelection } from "./selection.ts";
import { isDateTime, localZone, parseType } from "./types.ts";

/** Reads tables for `mqb verify` as an input does. */
export const openTables: NonNullable<EndpointCommands["openTables"]> = async (rawConfig, context) => {
  const parsed = schema.safeParse(rawConfig);
  if (!parsed.success) {
    const [{ path = [], message = "" } = {}] = parsed.error.issues;
    throw errors.INVALID_CONFIG({ target: "ClickHouse", reason: `${path.join(".")}: ${message}` });
  }
  const config = parsed.data;
  const target = `ClickHouse at ${parseUrl(config.url).host}`;
  if (config.select_columns.trim() !== "*")
    throw errors.INVALID_CONFIG({ target, reason: "select_columns cannot be compared; use a view" });
  const classified = (error: unknown): never => {
    throw classifyError(error, target, classify);
  };
  const client = await Client.connect(config, { ...context, target }).catch(classified);
  return {
    target,
    database: client.database,
    async list(signal) {
      const query = `SELECT name FROM system.tables
        WHERE database = currentDatabase() AND engine NOT LIKE '%View' AND engine != 'Dictionary' AND name NOT LIKE '.inner%'`;
      return (await client.objects<{ name: string }>(query, { signal }).catch(classified)).map(({ name }) => name);
    },
    open: (table, signal) => openTable(client, table, config.binary_columns, context.log, signal).catch(classified),
    close: () => client.close(),
  };
};

async function openTable(
  client: Client,
  table: string,
  binary: readonly string[] | null | undefined,
  log: Logger,
  signal: AbortSignal,
): Promise<ReadableTable | undefined> {
  const [found] = await client.objects<{ result: number }>(`EXISTS TABLE ${quoteTable(table)}`, { signal });
  if (!found?.result) return undefined;
  const stored = await describeTable(client, table, signal);
  const { versioning } = await loadEngine(client, table, stored, signal);
  const own = [versioning?.version, versioning?.deleted];
  const columns = stored.filter(({ name, default_type: kind }) => kind !== "EPHEMERAL" && !own.includes(name));
  const selection = {
    ...(await loadSelection(client, { table, select_columns: "*" }, signal)),
    select: columns.map(({ name }) => quoteName(name)).join(),
    columns,
    binary: binary ?? undefined,
  };
  const converter = new RowConverter(client, columns, await binaryColumns(client, selection, log, signal));
  return {
    columns: converter.columns.map((column, i) => {
      const type = parseType(columns[i]!.type);
      return {
        ...column,
        generated: ["MATERIALIZED", "ALIAS"].includes(columns[i]!.default_type ?? ""),
        isPadded: type.name === "FixedString",
        timeZone: isDateTime(type) ? localZone(type, client.server.timezone) : undefined,
      };
    }),
    primaryKey: selection.primaryKey,
    scan: (onRows, signal) =>
      scanRows(client, selection, converter, (page) => onRows(page.slice(0, page.length)), signal),
  };
}
