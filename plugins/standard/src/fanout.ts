import {
  ACCEPTED,
  type Clock,
  defineEndpoint,
  type EndpointConfig,
  type EndpointStatus,
  kindOf,
  type Logger,
  type MessageBatch,
  type Outcome,
  type Publisher,
  sessionKey,
} from "@mqb/sdk";
import { isExhausted, isNotAttempted, isUnfinished, redeliveryKey } from "@mqb/sdk/unstable";
import * as z from "zod";
import {
  closeAll,
  combineCapabilities,
  combineStatuses,
  endpointField,
  flushAll,
  openPublishers,
  type Part,
  probeComposite,
  sendParts,
} from "./composite.ts";

const fanoutSchema = z
  .array(
    endpointField("output", {
      description: "A leg: an endpoint, with its own middlewares, that receives every message.",
      examples: [{ file: { path: "audit.jsonl" } }],
    }),
    { error: "expected a list of endpoints" },
  )
  .min(1, { error: "expected at least one endpoint" })
  .meta({
    description: "The endpoints that receive every message; the first reply wins.",
    "x-mqb-examples": [[{ file: { path: "orders.jsonl" } }, { file: { path: "audit.jsonl" } }]],
  });

export type FanoutConfig = readonly (EndpointConfig<"output"> | null)[];

/** Survives reconnects, which cause redeliveries. */
export const ACCEPTED_CACHE = sessionKey<AcceptedCache>("fanout accepted");

export const fanout = defineEndpoint({
  description: "Sends every message to each of several endpoints",
  schema: fanoutSchema,
  effects: () => ({}),
  structural: true,
  preservesPayload: true,
  output: {
    capabilities: (_, { children }) => combineCapabilities(children),
    async open(legs, context) {
      const { clock, log } = context;
      const opened = await openPublishers(legs.map((leg, index) => context.nested.openPublisher(leg, `[${index}]`)));
      const accepted = context.session.ensure(ACCEPTED_CACHE, () => new AcceptedCache());
      return new FanoutPublisher({
        legs: opened,
        accepted,
        keepsOrder: context.keepsOrder === true,
        waitsAtFailure: context.declared?.keepsOrder !== undefined,
        clock,
        log,
      });
    },
  },
  commands: { probe: probeComposite },
  children: (legs) => legs.map((endpoint, index) => ({ path: `[${index}]`, side: "output", endpoint })),
});

interface FanoutSetup {
  readonly legs: readonly Publisher[];
  readonly accepted: AcceptedCache;
  readonly keepsOrder: boolean;
  /** All later messages wait for a failed one, and not only those of its key. */
  readonly waitsAtFailure: boolean;
  readonly clock: Clock;
  readonly log: Logger;
}

/** Sends each batch to all legs concurrently, skipping legs that already accepted a message. */
class FanoutPublisher implements Publisher {
  private readonly setup: FanoutSetup;
  private multipleReplies = 0;
  /** The cache may have entries of an earlier connection. */
  private hasOldEntries: boolean;

  constructor(setup: FanoutSetup) {
    this.setup = setup;
    this.hasOldEntries = setup.accepted.size > 0;
  }

  async send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    const { legs, clock } = this.setup;
    const cached = this.takeCached(batch);
    const pendingByLeg = legs.map((_, leg) => (cached ? notAccepted(cached, leg) : undefined));
    const parts = legs.flatMap((publisher, leg): Part[] => {
      const positions = pendingByLeg[leg];
      if (positions?.length === 0) return [];
      return [{ publisher, path: `[${leg}]`, batch: positions ? batch.select(positions) : batch }];
    });
    const results = await sendParts(parts, signal, clock);
    if (!cached && results.every((item) => item === undefined)) return undefined;
    let next = 0;
    const byLeg = pendingByLeg.map((positions, leg) => {
      if (!positions) return results[next++];
      const outcomes = cached!.map((item) => item?.[leg] ?? ACCEPTED);
      if (positions.length === 0) return outcomes;
      const part = results[next++];
      positions.forEach((at, i) => {
        outcomes[at] = part ? part[i]! : ACCEPTED;
      });
      return outcomes;
    });
    return this.combineOutcomes(batch, byLeg);
  }

  flush(): Promise<void> {
    return flushAll(this.setup.legs);
  }

  close(): Promise<void> {
    return closeAll(this.setup.legs);
  }

  status(): EndpointStatus {
    return combineStatuses("fanout", new Map(this.setup.legs.map((leg, index) => [`[${index}]`, leg])));
  }

  /** Returns the earlier outcomes per message, or undefined if there are none. */
  private takeCached(batch: MessageBatch): (Legs | undefined)[] | undefined {
    const { accepted, clock } = this.setup;
    if (accepted.size === 0) return undefined;
    accepted.evict(clock.monotonic());
    const keys = Array.from({ length: batch.length }, (_, index) => redeliveryKey(batch.at(index)));
    const cached = keys.map((key) => accepted.get(key));

    // In order, the failed messages come first. An unknown one before them means that the source has rewound: the legs get
    // an older message again, so they also need the newer ones again.
    const mayHaveRewound = this.setup.keepsOrder && (this.setup.waitsAtFailure || this.hasOldEntries);
    const firstUnknown = mayHaveRewound ? cached.indexOf(undefined) : -1;
    if (firstUnknown >= 0) {
      cached.fill(undefined, firstUnknown);
      accepted.clear();
      this.hasOldEntries = false;
    }

    if (cached.every((item) => item === undefined)) return undefined;
    // Evict after all lookups, because a batch may contain identical messages.
    cached.forEach((item, index) => {
      if (item) accepted.delete(keys[index]!);
    });
    return cached;
  }

  private combineOutcomes(batch: MessageBatch, byLeg: readonly (readonly Outcome[] | undefined)[]): readonly Outcome[] {
    const { accepted, clock } = this.setup;
    let ignored = 0;
    const outcomes = Array.from({ length: batch.length }, (_, index) => {
      const legs = byLeg.map((item) => item?.[index] ?? ACCEPTED);
      const outcome = combine(legs);
      if (isUnfinished(outcome)) {
        const succeeded = legs.map((item) => (item.type === "failed" ? undefined : item));
        if (this.setup.keepsOrder || succeeded.some((item) => item !== undefined))
          accepted.set(redeliveryKey(batch.at(index)), succeeded, clock.monotonic());
      } else if (legs.filter((item) => item.type === "replied").length > 1) ignored++;
      return outcome;
    });
    if (ignored > 0) this.logIgnoredReplies(ignored);
    return outcomes;
  }

  private logIgnoredReplies(count: number): void {
    const { log } = this.setup;
    const level = this.multipleReplies === 0 ? "warn" : "debug";
    this.multipleReplies += count;
    log[level](`several legs of the fanout replied to ${count} message(s): only the first reply is used`);
  }
}

