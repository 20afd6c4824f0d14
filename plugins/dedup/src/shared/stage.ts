import {
  AbortScope,
  ACK,
  type Disposition,
  describeError,
  EMPTY_BATCH,
  type EndpointStatus,
  type MessageBatch,
  nack,
  type Stage,
  type StageCall,
  type StageResult,
  sleep,
} from "@mqb/sdk";
import { bestEffort, rethrowFormatError, settleNacked } from "@mqb/sdk/unstable";
import { closedError, errors, storeUnavailable } from "../errors.ts";
import {
  type DeduplicationContext,
  failedOf,
  isProcessed,
  MAX_WAIT_MS,
  settleDuplicates,
  warnMissingKeys,
} from "../stage.ts";
import type { KeyEncoder } from "./claims.ts";
import { CLAIM_MS, type Claim, type Claims } from "./claims.ts";

const RENEW_MS = 1500;
const POLL_MS = 100;
/** The timeout for releasing keys on close. */
const RELEASE_TIMEOUT_MS = 500;

interface SharedOptions {
  readonly claims: Claims;
  readonly keys: KeyEncoder;
  readonly ttlMs: number;
}

/** A delivery in flight in this process, whose duplicates wait for it. */
interface InFlight {
  readonly claim: Claim;
  readonly indexByKey: ReadonlyMap<string, number>;
  /** Resolves when its keys are settled, with 1 for each message that failed. */
  readonly settled: Promise<Uint8Array | undefined>;
  readonly settle: (failed: Uint8Array | undefined) => void;
}

interface Duplicate {
  readonly at: number;
  readonly key: string;
  /** Undefined if another process holds the key. */
  readonly inFlight: InFlight | undefined;
}

/**
 * Passes on messages whose key is new in a shared store. A key is reserved from receipt to commit, with a five-second
 * lease that the process renews.
 *
 * `deliveries` holds the claim of each uncommitted delivery, and the renewal timer runs while it is not empty. After a store
 * error, the current batch is nacked and the next read fails, so that the route reconnects. No commit that stores keys reaches
 * the source after closing has begun.
 */
export class SharedDeduplicator implements Stage {
  readonly uninterruptible = true;
  private readonly options: SharedOptions;
  private readonly context: DeduplicationContext;
  private readonly deliveries = new Set<InFlight>();
  private readonly closing = new AbortScope();
  private cancelRenewal: (() => void) | undefined;
  /** The last store error. */
  private lastError: unknown;
  /** Why the last renewal failed, if it did. */
  private renewalError: unknown;

  constructor(options: SharedOptions, context: DeduplicationContext) {
    this.options = options;
    this.context = context;
  }

  beforeRead({ max }: StageCall): number {
    if (this.lastError === undefined) return max;
    rethrowFormatError(this.lastError);
    throw storeUnavailable(this.lastError);
  }

  status(inner: EndpointStatus): EndpointStatus {
    if (this.renewalError === undefined) return inner;
    return { ...inner, healthy: false, error: describeError(storeUnavailable(this.renewalError)) };
  }

  async process(batch: MessageBatch): Promise<StageResult> {
    try {
      return await this.classify(batch);
    } catch (error) {
      return await this.nackAll(batch, error);
    }
  }

  /** Releases the keys in flight. Best effort, because unreleased keys expire after five seconds. */
  async beforeClose(): Promise<void> {
    this.closing.abort();
    this.cancelRenewal?.();
    const releases = Array.from(this.deliveries, async (inFlight) => {
      await this.options.claims.settle(inFlight.claim, allFailed(inFlight), 0).catch(() => {});
      this.finish(inFlight, allFailed(inFlight));
    });
    await bestEffort(this.context.clock, RELEASE_TIMEOUT_MS, () => Promise.all(releases));
    for (const inFlight of this.deliveries) this.finish(inFlight, allFailed(inFlight));
  }

  close(): Promise<void> {
    return this.options.claims.close();
  }

