import { AssertionError } from "node:assert";
import { type Consumer, type Delivery, type Disposition, describeError, kindOf, type Message } from "@mqb/core/plugin";
import { within } from "../wait.ts";

/** Delay before the next `receive` after an empty batch, as in a route. */
const EMPTY_BATCH_DELAY_MS = 10;

export interface OpenOptions {
  /** Overrides the target's configuration, for example to use a proxy. */
  readonly config?: unknown;
  readonly draining?: boolean;
  /** See `OpenContext.positions`. Default: false. */
  readonly positions?: boolean;
  /** Simulates a process restart by using a new session. Default: false. */
  readonly newSession?: boolean;
}

/** The parts of `ConnectorLab` that a reader uses. */
export interface ReaderLab {
  readonly waitTimeoutMs: number;
  consumer(options: OpenOptions): Promise<Consumer>;
  numberOf(message: Message): number;
  withTimeout<T>(promise: PromiseLike<T>, what: string): Promise<T>;
}

export interface ReaderOptions extends OpenOptions {
  /** Reopens the source after a connection error, as a route does. Otherwise the error fails the test. */
  readonly reopens?: boolean;
}

/** Messages that were received but not yet committed. */
export interface Received {
  /** Includes empty deliveries, which must be committed too. */
  readonly deliveries: readonly Delivery[];
  readonly messages: readonly Message[];
  readonly numbers: readonly number[];
}

/** Reads a source the way a route does: one `receive` at a time, commits in the order of receipt. */
export class Reader {
  private readonly lab: ReaderLab;
  private readonly options: ReaderOptions;
  private consumer: Consumer | undefined;

  constructor(lab: ReaderLab, options: ReaderOptions) {
    this.lab = lab;
    this.options = options;
  }

  async open(): Promise<Consumer> {
    for (let attempt = 1; ; attempt++) {
      try {
        return (this.consumer ??= await this.lab.consumer(this.options));
      } catch (error) {
        if (!this.canReopen(error) || attempt >= 100) throw error;
        await backOff();
      }
    }
  }

  async close(): Promise<void> {
    const consumer = this.consumer;
    this.consumer = undefined;
    if (consumer) await this.lab.withTimeout(consumer.close(), "closing the source");
  }

  /**
   * Receives at least `count` distinct messages in batches of at most `max`, without committing. The result may have up
   * to `max - 1` extra messages.
   */
  async take(count: number, max = 1024): Promise<Received> {
    const deliveries: Delivery[] = [];
    const messages: Message[] = [];
    const numbers: number[] = [];
    const distinct = new Set<number>();
    await this.withDeadline(`${count} messages`, async (receive) => {
      while (distinct.size < count) {
        const delivery = await receive(max);
        deliveries.push(delivery);
        for (const message of delivery.batch) {
          const n = this.lab.numberOf(message);
          messages.push(message);
          numbers.push(n);
          distinct.add(n);
        }
      }
      return true;
    });
    return { deliveries, messages, numbers };
  }

  /** Receives and acks until `isLast` matches a message. */
  async readUntil(isLast: (message: Message) => boolean): Promise<void> {
    await this.withDeadline("the last message", async (receive) => {
      for (;;) {
        const delivery = await receive(1024);
        let found = false;
        for (const message of delivery.batch) found = isLast(message) || found;
        await this.tryCommit(() => delivery.commit());
        if (found) return;
      }
    });
  }

  /** Receives and acks into a list until the signal aborts. */
  async readInto(messages: Message[], signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const consumer = await this.open();
      const delivery = await consumer.receive(1024, signal).catch((error: unknown) => {
        if (!signal.aborted) throw error;
        return undefined;
      });
      if (!delivery) return;
      messages.push(...delivery.batch);
      await this.tryCommit(() => delivery.commit());
      if (delivery.batch.length === 0 && !signal.aborted) await backOff();
    }
  }

  /** Commits in the order of receipt; a message without a disposition is acked. */
  async commit(
    received: Pick<Received, "deliveries">,
    decide?: (message: Message) => Disposition | undefined,
  ): Promise<void> {
    for (const delivery of received.deliveries) {
      const dispositions =
        decide && Array.from(delivery.batch, (message) => decide(message) ?? ({ type: "ack" } as const));
      const committing = () => this.lab.withTimeout(delivery.commit(dispositions), "a commit");
      if (!(await this.tryCommit(committing))) return;
    }
  }

  /** Returns false if the connection was lost. The source is then closed and redelivers when it is reopened. */
  private async tryCommit(commit: () => Promise<void>): Promise<boolean> {
    try {
      await commit();
      return true;
    } catch (error) {
      if (!this.canReopen(error)) throw error;
      await this.close();
      return false;
    }
  }

  private async withDeadline<T>(
    what: string,
    body: (receive: (max: number) => Promise<Delivery>) => Promise<T>,
  ): Promise<T> {
    const deadline = new AbortController();
    const { waitTimeoutMs } = this.lab;
    const timer = setTimeout(() => deadline.abort(), waitTimeoutMs);
    const seen = new Set<number>();
    const timeoutError = (failure: unknown): Error => {
      const cause = failure === undefined || failure === deadline.signal.reason ? "" : `; ${describeError(failure)}`;
      const message = `${what} did not arrive within ${waitTimeoutMs} ms; received: ${summary([...seen])}${cause}`;
      return new AssertionError({ message });
    };
    const track = async ({ batch }: Delivery): Promise<void> => {
      const before = seen.size;
      for (const message of batch) seen.add(this.lab.numberOf(message));
      // The timeout limits the time without progress, not the time for all messages.
      if (seen.size > before) timer.refresh();
      if (batch.length === 0) await backOff();
    };
    const receive = async (max: number): Promise<Delivery> => {
      for (;;) {
        const consumer = await this.open();
        let failure: unknown;
        try {
          // A source that ignores the signal must not hang the test.
          const delivery = await within(consumer.receive(max, deadline.signal), "a receive", waitTimeoutMs + 1000);
          if (!deadline.signal.aborted || delivery.batch.length > 0) {
            await track(delivery);
            return delivery;
          }
        } catch (error) {
          failure = error;
        }
        if (deadline.signal.aborted) throw timeoutError(failure);
        if (!this.canReopen(failure)) throw failure as Error;
        await this.close();
        await backOff();
      }
    };
    try {
      return await body(receive);
    } finally {
      clearTimeout(timer);
    }
  }

  private canReopen(error: unknown): boolean {
    return this.options.reopens === true && kindOf(error, "connection") === "connection";
  }
}

function backOff(): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, EMPTY_BATCH_DELAY_MS));
}

function summary(numbers: readonly number[]): string {
  if (numbers.length <= 20) return numbers.join(", ") || "none";
  return `${numbers.slice(0, 10).join(", ")}, … ${numbers.slice(-5).join(", ")} (${numbers.length} messages)`;
}
