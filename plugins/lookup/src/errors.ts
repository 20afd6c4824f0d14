import { defineErrors, errorRow } from "@mqb/sdk";

type None = Record<string, never>;

/** The errors of this package. They name fields but never include values. */
export const errors = defineErrors("MQB_LOOKUP", {
  NO_FROM: errorRow<None>({
    kind: "config",
    message: () => "lookup.from or lookup.entries is missing",
  }),
  NO_INTO: errorRow<None>({
    kind: "config",
    message: () => "lookup.into is missing",
    hint: "name a field of the payload, or `$` to replace the payload",
  }),
  EMPTY_INTO: errorRow<None>({
    kind: "config",
    message: () => "lookup.into is empty",
    hint: "name a field of the payload, or `$` to replace the payload",
  }),
  INTO: errorRow<{ into: string; reason: string }>({
    kind: "config",
    message: (p) => `a result cannot be written into "${p.into}": ${p.reason}`,
    hint: "write field or a.b; every step is a key of an object",
  }),
  ROOT_WITH_OTHERS: errorRow<None>({
    kind: "config",
    message: () => "`into: $` must be the only lookup of the middleware: it replaces what the others write into",
    hint: "add a second `lookup` middleware above this one, which sees the new payload",
  }),
  INTO_OVERLAP: errorRow<{ into: string; other: string }>({
    kind: "config",
    message: (p) => `"${p.into}" and "${p.other}" are the same field, or one contains the other`,
    hint: "give each lookup a field of its own",
  }),
  WITHOUT_FROM: errorRow<{ field: string }>({
    kind: "config",
    message: (p) => `lookup.${p.field} applies to lookup.from, which is missing`,
    hint: "write it into the entry that it is meant for",
  }),
  KEY: errorRow<{ key: string }>({
    kind: "config",
    message: (p) => `"${p.key}" is different each time, so no two messages share a key`,
    hint: "derive the key only from the payload, metadata or message id",
  }),
  NEVER_REPLIES: errorRow<{ path: string; type: string }>({
    kind: "config",
    message: (p) => `${p.path} is "${p.type}", which does not reply as it is configured: every lookup would fail`,
    hint: "memory and nats reply with `request_reply: true`, databases with a query",
  }),
  NOT_JSON: errorRow<{ into: string }>({
    kind: "permanent",
    message: (p) => `the payload is not JSON, so no result can be written into "${p.into}"`,
    hint: "`into: $` replaces a payload of any kind",
  }),
  NOT_AN_OBJECT: errorRow<{ into: string; at: string }>({
    kind: "permanent",
    message: (p) => `no result can be written into "${p.into}": ${p.at} of the payload is not a JSON object`,
  }),
  BINARY_RESPONSE: errorRow<{ path: string }>({
    kind: "permanent",
    message: (p) => `the response of ${p.path} is not valid UTF-8 and cannot be written as JSON`,
  }),
  DEAD_LETTERED: errorRow<{ path: string }>({
    kind: "permanent",
    message: (p) => `${p.path} dead-lettered the request`,
  }),
  NO_REPLY: errorRow<{ path: string }>({
    kind: "connection",
    message: (p) => `${p.path} accepted the request but did not reply`,
    hint: "use an endpoint that replies: http, static, memory with `request_reply: true`, …",
  }),
  BUSY: errorRow<{ path: string; status: number }>({
    kind: "retryable",
    message: (p) => `${p.path} responded with the HTTP status ${p.status}`,
  }),
  REJECTED: errorRow<{ path: string; status: number }>({
    kind: "permanent",
    message: (p) => `${p.path} responded with the HTTP status ${p.status}`,
  }),
  FAILED: errorRow<Record<string, never>>({ kind: "permanent", message: () => "the lookup failed" }),
  MISSING: errorRow<{ into: string }>({
    kind: "permanent",
    message: (p) => `nothing was found for "${p.into}"`,
    hint: "`on_missing` can also write null, omit the field or drop the message",
  }),
  TIMEOUT: errorRow<{ path: string; ms: number }>({
    kind: "retryable",
    message: (p) => `${p.path} did not respond within ${p.ms} ms`,
    hint: "raise `timeout_ms`",
  }),
  OUTCOMES: errorRow<{ path: string; sent: number; got: number }>({
    kind: "connection",
    message: (p) => `${p.path} returned ${p.got} outcomes for ${p.sent} requests`,
    hint: "this is a bug in the connector; the lookups are retried",
  }),
  UNAVAILABLE: errorRow<{ failed: number; length: number }>({
    kind: "connection",
    message: (p) => `the lookups of ${p.failed} of ${p.length} received messages failed; the batch is nacked`,
  }),
  MISCONFIGURED: errorRow<None>({
    kind: "config",
    message: () => "a lookup endpoint cannot be used as it is configured",
  }),
});
