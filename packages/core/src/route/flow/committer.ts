import { DEFAULT_MAX_ATTEMPTS } from "../../config/route-options.ts";
import { within } from "../../contract/abort.ts";
import { ACK, type Disposition } from "../../contract/disposition.ts";
import type { Delivery } from "../../contract/endpoint.ts";
import type { MessageBatch } from "../../message/batch.ts";
import { Sequencer } from "../../util/async.ts";
import { connectionEndOf } from "../failure/interpret.ts";
import type { StoreFailure } from "../state/ack-gate.ts";
import type { Receipt } from "../state/in-flight.ts";
import { SLICE_MS } from "../state/pacer.ts";
import { retainedBytes } from "../status/accounting.ts";
import type { FlowContext } from "./context.ts";
import { type BatchResult, type FinalOutcome, PartialResult, settleOutcomes } from "./dispositions.ts";

/** The approximate memory that a deferred ack needs without its messages. */
const HELD_BATCH_BYTES = 1024;
/** The share of `max_in_flight_bytes` from which held deliveries are detached. */
const DETACH_SHARE = 0.25;
/** Nacked batches without progress after which a route is unhealthy. */
const UNHEALTHY_ATTEMPTS = 3;

type Stored = Promise<StoreFailure | undefined>;

/** A delivery between its last send and its commit. It does not reference the `Receipt`, so that a detached batch is freed. */
interface PendingCommit extends Pick<Receipt, "sequence" | "tracked"> {
  /** Once it is detached, it has only `commit`. */
  delivery: Partial<Delivery> & Pick<Delivery, "commit">;
  readonly length: number;
  /** What it adds to the counters of `InFlight`. */
  readonly messages: number;
  bytes: number;
  /** `undefined` if every message was accepted. */
  readonly result: BatchResult | undefined;
}

/**
 * The last stage: counts the outcomes of a batch, waits until they are durable, and reports them to the source.
 *
 * A delivery is *held* until the sink has stored it, then *queued* behind the earlier commits, and then committed or skipped.
 * Both waits are optional. The source delivers the messages of a skipped commit again after the connection has closed.
 *
 * Invariants:
 * - No message is acknowledged before it is durable.
 * - Each message is counted once, and each delivery is committed at most once.
 * - With `commitsInOrder`, commits follow the order of receipt, and none follows a failed one.
 */
export class Committer {
  private readonly context: FlowContext;
  private readonly order = new Sequencer();
  /** For the deliveries of which some messages were settled ahead of the others. */
  private readonly partials = new WeakMap<Receipt, PartialResult>();
  private hasCommitFailed = false;

  constructor(context: FlowContext) {
    this.context = context;
  }

  /** Counts and acknowledges finished messages while others of their delivery are slow or being retried. */
  async settlePart(receipt: Receipt, indices: readonly number[], outcomes: readonly FinalOutcome[]): Promise<void> {
    const { accounting, gate, health, inFlight, phase } = this.context;
    if (gate && !(await gate.completeIfBrief())) return;

    const partial = this.partials.get(receipt) ?? new PartialResult(receipt.delivery.batch, accounting);
    this.partials.set(receipt, partial);
    accounting.settle("delivered", partial.addEarly(indices, outcomes).accepted);
    inFlight.settleEarly(indices.length);

    await this.reportEarly(receipt.delivery, [...partial.dispositions]);
    if (!phase.isEnding) health.progressed(true);
  }

  /**
   * Converts the final outcomes of a batch to dispositions, and counts the messages that `settlePart` has not counted.
   * @param receipt Absent if `batch` is only a part of its delivery.
   */
  toResult(batch: MessageBatch, outcomes: readonly FinalOutcome[], receipt: Receipt | undefined): BatchResult {
    const partial = receipt && this.partials.get(receipt);
    return partial?.complete(outcomes) ?? settleOutcomes(batch, outcomes, this.context.accounting);
  }

  /**
   * Commits a delivery in the background, and then removes it from the batches in flight. A failure ends the connection.
   * @param result `undefined` if every message was accepted.
   */
  commit(receipt: Receipt, result: BatchResult | undefined): void {
    const { delivery, sequence, tracked, bytes } = receipt;
    const { length } = delivery.batch;
    const messages = length - (this.partials.get(receipt)?.settledEarly ?? 0);
    const pending: PendingCommit = { delivery, sequence, tracked, length, messages, bytes, result };

    const stored = this.context.gate?.hold(length === 0);
    if (stored) this.hold(pending, receipt);
    else this.countDelivered(pending);

    void this.commitWhenReady(pending, stored, this.waitsForEarlier(delivery));
  }

