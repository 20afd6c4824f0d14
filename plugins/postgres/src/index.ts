import { API_VERSION, definePlugin } from "@mqb/sdk";
import { cdcScheme, SQL_CONTROL_KEYS, serverStateStore, sqlScheme, sqlx } from "@mqb/sql";
import type { CdcOptions } from "./cdc/config.ts";
import { postgresCdc } from "./cdc/endpoint.ts";
import { postgresDriver } from "./driver.ts";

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
