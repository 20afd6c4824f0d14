import { ACK, type Consumer, type Delivery, type Disposition, type EndpointStatus, nack, sleep } from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";
import type { DeduplicationContext } from "../consumer.ts";
import { closedError, errors, storeUnavailable } from "../errors.ts";
import { CLAIM_MS, type Claim, type Claims } from "./claims.ts";
import type { KeyEncoder } from "./key-encoder.ts";

const RENEW_MS = 1500;
const POLL_MS = 100;
/** The timeout for releasing keys on close. */
const RELEASE_TIMEOUT_MS = 500;
/** How long a duplicate waits for the first message's result before it is nacked. */
const MAX_WAIT_MS = 5 * 60_000;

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
 */
export class SharedDeduplicator implements Consumer {
  readonly status?: () => EndpointStatus;
  private readonly inner: Consumer;
  private readonly options: SharedOptions;
  private readonly context: DeduplicationContext;
  private readonly deliveries = new Set<InFlight>();
  private readonly closing = new AbortController();
  private cancelRenewal: (() => void) | undefined;
  private closed: Promise<void> | undefined;
  /** The last store error. */
  private lastError: unknown;

  constructor(inner: Consumer, options: SharedOptions, context: DeduplicationContext) {
    this.inner = inner;
    this.options = options;
    this.context = context;
    if (inner.status) this.status = () => inner.status!();
  }

  async receive(max: number, signal: AbortSignal): Promise<Delivery> {
    if (this.lastError !== undefined) throw storeUnavailable(this.lastError);
    const delivery = await this.inner.receive(max, signal);
    if (delivery.batch.length === 0) return delivery;
    try {
      return await this.classify(delivery);
    } catch (error) {
      return this.nackAll(delivery, error);
    }
  }

  close(): Promise<void> {
    this.closed ??= this.end();
    return this.closed;
  }

  private async end(): Promise<void> {
    this.closing.abort();
    this.cancelRenewal?.();
    await this.releaseAll([...this.deliveries]);
    try {
      await this.inner.close();
    } finally {
      await this.options.claims.close();
    }
  }

  /** Best effort, because unreleased keys expire after five seconds. */
  private async releaseAll(deliveries: readonly InFlight[]): Promise<void> {
    const freed = new AbortController();
    const all = deliveries.map(async (inFlight) => {
      const failed = new Uint8Array(inFlight.claim.keys.length).fill(1);
      await this.options.claims.settle(inFlight.claim, failed, 0).catch(() => {});
      this.finish(inFlight, failed);
    });
    await Promise.race([Promise.all(all), sleep(this.context.clock, RELEASE_TIMEOUT_MS, freed.signal)]);
    freed.abort();
    for (const inFlight of this.deliveries) this.finish(inFlight, new Uint8Array(inFlight.claim.keys.length).fill(1));
  }

  /** Nacks the whole delivery in commit order, then makes the route reconnect. */
  private nackAll(delivery: Delivery, error: unknown): Delivery {
    this.lastError = error;
    const { length } = delivery.batch;
    this.count("nacked", length);
    // Not a failure of the messages, which a source might count toward a delivery limit.
    const dispositions = new Array<Disposition>(length).fill(nack(storeUnavailable(error)));
    return {
      batch: delivery.batch.select(new Uint32Array(0)),
      commit: () => delivery.commit(dispositions),
    };
  }

  private async classify(delivery: Delivery): Promise<Delivery> {
    const { batch } = delivery;
    const { claims, keys } = this.options;
    const encodedKeys = keys.encode(batch);
    if (keys.keyless > 0) this.warnMissingKeys(keys.keyless, batch.length);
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
    this.count("deduplicated", batch.length - kept.length - waiting.length);
    const commit = (keptDispositions?: readonly Disposition[]): Promise<void> =>
      this.commit(delivery, inFlight, kept, waiting, keptDispositions);
    const unsafeRecycle = (): void => delivery.unsafeRecycle?.();
    if (kept.length === batch.length) return { batch, commit, unsafeRecycle };
    const selected = batch.select(Uint32Array.from(kept));
    return { batch: selected, commit, unsafeRecycle };
  }

