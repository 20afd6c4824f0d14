import { API_VERSION, definePlugin } from "@mqb/sdk";
import { SQL_CONTROL_KEYS, sqlScheme, sqlStateStore, sqlx } from "@mqb/sql/unstable";
import { URL_PARAMETERS } from "./client/url.ts";
import { connectToStore, sqliteDriver, target } from "./driver.ts";

export type { SqlxOptions } from "@mqb/sql";
export { sqliteErrors } from "./errors.ts";

const examples = [
  {
    description: "Load CSV files, and create the table if it is missing",
    command: "mqb copy 'exports/*.csv.gz' \"sqlite://shop.db?table=orders\"",
  },
  { description: "Export a table", command: 'mqb copy "sqlite://shop.db?table=orders" orders.tsv' },
];

/** SQLite databases: tables as sources, sinks and lookups, and state stores. */
export default definePlugin({
  name: "@mqb/sqlite",
  apiVersion: API_VERSION,
  endpoints: { sqlx: { ...sqlx, commands: { ...sqlx.commands, examples } } },
  stores: {
    sqlite: sqlStateStore({
      description: "Stores entries in a table of a SQLite database",
      isFile: true,
      bytesType: "BLOB",
      target,
      isMissing: (url, baseDir) => sqliteDriver.wouldCreate!({ url, create: true }, baseDir),
      connect: connectToStore,
    }),
  },
  schemes: { sqlite: sqlScheme("sqlite", URL_PARAMETERS) },
  controlMetadata: SQL_CONTROL_KEYS,
  services: { "sql:sqlite": sqliteDriver },
});
