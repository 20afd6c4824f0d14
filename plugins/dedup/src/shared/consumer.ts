import {
  ACK,
  type Consumer,
  type Delivery,
  type Disposition,
  type EndpointStatus,
  nack,
  sleep,
} from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";
import type { DeduplicationContext } from "../consumer.ts";
import { errors } from "../errors.ts";
import { CLAIM_MS, type Claim, type Claims } from "./claims.ts";
import type { KeyTexts } from "./key-texts.ts";

const RENEW_MS = 1500;
const POLL_MS = 100;
/** The timeout for releasing keys on close. */
const FREE_MS = 500;
/** How long a duplicate waits for the first message's result before it is nacked. */
const MAX_WAIT_MS = 5 * 60_000;

interface SharedOptions {
  readonly claims: Claims;
  readonly keys: KeyTexts;
  readonly ttlMs: number;
}

/** A delivery in flight in this process, whose duplicates wait for it. */
interface Flight {
  readonly claim: Claim;
  readonly places: ReadonlyMap<string, number>;
  /** Resolves when its keys are settled, with 1 for each message that failed. */
  readonly settled: Promise<Uint8Array | undefined>;
  readonly settle: (failed: Uint8Array | undefined) => void;
}

interface Waiting {
  readonly at: number;
  readonly key: string;
  /** Undefined if another process holds the key. */
  readonly flight: Flight | undefined;
}

/**
 * Passes on messages whose key is new in a shared store. A key is reserved from receipt to commit, with a five-second
 * lease that the process renews.
 */
export class SharedDeduplicator implements Consumer {
  readonly status?: () => EndpointStatus;
  private readonly inner: Consumer;
  private readonly o: SharedOptions;
  private readonly context: DeduplicationContext;
  private readonly flights = new Set<Flight>();
  private readonly closing = new AbortController();
  private cancelRenewal: (() => void) | undefined;
  private closed: Promise<void> | undefined;
  /** The last store error. */
  private lastError: unknown;

  constructor(inner: Consumer, options: SharedOptions, context: DeduplicationContext) {
    this.inner = inner;
    this.o = options;
    this.context = context;
    if (inner.status) this.status = () => inner.status!();
  }

  async receive(max: number, signal: AbortSignal): Promise<Delivery> {
    if (this.lastError !== undefined) throw errors.STORE_GONE({}, { cause: this.lastError });
    const delivery = await this.inner.receive(max, signal);
    if (delivery.batch.length === 0) return delivery;
    try {
      return await this.sifted(delivery);
    } catch (error) {
      return this.returned(delivery, error);
    }
  }

  close(): Promise<void> {
    this.closed ??= this.end();
    return this.closed;
  }

  private async end(): Promise<void> {
    this.closing.abort();
    this.cancelRenewal?.();
    await this.free([...this.flights]);
    try {
      await this.inner.close();
    } finally {
      await this.o.claims.close();
    }
  }

  /** Best effort, because unreleased keys expire after five seconds. */
  private async free(flights: readonly Flight[]): Promise<void> {
    const freed = new AbortController();
    const all = flights.map(async (flight) => {
      const failed = new Uint8Array(flight.claim.keys.length).fill(1);
      await this.o.claims.settle(flight.claim, failed, 0).catch(() => {});
      this.land(flight, failed);
    });
    await Promise.race([Promise.all(all), sleep(this.context.clock, FREE_MS, freed.signal)]);
    freed.abort();
    for (const flight of this.flights) this.land(flight, new Uint8Array(flight.claim.keys.length).fill(1));
  }

  /** Nacks the whole delivery in commit order, then makes the route reconnect. */
  private returned(delivery: Delivery, error: unknown): Delivery {
    this.lastError = error;
    const { length } = delivery.batch;
    this.count("nacked", length);
    // Not a failure of the messages, which a source might count toward a delivery limit.
    const dispositions = new Array<Disposition>(length).fill(nack(errors.STORE_GONE({}, { cause: error })));
    return {
      batch: delivery.batch.select(new Uint32Array(0)),
      commit: () => delivery.commit(dispositions),
    };
  }

  private async sifted(delivery: Delivery): Promise<Delivery> {
    const { batch } = delivery;
    const { claims, keys } = this.o;
    const texts = keys.of(batch);
    if (keys.keyless > 0) this.warnOfKeyless(keys.keyless, batch.length);
    const firsts = new Map<string, number>();
    // Snapshot the deliveries in flight, because they can settle during the store request.
    const before = new Map<string, Flight>();
    for (const [at, key] of texts.entries()) {
      if (firsts.has(key) || before.has(key)) continue;
      const holder = this.flightOf(key);
      if (holder) before.set(key, holder);
      else firsts.set(key, at);
    }
    const { claim, others } = await claims.take([...firsts.keys()]);
    const flight = this.begin(claim);
    const kept: number[] = [];
    const waiting: Waiting[] = [];
    for (const [at, key] of texts.entries()) {
      const isFirst = firsts.get(key) === at;
      if (isFirst && flight.places.has(key)) kept.push(at);
      else if (!others.has(key)) waiting.push({ at, key, flight: before.get(key) ?? flight });
      // Also wait for a key that was just released: its message will be redelivered.
      else if (others.get(key) !== "seen") waiting.push({ at, key, flight: undefined });
    }
    this.count("deduplicated", batch.length - kept.length - waiting.length);
    const commit = (own?: readonly Disposition[]): Promise<void> => this.commit(delivery, flight, kept, waiting, own);
    const unsafeRecycle = (): void => delivery.unsafeRecycle?.();
    if (kept.length === batch.length) return { batch, commit, unsafeRecycle };
    const rest = batch.select(Uint32Array.from(kept));
    return { batch: rest, commit, unsafeRecycle };
  }

