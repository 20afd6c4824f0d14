import { defineErrors, errorRow } from "@mqb/sdk";

interface OfSlot {
  readonly slot: string;
  /** Server and database, without credentials. */
  readonly target: string;
}

/** Errors in addition to the common SQL errors. None includes credentials or row values. */
export const errors = defineErrors("MQB_POSTGRES", {
  POOLER: errorRow<{ target: string; reason: string }>({
    kind: "config",
    message: (p) => `the connection pooler at ${p.target} does not support this session: ${p.reason}`,
    hint: "connect to the server directly for change capture, and for a URL with the options parameter",
  }),
  ROW_SECURITY: errorRow<{ target: string; reason: string }>({
    kind: "config",
    message: (p) => `row-level security may hide rows of ${p.target} from the user: ${p.reason}`,
    hint: "connect as a user with BYPASSRLS, or add options=-c%20row_security=on to the URL to read only the rows that the policies show",
  }),
  NO_PUBLICATION: errorRow<{ publication: string; target: string }>({
    kind: "config",
    message: (p) => `there is no publication "${p.publication}" in ${p.target}`,
    hint: "create it, or set create_publication: true",
  }),
  PUBLICATION_UNSUITABLE: errorRow<{ publication: string; target: string; reason: string }>({
    kind: "config",
    message: (p) => `a mirror cannot use the publication "${p.publication}" of ${p.target}: ${p.reason}`,
  }),
  RECOVERY_CONFLICT: errorRow<{ target: string; reason: string }>({
    kind: "connection",
    message: (p) => `the standby ${p.target} ended the read in order to replay the primary's changes: ${p.reason}`,
    hint: "on the standby, set hot_standby_feedback = on, and raise max_standby_streaming_delay above the duration of a copy",
  }),
  NO_IDENTITY: errorRow<{ tables: string; publication: string }>({
    kind: "config",
    message: (p) =>
      `cannot add ${p.tables} to the publication "${p.publication}": PostgreSQL would reject UPDATE and DELETE on a published table without a replica identity`,
    hint: "add a primary key that is not deferrable, run ALTER TABLE … REPLICA IDENTITY FULL, or use the tables option of postgres_cdc instead of publication",
  }),
  NO_SLOT: errorRow<OfSlot>({
    kind: "config",
    message: (p) => `there is no replication slot for slot_name "${p.slot}" at ${p.target}, and create_slot is false`,
    hint: "create it, or set create_slot: true",
  }),
  SLOT_DROPPED: errorRow<OfSlot>({
    kind: "permanent",
    message: (p) =>
      `the replication slot "${p.slot}" of ${p.target} was dropped or lost in a failover; a new slot would skip the changes since then`,
    hint: "connect to a server that has the slot, or accept the gap: run mqb checkpoint reset, empty the target, and restart with consume: capture_all",
  }),
  REPEATED_KEY_CHANGE: errorRow<{ table: string }>({
    kind: "config",
    message: (p) =>
      `before a resumed or repeated snapshot, a key of ${p.table} passed to another row, and the update omits large values, so the target could take them from the wrong row`,
    hint: "use consume: mirror, or drop the replication slot, run mqb checkpoint reset and empty the target; REPLICA IDENTITY FULL prevents this. If no target applies the changes, continue with consume: capture_new",
  }),
  SLOT_INVALIDATED: errorRow<OfSlot>({
    kind: "permanent",
    message: (p) =>
      `the replication slot "${p.slot}" of ${p.target} was invalidated: the server has removed changes that were not read`,
    hint: "raise max_slot_wal_keep_size, on a standby also set hot_standby_feedback = on and primary_slot_name, and drop the slot; a mirror then copies its tables again, and other routes need mqb checkpoint reset and consume: capture_all",
  }),
  PUBLICATION_LATE: errorRow<OfSlot & { readonly reason: string }>({
    kind: "config",
    message: (p) =>
      `the replication slot "${p.slot}" of ${p.target} has changes that are older than its publication: ${p.reason}`,
    hint: "create the publication before the slot: use another slot_name, advance the slot with mqb checkpoint set, or drop the slot of a mirror, which then copies its tables again",
  }),
  SLOT_UNUSABLE: errorRow<OfSlot & { readonly reason: string }>({
    kind: "config",
    message: (p) => `the replication slot "${p.slot}" of ${p.target} cannot be used: ${p.reason}`,
    hint: "use another slot_name",
  }),
  SLOT_IN_USE: errorRow<OfSlot & { readonly reason: string }>({
    kind: "connection",
    message: (p) => `the replication slot "${p.slot}" of ${p.target} is in use: ${p.reason}`,
    hint: "only one route can read a slot at a time",
  }),
  SLOT_LIMIT: errorRow<OfSlot & { readonly reason: string }>({
    kind: "config",
    message: (p) => `${p.target} cannot create the replication slot "${p.slot}": ${p.reason}`,
    hint: "raise max_replication_slots and max_wal_senders, or drop unused slots",
  }),
  SPOOL: errorRow<{ folder: string; reason: string }>({
    kind: "connection",
    message: (p) => `a large transaction cannot be spooled to ${p.folder}: ${p.reason}`,
    hint: "free up space, or point TMPDIR to a larger disk",
  }),
});
