import { ACCEPTED, type Clock, type EndpointStatus, type MessageBatch, type Publisher } from "@mqb/core/plugin";
import type { JsonPath } from "@mqb/json";
import { type ResultOrFailure, isFailure, NOTHING, Outcomes } from "./result.ts";
import type { ResultCache } from "./cache.ts";
import { errors } from "./errors.ts";
import type { FoundFields } from "./fields.ts";
import type { Keys } from "./key.ts";
import type { Requests } from "./request.ts";
import { sendWithTimeout } from "./send-with-timeout.ts";
import { Semaphore } from "./semaphore.ts";

export interface SourceSetup {
  readonly publisher: Publisher;
  /** The config path, for errors. */
  readonly path: string;
  readonly requests: Requests;
  /** The endpoint handles a whole batch in one request. */
  readonly batchedReplies: boolean;
  readonly concurrency: number;
  readonly timeoutMs: number | undefined;
  readonly cache: { readonly results: ResultCache; readonly keys: Keys } | null | undefined;
  readonly isDryRun: boolean;
  readonly clock: Clock;
}

/** The messages of a batch to look up. */
export interface LookupBatch {
  readonly batch: MessageBatch;
  readonly positions: Uint32Array;
  /** The located payload fields. The key's fields start at `keysFrom`. */
  readonly found: FoundFields;
  readonly keysFrom: number;
}

/** Requests in flight. */
interface PendingRequests {
  readonly done: Promise<void>;
  /** Set when `done` has resolved. */
  results: readonly ResultOrFailure[];
}

/** The endpoint of one lookup. */
export class Source {
  readonly setup: SourceSetup;
  private readonly slots: Semaphore;
  private readonly outcomes: Outcomes;
  /** The pending request and result index of each key. */
  private readonly inFlight = new Map<string, { readonly pendingRequests: PendingRequests; readonly at: number }>();

  constructor(setup: SourceSetup) {
    this.setup = setup;
    this.slots = new Semaphore(setup.concurrency);
    this.outcomes = new Outcomes(setup.path, setup.isDryRun);
  }

  /** The payload fields of the cache key. */
  get keyPaths(): readonly JsonPath[] {
    return this.setup.cache?.keys.paths ?? [];
  }

  /** Returns one result per index, in order. Never rejects. */
  async query(lookupBatch: LookupBatch, signal: AbortSignal): Promise<readonly ResultOrFailure[]> {
    const { cache } = this.setup;
    return cache
      ? this.queryCached(lookupBatch, cache, signal)
      : this.request(lookupBatch.batch, lookupBatch.positions, signal);
  }

  status(): EndpointStatus {
    const { publisher, path, cache } = this.setup;
    const status = publisher.status?.() ?? { healthy: true, target: path };
    if (!cache) return status;
    const { size, hits, misses } = cache.results;
    return { ...status, details: { ...status.details, cache: { entries: size, hits, misses } } };
  }

  /** Sends requests only for keys that are neither cached nor pending. */
  private async queryCached(
    { batch, positions, found, keysFrom }: LookupBatch,
    { results: cache, keys }: NonNullable<SourceSetup["cache"]>,
    signal: AbortSignal,
  ): Promise<readonly ResultOrFailure[]> {
    const { clock } = this.setup;
    const results = new Array<ResultOrFailure>(positions.length);
    const lookupBatch: number[] = [];
    const requestedKeys: (string | undefined)[] = [];
    const joined: { readonly into: number; readonly pendingRequests: PendingRequests; readonly at: number }[] = [];
    const { pendingRequests, finish } = startRequests();
    const now = clock.monotonic();
    for (let i = 0; i < positions.length; i++) {
      const key = keys.of(found, keysFrom, positions[i]!);
      const known = key === undefined ? undefined : cache.get(key, now);
      if (known) {
        results[i] = known;
        continue;
      }
      const other = key === undefined ? undefined : this.inFlight.get(key);
      if (other) {
        joined.push({ into: i, ...other });
        continue;
      }
      if (key !== undefined) this.inFlight.set(key, { pendingRequests, at: lookupBatch.length });
      lookupBatch.push(i);
      requestedKeys.push(key);
    }
    const got = await this.request(
      batch,
      Uint32Array.from(lookupBatch, (i) => positions[i]!),
      signal,
    );
    const then = clock.monotonic();
    got.forEach((answer, at) => {
      results[lookupBatch[at]!] = answer;
      const key = requestedKeys[at];
      if (key === undefined) return;
      this.inFlight.delete(key);
      if (!isFailure(answer)) cache.put(key, answer, then);
    });
    finish(got);
    for (const { into, pendingRequests: other, at } of joined) {
      if (other !== pendingRequests) await other.done;
      results[into] = other.results[at]!;
    }
    return results;
  }

