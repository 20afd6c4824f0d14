import { ACK, type Disposition, nack, type OnError, reject } from "../../contract/disposition.ts";
import type { FailurePolicy, Requests, Verdict } from "../../contract/failures.ts";
import type { Logger } from "../../contract/log.ts";
import { classify } from "../../errors/classify.ts";
import { codeOf, describeError } from "../../errors/mqb-error.ts";
import type { MessageBatch } from "../../message/batch.ts";
import { getOrCreate } from "../../util/get-or-create.ts";
import { type Advice, type FailureKind, nameMessages, stopError } from "../failure/advice.ts";
import { decide, type Failure, failureOf } from "../failure/decide.ts";

const SETTLEMENTS = [
  "delivered",
  "replied",
  "filtered",
  "deduplicated",
  "deadLettered",
  "rejected",
  "dropped",
  "nacked",
  "postponed",
] as const;

const MESSAGE_OVERHEAD_BYTES = 256;

/** The final state of a received message. A `postponed` one is in the store of `retry`, and is received again from there. */
export type Settlement = (typeof SETTLEMENTS)[number];

/** The counter for each successful outcome. */
export const SETTLEMENT_OF = {
  accepted: "delivered",
  replied: "replied",
  filtered: "filtered",
  deduplicated: "deduplicated",
  dead_lettered: "deadLettered",
} as const;

type Counts = Record<Settlement | "received" | "inFlight", number>;

/** `postponed` is absent while it is 0. */
export type AccountingSnapshot = Readonly<Omit<Counts, "postponed"> & { postponed?: number }>;

/** Batch counters taken at the transport, below the input middlewares. Written by the runtime. */
export interface SourceActivity {
  /** Non-empty batches received. */
  reads: number;
  /** Non-empty batches committed without a nack. */
  acks: number;
  /** Messages committed without a nack, except through `unsafeDetach`. */
  ackedMessages: number;
  /** Commits that invalidate an earlier end of input: nacks, and acks that may reopen a prefetch window. */
  rereads: number;
  /** The sum of `retainedBytes` over the received batches. */
  bytes: number;
  /** The `sourceTimeMs` of the first batch since the route's previous delivery. */
  timeMs?: number | undefined;
  /** Called with `true` when a non-empty batch enters the input middlewares, and with `false` when they request the next one. */
  onInMiddlewares?: (isInside: boolean) => void;
}

/** The approximate memory that a source needs for a batch until its commit. */
export function retainedBytes(batch: Pick<MessageBatch, "byteLength" | "length">): number {
  return batch.byteLength + batch.length * MESSAGE_OVERHEAD_BYTES;
}

/** The options of {@link Accounting.reject}. */
export interface RejectOptions extends Omit<DropOptions, "tolerated" | "saved" | "isLost" | "failure"> {
  /** The component's own `on_error`. Default: the route's policy. */
  readonly onError?: OnError | undefined;
  /** The result of `Accounting.decide` or `FailingMessage.failed`, if the caller has one. Not `retry` or `dead_letter`. */
  readonly verdict?: Verdict | undefined;
}

/** The parts of an `Accounting` that default to those of its parent. */
interface AccountingParts {
  readonly drops?: Drops | undefined;
  readonly advice?: Advice | undefined;
  readonly policy?: FailurePolicy;
  readonly requests?: Requests | undefined;
  /** Not inherited. */
  readonly source?: SourceActivity;
}

/** Outside a route, failed messages are dropped unless the component's `on_error` is `fail`. */
const STANDALONE_POLICY: FailurePolicy = {
  afterNack: "redelivered",
  losesAtStop: false,
  retries: false,
  maxAttempts: 1,
  hasDeadLetter: false,
  hasLetterFile: false,
  limitsDeliveries: false,
  afterLastAttempt: "nack",
  onInvalid: "drop",
  givesUp: false,
};

/**
 * The message counters of a route, or of one of its connections.
 *
 * open → closing → closed. Once it is closed, updates are ignored.
 *
 * Invariant: `received` equals `inFlight` plus the sum of all settlements. `inFlight` is counted rather than derived, so that a
 * lost message is detectable.
 */
