import {
  ACCEPTED,
  ACK,
  type Disposition,
  FILTERED,
  NACK,
  nack,
  type Outcome,
  reject,
  reply,
} from "../contract/disposition.ts";
import { coreErrors } from "../errors/errors.ts";
import { codeOf, findMqbError, isExhausted, kindOf } from "../errors/mqb-error.ts";
import type { MessageBatch } from "../message/batch.ts";
import type { Accounting } from "./accounting.ts";
import { stopError } from "./failure-policy.ts";

/** The effect of a batch's outcomes on the source and the route. */
export interface BatchResult {
  /** `undefined` = everything acked. */
  readonly dispositions: readonly Disposition[] | undefined;
  /** Messages that the source will redeliver. Excludes those whose error a listener returns to the caller. */
  readonly nacked: number;
  /** Messages that reached the sink. */
  readonly delivered: number;
  /** Those of them without a reply. The caller settles them as `delivered`, once they are durable. */
  readonly accepted: number;
  /** The first error that messages are nacked for. */
  readonly error?: unknown;
  /** A send has failed, and may still be reading the batch if it timed out. */
  readonly hadFailures?: boolean;
  /** How many of the nacked messages have already waited for their backoff. */
  readonly delayedNacks?: number;
  /** Set when the route has to reconnect, stop or end because of it. */
  readonly fatal?: { readonly error: unknown; readonly kind: "connection" | "config" | "end" };
}

/** The outcome of a request that gets an error reply. */
interface FailedRequest extends Extract<Outcome, { type: "failed" }> {
  /** The output has lost its connection. */
  readonly reconnects: boolean;
}

export function failedRequest(error: unknown, reconnects: boolean): FailedRequest {
  return { type: "failed", error, reconnects };
}

export function isFailedRequest(outcome: Outcome): outcome is FailedRequest {
  return "reconnects" in outcome;
}

/** The counter for each successful outcome. */
export const SETTLEMENTS = {
  accepted: "delivered",
  replied: "replied",
  filtered: "filtered",
  deduplicated: "deduplicated",
  dead_lettered: "deadLettered",
} as const;

/**
 * Converts outcomes to dispositions and updates the accounting, except for `accepted`. Permanent failures follow the route's failure policy;
 * other failures are nacked, and count as dropped if the source cannot redeliver.
 */
export function classifyOutcomes(
  batch: MessageBatch,
  outcomes: readonly Outcome[],
  redelivers: boolean,
  accounting: Accounting,
): BatchResult {
  // Allocated lazily, because most batches are fully acked.
  let dispositions: Disposition[] | undefined;
  const counts = { delivered: 0, replied: 0, filtered: 0, deduplicated: 0, deadLettered: 0, dropped: 0, nacked: 0 };
  let fatal: BatchResult["fatal"];
  /** Set if the failure policy stops the route. It outranks `fatal`, which may be a consequence of the same failure. */
  let stop: BatchResult["fatal"];
  let first: { readonly index: number; readonly error: unknown } | undefined;

  function drop(index: number, error: unknown, tolerated: boolean): void {
    counts.dropped += 1;
    accounting.drops?.add(batch.id(index), error, 1, { location: batch.locate?.(index), tolerated });
  }

  function settleInvalid(index: number, error: unknown): Disposition {
    const onError = findMqbError(error, (link) => link.onError !== undefined)?.onError;
    const action = accounting.policy.actionFor(error);
    if (action === "drop" || action === "tolerate") {
      drop(index, error, action === "tolerate");
      return reject(error);
    }
    if (action === "return") return accounting.reject(1, batch.id(index), error, { onError: "fail" });
    if (!stop) {
      const record = batch.locate?.(index) ?? `message ${batch.id(index)}`;
      stop = { kind: "config", error: stopError(record, onError ? "component" : "output", error) };
    }
    counts.nacked += 1;
    first ??= { index, error };
    return nack(error);
  }

  function settleRequest(index: number, { error, reconnects }: FailedRequest): Disposition {
    if (reconnects) fatal ??= { error, kind: "connection" };
    return accounting.failRequest(1, batch.id(index), error, accounting.policy.actionFor(error));
  }

  function settleFailed(index: number, error: unknown): Disposition {
    const kind = kindOf(error, "retryable");
    if (kind === "permanent" && !isExhausted(error)) return settleInvalid(index, error);
    const isReturned = codeOf(error) === coreErrors.RETURNED.code;
    if (!isReturned && (kind === "connection" || kind === "config" || kind === "end")) fatal ??= { error, kind };
    // Without redelivery a nack loses the message, which is intended only if the sink has ended.
    if (!redelivers && kind !== "end") drop(index, error, false);
    else {
      counts.nacked += 1;
      if (!isReturned) first ??= { index, error };
    }
    return nack(error);
  }

  function settle(index: number, outcome: Outcome): Disposition {
    if (isFailedRequest(outcome)) return settleRequest(index, outcome);
    if (outcome.type === "failed") return settleFailed(index, outcome.error);
    if (outcome.type === "filtered" && outcome.error !== undefined)
      return accounting.reject(1, batch.id(index), outcome.error, { onError: "drop" });

    const settlement = SETTLEMENTS[outcome.type];
    if (!settlement) throw new TypeError(`an outcome of an unknown type: ${String(outcome.type)}`);
    counts[settlement] += 1;

    if (outcome.type === "dead_lettered")
      return accounting.requests?.deadLettered(batch.id(index), outcome.error) ?? ACK;
    return outcome.type === "replied" ? reply(outcome.message) : ACK;
  }

  for (let i = 0; i < batch.length; i++) {
    const outcome = outcomes[i]!;
    // Branch-free: after a filter, the two outcomes alternate unpredictably.
    const accepted = Number(outcome === ACCEPTED);
    const filtered = Number(outcome === FILTERED);
    counts.delivered += accepted;
    counts.filtered += filtered;
    if (accepted + filtered > 0) continue;
    const disposition = settle(i, outcome);
    if (disposition !== ACK) (dispositions ??= new Array<Disposition>(batch.length).fill(ACK))[i] = disposition;
  }
  fatal = stop ?? fatal;
  if (first && !fatal) accounting.drops?.logNack(counts.nacked, batch.id(first.index), first.error);
  const { delivered: accepted, ...others } = counts;
  for (const settlement of Object.keys(others) as (keyof typeof others)[])
    accounting.settle(settlement, others[settlement]);
  const delivered = accepted + counts.replied;
  return { dispositions, nacked: counts.nacked, delivered, accepted, error: first?.error, ...(fatal ? { fatal } : {}) };
}