  /** A message that lacks a value for the request path finds nothing, without a request. */
  private async request(
    batch: MessageBatch,
    positions: Uint32Array,
    signal: AbortSignal,
  ): Promise<readonly ResultOrFailure[]> {
    const addressable = this.setup.requests.addressable(batch, positions);
    const results = await this.requestAll(batch, addressable, signal);
    if (addressable.length === positions.length) return results;
    let next = 0;
    return Array.from(positions, (at) => (addressable[next] === at ? results[next++]! : NOTHING));
  }

  private async requestAll(
    batch: MessageBatch,
    positions: Uint32Array,
    signal: AbortSignal,
  ): Promise<readonly ResultOrFailure[]> {
    if (positions.length === 0) return [];
    let requests: MessageBatch;
    try {
      requests = this.setup.requests.make(batch, positions);
    } catch (error) {
      if (positions.length === 1) return [{ error }];
      // Isolate the messages whose request cannot be rendered.
      const half = positions.length >> 1;
      const first = await this.request(batch, positions.subarray(0, half), signal);
      return [...first, ...(await this.request(batch, positions.subarray(half), signal))];
    }
    return this.setup.batchedReplies ? this.send(requests, signal) : this.sendEach(requests, signal);
  }

  /** Sends one request per message, up to the concurrency limit. */
  private async sendEach(requests: MessageBatch, signal: AbortSignal): Promise<readonly ResultOrFailure[]> {
    const results = new Array<ResultOrFailure>(requests.length);
    let next = 0;
    const work = async (): Promise<void> => {
      while (next < requests.length) {
        const at = next++;
        await this.slots.take();
        const [answer] = await this.send(requests.select(Uint32Array.of(at)), signal);
        this.slots.give();
        results[at] = answer!;
      }
    };
    await Promise.all(Array.from({ length: Math.min(this.setup.concurrency, requests.length) }, work));
    return results;
  }

  private async send(requests: MessageBatch, signal: AbortSignal): Promise<readonly ResultOrFailure[]> {
    const { publisher, path, clock, timeoutMs: ms } = this.setup;
    const sent = await sendWithTimeout(publisher, requests, {
      clock,
      ms,
      signal,
      late: () => errors.TIMEOUT({ path, ms: ms! }),
      aborted: () => errors.GIVEN_UP({ path }),
    });
    const { length } = requests;
    const all = (error: unknown): ResultOrFailure[] => new Array<ResultOrFailure>(length).fill({ error });
    if ("error" in sent) return all(sent.error);
    const { outcomes } = sent;
    if (!outcomes) return new Array<ResultOrFailure>(length).fill(this.outcomes.read(ACCEPTED));
    if (outcomes.length !== length) return all(errors.OUTCOMES({ path, lookupBatch: length, got: outcomes.length }));
    return outcomes.map((outcome) => this.outcomes.read(outcome));
  }
}

function startRequests(): {
  readonly pendingRequests: PendingRequests;
  readonly finish: (results: readonly ResultOrFailure[]) => void;
} {
  let resolve = (): void => {};
  const done = new Promise<void>((done) => {
    resolve = done;
  });
  const pendingRequests: PendingRequests = { done, results: [] };
  const finish = (results: readonly ResultOrFailure[]): void => {
    pendingRequests.results = results;
    resolve();
  };
  return { pendingRequests, finish };
}
