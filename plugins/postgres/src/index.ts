import { API_VERSION, definePlugin } from "@mqb/sdk";
import { cdcScheme, SQL_CONTROL_KEYS, type SqlDriver, serverStateStore, sqlScheme, sqlx } from "@mqb/sql/unstable";
import type { CdcOptions } from "./cdc/config.ts";
import { postgresCdc } from "./cdc/endpoint.ts";
import { changeCapture } from "./cdc/sqlx-capture.ts";
import { PostgresPool } from "./client/pool.ts";
import { parseAddress, target, URL_PARAMETERS } from "./client/url.ts";
import { postgresDatabase } from "./database.ts";
import { dialect } from "./dialect/dialect.ts";

export type { SqlxOptions } from "@mqb/sql";
export type { CdcOptions } from "./cdc/config.ts";

declare module "@mqb/core/plugin" {
  interface EndpointConfigs {
    readonly postgres_cdc: CdcOptions;
  }
  interface EndpointSides {
    readonly postgres_cdc: "input";
  }
}

const postgresDriver: SqlDriver = {
  dialect,
  validateUrl(url) {
    const address = parseAddress(url);
    return typeof address === "string" ? address : undefined;
  },
  target,
  changes: changeCapture,
  connect: async (settings, context) => postgresDatabase(await PostgresPool.connect(settings, context)),
};

const store = serverStateStore(postgresDriver, {
  description: "Stores entries in a table of a PostgreSQL database",
  bytesType: "BYTEA",
});

const examples = [
  {
    description: "Load a CSV file, and create the table if it is missing",
    command: 'mqb copy orders.csv "$PG?table=orders"',
  },
  { description: "Export a table", command: 'mqb copy "$PG?table=orders" orders.parquet' },
  { description: "Print the newest rows", command: 'mqb copy "$PG?table=orders" - --last 5' },
  {
    description: "Copy the rows that are new or updated since the last run",
    command: 'mqb copy "$MY?table=orders&cursor_column=updated_at" "$PG?table=orders" --resume',
  },
];

/** PostgreSQL databases: tables as sources, sinks and lookups, their changes, and state stores. */
export default definePlugin({
  name: "@mqb/postgres",
  apiVersion: API_VERSION,
  endpoints: { sqlx: { ...sqlx, commands: { ...sqlx.commands, examples } }, postgres_cdc: postgresCdc },
  stores: { postgres: store, postgresql: store },
  schemes: {
    postgres: sqlScheme("postgres", URL_PARAMETERS, "postgres-cdc"),
    postgresql: sqlScheme("postgresql", URL_PARAMETERS, "postgres-cdc"),
    "postgres-cdc": cdcScheme("postgres_cdc", "postgres", URL_PARAMETERS),
    pgcdc: cdcScheme("postgres_cdc", "postgres", URL_PARAMETERS),
  },
  controlMetadata: SQL_CONTROL_KEYS,
  services: { "sql:postgres": postgresDriver, "sql:postgresql": postgresDriver },
});