export class Accounting {
  private readonly counts = Object.fromEntries(
    ["received", ...SETTLEMENTS, "inFlight"].map((name) => [name, 0]),
  ) as Counts;
  private readonly parent: Accounting | undefined;
  /** Records failure causes. `undefined` for an endpoint opened outside a route. */
  readonly drops: Drops | undefined;
  /** `undefined` outside a route. */
  readonly advice: Advice | undefined;
  private ownPolicy: FailurePolicy | undefined;
  /** Set if a failure on the route can lead to an error reply. */
  readonly requests: Requests | undefined;
  /** How many of the `rejected` messages are requests that got an error reply. */
  failedRequests = 0;
  private closed = false;
  private closing = false;
  readonly source: SourceActivity;

  /** Counts are also added to `parent`. */
  constructor(parent?: Accounting, { drops, advice, policy, requests, source }: AccountingParts = {}) {
    this.parent = parent;
    this.drops = drops ?? parent?.drops;
    this.advice = advice ?? parent?.advice;
    this.ownPolicy = policy;
    this.requests = requests ?? parent?.requests;
    this.source = source ?? { reads: 0, acks: 0, ackedMessages: 0, rereads: 0, bytes: 0 };
  }

  get policy(): FailurePolicy {
    return this.ownPolicy ?? this.parent?.policy ?? STANDALONE_POLICY;
  }

  /** Called if the source turns out to limit deliveries. See `FailurePolicy.limitsDeliveries`. */
  limitDeliveries(): void {
    if (this.parent) this.parent.limitDeliveries();
    else this.ownPolicy = { ...this.policy, limitsDeliveries: true };
  }

  /** Counts messages read from the source or created by splitting a message. */
  receive(count: number): void {
    if (this.closed) return;
    this.counts.received += count;
    this.counts.inFlight += count;
    this.parent?.receive(count);
  }

  /** Settles messages in flight. The component that decides a message's result calls it exactly once. */
  settle(settlement: Settlement, count: number): void {
    if (this.closed) return;
    this.counts[settlement] += count;
    this.counts.inFlight -= count;
    this.parent?.settle(settlement, count);
  }

  /**
   * Decides about a message that an input or input middleware cannot process and does not retry.
   * @param hasDeadLetter Whether the caller can write it to the route's `dead_letter`.
   */
  decide(id: string, error: unknown, onError?: OnError, hasDeadLetter = false): Verdict {
    const hasRequester = this.requests?.isFinal(id, error) === true;
    const failure = failureOf(error, "input", { onError, hasRequester });
    return decide({ ...this.policy, hasDeadLetter }, hasRequester ? failure : { ...failure, class: "invalid" });
  }

  /**
   * Whether an invalid message that does not become a dead letter fails the route. A request may get an error reply instead.
   * @param onError The component's own `on_error`.
   */
  stopsAtInvalid(onError?: OnError): boolean {
    const failure: Failure = { class: "invalid", step: "output", onError };
    return decide({ ...this.policy, hasDeadLetter: false }, failure).route === "fail";
  }

  /**
   * Applies the failure policy to invalid messages that an input or input middleware removes, and settles them. Unlike
   * `filtered`, this is a failure: it appears in the route's status and can make a drain exit with 1. A request whose
   * failure is final gets an error reply instead, whatever the policy.
   * @param id The id of the first of the messages.
   * @returns The disposition with which the caller must commit them.
   * @throws `MQB_CORE_MESSAGE_FAILED` (permanent) if the route must stop. Let it reject `receive`, and commit nothing.
   */
  reject(count: number, id: string, error: unknown, options: RejectOptions = {}): Disposition {
    const { onError, verdict = this.decide(id, error, onError), ...dropOptions } = options;
    if (verdict.sendsErrorReply) return this.failRequest(count, id, error, verdict);
    if (verdict.message === "postpone") {
      this.settle("postponed", count);
      return ACK;
    }

    const failure = { class: options.verdict ? classify(error) : "invalid", step: "input", onError } as const;
    const record = options.location ?? `message ${id}`;
    if (verdict.route === "fail") throw stopError(record, error, failure, this.advice);

    const drops = !this.closed && count > 0 ? this.drops : undefined;
    if (verdict.message === "nack" || verdict.message === "return") {
      if (error !== undefined) drops?.logNack(count, record, error);
      this.settle("nacked", count);
      return nack(error);
    }

    const { isTolerated: tolerated = false, message } = verdict;
    drops?.add(id, error, count, { ...dropOptions, tolerated, isLost: message === "drop", failure });
    this.settle("rejected", count);
    return reject(error);
  }

