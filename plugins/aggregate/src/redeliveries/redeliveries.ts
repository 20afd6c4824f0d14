import type { InputCapabilities, MessageBatch, OpenContext } from "@mqb/sdk";
import type { Aggregator, BatchResults, MessageResults } from "../aggregator.ts";
import { type ExpectedMessage, ExpectedMessages } from "./expected.ts";
import { MessageNames } from "./names.ts";
import { RecentBatches } from "./recent.ts";

/** A source that goes back over settled messages does so right after a failure, a reconnect or a restart. */
const EXPIRY_MS = 5 * 60_000;

export type CloseReason = NonNullable<ReturnType<OpenContext["closing"]>>["reason"];

type Selection = (index: number) => boolean;

const NONE: Selection = () => false;

/** Follows one batch until it is settled. */
export interface Receipt {
  /** The results of the messages that were counted before, by index. */
  readonly earlier: readonly (MessageResults | undefined)[] | undefined;
  /** Reports that the totals with this batch are stored. */
  count(results: BatchResults): void;
  /** Reports messages that are acknowledged before the rest. */
  acknowledge(isAcked: Selection): void;
  /** @param isNacked Selects the messages that were nacked or have failed. */
  settle(isNacked: Selection): void;
  /** Reports that the source has not accepted the acknowledgments. */
  commitFailed(): void;
}

interface TrackedBatch {
  readonly batch: MessageBatch;
  readonly opening: number;
  readonly hasPosition: Selection;
  readonly earlier: Receipt["earlier"];
  /** Set once the totals with this batch are stored. */
  results?: BatchResults;
  isAcked: Selection;
  /** Whether the source may deliver the batch again. */
  mayReturn: boolean;
  /** Selects the messages for which that is certain. */
  willReturn: Selection;
  /** What was added to `Redeliveries.expected` for each message. */
  readonly added: (ExpectedMessage | undefined)[];
}

/**
 * Recognizes redelivered messages that have no source position, and returns the results that they got the first time. It lasts
 * as long as the route, and each result is reused once. `Handover` passes what remains to the next run.
 *
 * - The redelivery of a nacked or abandoned message is *certain*. It is recognized by its stable id, or its location in a file or
 *   table. Without a stable id, an equal payload also matches. If that is another message, the redelivered one is counted in its place.
 * - A log goes back over acknowledged messages too, and an output cannot see what the source was told. So a failure makes a
 *   redelivery of the recent batches *possible*. They may never return, so they need an equal origin and payload, and expire.
 *
 * Until something fails, it only holds references to the batches.
 */
export class Redeliveries {
  private readonly aggregator: Aggregator;
  private readonly context: Pick<OpenContext, "clock" | "log">;
  private readonly isOutput: boolean;
  private readonly hasStableIds: boolean;
  private readonly redelivers: boolean;
  private readonly isDurable: boolean;
  /** Whether a message with another origin and an equal payload can be a redelivery. */
  private readonly matchesPayloads: boolean;
  /** Whether an equal origin means the same message. A broker without ids locates one by its payload, or by a number that it reuses. */
  private readonly hasUniqueOrigins: boolean;
  /** Whether one nacked message can bring back others. */
  private readonly rewinds: boolean;
  /** Whether the route retries a failed message without passing it to the step, so that no other may take its place. */
  private readonly retriesBypassStep: boolean;

  private readonly expected = new ExpectedMessages();
  private readonly unsettled = new Set<TrackedBatch>();
  private readonly recent = new RecentBatches<TrackedBatch>();
  /** The first nacked message of each batch. Until they have returned, the source may go back over what it delivers. */
  private readonly rewindPoints = new Set<string>();
  /** The commits and flushes that have not succeeded. */
  private readonly unconfirmed = new Set<Promise<void>>();
  /** How often the step was opened. */
  private opening = 0;
  private expiresAt = 0;
  /** The monotonic time of the last nack or failure, whether or not its messages were counted. */
  private nackedAt = Number.NEGATIVE_INFINITY;
  private hasWarned = false;

  /** @param source On an input, its capabilities. */
  constructor(aggregator: Aggregator, { clock, log, routeInput }: OpenContext, source: InputCapabilities | undefined) {
    const input = source ?? routeInput;
    const isLog = input?.orderedCommit === true;
    this.aggregator = aggregator;
    this.context = { clock, log };
    this.isOutput = source === undefined;
    this.hasStableIds = input?.stableIds === true && !input.volatile?.includes("id");
    this.redelivers = input !== undefined && input.redelivery !== "none";
    this.isDurable = input?.redelivery === "durable";
    this.matchesPayloads = this.redelivers && !this.hasStableIds;
    this.hasUniqueOrigins = this.hasStableIds || (isLog && input.system === undefined);
    this.rewinds = this.redelivers && isLog && (!this.isOutput || this.hasStableIds);
    this.retriesBypassStep = this.isOutput && !input?.listener;
  }

