import {
  ACCEPTED,
  type EndpointStatus,
  failed,
  type Message,
  type MessageBatch,
  type Outcome,
  orAborted,
  type Publisher,
  replied,
} from "@mqb/core/plugin";

/** Returns the error for a message, or undefined to accept it. */
export type FailureRule = (message: Message, index: number, batch: MessageBatch) => unknown;

/** A sink that records messages and can be scripted to fail, stall or reply. */
export class CollectingPublisher implements Publisher {
  /** The batch of every `send` call, including failed ones. */
  readonly sends: MessageBatch[] = [];
  /** Messages that were accepted, in order of acceptance. */
  readonly messages: Message[] = [];
  /** The current and peak number of pending `send` calls. */
  inFlight = 0;
  maxInFlight = 0;
  flushes = 0;
  /** The number of `close` calls. */
  closes = 0;
  /** The signal of the last `send`. */
  lastSignal: AbortSignal | undefined;
  /** Contract violations by the caller, such as `send` after `close`. */
  readonly violations: string[] = [];
  /** The value returned by `status`. */
  health: EndpointStatus = { healthy: true, target: "collecting" };
  private failure: FailureRule | undefined;
  private createReply: ((message: Message) => Message) | undefined;
  private readonly rejections: unknown[] = [];
  private gate: Promise<void> | undefined;
  private openGate: (() => void) | undefined;
  private readonly waiters: { readonly reached: () => boolean; readonly resolve: () => void }[] = [];

  /** Sets the failure rule for later sends; `undefined` clears it. */
  failWhen(rule: FailureRule | undefined): void {
    this.failure = rule;
  }

  /** Fails the messages at these indices in every later batch. */
  failAt(positions: readonly number[], error: unknown): void {
    this.failWhen((_, index) => (positions.includes(index) ? error : undefined));
  }

  /** Makes the next `send` reject as a whole. Repeated calls queue further errors. */
  rejectNext(error: unknown): void {
    this.rejections.push(error);
  }

  /** Replies to accepted messages; `undefined` disables replies. */
  replyWith(createReply: ((message: Message) => Message) | undefined): void {
    this.createReply = createReply;
  }

  /** Makes `send` wait until `release` is called or its signal aborts. */
  stall(): void {
    this.gate ??= new Promise((resolve) => {
      this.openGate = resolve;
    });
  }

  release(): void {
    this.openGate?.();
    this.gate = undefined;
  }

  /** Resolves when at least `count` messages were accepted. */
  collected(count: number): Promise<void> {
    return this.when(() => this.messages.length >= count);
  }

  /** Resolves when `send` has been called at least `count` times. */
  sent(count: number): Promise<void> {
    return this.when(() => this.sends.length >= count);
  }

  get closed(): boolean {
    return this.closes > 0;
  }

  async send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    if (this.closed) this.violations.push("send was called after close");
    this.sends.push(batch);
    this.lastSignal = signal;
    this.maxInFlight = Math.max(this.maxInFlight, ++this.inFlight);
    this.wake();
    try {
      if (this.gate) await orAborted(this.gate, signal);
      if (this.rejections.length > 0) throw this.rejections.shift() as Error;
      return this.accept(batch);
    } finally {
      this.inFlight--;
      this.wake();
    }
  }

  async flush(): Promise<void> {
    this.flushes++;
  }

  async close(): Promise<void> {
    this.closes++;
  }

  status(): EndpointStatus {
    return this.health;
  }

  private accept(batch: MessageBatch): readonly Outcome[] | undefined {
    const outcomes = Array.from(batch, (message, index): Outcome => {
      const error = this.failure?.(message, index, batch);
      if (error !== undefined) return failed(error);
      this.messages.push(message);
      return this.createReply ? replied(this.createReply(message)) : ACCEPTED;
    });
    return outcomes.every((outcome) => outcome === ACCEPTED) ? undefined : outcomes;
  }

  private when(reached: () => boolean): Promise<void> {
    if (reached()) return Promise.resolve();
    return new Promise((resolve) => this.waiters.push({ reached, resolve }));
  }

  private wake(): void {
    for (const waiter of this.waiters.filter((entry) => entry.reached())) {
      this.waiters.splice(this.waiters.indexOf(waiter), 1);
      waiter.resolve();
    }
  }
}
