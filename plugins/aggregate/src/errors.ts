import { defineErrors, errorRow } from "@mqb/sdk";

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
  STORE_READ: errorRow<None>({
    kind: "retryable",
    message: () => "the states of aggregate could not be read from their store",
  }),
  STORE_WRITE: errorRow<None>({
    kind: "retryable",
    message: () => "the states of aggregate could not be written to their store",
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
  NO_STORE: errorRow<None>({
    kind: "config",
    message: () =>
      "aggregate.store is missing: states are kept in a store, or in this process only with consistency: single_writer",
    hint: "set `store`, or `consistency: single_writer` when the states may be lost with the process",
  }),
  READ_ONLY: errorRow<None>({
    kind: "config",
    message: () => "aggregate.read_only needs a store to read states from",
  }),
  TABLE: errorRow<None>({
    kind: "config",
    message: () => "aggregate.table is the name of states in a file: or memory: store",
    hint: "name a database's table in its URL: postgres://host/database/table",
  }),
  NO_ENTRY: errorRow<None>({
    kind: "config",
    message: () => "nothing to compute: neither aggregate.key nor aggregate.entries is set",
    hint: "set `key`, `into` and `fields` or `expression`, or a list of such entries",
  }),
  NO_INTO: errorRow<None>({
    kind: "config",
    message: () => "aggregate.key is set without aggregate.into, the field for the result",
    hint: "`into` is a field of the payload, such as `sensor` or `features.sensor`",
  }),
  WITHOUT_KEY: errorRow<{ field: string }>({
    kind: "config",
    message: (p) => `aggregate.${p.field} belongs to an aggregate with a key, and aggregate.key is missing`,
  }),
  NOTHING_TO_COMPUTE: errorRow<None>({
    kind: "config",
    message: () => "either expression or fields is required",
    hint: "`fields: { n: count, total: sum(amount) }` or `expression: ...`",
  }),
  EXPRESSION_WITH_FIELDS: errorRow<None>({
    kind: "config",
    message: () => "expression and fields cannot be combined",
    hint: "write two entries with the same key and different `into`",
  }),
  OUTPUT_WITH_FIELDS: errorRow<None>({
    kind: "config",
    message: () => "output applies to an expression and cannot be combined with fields",
    hint: "remove `output`, or compute the state with `expression`",
  }),
  FIELD: errorRow<{ field: string; source: string; reason: string }>({
    kind: "config",
    message: (p) => `fields.${p.field}: "${p.source}" is not a built-in aggregate: ${p.reason}`,
  }),
  KEY: errorRow<{ key: string }>({
    kind: "config",
    message: (p) => `the key "${p.key}" does not depend on the message, so all messages would share one state`,
    hint: "write for example ${payload:sensor_id}",
  }),
  INTO: errorRow<{ into: string; reason: string }>({
    kind: "config",
    message: (p) => `into "${p.into}" ${p.reason}`,
  }),
});
