import type { OpenScope } from "../bridge/scope.ts";
import { onAbort, orAborted } from "../contract/abort.ts";
import { endOfInput } from "../contract/end-of-input.ts";
import type { Consumer, Delivery } from "../contract/endpoint.ts";
import { coreErrors } from "../errors/errors.ts";
import type { MqbError } from "../errors/mqb-error.ts";

/** Grace period for `receive` to settle after its signal aborts. */
export const RECEIVE_GRACE_MS = 1000;
/** A stalled process runs due timers before it reads its sockets. Waiting in steps makes a stall count as only one. */
const IDLE_STEPS = 4;

/**
 * Makes an unbounded source drainable: `receive` rejects with `endOfInput()` after `drainIdleMs` without a message or a
 * commit. It wraps the transport directly, so time spent in middlewares is not idle time.
 *
 * A source with a prefetch window is also idle while it waits for acks. The end is still reported, so that middlewares
 * flush what they buffer, but any later commit makes the route read again.
 */
export function untilIdle(consumer: Consumer, type: string, scope: OpenScope): Consumer {
  const { clock, log, drainIdleMs } = scope.bridge;
  /** Set once the source has ignored an abort. Its `receive` is still pending, so it can only be reopened. */
  let unresponsive: MqbError | undefined;
  let idleSince: number | undefined;
  let timedOut = false;
  let uncommitted = 0;
  let restartTimer: (() => void) | undefined;

  function track(delivery: Delivery): Delivery {
    idleSince = undefined;
    timedOut = false;
    uncommitted += 1;
    return {
      batch: delivery.batch,
      unsafeRecycle: () => delivery.unsafeRecycle?.(),
      async commit(dispositions) {
        await delivery.commit(dispositions);
        uncommitted -= 1;
        idleSince = undefined;
        restartTimer?.();
        if (timedOut) scope.accounting.source.rereads += 1;
      },
    };
  }

  async function receive(max: number, signal: AbortSignal): Promise<Delivery> {
    if (unresponsive) throw unresponsive;
    const interrupt = new AbortController();
    const abandon = new AbortController();
    let cancelTimer!: () => void;
    const wait = (steps = IDLE_STEPS): void => {
      cancelTimer = clock.timer(drainIdleMs / IDLE_STEPS, steps > 1 ? () => wait(steps - 1) : onIdle);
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
      // A polling source returns empty batches instead of blocking until the timer fires.
      const idleMs = idleSince === undefined ? 0 : clock.monotonic() - idleSince;
      if (signal.aborted || (!interrupt.signal.aborted && idleMs < drainIdleMs)) return delivery;
      timedOut = true;
      if (uncommitted === 0) await delivery.commit();
    } catch (error) {
      if (abandon.signal.aborted) {
        unresponsive = coreErrors.INPUT_UNRESPONSIVE({ input: type, ms: RECEIVE_GRACE_MS });
        log.warn(`route ${scope.route}: ${unresponsive.message}`, { route: scope.route });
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

  return { receive, close: () => consumer.close(), ...(consumer.status && { status: () => consumer.status!() }) };
}
