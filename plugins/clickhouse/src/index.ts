import { API_VERSION, defineConnector, definePlugin, errors, findMqbError, hasTokens, type Plugin } from "@mqb/sdk";
import { type RetainedLog, withOverwrite } from "@mqb/sdk/commands";
import { CHANGE_CONTROL_KEYS, JSON_NULLS_CONTROL_KEY } from "@mqb/sdk/tables";
import { tableExists } from "./catalog.ts";
import { Client } from "./client.ts";
import { type ClickHouseConfig, type Config, check, schema, targetOf } from "./config.ts";
import { copy, traits } from "./copy.ts";
import { cursor, describeCursor, backlog } from "./cursor.ts";
import { classify } from "./errors.ts";
import { identity, restartWarning } from "./identity.ts";
import { lookup } from "./lookup.ts";
import { scanSource } from "./scan.ts";
import { loadSelection } from "./selection.ts";
import { sink } from "./sink.ts";
import { loadTable } from "./table.ts";
import { openTables } from "./table-reader.ts";
import { checkKeyedTable } from "./upsert-key.ts";
import { uri } from "./uri.ts";

export type { ClickHouseConfig };

declare module "@mqb/core/plugin" {
  interface EndpointConfigs {
    clickhouse: ClickHouseConfig;
  }
}

const input = (config: Config) => (config.cursor_column == null ? scanSource : cursor);
const output = (config: Config) => (config.lookup_query == null ? sink : lookup);

function deadLetterStore(config: Config, suffix: string): RetainedLog | string {
  const { url, username, password, database, tls, proxy, compression, table } = config;
  if (table == null || hasTokens(table)) return "it does not name one table";
  const input = { url, username, password, database, tls, proxy, compression, table: table + suffix.replace(".", "_") };
  return {
    input,
    output: { ...input, auto_create_table: true, value_format: "standard" },
    isMissing: (error) => findMqbError(error, ({ cause }) => classify(cause, table) === "NOT_FOUND") !== undefined,
    payloadOnly: true,
  };
}

/** The `clickhouse` endpoint. */
const plugin: Plugin = definePlugin({
  name: "@mqb/clickhouse",
  apiVersion: API_VERSION,
  controlMetadata: [
    ...CHANGE_CONTROL_KEYS,
    JSON_NULLS_CONTROL_KEY,
    {
      key: "postgres.lsn",
      effect: "sets the version of a snapshot row",
      enabledBy: "a change data capture input, or apply_changes: true",
      hostileValue: "FFFFFFFF/FFFFFFFF",
    },
  ],
  ...defineConnector<Config, Client>({
    name: "clickhouse",
    aliases: ["click_house"],
    description: "ClickHouse tables over HTTP: exports, cursors, inserts, change events and lookups",
    schema,
    check,
    uri,
    target: targetOf,
    client: { connect: (config, context) => Client.connect(config, context), close: (client) => client.close() },
    classify,
    backlog,
    source: {
      ...cursor,
      capabilities: (config, context) => input(config).capabilities(config, context),
      open: (config, context, connect) =>
        (config.last != null && context.drain ? scanSource : input(config)).open(config, context, connect),
    },
    sink: {
      capabilities: (config, context) => output(config).capabilities(config, context),
      hints: (config, context) => output(config).hints?.(config, context) ?? {},
      open: (config, context, connect) => output(config).open(config, context, connect),
    },
    commands: {
      identity,
      restartWarning,
      copy,
      traits,
      examples: [
        {
          description: "Load a CSV file, and create the table if it is missing",
          command: 'mqb copy events.csv "$CH?table=events"',
        },
        { description: "Replace the rows of a table", command: 'mqb copy events.csv "$CH?table=events" --overwrite' },
        { description: "Export a table", command: 'mqb copy "$CH?table=events" events.parquet' },
      ],
      withOverwrite,
      openTables,
      deadLetterStore,
      replayEffect: (config) => (config.lookup_query == null ? "inserts" : undefined),
      async probe({ client, config, side, signal, target }) {
        const isKeyed = side === "output" && config.key != null && !hasTokens(config.table!);
        // Whether the route applies change events is not known here.
        if (isKeyed && (await tableExists(client, config.table!, signal)))
          await checkKeyedTable({ client, config, target }, config.table!, true, signal);

        if (side === "input")
          await (config.cursor_column == null ? loadSelection : describeCursor)(client, config, signal);
        else if (config.lookup_query != null || hasTokens(config.table!) || config.auto_create_table) return [];
        else {
          const table = await loadTable(client, config.table!, false, signal);
          const missing = Object.keys(config.columns ?? {}).find((name) => !table.columns.has(name));
          if (missing) throw errors.NOT_FOUND({ target: `the column "${missing}" of ${target}` });
        }
        return [{ check: "exists", ok: true, detail: `${target} exists` }];
      },
    },
  }),
});
export default plugin;
