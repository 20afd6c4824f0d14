import { defineErrors, errorRow } from "@mqb/sdk";

/** A decoder throws this for a malformed log. The connector reports it as `MQB_CDC_STREAM`, and the route reconnects. */
export class DecodeError extends Error {}

/** Errors of change capture in any database. The connector passes its own remedy as `hint`. */
export const cdcErrors = defineErrors("MQB_CDC", {
  SETTING: errorRow<{ target: string; setting: string; value: string; wanted: string }>({
    kind: "config",
    message: (p) => `${p.target} has ${p.setting} ${p.value}, but change capture requires ${p.wanted}`,
    hint: "change the setting in the server's configuration",
  }),
  PERMISSION_DENIED: errorRow<{ target: string; reason: string }>({
    kind: "config",
    message: (p) => `permission denied on ${p.target}: ${p.reason}`,
    hint: "grant the privileges for replication, and SELECT on the tables",
  }),
  NO_TABLE: errorRow<{ table: string; target: string }>({
    kind: "config",
    message: (p) => `${p.target} has no table that matches "${p.table}" and is visible to the user`,
  }),
  NO_TABLES: errorRow<{ reason: string; consume: string }>({
    kind: "config",
    message: (p) => `${p.reason}, but consume: ${p.consume} requires at least one`,
    hint: "select a table, or use consume: capture_new",
  }),
  NOT_CAPTURED: errorRow<{ subject: string; target: string; reason: string }>({
    kind: "config",
    message: (p) => `cannot capture ${p.subject} of ${p.target}: ${p.reason}`,
  }),
  SELF_MIRROR: errorRow<{ table: string }>({
    kind: "config",
    message: (p) => `the route would write to its own source table ${p.table}`,
    hint: "use another database or table as the target",
  }),
  NOT_COPIED: errorRow<{ tables: string }>({
    kind: "connection",
    message: (p) => `${p.tables} could not be copied: locked or altered whenever a snapshot began`,
    hint: "run the command again when the migration has ended",
  }),
  SWITCHED_OVER: errorRow<{ target: string; time: string }>({
    kind: "config",
    message: (p) =>
      `${p.target} was switched over at ${p.time}, so the mirror has ended: it would overwrite the application's rows`,
  }),
  STREAM: errorRow<{ target: string; reason: string }>({
    kind: "connection",
    message: (p) => `the change stream of ${p.target} cannot be read: ${p.reason}`,
  }),
});