  /** Called whenever the step opens. After a reconnect, the unsettled messages return, and acknowledgments may have been lost. */
  open(): void {
    this.opening += 1;
    this.postponeExpiry();
    this.abandonUnsettled();
    this.expectRecent();
    this.rewindPoints.clear();
    this.unconfirmed.clear();
  }

  /** Adds the messages that an earlier run has left. */
  restore(messages: readonly ExpectedMessage[]): void {
    for (const message of messages) this.expected.add(message);
    this.shrink();
    this.postponeExpiry();
  }

  /** Takes the earlier results of a batch's messages, and starts to follow it. */
  receive(batch: MessageBatch, hasPosition: Selection): Receipt {
    const earlier = this.takeEarlier(batch, hasPosition);
    const tracked: TrackedBatch = {
      batch,
      opening: this.opening,
      hasPosition,
      earlier,
      isAcked: NONE,
      mayReturn: this.rewindPoints.size > 0,
      willReturn: NONE,
      added: [],
    };
    this.unsettled.add(tracked);

    return {
      earlier,
      count: (results) => {
        tracked.results = results;
        if (tracked.mayReturn) this.expectBatch(tracked);
      },
      acknowledge(isAcked) {
        tracked.isAcked = isAcked;
      },
      settle: (isNacked) => this.settle(tracked, isNacked),
      commitFailed: () => {
        // The acknowledgments may have arrived after all, so it is safer to leave the batch among the recent ones.
        if (this.hasStableIds || (this.hasUniqueOrigins && batch.locate)) return;
        tracked.willReturn = (index) => !tracked.isAcked(index);
        this.expectBatch(tracked);
      },
    };
  }

  /** Waits for a commit or a flush. Unless it succeeds, messages that look settled may return. */
  async confirm(work: Promise<void>): Promise<void> {
    this.unconfirmed.add(work);
    await work;
    this.unconfirmed.delete(work);
  }

  /** On an output: reports a send, which may be a retry. A message that has now succeeded may still return, but need not. */
  sent(batch: MessageBatch, hasFailed: Selection): void {
    const { expected } = this;
    if (expected.size === 0) return;

    const names = this.namesOf(batch);
    for (let index = 0; index < batch.length; index++) {
      if (hasFailed(index)) {
        this.postponeExpiry();
        continue;
      }

      const name = names.byOrigin(index);
      const id = batch.id(index);
      const retried = expected.find(
        name,
        ({ redelivery, received }) => redelivery === "certain" && received?.id === id,
      );
      if (!retried) continue;

      expected.delete(retried);
      expected.add({ ...retried, redelivery: "possible", names: [name], needsEqualPayload: true, expires: true });
    }
  }

  /**
   * Called when the route has ended. Returns the counted messages that its next run may receive.
   * @param reason Why the step was last closed.
   */
  end(reason: CloseReason | undefined, { closing, messageLimit }: OpenContext): ExpectedMessage[] {
    const { expected } = this;

    // Such a source has lost its unacknowledged messages, so an equal payload in the next run is a new message.
    const continuesInReload = this.redelivers && closing()?.stopRequest?.nextInput !== undefined;
    if (!this.isDurable && !this.hasStableIds && !continuesInReload) return [];

    // An unfinished message holds back the acknowledgments of others, and a failure can lose them.
    this.abandonUnsettled();
    const hasUnfinished =
      this.context.clock.monotonic() - this.nackedAt <= EXPIRY_MS ||
      expected.values().some(({ redelivery, received }) => redelivery === "certain" && received);
    const hasFailed = reason === "reconnect" || (reason === "other" && messageLimit === undefined);
    if (hasUnfinished || hasFailed || this.unconfirmed.size > 0) this.expectRecent();

    // The source has delivered all that it had.
    if (reason === "end") expected.deleteExpiring();

    // Between runs, a file can be replaced. So unless it has a stable id, a message needs an equal payload, and expires.
    return expected
      .values()
      .map((message) => ({
        ...message,
        needsEqualPayload: message.needsEqualPayload || !this.hasStableIds,
        expires: message.expires || !this.hasStableIds,
        received: undefined,
      }))
      .toArray();
  }