  /** Settles a request whose verdict has `sendsErrorReply`. */
  failRequest(count: number, id: string, error: unknown, verdict: Verdict): Disposition {
    if (!this.closed && count > 0) {
      this.requests?.report(id, error);
      this.drops?.add(id, error, count, { log: false, tolerated: verdict.isTolerated === true });
      this.countFailedRequests(count);
    }
    this.settle("rejected", count);
    return { type: "reject", error, failedRequest: verdict.message === "reject" ? "reject" : "nack" };
  }

  private countFailedRequests(count: number): void {
    this.failedRequests += count;
    this.parent?.countFailedRequests(count);
  }

  /**
   * Counts messages that a closing source had buffered, and that the route has never seen. A source can outlive its connection,
   * so they are counted for the route directly.
   */
  settleBuffered(settlement: "dropped" | "deadLettered", count: number): void {
    if (this.parent) this.parent.settleBuffered(settlement, count);
    else {
      this.receive(count);
      this.settle(settlement, count);
    }
  }

  /** Called by the route when it starts to stop or reconnect. */
  beginClosing(): void {
    this.closing = true;
  }

  /** Logs and counts permanently failed messages. `id` identifies the first one. */
  drop(count: number, id: string, error: unknown): void {
    if (!this.closed) this.drops?.add(id, error, count);
    this.settle("dropped", count);
  }

  /**
   * The route is stopping or reconnecting. Nacks may be for unattempted messages and must not count toward a delivery
   * limit.
   */
  get isClosing(): boolean {
    return this.closing || this.parent?.isClosing === true;
  }

  /**
   * Settles the messages in flight as nacked, or as dropped if the source cannot redeliver. Later updates are ignored.
   */
  close(redelivers: boolean): void {
    this.settle(redelivers ? "nacked" : "dropped", this.counts.inFlight);
    this.closed = true;
  }

  get(name: keyof Counts): number {
    return this.counts[name];
  }

  snapshot(): AccountingSnapshot {
    const { postponed, ...others } = this.counts;
    return postponed > 0 ? { ...others, postponed } : others;
  }

  /** 0 when every received message is accounted for. */
  imbalance(): number {
    return this.counts.received - this.counts.inFlight - SETTLEMENTS.reduce((sum, name) => sum + this.counts[name], 0);
  }
}

/**
 * Accounting for a nested source. The outer source counts only the messages that it emits, so those removed by inner
 * middlewares are counted as received when they are settled.
 */
export class NestedAccounting extends Accounting {
  constructor(parent: Accounting) {
    super(parent, { source: parent.source });
  }

  override receive(): void {}

  override settle(settlement: Settlement, count: number): void {
    super.receive(count);
    super.settle(settlement, count);
  }
}

/**
 * Accounting for a source that an output reads. The route never receives its messages, so only `reads` is shared: it lets
 * the output tell an idle source from one whose messages were filtered.
 */
export function sideInputAccounting({ source }: Accounting): Accounting {
  const shared: SourceActivity = {
    acks: 0,
    ackedMessages: 0,
    rereads: 0,
    bytes: 0,
    get reads() {
      return source.reads;
    },
    set reads(value) {
      source.reads = value;
    },
  };
  return new Accounting(undefined, { source: shared });
}

/** The number of messages with one error code that were dropped, rejected, or saved instead of that. */
export interface DropCount {
  readonly code: string;
  readonly count: number;
  /** The error message of the first occurrence. */
  readonly cause: string;
  /** These messages are in the route's letter file, and count as `deadLettered`. They still fail a drain. */
  readonly saved?: true;
  /** The configuration asks to drop these messages (`on_error: drop`), so they do not fail a drain. */
  readonly tolerated?: true;
}

