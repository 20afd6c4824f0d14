import type { Side } from "@mqb/core/plugin";

/** The test configuration of a middleware. */
export interface Row {
  /** A configuration that passes the test message, even after the other middleware of the pair changed it. */
  readonly config: unknown;
  /** The output middleware that produces this middleware's input. */
  readonly undoes?: { readonly name: string; readonly config: unknown };
}

const KEY = { key: Buffer.alloc(32, 7).toString("base64") };
const GZIP = { algorithm: "gzip" };

/** One row per middleware; pairs.e2e.test.ts fails if one is missing. */
export const ROWS: Readonly<Record<string, Row>> = {
  aggregate: {
    config: {
      consistency: "single_writer",
      key: "${metadata:n}",
      into: "total",
      fields: { n: "count" },
      on_error: "skip",
    },
  },
  buffer: { config: { max_messages: 1, max_delay_ms: 0 } },
  compression: { config: GZIP, undoes: { name: "compression", config: GZIP } },
  cookie_jar: { config: {} },
  custom_one: { config: {} },
  deduplication: { config: { store: "memory://", ttl_seconds: 60, key: "${metadata:n}" } },
  delay: { config: { delay_ms: 0 } },
  dlq: { config: { endpoint: null } },
  edit: { config: { set: { edited: true } } },
  encryption: { config: KEY, undoes: { name: "encryption", config: KEY } },
  filter: { config: 'meta.n != "none"' },
  extended_json: { config: {} },
  flatten: { config: {} },
  id: { config: "${metadata:n}" },
  limiter: { config: { messages_per_second: 1_000_000 } },
  lookup: { config: { from: { static: { body: "{}", raw: true } }, into: "$" } },
  metrics: { config: {} },
  otel: { config: {} },
  pack: { config: {} },
  parse: { config: "json" },
  random_panic: { config: {} },
  retry: { config: {} },
  split: { config: { path: "items", keep_parent: true } },
  timeout: { config: { timeout_ms: 60_000 } },
  transform: { config: { mapping: { n: "$.n" }, on_error: "pass_through" } },
  unpack: { config: {}, undoes: { name: "pack", config: {} } },
  weak_join: { config: { group_by: "n", expected_count: 1, timeout_ms: 60_000 } },
};

/** Middlewares without a row, because the test message passes them only with a server, in another format, in a drain or as a total. */
export const NEEDS_SERVER = ["debezium", "last", "schema_registry", "window"];

const NEEDS_ORIGINAL_JSON = ["edit", "flatten", "parse", "split"];
const REPLACES_PAYLOAD = ["compression", "encryption", "lookup", "pack", "transform", "unpack", "weak_join"];

/** Whether the test message passes both middlewares in either order. */
export function canCombine(a: string, b: string): boolean {
  const hasOneOf = (names: readonly string[]) => names.includes(a) || names.includes(b);
  // Their output is binary, which `weak_join` rejects.
  if (hasOneOf(["weak_join"]) && hasOneOf(["compression", "encryption", "unpack"])) return false;
  return a !== b && !(hasOneOf(NEEDS_ORIGINAL_JSON) && hasOneOf(REPLACES_PAYLOAD));
}

/** The list entry as a user writes it. */
export function entry(name: string): unknown {
  return { [name]: ROWS[name]!.config };
}

/** The output list whose messages the given input list can read. */
export function mirrored(list: readonly string[]): unknown[] {
  return list
    .toReversed()
    .flatMap((name) => ROWS[name]!.undoes ?? [])
    .map(({ name, config }) => ({ [name]: config }));
}

export const SIDES: readonly Side[] = ["input", "output"];