  private async commit(
    delivery: Delivery,
    flight: Flight,
    kept: readonly number[],
    waiting: readonly Waiting[],
    own: readonly Disposition[] | undefined,
  ): Promise<void> {
    if (this.closing.signal.aborted) throw errors.CLOSED({});
    const failed = own?.some(isNack) ? Uint8Array.from(own, (one) => (isNack(one) ? 1 : 0)) : undefined;
    // The claim's keys are in the order of the kept messages.
    const expiresAt = this.context.clock.now() + this.o.ttlMs;
    try {
      const taken = flight.claim.keys.length > 0 ? await this.o.claims.settle(flight.claim, failed, expiresAt) : 0;
      if (taken > 0) this.warnOfTaken(taken);
      this.land(flight, failed);
    } catch (error) {
      this.land(flight, new Uint8Array(flight.claim.keys.length).fill(1));
      throw errors.STORE_GONE({}, { cause: error });
    }
    if (this.closing.signal.aborted) throw errors.CLOSED({});
    if (kept.length === delivery.batch.length) return await delivery.commit(own);
    const dispositions = new Array<Disposition>(delivery.batch.length).fill(ACK);
    for (let i = 0; own && i < kept.length; i++) dispositions[kept[i]!] = own[i]!;
    if (waiting.length > 0) await this.decide(waiting, dispositions);
    if (this.closing.signal.aborted) throw errors.CLOSED({});
    await delivery.commit(dispositions.every((one) => one === ACK) ? undefined : dispositions);
  }

  private begin(claim: Claim): Flight {
    let settle!: (failed: Uint8Array | undefined) => void;
    const settled = new Promise<Uint8Array | undefined>((resolve) => {
      settle = resolve;
    });
    const flight = { claim, places: new Map(claim.keys.map((key, i) => [key, i])), settled, settle };
    this.flights.add(flight);
    this.schedule();
    return flight;
  }

  private land(flight: Flight, failed: Uint8Array | undefined): void {
    this.flights.delete(flight);
    flight.settle(failed);
  }

  private flightOf(key: string): Flight | undefined {
    for (const flight of this.flights) if (flight.places.has(key)) return flight;
    return undefined;
  }

  /** Waits for the first messages, and nacks the duplicates of those that failed. */
  private async decide(waiting: readonly Waiting[], dispositions: Disposition[]): Promise<void> {
    const elsewhere = new Set(waiting.filter(({ flight }) => !flight).map(({ key }) => key));
    const seen = elsewhere.size > 0 ? await this.seenElsewhere(elsewhere) : elsewhere;
    let deduplicated = 0;
    for (const { at, key, flight } of waiting) {
      const accepted = flight ? (await flight.settled)?.[flight.places.get(key)!] !== 1 : seen.has(key);
      if (accepted) deduplicated++;
      else dispositions[at] = nack(errors.FIRST_FAILED({}));
    }
    if (this.closing.signal.aborted) return;
    this.count("deduplicated", deduplicated);
    this.count("nacked", waiting.length - deduplicated);
  }

  /** Returns the keys that another process has completed. */
  private async seenElsewhere(keys: ReadonlySet<string>): Promise<Set<string>> {
    const { clock } = this.context;
    const end = clock.monotonic() + MAX_WAIT_MS;
    const seen = new Set<string>();
    let open = [...keys];
    while (open.length > 0 && clock.monotonic() < end) {
      const known = await this.o.claims.look(open);
      for (const key of open) if (known.get(key) === "seen") seen.add(key);
      open = open.filter((key) => known.get(key) === "claimed");
      if (open.length > 0 && !(await sleep(clock, POLL_MS, this.closing.signal))) break;
    }
    return seen;
  }

  /** Renews the reservations while deliveries are in flight. */
  private schedule(): void {
    this.cancelRenewal ??= this.context.clock.timer(RENEW_MS, () => {
      this.cancelRenewal = undefined;
      for (const flight of this.flights) this.renew(flight);
      if (this.flights.size > 0) this.schedule();
    });
  }

  private renew({ claim }: Flight): void {
    if (claim.keys.length === 0 || claim.until - this.context.clock.now() > CLAIM_MS - RENEW_MS / 2) return;
    this.o.claims.renew(claim).then(
      (taken) => taken > 0 && this.warnOfTaken(taken),
      (error: unknown) => this.context.log.warn("failed to renew deduplication key leases", { error }),
    );
  }

  private count(what: "deduplicated" | "nacked", messages: number): void {
    if (messages === 0) return;
    const { accounting, below, log, route } = this.context;
    if (what === "deduplicated") {
      accounting.settle(what, messages);
      return;
    }
    const redelivers = below.redelivery !== "none";
    accounting.settle(redelivers ? "nacked" : "dropped", messages);
    if (!redelivers) log.warn(`${messages} message(s) are lost: the source does not redeliver`, { route });
  }

  private warnOfTaken(count: number): void {
    const { log, route } = this.context;
    log.warn(
      `${count} key(s) were not renewed for ${CLAIM_MS / 1000} s and were taken over: their messages may be delivered twice`,
      { route },
    );
  }

  /** Warns once per route, then logs at debug level. */
  private warnOfKeyless(count: number, of: number): void {
    const { log, route, session } = this.context;
    const text = `${count} of ${of} messages lack a value of the deduplication key, so their message id is used`;
    if (session.get("keyless")) log.debug(text, { route });
    else log.warn(text, { route });
    session.set("keyless", true);
  }
}

function isNack({ type }: Disposition): boolean {
  return type === "nack";
}