/** Returns the indices that this leg has not accepted, or undefined if it has accepted none. */
function notAccepted(cached: readonly (Legs | undefined)[], leg: number): Uint32Array | undefined {
  const positions: number[] = [];
  cached.forEach((item, index) => {
    if (item?.[leg] === undefined) positions.push(index);
  });
  return positions.length === cached.length ? undefined : Uint32Array.from(positions);
}

/**
 * The most severe error determines the outcome of a message. A drop or a dead letter acks the message, so they wait until
 * every leg has attempted it.
 */
const SEVERITY = { permanent: 0, exhausted: 1, skipped: 2, retryable: 3, connection: 4, end: 5, config: 6 };

function severityOf(error: unknown): number {
  if (isNotAttempted(error)) return SEVERITY.skipped;

  const kind = kindOf(error, "retryable");
  return kind !== "permanent" && isExhausted(error) ? SEVERITY.exhausted : SEVERITY[kind];
}

/** Combines the outcomes of one message across legs: it fails if any leg failed; otherwise the first reply wins. */
function combine(outcomes: readonly Outcome[]): Outcome {
  let failure: Outcome | undefined;
  let worst = -1;
  for (const outcome of outcomes) {
    if (outcome.type !== "failed") continue;
    const severity = severityOf(outcome.error);
    if (severity > worst) [failure, worst] = [outcome, severity];
  }
  return failure ?? success(outcomes);
}

function success(outcomes: readonly Outcome[]): Outcome {
  const reply = outcomes.find((item) => item.type === "replied");
  if (reply) return reply;
  if (outcomes.some((item) => item.type === "accepted")) return ACCEPTED;
  return outcomes.find((item) => item.type === "dead_lettered") ?? outcomes[0]!;
}

/** Cache limits. The byte limit includes replies. */
const CACHE_LIMITS = { entries: 65_536, bytes: 32 * 1024 * 1024, ms: 15 * 60_000 };
const BYTES_PER_ENTRY = 256;

/** The outcome of a message per leg; undefined if the leg has not accepted it. */
type Legs = readonly (Outcome | undefined)[];

interface Entry {
  readonly legs: Legs;
  readonly bytes: number;
  readonly expiresAt: number;
}

/**
 * Records which legs accepted a message that failed on another leg, so that a retry or redelivery goes only to the
 * remaining legs. Entries expire, and the oldest are evicted when the cache is full.
 */
export class AcceptedCache {
  private readonly entries = new Map<string, Entry>();
  private bytes = 0;

  get size(): number {
    return this.entries.size;
  }

  get(key: string): Legs | undefined {
    return this.entries.get(key)?.legs;
  }

  delete(key: string): void {
    this.bytes -= this.entries.get(key)?.bytes ?? 0;
    this.entries.delete(key);
  }

  clear(): void {
    this.entries.clear();
    this.bytes = 0;
  }

  /** For identical messages, only the legs that accepted both are recorded. */
  set(key: string, legs: Legs, now: number): void {
    const duplicate = this.entries.get(key)?.legs;
    this.delete(key);
    const cached = duplicate ? legs.map((outcome, index) => duplicate[index] && outcome) : legs;
    const bytes = cached.reduce((sum, item) => sum + (item?.type === "replied" ? item.message.payload.length : 0), 0);
    this.entries.set(key, { legs: cached, bytes: bytes + BYTES_PER_ENTRY, expiresAt: now + CACHE_LIMITS.ms });
    this.bytes += bytes + BYTES_PER_ENTRY;
    this.evict(now);
  }

  /** Removes expired entries. Evicts in bulk when full, because each single eviction would rescan deleted map slots. */
  evict(now: number): void {
    const fillRatio = this.entries.size > CACHE_LIMITS.entries || this.bytes > CACHE_LIMITS.bytes ? 7 / 8 : 1;
    for (const [key, { expiresAt }] of this.entries) {
      const fits =
        this.entries.size <= CACHE_LIMITS.entries * fillRatio && this.bytes <= CACHE_LIMITS.bytes * fillRatio;
      if (expiresAt > now && fits) return;
      this.delete(key);
    }
  }
}
