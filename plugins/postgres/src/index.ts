import { API_VERSION, definePlugin } from "@mqb/sdk";
import { cdcScheme, serverStateStore, SQL_CONTROL_KEYS, type SqlDriver, sqlScheme, sqlx } from "@mqb/sql";
import type { CdcOptions } from "./cdc/config.ts";
import { mirrorControl } from "./cdc/control.ts";
import { postgresCdc } from "./cdc/endpoint.ts";
import { changeCapture } from "./cdc/sqlx-capture.ts";
import { PostgresPool } from "./client/pool.ts";
import { parseAddress, target } from "./client/url.ts";
import { postgresDatabase } from "./database.ts";

export type { SqlxOptions } from "@mqb/sql";
export type { CdcOptions } from "./cdc/config.ts";

declare module "@mqb/sdk" {
  interface EndpointConfigs {
    readonly postgres_cdc: CdcOptions;
  }
  interface EndpointSides {
    readonly postgres_cdc: "input";
  }
}

const postgresDriver: SqlDriver = {
  dialect: "postgres",
  bulkCopy: true,
  unused: [],
  validateUrl(url) {
    const address = parseAddress(url);
    return typeof address === "string" ? address : undefined;
  },
  target,
  changes: changeCapture,
  mirror: mirrorControl,
  connect: async (settings, context) => postgresDatabase(await PostgresPool.connect(settings, context)),
};

const store = serverStateStore(postgresDriver, {
  description: "Stores entries in a table of a PostgreSQL database",
  bytesType: "BYTEA",
});

/** PostgreSQL databases: tables as sources, sinks and lookups, their changes, and state stores. */
export default definePlugin({
  name: "@mqb/postgres",
  apiVersion: API_VERSION,
  endpoints: { sqlx, postgres_cdc: postgresCdc },
  stores: { postgres: store, postgresql: store },
  schemes: {
    postgres: sqlScheme("postgres"),
    postgresql: sqlScheme("postgresql"),
    "postgres-cdc": cdcScheme("postgres_cdc", "postgres-cdc", ["postgres", "postgresql"]),
    pgcdc: cdcScheme("postgres_cdc", "pgcdc", ["postgres", "postgresql"]),
  },
  controlMetadata: SQL_CONTROL_KEYS,
  services: { "sql:postgres": postgresDriver },
});
