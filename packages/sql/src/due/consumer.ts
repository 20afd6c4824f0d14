import { type Clock, type Consumer, type Delivery, EMPTY_DELIVERY, isEndOfInput, kindOf, once } from "@mqb/sdk";
import { ReadAhead } from "@mqb/sdk/unstable";

/** The stored rows of a step, as deliveries. */
export interface DueRows {
  /** The pause between two claims that find nothing. */
  readonly pollMs: number;
  /**
   * Claims up to `max` rows. Their `commit` ends the claim.
   * @returns `undefined` if none is due. An empty delivery means that the next call may find some.
   */
  claim(max: number, signal: AbortSignal): Promise<Delivery | undefined>;
  /** Called when the source has ended. Returns whether the rows that are due are delivered before that end. */
  finish(): Promise<boolean>;
  /** A read after that end asks the source again, because commits may have given it more. Default: the end is final. */
  readonly rereadsSource?: boolean;
}

export interface DueConsumer extends Pick<Consumer, "receive" | "close"> {
  /** Ends the pause between two claims, because a row has become due. */
  pollNow(): void;
}

/**
 * Delivers due rows between the batches of a source.
 *
 * While both have something, they take turns. A read of the source that is pending when a row becomes due stays pending, so
 * `source` must tolerate that its last delivery is never returned.
 */
export function withDueRows(source: Consumer, rows: DueRows, clock: Clock): DueConsumer {
  const readAhead = new ReadAhead(source, clock, { redelivery: "durable" });
  let pollAt = 0;
  let isPollRequested = false;
  let end: unknown;

  async function claim(max: number, signal: AbortSignal): Promise<Delivery | undefined> {
    isPollRequested = false;
    const delivery = await rows.claim(max, signal);
    pollAt = clock.monotonic() + (delivery || isPollRequested ? 0 : rows.pollMs);
    return delivery;
  }

  async function read(max: number, signal: AbortSignal): Promise<Delivery | undefined> {
    try {
      return await readAhead.receiveWithin(Math.max(0, pollAt - clock.monotonic()), max, signal);
    } catch (error) {
      // Outside a drain, a closed pipe ends the route with an error of the kind `end`.
      const hasEnded = isEndOfInput(error) || kindOf(error, "connection") === "end";
      if (!hasEnded || !(await rows.finish())) throw error;
      end = error;
      return undefined;
    }
  }

  let isTurnOfRows = false;
  return {
    async receive(max, signal) {
      while (!signal.aborted) {
        isTurnOfRows = end !== undefined || (!isTurnOfRows && clock.monotonic() >= pollAt);
        const delivery = await (isTurnOfRows ? claim(max, signal) : read(max, signal));
        if (delivery) return delivery;
        if (!isTurnOfRows || !end) continue;

        const error = end;
        if (rows.rereadsSource) end = undefined;
        throw error;
      }
      return EMPTY_DELIVERY;
    },
    pollNow() {
      pollAt = 0;
      isPollRequested = true;
      readAhead.endWait();
    },
    close: once(() => {
      readAhead.close();
      return source.close();
    }),
  };
}
