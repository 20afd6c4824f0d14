import type { SqlDriver } from "@mqb/sql";
import { MysqlPool } from "./client/pool.ts";
import { parseAddress, target } from "./client/url.ts";
import { mysqlDatabase } from "./database.ts";

export const mysqlDriver: SqlDriver = {
  dialect: "mysql",
  bulkCopy: false,
  unused: [],
  validateUrl(url) {
    const address = parseAddress(url);
    return typeof address === "string" ? address : undefined;
  },
  target,
  connect: async (settings, context) => mysqlDatabase(await MysqlPool.connect(settings, context)),
};