  /**
   * Whether to commit a delivery only after the earlier ones. Without `commitPart`, an earlier batch can hold a written message
   * that is not acked. If that is redelivered without the newer message of its key, it overwrites the newer one.
   */
  private waitsForEarlier({ batch, commitPart }: Delivery): boolean {
    const { injector, plan, policy } = this.context;
    if (policy.commitsInOrder) return true;

    const isOrderedQueue = plan.order.scope !== "none" && policy.afterNack === "redelivered";
    return isOrderedQueue && !commitPart && batch.length > 0 && !injector?.isInjected(batch);
  }

  /** Waits until the delivery is durable and next in order, and commits it unless that has become unsafe. Never rejects. */
  private async commitWhenReady(pending: PendingCommit, stored: Stored | undefined, waitsForEarlier: boolean) {
    const { attention, health, inFlight, phase } = this.context;
    const isStored = !stored || (await this.untilStored(pending, stored));

    const queued = waitsForEarlier ? this.order.enter(pending.sequence) : undefined;
    if (queued) {
      const mayAckEarly = isStored && !pending.result?.nacked && pending.delivery.commitPart !== undefined;
      if (mayAckEarly) await this.ackWhileQueued(pending, queued);
      await queued;
    }

    if (!isStored) this.hasCommitFailed = true;
    try {
      if (isStored && this.mayCommit) await this.commitNow(pending);
    } catch (error) {
      this.failCommit(error);
    }

    this.order.leave(pending.sequence);
    inFlight.remove(pending.messages, pending.bytes);
    health.batchSettled();
    attention.update();
    phase.finishIfSettled();
  }

  /**
   * A failed commit blocks the later ones if the source commits positions, or the route is ordered. A later position would
   * ack the failed batch too. On an ordered route, the redelivered batch would overwrite newer messages that stay acked.
   */
  private get mayCommit(): boolean {
    const { phase, plan, policy } = this.context;
    const dependsOnEarlier = policy.commitsInOrder || plan.order.scope !== "none";
    return !phase.isDone && !(dependsOnEarlier && this.hasCommitFailed);
  }

  /** Calls `Delivery.commit`, and updates the progress, lag and health of the route. */
  private async commitNow({ delivery, sequence, length, result, tracked }: PendingCommit): Promise<void> {
    const { accounting, lag, policy, progress } = this.context;
    const acksBefore = accounting.source.acks;
    const dispositions = result?.dispositions;

    // Record the result first, so that the reader already backs off while a nack is on its way.
    let advances = length > 0 && this.recordResult(sequence, result);
    if (tracked) lag.settled(tracked, result?.delivered ?? length, result?.nacked ?? 0);
    if (delivery.batch && progress.isRewound(sequence)) this.rememberSettled(delivery.batch, dispositions);

    await delivery.commit(dispositions);
    if (policy.recyclesBuffers && !dispositions && !result?.hadFailures) delivery.unsafeRecycle?.();

    // An empty batch is progress only if its commit has acked messages that a middleware removed.
    if (length === 0 && accounting.source.acks > acksBefore) advances = this.recordResult(sequence, undefined);
    const isOnlyFailure = result?.ending !== undefined && result.delivered === 0;
    if (advances && !isOnlyFailure) this.reportProgress(length > 0, result);
  }

  /**
   * Returns whether the result advances the source. A source that keeps getting nacks makes the route unhealthy, and
   * fails a drain.
   */
  private recordResult(sequence: number, result: BatchResult | undefined): boolean {
    const { health, inFlight, phase, plan, policy, progress } = this.context;
    const advances = progress.record(sequence, inFlight.nextSequence, result);

    // Messages that are returned at a rebalance have no error, and have not failed.
    const { attemptsWithoutProgress: attempts, lastError: error } = progress;
    if (error === undefined) return advances;

    const maxAttempts = Math.max(DEFAULT_MAX_ATTEMPTS, plan.options.maxAttempts);
    if (attempts >= UNHEALTHY_ATTEMPTS) health.deliveryFailed(error);
    if (attempts >= maxAttempts && policy.givesUp) phase.failSink({ route: "fail", error });
    return advances;
  }