export interface DropOptions {
  /** Set to `false` if the caller logs the failure itself. */
  readonly log?: boolean;
  /** Set if the user explicitly configured the drop. See {@link DropCount.tolerated}. */
  readonly tolerated?: boolean;
  /** See {@link DropCount.saved}. */
  readonly saved?: boolean;
  /** The message is not invalid, but its source cannot take it back. */
  readonly isLost?: boolean;
  /** Set if the route's failure handling could have kept the message. It selects the remedy. */
  readonly failure?: FailureKind;
  /** The origin of the first message, from `MessageBatch.locate`. */
  readonly location?: string | undefined;
}

interface DropEntry {
  readonly code: string;
  readonly cause: string;
  readonly saved: boolean;
  count: number;
  /** How often it was logged. */
  times: number;
  tolerated: boolean;
}

const UNKNOWN = "MQB_UNKNOWN";
const LOGGED_PER_CODE = 10;

/** Counts and logs failed messages. Logging is capped per error code, so that one cause cannot hide the others. */
export class Drops {
  lastCause: string | undefined;
  lastError: unknown;
  /** The remedy for the first drop that the configuration does not ask for. */
  hint: string | undefined;
  /** The number of messages that were saved in the letter file. */
  saved = 0;
  private readonly entries = new Map<string, DropEntry>();
  private readonly nacks = new Map<string, { times: number }>();
  private readonly log: Logger;
  private readonly advice: Advice | undefined;

  constructor(log: Logger, advice?: Advice) {
    this.log = log;
    this.advice = advice;
  }

  /** Records permanently failed messages. `id` identifies the first one. */
  add(id: string, error: unknown, count = 1, options: DropOptions = {}): void {
    const { log = true, tolerated = false, saved = false, isLost = false, location, failure } = options;
    const reason = describeError(error);
    const cause = location === undefined ? reason : `${location}: ${reason}`;
    const code = codeOf(error) ?? UNKNOWN;
    const create = (): DropEntry => ({ code, cause, saved, count: 0, times: 0, tolerated });
    const entry = getOrCreate(this.entries, `${code} ${saved}`, create);
    entry.count += count;
    if (saved) this.saved += count;
    entry.tolerated &&= tolerated;
    this.lastCause = cause;
    this.lastError = error;
    if (!log || entry.times >= LOGGED_PER_CODE) return;
    entry.times += 1;

    const hint = failure && !tolerated ? this.advice?.remedy(error, failure) : this.advice?.hintOf(error);
    if (!tolerated) this.hint ??= hint;
    // A copy ends with an error that has this hint.
    const showsHint = tolerated || this.advice?.form !== "copy";

    const subject = nameMessages(location ?? `message ${id}`, count);
    const text = `dropped ${subject}${isLost ? ", which the source cannot redeliver" : ""}: ${reason}`;
    this.write("error", text, error, entry.times, showsHint ? hint : undefined);
  }

  /** Logs the nacked messages of one batch. `record` names the first one. */
  logNack(count: number, record: string, error: unknown): void {
    const entry = getOrCreate(this.nacks, codeOf(error) ?? UNKNOWN, () => ({ times: 0 }));
    entry.times += 1;
    const text = `returned ${nameMessages(record, count)} to the ${this.advice?.returnsTo ?? "source"}: ${describeError(error)}`;
    this.write("warn", text, error, entry.times, this.advice?.hintOf(error));
  }

  list(): DropCount[] {
    return Array.from(this.entries.values(), ({ code, count, cause, saved, tolerated }) => ({
      code,
      count,
      cause,
      ...(saved && { saved }),
      ...(tolerated && { tolerated }),
    }));
  }

  private write(level: "warn" | "error", text: string, error: unknown, times: number, hint: string | undefined): void {
    if (times > LOGGED_PER_CODE) return;
    const last = times === LOGGED_PER_CODE ? " (further occurrences are not logged)" : "";
    const fields = { code: codeOf(error) ?? UNKNOWN, error };
    this.log[level](text + last, times === 1 && hint !== undefined ? { hint, ...fields } : fields);
  }
}