  /** Removes the messages of a batch from `expected`, and returns their earlier results. */
  private takeEarlier(batch: MessageBatch, hasPosition: Selection): Receipt["earlier"] {
    const { expected, rewindPoints } = this;
    if (expected.size + rewindPoints.size > 0) this.expire();
    if (expected.size + rewindPoints.size === 0) return undefined;

    const names = this.namesOf(batch);
    for (let index = 0; index < batch.length && rewindPoints.size > 0; index++)
      rewindPoints.delete(names.byOrigin(index));

    const earlier = new Array<MessageResults | undefined>(batch.length).fill(undefined);
    const matches = ({ received, needsEqualPayload, payloadHash }: ExpectedMessage, index: number): boolean => {
      const mayBeRetried = this.retriesBypassStep && received?.opening === this.opening;
      if (mayBeRetried && received.id !== batch.id(index)) return false;
      return !needsEqualPayload || payloadHash === names.payloadHash(index);
    };
    const takeBy = (nameOf: (index: number) => string): void => {
      for (let index = 0; index < batch.length && expected.size > 0; index++) {
        if (earlier[index] || hasPosition(index)) continue;
        const found = expected.find(nameOf(index), (message) => matches(message, index));
        if (!found) continue;
        expected.delete(found);
        earlier[index] = found.results;
      }
    };
    takeBy((index) => names.byOrigin(index));
    if (this.matchesPayloads) takeBy((index) => names.byPayload(index));

    if (!earlier.some(Boolean)) return undefined;
    this.postponeExpiry();
    return earlier;
  }

  private settle(tracked: TrackedBatch, isNacked: Selection): void {
    if (!this.unsettled.has(tracked)) return;
    this.unsettled.delete(tracked);

    const { batch } = tracked;
    let firstNacked = 0;
    while (firstNacked < batch.length && !isNacked(firstNacked)) firstNacked++;
    if (firstNacked === batch.length) {
      if (this.redelivers && !tracked.mayReturn) this.recent.add(tracked);
      return;
    }

    this.nackedAt = this.context.clock.monotonic();
    this.postponeExpiry();
    if (this.rewinds) {
      this.expectRecent();
      if (!this.isOutput) this.rewindPoints.add(this.namesOf(batch).byOrigin(firstNacked));
    }
    tracked.willReturn = isNacked;
    this.expectBatch(tracked);
  }

  private abandonUnsettled(): void {
    for (const tracked of this.unsettled) this.settle(tracked, (index) => !tracked.isAcked(index));
  }

  /** Expects the batches that were settled recently or are in flight, in case the source goes back over them. */
  private expectRecent(): void {
    for (const tracked of [...this.recent.takeAll(), ...this.unsettled])
      if (!tracked.mayReturn) this.expectBatch(tracked);
  }

  /** Expects the counted messages of a batch. It is called again whenever more is known about the batch. */
  private expectBatch(tracked: TrackedBatch): void {
    const { aggregator, expected } = this;
    const { batch, opening, hasPosition, earlier, results, willReturn, added } = tracked;
    const names = this.namesOf(batch);
    // Otherwise a new message with an equal payload would be taken for an acknowledged one, and never be counted.
    const hasOrigins = this.hasStableIds || (this.hasUniqueOrigins && batch.locate !== undefined);
    tracked.mayReturn = true;

    for (let index = 0; index < batch.length; index++) {
      const isCounted = earlier?.[index] || (results && aggregator.isCounted(results, index));
      const isCertain = willReturn(index);
      if (hasPosition(index) || !isCounted || !(isCertain || hasOrigins)) continue;

      // A message is added once, and replaced only when its redelivery becomes certain. If it is gone, it has returned already.
      const before = added[index];
      if (before) {
        const becomesCertain = isCertain && before.redelivery === "possible";
        if (!becomesCertain || !expected.has(before)) continue;
        expected.delete(before);
      }

      const origin = names.byOrigin(index);
      const message: ExpectedMessage = {
        results: earlier?.[index] ?? aggregator.resultsOf(results!, index),
        redelivery: isCertain ? "certain" : "possible",
        names: isCertain && this.matchesPayloads ? [origin, names.byPayload(index)] : [origin],
        payloadHash: names.payloadHash(index),
        needsEqualPayload: !isCertain,
        // An output does not learn that the route has given a failed message up.
        expires: !isCertain || (this.isOutput && !this.hasStableIds),
        received: { id: batch.id(index), opening },
      };
      added[index] = message;
      expected.add(message);
    }
    this.shrink();
  }

  /** Forgets the messages that expire, if nothing has failed or returned for a while. */
  private expire(): void {
    if (this.context.clock.monotonic() <= this.expiresAt) return;
    this.expected.deleteExpiring();
    this.rewindPoints.clear();
    this.postponeExpiry();
  }

  private postponeExpiry(): void {
    this.expiresAt = this.context.clock.monotonic() + EXPIRY_MS;
  }

  private shrink(): void {
    const lost = this.expected.shrink();
    if (lost === 0 || this.hasWarned) return;
    this.hasWarned = true;
    this.context.log.warn("aggregate cannot remember all nacked messages, and counts the oldest again if they return");
  }

  private namesOf(batch: MessageBatch): MessageNames {
    return new MessageNames(batch, this.aggregator, this.hasStableIds);
  }
}