  private reportProgress(wasPublished: boolean, result: BatchResult | undefined): void {
    const { health, lag, onProgress, phase } = this.context;

    // A batch that was in flight when the connection failed is no evidence of a recovery.
    if (!phase.isEnding) {
      health.progressed(wasPublished);
      if (!result?.nacked) lag.clearWaiting();
    }
    onProgress(!phase.isEnding);
  }

  /** Remembers the settled messages behind a nack, so that they are skipped when a log delivers them again. */
  private rememberSettled(batch: MessageBatch, dispositions: BatchResult["dispositions"]): void {
    const { finishedWork, phase, policy } = this.context;
    if (!policy.remembersSettled || !batch.locate || !phase.readsAgain) return;

    for (let index = 0; index < batch.length; index++) {
      if (dispositions?.[index]?.type !== "nack") finishedWork?.remember(batch, index, "settled");
    }
  }

  /**
   * Reports the messages of a finished batch early if it must wait long for an earlier commit. The source can then advance the
   * partitions that are not blocked.
   */
  private async ackWhileQueued({ delivery, length, result }: PendingCommit, queued: Promise<void>): Promise<void> {
    const { clock, inFlight, plan } = this.context;

    // `parked` misses a batch whose retry is running right now. The timeout covers that case.
    const skipsWait = plan.responds || inFlight.parked.batches > 0;
    const gotTurn = skipsWait ? false : await within(clock, SLICE_MS, queued);

    if (!gotTurn) await this.reportEarly(delivery, result?.dispositions ?? new Array<Disposition>(length).fill(ACK));
  }

  /** Passes finished messages to `Delivery.commitPart`, if the source has it. Never rejects. */
  private async reportEarly(delivery: PendingCommit["delivery"], dispositions: readonly (Disposition | undefined)[]) {
    try {
      if (!this.context.phase.isDone && !this.hasCommitFailed) await delivery.commitPart?.(dispositions);
    } catch (error) {
      this.failCommit(error);
    }
  }

  /** Ends the connection. Even a source that says it has finished is reopened, because it has not recorded the result. */
  private failCommit(error: unknown): void {
    this.hasCommitFailed = true;
    const end = connectionEndOf(error);
    this.context.phase.end(end.reason === "end" ? { ...end, reason: "connection" } : end);
  }

  /** Keeps a delivery whose messages are not durable. When memory runs short, it lets the source forget the payloads. */
  private hold(pending: PendingCommit, { delivery, sourceBytes }: Receipt): void {
    const { gate, inFlight, injector, phase, plan, policy } = this.context;
    const { result } = pending;

    const retained = Math.max(sourceBytes, retainedBytes(delivery.batch));
    const isMemoryShort = inFlight.bytes + retained > plan.options.maxInFlightBytes * DETACH_SHARE;
    // Detach a batch that only awaits a file's sync, so that its buffers are reused or collected early. `rememberSettled` needs
    // the batch, so a route that uses it detaches early only if it reuses the buffers.
    const isBrief = gate?.isBrief && !result?.hadFailures;
    const detaches = isMemoryShort || (isBrief && (policy.recyclesBuffers || !policy.remembersSettled));
    const detachedCommit = detaches && !result?.dispositions ? delivery.unsafeDetach?.() : undefined;
    if (detachedCommit) pending.delivery = { commit: detachedCommit };

    const bytes = HELD_BATCH_BYTES + (detachedCommit ? 0 : retained);
    inFlight.beginHolding(bytes - pending.bytes);
    pending.bytes = bytes;

    // Ask the sink to store its messages now if a stop, a redelivery or a requester is waiting for this commit.
    const hasReplies = result !== undefined && result.delivered > result.accepted;
    if (phase.isEnding || result?.nacked || hasReplies || injector?.isInjected(delivery.batch)) gate?.demand();
    if (detachedCommit && isBrief && policy.recyclesBuffers) delivery.unsafeRecycle?.();
  }

  /** Resolves with `false`, and ends the connection, if the sink has lost the messages. */
  private async untilStored(pending: PendingCommit, stored: Stored): Promise<boolean> {
    const { inFlight, phase } = this.context;
    const failure = await stored;
    inFlight.endHolding();

    if (!failure) {
      this.countDelivered(pending);
      return true;
    }

    const { error } = failure;
    phase.failStorage({ route: connectionEndOf(error).reason === "failed" ? "fail" : "reconnect", error });
    return false;
  }

  private countDelivered({ result, length }: PendingCommit): void {
    this.context.accounting.settle("delivered", result?.accepted ?? length);
  }
}
