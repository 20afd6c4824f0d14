import { errors as commonErrors, defineErrors, errorRow, type MqbError } from "@mqb/sdk";

/** The errors of this package. They name fields and windows, but never include a key or a value. */
export const errors = defineErrors("MQB_WINDOW", {
  INVALID_MESSAGE: errorRow<{ reason: string }>({
    kind: "permanent",
    message: (p) => `window cannot count the message: ${p.reason}`,
    hint: "give such messages a value in an earlier edit step, or remove them with a filter",
  }),
  LATE: errorRow<{ window: string }>({
    kind: "permanent",
    message: (p) => `the message is too late for the window at ${p.window}, which is closed`,
    hint: "to let late messages correct their row, key the target by window_start and the step's key, or raise `keep` if it is",
  }),
  FUTURE: errorRow<{ window: string }>({
    kind: "permanent",
    message: (p) => `the message belongs to the window at ${p.window}, and is more than a day ahead`,
    hint: "correct the sender's clock, or the field in `time`",
  }),
  OPTIONS_CHANGED: errorRow<{ table: string; option: string }>({
    kind: "config",
    message: (p) => `${p.table} has rows that were counted with another value of window.${p.option}`,
    hint: "restore that value, or start from zero with a new `store` or ?table=NAME in it, and a new target",
  }),
  UNREADABLE_ROW: errorRow<{ reason: string }>({
    kind: "config",
    message: (p) => `a stored row of window cannot be read: ${p.reason}`,
    hint: "restore the table from a backup, or start from zero with a new `store` or ?table=NAME in it",
  }),
  INTERRUPTED: errorRow<Record<string, never>>({
    kind: "config",
    message: () => "the source was interrupted, and window cannot tell which messages it has already counted",
    hint: "no row was written, so run it again",
  }),
  UNSENT: errorRow<{ rows: number }>({
    kind: "permanent",
    message: (p) => `window has ${p.rows} unsent row(s) in memory, which end with this run`,
    hint: "to keep them for the next run, set `store`",
  }),
});

export function invalidConfig(reason: string, hint?: string): MqbError {
  return commonErrors.INVALID_CONFIG({ target: "window", reason }, hint === undefined ? {} : { hint });
}
