import { type Dialect, STANDARD_DUE_DIALECT } from "@mqb/sql/unstable";
import { catalog } from "./catalog.ts";
import { listForeignKeys, listReferences } from "./foreign-keys.ts";
import { positionLocks } from "./position-locks.ts";
import { reconcileSequences } from "./sequences.ts";

/** The tables that a name without a schema refers to. */
const VISIBLE_TABLES = `
SELECT c.relname, n.nspname FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
WHERE c.relkind IN ('r', 'p') AND n.nspname !~ '^pg_' AND pg_table_is_visible(c.oid)`;

/**
 * PostgreSQL parses supplied values as their column's type, so a failed cast from bigint comes from a default: an
 * integer key has outgrown its type, while its sequence has not.
 */
function overflowsDefault(error: unknown): boolean {
  return /^int8[24]$/.test(String((error as { cause?: { routine?: unknown } }).cause?.routine));
}

export const dialect: Dialect = {
  name: "postgres",
  defaultPort: 5432,
  namespaces: "schemas",
  defaultSchema: "public",
  tableCase: "sensitive",
  snapshotEndpoint: "postgres_cdc",
  hasCopy: true,
  hasCustomClaims: true,
  formatsValues: true,
  formatsSnapshots: true,
  suspendsTriggers: true,
  combinesAlterations: true,
  hasArrays: true,
  rejections: {
    duplicate: /SQLSTATE 23505/,
    missingValue: /null value in column "(\w+)/,
    // The driver appends the column's name if the server's message is not in English.
    violatesNotNull: (text, column) =>
      text.includes("SQLSTATE 23502") && (text.includes(`column "${column}"`) || text.includes(`column ${column},`)),
    isFailedDefault: overflowsDefault,
    conversions: () => ["invalid_dates", "invalid_times", "nul_characters"],
  },
  visibleTables: VISIBLE_TABLES,
  reconcileSequences,
  positionLocks,
  dueRows: {
    ...STANDARD_DUE_DIALECT,
    idType: 'TEXT COLLATE "C"',
    lockClause: "FOR UPDATE",
    jsonRows: (table) => `json_populate_recordset(NULL::${table}, ?)`,
  },
  listForeignKeys,
  listReferences,
  catalog,
};
