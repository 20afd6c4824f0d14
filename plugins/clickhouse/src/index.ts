import {
  API_VERSION,
  CHANGE_CONTROL_KEYS,
  defineConnector,
  definePlugin,
  errors,
  hasTokens,
  type Plugin,
} from "@mqb/sdk";
import { Client } from "./client.ts";
import { type ClickHouseConfig, type Config, check, parseUrl, schema } from "./config.ts";
import { classify } from "./errors.ts";
import { lookup } from "./lookup.ts";
import { sink } from "./sink.ts";
import { describeCursor, source } from "./source.ts";
import { loadTable } from "./table.ts";

export type { ClickHouseConfig };

declare module "@mqb/sdk" {
  interface EndpointConfigs {
    clickhouse: ClickHouseConfig;
  }
}

const output = (config: Config) => (config.lookup_query == null ? sink : lookup);

/** The `clickhouse` endpoint. */
const plugin: Plugin = definePlugin({
  name: "@mqb/clickhouse",
  apiVersion: API_VERSION,
  controlMetadata: [
    ...CHANGE_CONTROL_KEYS,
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
    description: "ClickHouse tables over HTTP: inserts, a cursor and lookups",
    schema,
    check,
    uri: {
      schemes: ["clickhouse", "clickhouses"],
      driverParams: "url",
      config({ scheme, body }) {
        const [, authority, database] = /^(?:\/\/)?([^/]*)\/?(.*)$/s.exec(body)!;
        const url = `${scheme === "clickhouses" ? "https" : "http"}://${authority}`;
        return { ...(authority && { url }), ...(database && { database }) };
      },
    },
    target: (config) => `ClickHouse table "${config.table}" at ${parseUrl(config.url).host}`,
    client: { connect: (config, context) => Client.connect(config, context), close: (client) => client.close() },
    classify,
    source,
    sink: {
      capabilities: (config, context) => output(config).capabilities(config, context),
      hints: (config, context) => output(config).hints?.(config, context) ?? {},
      open: (config, context, connect) => output(config).open(config, context, connect),
    },
    async probe({ client, config, side, signal, target }) {
      if (side === "input") await describeCursor(client, config, signal);
      else if (config.lookup_query != null || hasTokens(config.table) || config.auto_create_table) return [];
      else {
        const table = await loadTable(client, config.table, signal);
        const missing = Object.keys(config.columns ?? {}).find((name) => !table.columns.has(name));
        if (missing) throw errors.NOT_FOUND({ target: `the column "${missing}" of ${target}` });
      }
      return [{ check: "exists", ok: true, detail: `${target} exists` }];
    },
  }),
});
export default plugin;
