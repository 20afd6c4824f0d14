import { errors as commonErrors, defineErrors, errorRow, type MqbError, type MqbErrorOptions } from "@mqb/sdk";

type None = Record<string, never>;

/** The errors of this package. They name fields but never include values. */
export const errors = defineErrors("MQB_AGGREGATE", {
  INVALID_MESSAGE: errorRow<{ reason: string }>({
    kind: "permanent",
    message: (p) => `aggregate cannot process the message: ${p.reason}`,
    hint: "`on_error: skip` lets such messages pass without the entries that cannot be computed",
  }),
  NO_PROGRESS: errorRow<{ times: number; reason: string }>({
    kind: "permanent",
    message: (p) =>
      `messages that aggregate cannot process were redelivered ${p.times} times without progress: ${p.reason}`,
    hint: "`on_error: drop` or `skip` lets a drain end",
  }),
  STORE: errorRow<{ action: "read from" | "written to" }>({
    kind: "retryable",
    message: (p) => `the states of aggregate could not be ${p.action} their store`,
  }),
  WRITE_CONFLICT: errorRow<{ keys: number; writes: number }>({
    kind: "retryable",
    message: (p) => `${p.keys} of ${p.writes} states of aggregate were changed by another writer and will be reloaded`,
    hint: "with `consistency: single_writer` exactly one route may write these states; `shared` lets several do it",
  }),
  LEASED: errorRow<{ holder: string }>({
    kind: "connection",
    message: (p) => `another single writer has the states of aggregate: ${p.holder}`,
    hint: "`consistency: shared` allows several writers; otherwise this route takes over when the other one stops",
  }),
  LEASE_LOST: errorRow<None>({
    kind: "connection",
    message: () => "the single-writer lease of this route has expired or was taken over",
    hint: "the lease expires if the process is paused or the store is unreachable for 15 s; nothing else may write to the store of an aggregate with `consistency: single_writer`",
  }),
  CONTENDED: errorRow<{ keys: number; times: number }>({
    kind: "retryable",
    message: (p) => `${p.keys} states of aggregate conflicted with other writers ${p.times} times in a row`,
    hint: "use a smaller `batch_size`, or fewer routes that write the same keys",
  }),
  STATE: errorRow<{ into: string; reason: string }>({
    kind: "config",
    message: (p) => `a stored state of the aggregate that writes into "${p.into}" cannot be read: ${p.reason}`,
    hint: "after a change of `fields` use a new table or a new `into`",
  }),
});

export function invalidConfig(reason: string, options?: MqbErrorOptions): MqbError {
  return commonErrors.INVALID_CONFIG({ target: "aggregate", reason }, options);
}
