import { ACCEPTED, ACK, type Disposition, FILTERED, NACK, nack, reject, reply } from "../../contract/disposition.ts";
import type { Verdict } from "../../contract/failures.ts";
import type { MessageBatch } from "../../message/batch.ts";
import type { Success } from "../failure/interpret.ts";
import { recordOf } from "../state/finished-work.ts";
import type { Ending } from "../state/phase.ts";
import type { CommitResult } from "../state/progress.ts";
import { type Accounting, type Settlement, SETTLEMENT_OF } from "../status/accounting.ts";

/** The effect of a batch's outcomes on the source and the route. */
export interface BatchResult extends CommitResult {
  /** Messages that reached the sink. */
  readonly delivered: number;
  /** Those of them without a reply. The caller settles them as `delivered`, once they are durable. */
  readonly accepted: number;
  /** A send has failed, and may still be reading the batch if it timed out. */
  readonly hadFailures?: boolean;
  /** Set when the route has to reconnect, fail or end because of it. */
  readonly ending?: Ending | undefined;
}

/** A failure that is not retried. A message that goes back unfinished has no `error`. */
export interface FinalFailure {
  readonly type: "failed";
  readonly error: unknown;
  readonly verdict: Verdict;
}

export type FinalOutcome = Success | FinalFailure;

/**
 * Converts the outcomes of a batch to dispositions, and counts the messages. The `accepted` ones are left to the caller, because
 * they may not be durable yet. A failed message gets what its verdict says.
 * @throws A `TypeError` for an outcome of an unknown type.
 */
export function settleOutcomes(
  batch: MessageBatch,
  outcomes: readonly FinalOutcome[],
  accounting: Accounting,
): BatchResult {
  // Allocated lazily, because most batches are fully acked.
  let dispositions: Disposition[] | undefined;
  const counts = { delivered: 0, replied: 0, filtered: 0, deduplicated: 0, deadLettered: 0, dropped: 0, nacked: 0 };
  let firstError: unknown;
  /** The first message that is nacked while the route continues. If the route does not, it logs the error itself. */
  let toLog: { readonly index: number; readonly error: unknown } | undefined;

  function settleFailure(index: number, { error, verdict }: FinalFailure): Disposition {
    const { message, route, sendsErrorReply, isTolerated = false } = verdict;
    if (sendsErrorReply) return accounting.failRequest(1, batch.id(index), error, verdict);
    if (message === "return" || message === "postpone")
      return accounting.reject(1, batch.id(index), error, { verdict });

    if (verdict.isSaved) counts.deadLettered += 1;
    else if (message === "nack") {
      counts.nacked += 1;
      firstError ??= error;
      if (route === "continue" && error !== undefined) toLog ??= { index, error };
    } else {
      counts.dropped += 1;
      const isLost = message === "drop";
      const failure = { class: isLost ? "transient" : "invalid" } as const;
      const options = { location: batch.locate?.(index), tolerated: isTolerated, isLost, failure };
      accounting.drops?.add(batch.id(index), error, 1, options);
    }
    return message === "reject" ? reject(error) : nack(error);
  }

  function settle(index: number, outcome: FinalOutcome): Disposition {
    if (outcome.type === "failed") return settleFailure(index, outcome);
    if (outcome.type === "filtered" && outcome.error !== undefined)
      return accounting.reject(1, batch.id(index), outcome.error, { onError: "drop", location: batch.locate?.(index) });

    const settlement = SETTLEMENT_OF[outcome.type];
    if (!settlement) throw new TypeError(`an outcome of an unknown type: ${String(outcome.type)}`);
    counts[settlement] += 1;

    if (outcome.type === "dead_lettered")
      return accounting.requests?.deadLettered(batch.id(index), outcome.error) ?? ACK;
    return outcome.type === "replied" ? reply(outcome.message) : ACK;
  }

  for (let index = 0; index < batch.length; index++) {
    const outcome = outcomes[index]!;

    // Count the two common outcomes without a branch between them. After a filter they alternate unpredictably.
    const accepted = Number(outcome === ACCEPTED);
    const filtered = Number(outcome === FILTERED);
    counts.delivered += accepted;
    counts.filtered += filtered;
    if (accepted + filtered > 0) continue;

    const disposition = settle(index, outcome);
    if (disposition === ACK) continue;
    dispositions ??= new Array<Disposition>(batch.length).fill(ACK);
    dispositions[index] = disposition;
  }

  if (toLog) accounting.drops?.logNack(counts.nacked, recordOf(batch, toLog.index), toLog.error);
  const { delivered: accepted, ...others } = counts;
  for (const [settlement, count] of Object.entries(others)) accounting.settle(settlement as Settlement, count);

  const delivered = accepted + counts.replied;
  return { dispositions, nacked: counts.nacked, delivered, accepted, error: firstError };
}

/** Settles the outcomes of a batch whose messages finish at different times. Each message is counted once. */
export class PartialResult {
  /** By index; `undefined` until the message is finished. */
  readonly dispositions: (Disposition | undefined)[];
  /** The number of messages that `addEarly` has settled. */
  settledEarly = 0;
  private readonly batch: MessageBatch;
  private readonly accounting: Accounting;
  private delivered = 0;

  constructor(batch: MessageBatch, accounting: Accounting) {
    this.batch = batch;
    this.accounting = accounting;
    this.dispositions = new Array<Disposition | undefined>(batch.length).fill(undefined);
  }

  /** Settles messages ahead of the others. The caller counts the `accepted` ones. */
  addEarly(indices: readonly number[], outcomes: readonly FinalOutcome[]): BatchResult {
    const result = this.add(indices, outcomes);
    this.settledEarly += indices.length;
    return result;
  }

  /** Settles the remaining messages, given the outcomes of the whole batch. The caller counts the `accepted` ones among them. */
  complete(outcomes: readonly FinalOutcome[]): BatchResult {
    const isRemaining = (_: unknown, index: number): boolean => this.dispositions[index] === undefined;
    const last = this.add([...outcomes.keys()].filter(isRemaining), outcomes.filter(isRemaining));
    const dispositions = this.dispositions.map((disposition) => disposition ?? NACK);
    const isAcked = dispositions.every((disposition) => disposition === ACK);
    return { ...last, delivered: this.delivered, dispositions: isAcked ? undefined : dispositions };
  }

  private add(indices: readonly number[], outcomes: readonly FinalOutcome[]): BatchResult {
    const part = this.batch.select(Uint32Array.from(indices));
    const result = settleOutcomes(part, outcomes, this.accounting);

    for (const [at, index] of indices.entries()) this.dispositions[index] = result.dispositions?.[at] ?? ACK;
    this.delivered += result.delivered;
    return result;
  }
}