  /** Nacks the whole delivery in commit order, then makes the route reconnect. */
  private async nackAll(batch: MessageBatch, error: unknown): Promise<StageResult> {
    this.lastError = error;
    await settleNacked(batch, storeUnavailable(error), this.context);
    // Not a failure of the messages, which a source might count toward a delivery limit.
    const dispositions = new Array<Disposition>(batch.length).fill(nack(storeUnavailable(error)));
    return { batch: EMPTY_BATCH, origins: new Uint32Array(0), counted: true, onCommit: () => dispositions };
  }

  private async classify(batch: MessageBatch): Promise<StageResult> {
    const { claims, keys } = this.options;
    const encodedKeys = keys.encode(batch);
    if (keys.keyless > 0) warnMissingKeys(keys.keyless, batch.length, this.context);
    const firstIndex = new Map<string, number>();
    // Snapshot the deliveries in flight, because they can settle during the store request.
    const before = new Map<string, InFlight>();
    for (const [at, key] of encodedKeys.entries()) {
      if (firstIndex.has(key) || before.has(key)) continue;
      const reservation = this.findInFlight(key);
      if (reservation) before.set(key, reservation);
      else firstIndex.set(key, at);
    }
    const { claim, others } = await claims.reserve([...firstIndex.keys()]);
    const inFlight = this.begin(claim);
    const kept: number[] = [];
    const waiting: Duplicate[] = [];
    for (const [at, key] of encodedKeys.entries()) {
      const isFirst = firstIndex.get(key) === at;
      if (isFirst && inFlight.indexByKey.has(key)) kept.push(at);
      else if (!others.has(key)) waiting.push({ at, key, inFlight: before.get(key) ?? inFlight });
      // Also wait for a key that was just released: its message will be redelivered.
      else if (others.get(key) !== "seen") waiting.push({ at, key, inFlight: undefined });
    }
    this.context.accounting.settle("deduplicated", batch.length - kept.length - waiting.length);
    const origins = kept.length < batch.length ? Uint32Array.from(kept) : undefined;
    return {
      batch: origins ? batch.select(origins) : batch,
      origins,
      counted: true,
      onCommitPart: async (given) => {
        await this.storeEarly(claim, (index) => isProcessed(given[kept[index]!]));
        const finished = given.slice();
        for (const duplicate of waiting) if (!isStoredEarly(duplicate)) finished[duplicate.at] = undefined;
        return finished;
      },
      onCommit: async (given) => {
        await this.storeKeys(inFlight, failedOf(given && kept.map((at) => given[at]!)));
        if (waiting.length === 0) return given;
        const dispositions = given?.slice() ?? new Array<Disposition>(batch.length).fill(ACK);
        await this.resolveDuplicates(waiting, dispositions, batch);
        return dispositions;
      },
    };
  }

  private async storeEarly(claim: Claim, isFinished: (index: number) => boolean): Promise<void> {
    if (this.closing.signal.aborted) throw closedError();
    try {
      await this.options.claims.acceptEarly(claim, isFinished, this.context.clock.now() + this.options.ttlMs);
    } catch (error) {
      throw storeUnavailable(error);
    }
    if (this.closing.signal.aborted) throw closedError();
  }

  /** `failed` is in the order of the kept messages, like the claim's keys. */
  private async storeKeys(inFlight: InFlight, failed: Uint8Array | undefined): Promise<void> {
    if (this.closing.signal.aborted) throw closedError();
    const expiresAt = this.context.clock.now() + this.options.ttlMs;
    try {
      const takenOver =
        inFlight.claim.keys.length > 0 ? await this.options.claims.settle(inFlight.claim, failed, expiresAt) : 0;
      if (takenOver > 0) this.warnTakenOver(takenOver);
      this.finish(inFlight, failed);
    } catch (error) {
      this.finish(inFlight, allFailed(inFlight));
      throw storeUnavailable(error);
    }
    if (this.closing.signal.aborted) throw closedError();
  }

