import {
  type Clock,
  type Consumer,
  type Delivery,
  describeError,
  type Disposition,
  EMPTY_DELIVERY,
  type EndpointStatus,
  errors,
  kindOf,
  type Logger,
  Notifier,
} from "@mqb/sdk";
import type { DeferredAcks } from "@mqb/sdk/unstable";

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
  readonly path: string;
  readonly clock: Clock;
  readonly log: Logger;
  readonly deferredAcks?: DeferredAcks | undefined;
}

/**
 * Reads inputs in sequence. The next one is opened when the current one is drained and fully acknowledged; after a
 * nack, the current phase is read again.
 *
 * A phase is being read, waits for its deliveries to be settled, or is being replaced (`current` is undefined until the
 * next read opens it). At most one phase is read at a time, and `reached` stores a phase only when `unsettled` is 0.
 */
export class SequenceConsumer implements Consumer {
  private readonly setup: SequenceSetup;
  /** Notified when a delivery is settled, a phase has closed, or this consumer closes. */
  private readonly changed: Notifier;
  private phase: number;
  private current: Consumer | undefined;
  /** Deliveries of the current phase that are not settled yet. */
  private unsettled = 0;
  /** Whether a message was nacked since the current phase last reported its end. */
  private isIncomplete = false;
  private lastNackedBatches: number;
  private closed = false;

  constructor(setup: SequenceSetup, phase: number, first: Consumer) {
    this.setup = setup;
    this.phase = phase;
    this.current = first;
    this.lastNackedBatches = setup.nackedBatches();
    this.changed = new Notifier(setup.clock);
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
    this.changed.notify();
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
    const { log, path, phases } = this.setup;
    await this.setup.reached(this.phase + 1);
    const done = this.current;
    this.current = undefined;
    this.phase += 1;
    if (done) await this.closePhase(done);
    log.info(`${path}: phase ${this.phase} of ${phases} is read, phase ${this.phase + 1} begins`);
  }

  /** The phase is fully acknowledged, so a close that hangs must not block the next one. */
  private async closePhase(consumer: Consumer): Promise<void> {
    const { log, path } = this.setup;
    let hasClosed = false;
    void consumer
      .close()
      .catch((error: unknown) => log.warn(`${path}: ${describeError(error)}`))
      .finally(() => {
        hasClosed = true;
        this.changed.notify();
      });
    await this.changed.until(() => hasClosed || this.closed, undefined, CLOSE_TIMEOUT_MS);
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
          this.changed.notify();
        }
      },
      // A phase ends only after `commit`, which also sees every nack.
      commitPart: delivery.commitPart?.bind(delivery),
      ...(release ? { unsafeRecycle: () => release.call(delivery) } : {}),
    };
  }

  /** Waits until this phase's batches are settled. Returns false on abort or close. */
  private async allSettled(signal: AbortSignal): Promise<boolean> {
    const { log, path, deferredAcks } = this.setup;
    deferredAcks?.demand();
    while (!(await this.changed.until(() => this.unsettled === 0 || this.closed, signal, HANDOVER_WARNING_MS))) {
      if (signal.aborted) return false;
      const text = `phase ${this.phase + 2} waits for ${this.unsettled} batches of the one before it`;
      log.warn(`${path}: ${text}, which are not acknowledged after ${HANDOVER_WARNING_MS / 1000} s`);
    }
    return !this.closed;
  }
}

function isNack({ type }: Disposition): boolean {
  return type === "nack";
}