/** Classifies the outcomes of a batch whose messages finish at different times. Each message is counted once. */
export class PartialResult {
  /** By index; `undefined` until the message is finished. */
  readonly dispositions: (Disposition | undefined)[];
  private readonly batch: MessageBatch;
  private readonly redelivers: boolean;
  private readonly accounting: Accounting;
  private delivered = 0;

  constructor(batch: MessageBatch, redelivers: boolean, accounting: Accounting) {
    this.batch = batch;
    this.redelivers = redelivers;
    this.accounting = accounting;
    this.dispositions = new Array<Disposition | undefined>(batch.length).fill(undefined);
  }

  /** The caller settles the `accepted` messages of each result. */
  add(indices: readonly number[], outcomes: readonly Outcome[]): BatchResult {
    const part = this.batch.select(Uint32Array.from(indices));
    const result = classifyOutcomes(part, outcomes, this.redelivers, this.accounting);
    for (const [at, index] of indices.entries()) this.dispositions[index] = result.dispositions?.[at] ?? ACK;
    this.delivered += result.delivered;
    return result;
  }

  /** @param outcomes Those of the whole batch. */
  complete(outcomes: readonly Outcome[]): BatchResult {
    const isRemaining = (_: unknown, index: number): boolean => this.dispositions[index] === undefined;
    const last = this.add([...outcomes.keys()].filter(isRemaining), outcomes.filter(isRemaining));
    const dispositions = this.dispositions.map((disposition) => disposition ?? NACK);
    const isAcked = dispositions.every((disposition) => disposition === ACK);
    return { ...last, delivered: this.delivered, dispositions: isAcked ? undefined : dispositions };
  }
}

/** Nacks the whole batch and makes the route reconnect. */
export function nackAll(batch: MessageBatch, error: unknown, accounting: Accounting): BatchResult {
  accounting.settle("nacked", batch.length);
  const dispositions = new Array<Disposition>(batch.length).fill(nack(error));
  return { dispositions, nacked: batch.length, delivered: 0, accepted: 0, error, fatal: { error, kind: "connection" } };
}

/**
 * Publishes until `allowed` messages are delivered and nacks the rest. A middleware that splits messages can return
 * more than the route's limit allows.
 */
export async function publishUpTo(
  allowed: number,
  batch: MessageBatch,
  accounting: Accounting,
  publish: (part: MessageBatch) => Promise<BatchResult | undefined>,
): Promise<BatchResult> {
  const dispositions = new Array<Disposition>(batch.length).fill(NACK);
  let last: BatchResult | undefined;
  let [from, delivered, accepted, nacked] = [0, 0, 0, 0];
  while (from < batch.length && delivered < allowed && !last?.fatal && !last?.nacked) {
    const length = Math.min(allowed - delivered, batch.length - from);
    last = await publish(batch.select(Uint32Array.from({ length }, (_, i) => from + i)));
    for (let i = 0; i < length; i++) dispositions[from + i] = last?.dispositions?.[i] ?? ACK;
    delivered += last?.delivered ?? length;
    accepted += last?.accepted ?? length;
    nacked += last?.nacked ?? 0;
    from += length;
  }
  const rest = batch.length - from;
  accounting.settle("nacked", rest);
  return { ...last, dispositions, nacked: nacked + rest, delivered, accepted };
}