  private async commit(
    delivery: Delivery,
    inFlight: InFlight,
    kept: readonly number[],
    waiting: readonly Duplicate[],
    keptDispositions: readonly Disposition[] | undefined,
  ): Promise<void> {
    if (this.closing.signal.aborted) throw closedError();
    const failed = keptDispositions?.some(isNack)
      ? Uint8Array.from(keptDispositions, (item) => (isNack(item) ? 1 : 0))
      : undefined;
    // The claim's keys are in the order of the kept messages.
    const expiresAt = this.context.clock.now() + this.options.ttlMs;
    try {
      const takenOver =
        inFlight.claim.keys.length > 0 ? await this.options.claims.settle(inFlight.claim, failed, expiresAt) : 0;
      if (takenOver > 0) this.warnTakenOver(takenOver);
      this.finish(inFlight, failed);
    } catch (error) {
      this.finish(inFlight, new Uint8Array(inFlight.claim.keys.length).fill(1));
      throw storeUnavailable(error);
    }
    if (this.closing.signal.aborted) throw closedError();
    if (kept.length === delivery.batch.length) return await delivery.commit(keptDispositions);
    const dispositions = new Array<Disposition>(delivery.batch.length).fill(ACK);
    for (let i = 0; keptDispositions && i < kept.length; i++) dispositions[kept[i]!] = keptDispositions[i]!;
    if (waiting.length > 0) await this.resolveDuplicates(waiting, dispositions);
    if (this.closing.signal.aborted) throw closedError();
    await delivery.commit(dispositions.every((item) => item === ACK) ? undefined : dispositions);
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
  private async resolveDuplicates(waiting: readonly Duplicate[], dispositions: Disposition[]): Promise<void> {
    const remoteKeys = new Set(waiting.filter(({ inFlight }) => !inFlight).map(({ key }) => key));
    const seen = remoteKeys.size > 0 ? await this.waitForOtherProcesses(remoteKeys) : remoteKeys;
    let deduplicated = 0;
    for (const { at, key, inFlight } of waiting) {
      const accepted = inFlight ? (await inFlight.settled)?.[inFlight.indexByKey.get(key)!] !== 1 : seen.has(key);
      if (accepted) deduplicated++;
      else dispositions[at] = nack(errors.FIRST_FAILED({}));
    }
    if (this.closing.signal.aborted) return;
    this.count("deduplicated", deduplicated);
    this.count("nacked", waiting.length - deduplicated);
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
    });
  }

  private renew({ claim }: InFlight): void {
    if (claim.keys.length === 0 || claim.until - this.context.clock.now() > CLAIM_MS - RENEW_MS / 2) return;
    this.options.claims.renew(claim).then(
      (takenOver) => takenOver > 0 && this.warnTakenOver(takenOver),
      (error: unknown) => this.context.log.warn("failed to renew deduplication key leases", { error }),
    );
  }

  private count(outcome: "deduplicated" | "nacked", messages: number): void {
    if (messages === 0) return;
    const { accounting, below, log, route } = this.context;
    if (outcome === "deduplicated") {
      accounting.settle(outcome, messages);
      return;
    }
    const redelivers = below.redelivery !== "none";
    accounting.settle(redelivers ? "nacked" : "dropped", messages);
    if (!redelivers) log.warn(`${messages} message(s) are lost: the source does not redeliver`, { route });
  }

  private warnTakenOver(count: number): void {
    const { log, route } = this.context;
    log.warn(
      `${count} key(s) were not renewed for ${CLAIM_MS / 1000} s and were taken over: their messages may be delivered twice`,
      { route },
    );
  }

  /** Warns once per route, then logs at debug level. */
  private warnMissingKeys(count: number, total: number): void {
    const { log, route, session } = this.context;
    const text = `${count} of ${total} messages lack a value of the deduplication key, so their message id is used`;
    if (session.get("keyless")) log.debug(text, { route });
    else log.warn(text, { route });
    session.set("keyless", true);
  }
}

function isNack({ type }: Disposition): boolean {
  return type === "nack";
}