  private begin(claim: Claim): InFlight {
    let settle!: (failed: Uint8Array | undefined) => void;
    const settled = new Promise<Uint8Array | undefined>((resolve) => {
      settle = resolve;
    });
    const inFlight = { claim, indexByKey: new Map(claim.keys.map((key, i) => [key, i])), settled, settle };
    this.deliveries.add(inFlight);
    this.scheduleRenewal();
    return inFlight;
  }

  private finish(inFlight: InFlight, failed: Uint8Array | undefined): void {
    this.deliveries.delete(inFlight);
    inFlight.settle(failed);
  }

  private findInFlight(key: string): InFlight | undefined {
    for (const inFlight of this.deliveries) if (inFlight.indexByKey.has(key)) return inFlight;
    return undefined;
  }

  /** Waits for the first messages, and nacks the duplicates of those that failed. */
  private async resolveDuplicates(
    waiting: readonly Duplicate[],
    dispositions: Disposition[],
    batch: MessageBatch,
  ): Promise<void> {
    const remoteKeys = new Set(waiting.filter(({ inFlight }) => !inFlight).map(({ key }) => key));
    const seen = remoteKeys.size > 0 ? await this.waitForOtherProcesses(remoteKeys) : remoteKeys;
    const nacked: number[] = [];
    for (const { at, key, inFlight } of waiting) {
      const accepted = inFlight ? (await inFlight.settled)?.[inFlight.indexByKey.get(key)!] !== 1 : seen.has(key);
      if (accepted) continue;
      dispositions[at] = nack(errors.FIRST_FAILED({}));
      nacked.push(at);
    }
    if (this.closing.signal.aborted) throw closedError();
    await settleDuplicates(waiting.length - nacked.length, nacked, batch, this.context);
  }

  /** Returns the keys that another process has completed. */
  private async waitForOtherProcesses(keys: ReadonlySet<string>): Promise<Set<string>> {
    const { clock } = this.context;
    const end = clock.monotonic() + MAX_WAIT_MS;
    const seen = new Set<string>();
    let open = [...keys];
    while (open.length > 0 && clock.monotonic() < end) {
      const states = await this.options.claims.getStates(open);
      for (const key of open) if (states.get(key) === "seen") seen.add(key);
      open = open.filter((key) => states.get(key) === "claimed");
      if (open.length > 0 && !(await sleep(clock, POLL_MS, this.closing.signal))) break;
    }
    return seen;
  }

  /** Renews the reservations while deliveries are in flight. */
  private scheduleRenewal(): void {
    this.cancelRenewal ??= this.context.clock.timer(RENEW_MS, () => {
      this.cancelRenewal = undefined;
      for (const inFlight of this.deliveries) this.renew(inFlight);
      if (this.deliveries.size > 0) this.scheduleRenewal();
      else this.renewalError = undefined;
    });
  }

  private renew({ claim }: InFlight): void {
    if (claim.keys.length === 0 || claim.until - this.context.clock.now() > CLAIM_MS - RENEW_MS / 2) return;
    this.options.claims.renew(claim).then(
      (takenOver) => {
        this.renewalError = undefined;
        if (takenOver > 0) this.warnTakenOver(takenOver);
      },
      (error: unknown) => {
        if (this.deliveries.size > 0) this.renewalError = error;
        this.context.log.warn("failed to renew deduplication key leases", { error });
      },
    );
  }

  private warnTakenOver(count: number): void {
    const { log } = this.context;
    log.warn(
      `${count} key(s) were not renewed for ${CLAIM_MS / 1000} s and were taken over: their messages may be delivered twice`,
    );
  }
}

function isStoredEarly({ key, inFlight }: Duplicate): boolean {
  return inFlight?.claim.early.has(inFlight.indexByKey.get(key)!) ?? false;
}

function allFailed({ claim }: InFlight): Uint8Array {
  return Uint8Array.from(claim.keys, (_, index) => Number(!claim.early.has(index)));
}
