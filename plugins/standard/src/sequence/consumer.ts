import {
  batchOf,
  type Clock,
  type Consumer,
  type Delivery,
  type Disposition,
  describeError,
  type EndpointStatus,
  errors,
  kindOf,
  type Logger,
} from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";
import { Sleeper } from "../sleeper.ts";

/** Delay before warning that unsettled batches block the next phase. */
const HANDOVER_WARNING_MS = 30_000;
/** Timeout for closing a phase. */
const CLOSE_TIMEOUT_MS = 2_000;

export interface SequenceSetup {
  readonly phases: number;
  /** Opens a phase. All phases but the last are drained. */
  readonly open: (phase: number) => Promise<Consumer>;
  /** Stores that a phase was reached, after all earlier phases were acknowledged. */
  readonly reached: (phase: number) => Promise<void>;
  /** Counts batches with nacked messages, including nacks from a phase's middlewares. */
  readonly nackedBatches: () => number;
  readonly route: string;
  readonly path: string;
  readonly clock: Clock;
  readonly log: Logger;
}

/**
 * Reads inputs in sequence. The next one is opened when the current one is drained and fully acknowledged; after a
 * nack, the current phase is read again.
 */
export class SequenceConsumer implements Consumer {
  private readonly setup: SequenceSetup;
  private readonly sleeper: Sleeper;
  private phase: number;
  private current: Consumer | undefined;
  /** Deliveries of the current phase that are not settled yet. */
  private unsettled = 0;
  /** Whether a message was nacked since the current phase last reported its end. */
  private isIncomplete = false;
  private lastNackedBatches: number;
  private wake: (() => void) | undefined;
  private closed = false;

  constructor(setup: SequenceSetup, phase: number, first: Consumer) {
    this.setup = setup;
    this.phase = phase;
    this.current = first;
    this.lastNackedBatches = setup.nackedBatches();
    this.sleeper = new Sleeper(setup.clock);
  }

  async receive(max: number, signal: AbortSignal): Promise<Delivery> {
    for (;;) {
      const delivery = await this.read(max, signal);
      if (delivery) return this.tracked(delivery);
      if (signal.aborted || !(await this.allSettled(signal))) return EMPTY_DELIVERY;
      if (!this.takeIncomplete()) await this.advance();
      if (signal.aborted) return EMPTY_DELIVERY;
    }
  }

  async close(): Promise<void> {
    this.closed = true;
    this.sleeper.close();
    this.wake?.();
    await this.current?.close();
  }

  status(): EndpointStatus {
    const { phases, path } = this.setup;
    const details = { phase: this.phase + 1, phases };
    const inner = this.current?.status?.() ?? { healthy: true, target: path };
    return { ...inner, details: { ...inner.details, ...details } };
  }

  private get isLast(): boolean {
    return this.phase === this.setup.phases - 1;
  }

  /** Returns undefined when a phase other than the last has ended permanently. */
  private async read(max: number, signal: AbortSignal): Promise<Delivery | undefined> {
    this.current ??= await this.openCurrent();
    try {
      return await this.current.receive(max, signal);
    } catch (error) {
      if (this.isLast || kindOf(error, "connection") !== "end") throw error;
      return undefined;
    }
  }

  private async openCurrent(): Promise<Consumer> {
    const opened = await this.setup.open(this.phase);
    if (!this.closed) return opened;
    await opened.close();
    throw errors.CLOSED({ target: this.setup.path });
  }

  private async advance(): Promise<void> {
    const { route, log, path, phases } = this.setup;
    await this.setup.reached(this.phase + 1);
    const done = this.current;
    this.current = undefined;
    this.phase += 1;
    // The phase is fully acknowledged, so a close that hangs must not block the next one.
    const closeFinished = new AbortController();
    const failed = (error: unknown): void => log.warn(`${path}: ${describeError(error)}`, { route });
    void done
      ?.close()
      .catch(failed)
      .finally(() => closeFinished.abort());
    if (done) await this.sleeper.sleep(CLOSE_TIMEOUT_MS, closeFinished.signal);
    log.info(`${path}: phase ${this.phase} of ${phases} is read, phase ${this.phase + 1} begins`, { route });
  }

  private takeIncomplete(): boolean {
    const nackedBatches = this.setup.nackedBatches();
    const isIncomplete = this.isIncomplete || nackedBatches !== this.lastNackedBatches;
    this.isIncomplete = false;
    this.lastNackedBatches = nackedBatches;
    return isIncomplete;
  }

  private tracked(delivery: Delivery): Delivery {
    this.unsettled += 1;
    const { unsafeRecycle: release } = delivery;
    return {
      batch: delivery.batch,
      commit: async (dispositions) => {
        try {
          if (dispositions?.some(isNack)) this.isIncomplete = true;
          await delivery.commit(dispositions);
        } catch (error) {
          this.isIncomplete = true;
          throw error;
        } finally {
          this.unsettled -= 1;
          this.wake?.();
        }
      },
      ...(release ? { unsafeRecycle: () => release.call(delivery) } : {}),
    };
  }

  /** Waits until this phase's batches are settled. Returns false on abort. */
  private async allSettled(signal: AbortSignal): Promise<boolean> {
    const { route, log, path } = this.setup;
    while (this.unsettled > 0) {
      const settled = new AbortController();
      this.wake = () => settled.abort();
      const timedOut = await this.sleeper.sleep(HANDOVER_WARNING_MS, AbortSignal.any([signal, settled.signal]));
      this.wake = undefined;
      if (signal.aborted || this.closed) return false;
      const text = `phase ${this.phase + 2} waits for ${this.unsettled} batches of the one before it`;
      if (timedOut)
        log.warn(`${path}: ${text}, which are not acknowledged after ${HANDOVER_WARNING_MS / 1000} s`, { route });
    }
    return true;
  }
}

const EMPTY_DELIVERY: Delivery = { batch: batchOf([]), commit: async () => {} };

function isNack({ type }: Disposition): boolean {
  return type === "nack";
}
