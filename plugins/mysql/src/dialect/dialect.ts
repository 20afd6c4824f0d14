import type { Dialect } from "@mqb/sql/unstable";
import { quoteName } from "../literal.ts";
import { catalog } from "./catalog.ts";
import { listForeignKeys, listReferences } from "./foreign-keys.ts";
import { positionLocks } from "./position-locks.ts";

/** The limits of MySQL's DATETIME, and of its TIMESTAMP on every version. */
const DATETIME_RANGE = ["0001-01-01 00:00:00", "9999-12-31 23:59:59"] as const;
const TIMESTAMP_RANGE = ["1970-01-01 00:00:01", "2038-01-19 03:14:07"] as const;

export const dialect: Dialect = {
  name: "mysql",
  defaultPort: 3306,
  namespaces: "databases",
  snapshotEndpoint: "mysql_cdc",
  formatsValues: true,
  combinesAlterations: true,
  updatesWithJoin: true,
  dropTemporary: "DROP TEMPORARY TABLE",
  // The digits of decimal(65,30).
  decimalLimit: { integerDigits: 35, scale: 30 },
  dateRange: (type) => (type.kind === "timestamp" && type.utc ? TIMESTAMP_RANGE : DATETIME_RANGE),
  rejections: {
    duplicate: /Duplicate entry /,
    missingValue: /Field '(\w+)' doesn't have a default/,
    violatesNotNull: (text, column) =>
      text.includes(`Field '${column}' doesn't have a default`) || text.includes(`Column '${column}' cannot be null`),
    // MySQL stores all but the dates that its sql_mode excludes.
    conversions: (text) => (/Incorrect date(?:time)? value/.test(text) ? ["invalid_dates"] : []),
  },
  positionLocks,
  dueRows: {
    quote: quoteName,
    idType: "VARCHAR(255)",
    textType: "LONGTEXT",
    tableOptions: "ENGINE = InnoDB DEFAULT CHARSET = utf8mb4 COLLATE = utf8mb4_bin",
    lockClause: "FOR UPDATE",
    upsertClause: (columns) =>
      `ON DUPLICATE KEY UPDATE ${columns.map((name) => `${name} = VALUES(${name})`).join(", ")}`,
  },
  listForeignKeys,
  listReferences,
  catalog,
};
