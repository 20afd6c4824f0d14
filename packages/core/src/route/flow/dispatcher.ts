import { ACK, type Disposition, NACK } from "../../contract/disposition.ts";
import type { MessageBatch } from "../../message/batch.ts";
import { connectionEndOf } from "../failure/interpret.ts";
import type { Receipt, Turn } from "../state/in-flight.ts";
import { BatchRun } from "./batch-run.ts";
import type { Committer } from "./committer.ts";
import type { FlowContext } from "./context.ts";
import type { BatchResult, FinalFailure } from "./dispositions.ts";
import type { Output } from "./output.ts";

/**
 * The second stage: starts a `BatchRun` for each delivery, and passes its result to the committer. It has no state of its own.
 *
 * Invariants:
 * - Runs are created in the order of receipt, which fixes their turns and their places in the queue of each key.
 * - Every delivery reaches the committer, whatever its run has done.
 * - A result that ends the connection is recorded before its turn is released, so no later batch overtakes its nacks.
 */
export class Dispatcher {
  private readonly output: Output;
  private readonly committer: Committer;
  private readonly context: FlowContext;

  constructor(output: Output, committer: Committer, context: FlowContext) {
    this.output = output;
    this.committer = committer;
    this.context = context;
  }

  /**
   * Counts a delivery as in flight, and processes it in the background.
   * @param allowed How many more messages the route's `limit` allows.
   */
  dispatch(receipt: Receipt, allowed: number): void {
    const { accounting, attention, gate, inFlight, onBatch, phase, plan } = this.context;
    const { batch } = receipt.delivery;

    inFlight.add(receipt);
    gate?.enter();
    // With input middlewares, `countingConsumer` has already counted the messages.
    if (plan.input.middlewares.length === 0) accounting.receive(batch.length);

    // An empty batch is committed too, because that acks the messages that a middleware has removed.
    if (batch.length === 0) {
      this.committer.commit(receipt, undefined);
      return;
    }

    attention.dispatched(batch.length);
    onBatch(batch);
    this.process(receipt, allowed).catch((error: unknown) => phase.end(connectionEndOf(error)));
  }

  /** The path of a batch, from its receipt to its commit. */
  private async process(receipt: Receipt, allowed: number): Promise<void> {
    const { inFlight, phase } = this.context;
    const { batch } = receipt.delivery;
    const isWithinLimit = batch.length <= allowed;

    // Take a place in the order of writes.
    const isPrefetched = inFlight.mayPrefetch && !inFlight.lookahead.needsMore;
    const turn = inFlight.beginPublishing(batch);
    if (isWithinLimit && (isPrefetched || (turn.pending && !inFlight.hasReadAhead))) this.prepare(batch);

    // Pass the messages through the handler and the output, until each has its outcome.
    const result = await (isWithinLimit ? this.publish(batch, turn, receipt) : this.publishUpTo(allowed, batch, turn));

    // End the connection if a verdict says so: after the earlier batches have been sent, and before the next one may be.
    if (result?.ending) {
      if (turn.pending) await turn.pending;
      phase.failSink(result.ending);
    }

    // Let the next batch write, and report the outcomes to the source.
    turn.leave();
    this.committer.commit(receipt, result);
    inFlight.endPublishing(batch);
  }

  /** Lets the sink encode a batch while it waits for its turn, if the batch will probably be sent soon and unchanged. */
  private prepare(batch: MessageBatch): void {
    const { handler, phase } = this.context;
    if (!handler && !phase.isEnding) this.output.prepare(batch);
  }

  /**
   * Runs a batch and counts its outcomes.
   * @param receipt Absent if `batch` is only a part of its delivery.
   * @returns `undefined` if every message was accepted.
   */
  private async publish(batch: MessageBatch, turn: Turn, receipt?: Receipt): Promise<BatchResult | undefined> {
    const { output, committer, context } = this;
    try {
      const run = new BatchRun({ batch, turn, receipt }, output, committer, context);
      const outcomes = await run.run();
      context.injector?.published(batch, outcomes);
      if (!outcomes) return undefined;

      const { ending, hadFailures } = run;
      return { ...committer.toResult(batch, outcomes, receipt), ending, hadFailures };
    } catch (error) {
      // The sink has returned malformed outcomes, so nothing is known about the messages. Nack them and reopen it.
      const failure: FinalFailure = { type: "failed", error, verdict: { message: "nack", route: "reconnect" } };
      const outcomes = new Array<FinalFailure>(batch.length).fill(failure);
      return { ...committer.toResult(batch, outcomes, receipt), ending: { route: "reconnect", error } };
    }
  }

  /**
   * Publishes a batch in parts until `allowed` messages are delivered, and nacks the rest. A middleware that splits messages can
   * return more than the route's `limit` allows.
   */
  private async publishUpTo(allowed: number, batch: MessageBatch, turn: Turn): Promise<BatchResult> {
    const dispositions = new Array<Disposition>(batch.length).fill(NACK);
    const totals = { delivered: 0, accepted: 0, nacked: 0 };
    let last: BatchResult | undefined;
    let start = 0;

    while (start < batch.length && totals.delivered < allowed && !last?.ending && !last?.nacked) {
      const length = Math.min(allowed - totals.delivered, batch.length - start);
      const indices = Uint32Array.from({ length }, (_, at) => start + at);
      last = await this.publish(batch.select(indices), turn);

      for (const [at, index] of indices.entries()) dispositions[index] = last?.dispositions?.[at] ?? ACK;
      totals.delivered += last?.delivered ?? length;
      totals.accepted += last?.accepted ?? length;
      totals.nacked += last?.nacked ?? 0;
      start += length;
    }

    const unsent = batch.length - start;
    this.context.accounting.settle("nacked", unsent);
    return { ...last, ...totals, nacked: totals.nacked + unsent, dispositions };
  }
}
