import { API_VERSION, definePlugin } from "@mqb/sdk";
import { cdcScheme, SQL_CONTROL_KEYS, type SqlDriver, serverStateStore, sqlScheme, sqlx } from "@mqb/sql/unstable";
import type { CdcOptions } from "./cdc/config.ts";
import { mysqlCdc } from "./cdc/endpoint.ts";
import { MysqlPool } from "./client/pool.ts";
import { parseAddress, target, URL_PARAMETERS } from "./client/url.ts";
import { mysqlDatabase } from "./database.ts";
import { dialect } from "./dialect/dialect.ts";

export type { SqlxOptions } from "@mqb/sql";
export type { CdcOptions } from "./cdc/config.ts";

declare module "@mqb/core/plugin" {
  interface EndpointConfigs {
    readonly mysql_cdc: CdcOptions;
  }
  interface EndpointSides {
    readonly mysql_cdc: "input";
  }
}

const mysqlDriver: SqlDriver = {
  dialect,
  validateUrl(url) {
    const address = parseAddress(url);
    return typeof address === "string" ? address : undefined;
  },
  target,
  connect: async (settings, context) => mysqlDatabase(await MysqlPool.connect(settings, context)),
};

const store = serverStateStore(mysqlDriver, {
  description: "Stores entries in a table of a MySQL or MariaDB database",
  bytesType: "LONGBLOB",
});

const examples = [
  { description: "Export a table", command: 'mqb copy "$MY?table=orders" orders.jsonl' },
  { description: "Copy a table to another database", command: 'mqb copy "$MY?table=film" "$PG?table=film"' },
  {
    description: "Copy the rows that are new or updated since the last run",
    command: 'mqb copy "$MY?table=orders&cursor_column=updated_at" "$PG?table=orders" --resume',
  },
];

/** MySQL and MariaDB databases: tables as sources, sinks and lookups, their changes, and state stores. */
export default definePlugin({
  name: "@mqb/mysql",
  apiVersion: API_VERSION,
  endpoints: { sqlx: { ...sqlx, commands: { ...sqlx.commands, examples } }, mysql_cdc: mysqlCdc },
  stores: { mysql: store, mariadb: store },
  schemes: {
    mysql: sqlScheme("mysql", URL_PARAMETERS, "mysql-cdc"),
    mariadb: sqlScheme("mariadb", URL_PARAMETERS, "mariadb-cdc"),
    "mysql-cdc": cdcScheme("mysql_cdc", "mysql", URL_PARAMETERS),
    "mariadb-cdc": cdcScheme("mysql_cdc", "mariadb", URL_PARAMETERS),
  },
  controlMetadata: SQL_CONTROL_KEYS,
  services: { "sql:mysql": mysqlDriver, "sql:mariadb": mysqlDriver },
});
