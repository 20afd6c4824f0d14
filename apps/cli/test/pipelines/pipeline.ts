import { integer, pick, type Random } from "@mqb/testkit";
import { randomSubset } from "./random.ts";

/** A randomly generated route and its expected effect on the messages. */
export interface Pipeline {
  readonly input: readonly object[];
  readonly output: readonly object[];
  /** Encoding middlewares and their decoding counterparts, which run in a second route. */
  readonly wire: { readonly out: readonly object[]; readonly in: readonly object[] };
  readonly shape: "plain" | "switch" | "fanout" | "nested";
  /** The middlewares of one sink inside the `nested` shape. */
  readonly branch: readonly object[];
  readonly handler: "none" | "plain" | "keyed";
  /** Each message becomes one message per entry of `PARTS`. */
  readonly splits: boolean;
  /** The sinks replace records by `k`. */
  readonly keyed: boolean;
  /** The source has cumulative commits. */
  readonly ordered: boolean;
  readonly concurrency: number;
  readonly batchSize: number;
  readonly messages: number;
  readonly filters: boolean;
  readonly deduplicates: boolean;
  readonly deadLetters: "none" | "dlq" | "route";
  /** Messages whose number is a multiple of `STUCK` fail transiently at every attempt. */
  readonly hasStuck: boolean;
  /** The probabilities of transient failures per message and per batch. */
  readonly faults: {
    readonly busy: number;
    readonly disconnect: number;
    readonly lostCommit: number;
    readonly brokenRead: number;
  };
  /** How often the route is aborted and restarted. */
  readonly kills: number;
}

/** The filters remove messages with this `k`. */
export const FILTERED_KIND = 3;
/** The sink permanently rejects messages whose number is a multiple of this, or their first part. */
export const POISON = 11;
export const STUCK = 17;
export const PARTS = [0, 1, 2];

const KEY = Buffer.alloc(32, 7).toString("base64");
const SPLIT = { split: { path: "part", keep_parent: true } };
const FILTER = { filter: `k != ${FILTERED_KIND}` };
const DEDUPLICATION = { deduplication: { store: "memory:", ttl_seconds: 3600, key: "${payload:id} ${payload:part}" } };
const HARMLESS = [
  { metrics: {} },
  { delay: { delay_ms: 1 } },
  { limiter: { messages_per_second: 100_000 } },
  { limiter: { messages_per_second: 20 } },
  { transform: { mapping: { id: "$.id", k: "$.k", part: "$.part", n: { path: "$.n", default: 0 } } } },
  { transform: { expression: "{ id: id, k: k, n: n, part: part, twice: id * 2 }" } },
  { cookie_jar: {} },
];
const INPUT = [
  ...HARMLESS,
  { id: "${payload:id} ${payload:part}" },
  { buffer: { max_messages: 7, max_delay_ms: 2 } },
  { aggregate: { key: "${payload:k}", fields: { count: "count" }, into: "seen", store: "memory://a" } },
  { lookup: { from: { static: { body: '{"name":"x"}', raw: true } }, into: "found" } },
];
const OUTPUT = [
  ...HARMLESS,
  { buffer: { max_messages: 7, max_delay_ms: 2 } },
  { timeout: { timeout_ms: 600_000 } },
  { lookup: { from: { static: { body: '{"name":"x"}', raw: true } }, into: "found" } },
];
const WIRE = [
  [{ compression: { algorithm: "gzip" } }, { compression: { algorithm: "gzip" } }],
  [{ compression: { algorithm: "zstd" } }, { compression: { algorithm: "zstd" } }],
  [{ encryption: { key: KEY, key_id: "k1" } }, { encryption: { key: KEY, key_id: "k1" } }],
  [{ pack: {} }, { unpack: {} }],
] as const;

export function generatePipeline(random: Random): Pipeline {
  const chance = (share: number): boolean => random() < share;
  const filters = chance(0.4);
  const deduplicates = chance(0.35);
  const deadLetters = pick(random, ["none", "dlq", "route"] as const);
  const handler = pick(random, ["none", "plain", "keyed"] as const);
  const splits = chance(0.3);
  const retries = chance(0.5);

  const inputs: object[] = randomSubset(random, INPUT, 4);
  const outputs: object[] = randomSubset(random, OUTPUT, 3);
  const into = (list: object[], one: object): void => void list.splice(integer(random, 0, list.length), 0, one);
  if (filters) into(chance(0.5) ? inputs : outputs, FILTER);
  if (deduplicates) into(inputs, DEDUPLICATION);
  if (splits) into(chance(0.5) ? inputs : outputs, SPLIT);
  if (retries) into(outputs, { retry: { max_attempts: integer(random, 1, 4), initial_interval_ms: 1 } });
  if (deadLetters === "dlq") {
    // A later entry wraps the earlier ones. Outside the retry, it receives the messages whose attempts are exhausted.
    const afterRetry = outputs.findIndex((middleware) => "retry" in middleware) + 1;
    outputs.splice(integer(random, afterRetry, outputs.length), 0, { dlq: { endpoint: { dead: {} } } });
  }

  const wire = chance(0.3) ? randomSubset(random, WIRE, 2) : [];
  const faulty = chance(0.7);
  return {
    input: inputs,
    output: outputs,
    // Both lists run from their last entry, so the last encoding is decoded first.
    wire: { out: wire.map(([out]) => out).reverse(), in: wire.map(([, back]) => back) },
    shape: wire.length > 0 ? "plain" : pick(random, ["plain", "plain", "switch", "fanout", "nested"] as const),
    branch: randomSubset(random, OUTPUT, 2),
    handler,
    splits,
    keyed: chance(0.4),
    ordered: chance(0.5),
    concurrency: pick(random, [1, 1, 2, 8]),
    batchSize: pick(random, [1, 3, 16, 512]),
    messages: integer(random, 0, 60),
    filters,
    deduplicates,
    deadLetters,
    hasStuck: faulty && (deadLetters === "route" || (deadLetters === "dlq" && retries)),
    faults: {
      busy: faulty ? random() * 0.2 : 0,
      disconnect: faulty && chance(0.4) ? 0.1 : 0,
      lostCommit: faulty && chance(0.3) ? 0.1 : 0,
      brokenRead: faulty && chance(0.3) ? 0.05 : 0,
    },
    kills: chance(0.3) ? integer(random, 1, 3) : 0,
  };
}
