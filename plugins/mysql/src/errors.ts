import { defineErrors, errorRow } from "@mqb/sdk";

/** Errors of change capture, in addition to the common SQL errors. None includes credentials or row values. */
export const errors = defineErrors("MQB_MYSQL", {
  STORE_REQUIRED: errorRow<{ field: string }>({
    kind: "config",
    message: (p) => `change capture requires ${p.field}, because the server does not store the position`,
    hint: "set cursor_id, and checkpoint_store to a file or state store; with memory://, changes made while the process is stopped are missed",
  }),
  SETTING: errorRow<{ target: string; setting: string; value: string; wanted: string }>({
    kind: "config",
    message: (p) => `${p.target} has ${p.setting} ${p.value}, but change capture requires ${p.wanted}`,
    hint: "set it in the server's configuration (SET GLOBAL does not affect open sessions)",
  }),
  PERMISSION_DENIED: errorRow<{ target: string; reason: string }>({
    kind: "config",
    message: (p) => `permission denied on ${p.target}: ${p.reason}`,
    hint: "GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO the user, and SELECT on the tables; on MySQL, mirroring a table without a key also needs LOCK TABLES",
  }),
  NO_TABLE: errorRow<{ table: string; target: string }>({
    kind: "config",
    message: (p) => `${p.target} has no table that matches "${p.table}" and is visible to the user`,
  }),
  NO_TABLES: errorRow<{ target: string; consume: string }>({
    kind: "config",
    message: (p) =>
      `${p.target} has no table that is visible to the user, but consume: ${p.consume} requires at least one`,
    hint: "name them in tables, grant SELECT, or use consume: capture_new",
  }),
  COLUMN: errorRow<{ table: string; column: string; reason: string }>({
    kind: "config",
    message: (p) => `column ${p.column} of table ${p.table} cannot be read from the binary log: it is ${p.reason}`,
    hint: "exclude the table in tables, or change the column",
  }),
  NO_COLUMN_NAMES: errorRow<{ table: string; position: string }>({
    kind: "config",
    message: (p) =>
      `the change of table ${p.table} at ${p.position} was logged without column names: binlog_row_metadata was not FULL at the time`,
    hint: "skip it with mqb checkpoint set, or start over with mqb checkpoint reset and consume: capture_all",
  }),
  NO_ROW_DATA: errorRow<{ position: string; reason: string }>({
    kind: "config",
    message: (p) => `the binary log has a change without row data at ${p.position}: ${p.reason}`,
    hint: "skip it with mqb checkpoint set, or start over with mqb checkpoint reset and consume: capture_all",
  }),
  PURGED: errorRow<{ target: string; position: string; reason: string }>({
    kind: "config",
    message: (p) => `${p.target} cannot resume at ${p.position}: ${p.reason}`,
    hint: "the changes since then are no longer available: start over with mqb checkpoint reset and consume: capture_all, and keep the logs longer (binlog_expire_logs_seconds)",
  }),
  FOREIGN_POSITION: errorRow<{ target: string; position: string; reason: string }>({
    kind: "config",
    message: (p) => `the position ${p.position} does not belong to ${p.target}: ${p.reason}`,
    hint: "find the matching position in this server's log and use mqb checkpoint set, or start over with mqb checkpoint reset and consume: capture_all",
  }),
  SERVER_ID: errorRow<{ target: string; reason: string }>({
    kind: "connection",
    message: (p) =>
      `${p.target} ended the stream because another reader connected with the same server id: ${p.reason}`,
    hint: "give each reader a unique server_id, or remove the option",
  }),
  STREAM: errorRow<{ target: string; reason: string }>({
    kind: "connection",
    message: (p) => `the binary log of ${p.target} cannot be read: ${p.reason}`,
  }),
});
