import type { Bridge } from "@mqb/core";
import { AbortScope, type MessageBatch, type Outcome, orAborted, systemClock, within } from "@mqb/core/plugin";
import { isUnfinished } from "@mqb/core/unstable";
import { errors } from "./errors.ts";

type Sink = Awaited<ReturnType<Bridge["openPublisher"]>>;
type Outcomes = readonly Outcome[] | undefined;

export type OpenSink = (signal: AbortSignal) => Promise<Sink>;

/** How often a connection that closes flushes its sink while no send finishes. */
const FLUSH_INTERVAL_MS = 50;
/** The least time for the final flush, and again for closing, even if the grace period is over. */
const CLEANUP_MS = 2000;

/** One connection of a sender, with the sends that are pending on it. */
export class SenderConnection {
  readonly opened: Promise<Sink>;
  /** Set once it is open. */
  sink: Sink | undefined;

  private readonly opening = new AbortScope();
  /** For each pending send, the function that abandons it. */
  private readonly pending = new Set<(reason: Error) => void>();
  private onSettled: (() => void) | undefined;
  private readonly onProgress: () => void;
  private hasAccepted = false;

  /** @param onProgress Called when the target has completed a send. */
  constructor(open: OpenSink, onProgress: () => void) {
    this.onProgress = onProgress;
    const { signal } = this.opening;
    this.opened = open(signal).then(async (sink) => {
      if (signal.aborted) await sink.close();
      signal.throwIfAborted();
      this.sink = sink;
      return sink;
    });
  }

  /** Waits for the sink to open, and sends. */
  async send(batch: MessageBatch, signal: AbortSignal | undefined): Promise<Outcomes> {
    const call = new AbortScope(signal);
    let abandon = (_reason: Error): void => {};
    try {
      // An abandoned send rejects even if the sink ignores its signal.
      const outcomes = await new Promise<Outcomes>((resolve, reject) => {
        abandon = (reason) => {
          reject(reason);
          call.abort(reason);
        };
        this.pending.add(abandon);
        orAborted(this.opened, call.signal)
          .then((sink) => sink.send(batch, call.signal))
          .then(resolve, reject);
      });
      this.hasAccepted ||= outcomes?.some(({ type }) => type === "accepted") ?? true;
      if (outcomes?.some(isCompleted) ?? true) this.onProgress();
      return outcomes;
    } finally {
      call.release();
      this.pending.delete(abandon);
      this.onSettled?.();
    }
  }

  async flush(): Promise<void> {
    // It waits for the sink in the same way as `send`, so that it cannot overtake an earlier call.
    const sink = await orAborted(this.opened, this.opening.signal);
    await sink.flush?.();
  }

  /** Aborts and rejects the pending sends. */
  abandon(reason: Error): void {
    for (const abandonSend of this.pending) abandonSend(reason);
  }

  /**
   * Waits until the pending sends have settled or are abandoned, then flushes and closes the sink.
   * @param deadline Returns the monotonic time by which flushing and closing should end.
   * @throws If messages that the sink has accepted may not be durable.
   */
  async close(deadline: () => number): Promise<void> {
    const failures: unknown[] = [];
    const onFailure = (error: unknown): void => void failures.push(error);

    // A send can reach a `buffer` after a flush, because it was still connecting or queued, so one flush is not enough.
    let flushing: Promise<void> | undefined;
    while (this.pending.size > 0) {
      flushing ??= this.sink
        ?.flush?.()
        .catch(onFailure)
        .finally(() => {
          flushing = undefined;
        });
      const settled = new Promise<void>((resolve) => {
        this.onSettled = resolve;
      });
      await within(systemClock, FLUSH_INTERVAL_MS, settled);
      if (flushing) await within(systemClock, FLUSH_INTERVAL_MS, flushing);
    }

    const { sink } = this;
    if (!sink) {
      this.opening.abort(errors.CLOSED({ what: "sender" }));
      return;
    }

    const finish = async (step: "flush" | "close", previous?: Promise<void>): Promise<void> => {
      const timeoutMs = Math.max(CLEANUP_MS, deadline() - systemClock.monotonic());
      const done = Promise.resolve(previous).then(() => sink[step]?.());
      if (!(await within(systemClock, timeoutMs, done))) throw errors.CLOSE_TIMEOUT({ step });
    };
    await finish("flush", flushing).catch(onFailure);
    await finish("close").catch(onFailure);

    // A send that was not accepted has reported its own failure.
    if (failures.length > 0 && this.hasAccepted) throw failures[0];
  }
}

/** A transient failure does not count, or a queue of sends that time out one by one would delay a shutdown. */
function isCompleted(outcome: Outcome): boolean {
  return !isUnfinished(outcome);
}
