import { defineErrors, errorRow } from "@mqb/sdk";

/** The errors of this package. They never include a key or a payload. */
export const errors = defineErrors("MQB_RETRY", {
  KEY_CHANGED: errorRow<{ table: string; key: string }>({
    kind: "config",
    message: (p) => `messages wait in ${p.table} under another key than the route has now; theirs is ${p.key}`,
    hint: "restore that key until no message waits",
  }),
  STORE_CHANGED: errorRow<{ table: string; file: string }>({
    kind: "config",
    message: (p) =>
      `messages of this route wait in ${p.table}, but retry now has another store, or that table was replaced`,
    hint: (p) => `restore that store until no message waits; to abandon the messages, delete ${p.file}`,
  }),
  FULL: errorRow<{ table: string; rows: number }>({
    kind: "permanent",
    message: (p) => `${p.rows} messages wait in ${p.table}, so the route reads no further ones`,
    hint: "fix the cause in the column last_error, and set due_at to 0 to try them now",
  }),
  UNREADABLE_ROW: errorRow<{ table: string; seq: number }>({
    kind: "config",
    message: (p) => `the row with seq ${p.seq} of ${p.table} does not contain a message`,
    hint: "correct its column message, or delete the row",
  }),
});
