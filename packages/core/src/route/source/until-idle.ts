import type { OpenScope } from "../open/scope.ts";
import { onAbort, orAborted } from "../../contract/abort.ts";
import { endOfInput } from "../../contract/end-of-input.ts";
import type { Consumer, Delivery } from "../../contract/endpoint.ts";
import { coreErrors } from "../../errors/errors.ts";
import type { MqbError } from "../../errors/mqb-error.ts";

/** Grace period for `receive` to settle after its signal aborts. */
export const RECEIVE_GRACE_MS = 1000;
/**
 * The idle time is waited in this many steps. A stalled process runs due timers before it reads its sockets, and so
 * loses only one.
 */
const IDLE_STEPS = 4;

/**
 * Makes an unbounded source drainable: `receive` rejects with `endOfInput()` after `drainIdleMs` without a message or a
 * commit. It wraps the transport directly, so time spent in middlewares is not idle time.
 *
 * A source with a prefetch window is also idle while it waits for acks. The end is still reported, so that middlewares
 * flush what they buffer, but any later commit makes the route read again.
 *
 * A drain that ends at its backlog adds up the waits with nothing uncommitted, because a source waits like that only once it
 * has caught up with its producers. After `drainIdleMs` of them it unsubscribes, if it can.
 *
 * @param waitsUntil The monotonic time until which a blocking source waits for its first message.
 */
export function untilIdle(consumer: Consumer, label: string, scope: OpenScope, waitsUntil = -Infinity): Consumer {
  const { clock, log, drainIdleMs, startQueue } = scope.bridge;
  /** Set once the source has ignored an abort. Its `receive` is still pending, so it can only be reopened. */
  let unresponsive: MqbError | undefined;
  let idleSince: number | undefined;
  let timedOut = false;
  let hasReceived = false;
  let uncommitted = 0;
  let restartTimer: (() => void) | undefined;
  let caughtUpMs = 0;
  let settledAt = 0;
  let unsubscribed: Promise<void> | undefined;

  async function receiveBacklog(max: number, signal: AbortSignal): Promise<Delivery> {
    if (caughtUpMs >= drainIdleMs) await (unsubscribed ??= consumer.stopReceiving!());
    const startedAt = clock.monotonic();
    const delivery = await receive(max, signal);
    const others = uncommitted - (delivery.batch.length > 0 ? 1 : 0);
    if (others === 0) caughtUpMs += clock.monotonic() - Math.max(startedAt, settledAt);
    return delivery;
  }

  function onAck(): void {
    settledAt = clock.monotonic();
    idleSince = undefined;
    restartTimer?.();
    if (timedOut) scope.accounting.source.rereads += 1;
  }

  function track(delivery: Delivery): Delivery {
    idleSince = undefined;
    timedOut = false;
    hasReceived = true;
    uncommitted += 1;
    const commitPart: Delivery["commitPart"] = async (dispositions) => {
      await delivery.commitPart?.(dispositions);
      onAck();
    };
    return {
      batch: delivery.batch,
      commitPart: delivery.commitPart && commitPart,
      unsafeRecycle: () => delivery.unsafeRecycle?.(),
      async commit(dispositions) {
        await delivery.commit(dispositions);
        uncommitted -= 1;
        onAck();
      },
    };
  }

  async function receive(max: number, signal: AbortSignal): Promise<Delivery> {
    if (unresponsive) throw unresponsive;
    const interrupt = new AbortController();
    const abandon = new AbortController();
    let cancelTimer!: () => void;
    const wait = (steps = IDLE_STEPS): void => {
      const awaitsFirst = !hasReceived && clock.monotonic() + drainIdleMs < waitsUntil;
      // A route that has not started yet may write to this source.
      const left = awaitsFirst || startQueue.hasWaiters ? steps : steps - 1;
      cancelTimer = clock.timer(drainIdleMs / IDLE_STEPS, left > 0 ? () => wait(left) : onIdle);
    };
    const onIdle = (): void => {
      timedOut = true;
      interrupt.abort();
      cancelTimer = clock.timer(RECEIVE_GRACE_MS, () => abandon.abort());
    };
    wait();
    restartTimer = () => {
      if (interrupt.signal.aborted) return;
      cancelTimer();
      wait();
    };
    idleSince ??= clock.monotonic();
    const removeListener = onAbort(signal, () => {
      cancelTimer();
      interrupt.abort(signal.reason);
    });
    try {
      const delivery = await orAborted(consumer.receive(max, interrupt.signal), abandon.signal);
      if (delivery.batch.length > 0) return track(delivery);

      // Check the idle time here too, because a polling source returns empty batches instead of blocking until the timer fires.
      const idleMs = idleSince === undefined ? 0 : clock.monotonic() - idleSince;
      if (signal.aborted || (!interrupt.signal.aborted && idleMs < drainIdleMs)) return delivery;
      timedOut = true;
      if (uncommitted === 0) await delivery.commit();
    } catch (error) {
      if (abandon.signal.aborted) {
        unresponsive = coreErrors.INPUT_UNRESPONSIVE({ source: label, ms: RECEIVE_GRACE_MS });
        log.warn(unresponsive.message);
      } else if (signal.aborted || !interrupt.signal.aborted || (error as Error | undefined)?.name !== "AbortError") {
        throw error;
      }
    } finally {
      restartTimer = undefined;
      cancelTimer();
      removeListener();
    }
    throw endOfInput();
  }

  return {
    receive: scope.drain?.endsAtBacklog && consumer.stopReceiving ? receiveBacklog : receive,
    close: () => consumer.close(),
    ...(consumer.status && { status: () => consumer.status!() }),
  };
}
