import type { SqlDriver } from "@mqb/sql";
import { changeCapture } from "./cdc/sqlx-capture.ts";
import { PostgresPool } from "./client/pool.ts";
import { parseAddress, target } from "./client/url.ts";
import { postgresDatabase } from "./database.ts";

export const postgresDriver: SqlDriver = {
  dialect: "postgres",
  bulkCopy: true,
  unused: [],
  validateUrl(url) {
    const address = parseAddress(url);
    return typeof address === "string" ? address : undefined;
  },
  target,
  changes: changeCapture,
  connect: async (settings, context) => postgresDatabase(await PostgresPool.connect(settings, context)),
};
