import {
  ACK,
  batchOf,
  type Consumer,
  type Delivery,
  type Disposition,
  type EndpointStatus,
  endOfInput,
  type MessageBatch,
} from "@mqb/core/plugin";

/** A batch that a `ScriptedConsumer` delivered. */
export interface ScriptedDelivery {
  readonly batch: MessageBatch;
  /** The argument of `commit`. Use `commits` to check whether it was called. */
  readonly dispositions: readonly Disposition[] | undefined;
  readonly commits: number;
  /** Resolves with the dispositions, one per message, when `commit` is called. */
  readonly committed: Promise<readonly Disposition[]>;
}

type Step = { readonly batch: MessageBatch } | { readonly error: unknown };

interface PendingReceive {
  readonly max: number;
  readonly resolve: (delivery: Delivery) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * A source that delivers the pushed batches in order, split to the requested size, and records their commits. Contract
 * violations are recorded in `violations`.
 */
export class ScriptedConsumer implements Consumer {
  readonly deliveries: readonly ScriptedDelivery[];
  /** Returns deliveries as class instances, which lose `commit` when they are spread. Default: false. */
  classDeliveries = false;
  /** Deliveries in the order in which they were committed. */
  readonly commits: readonly ScriptedDelivery[];
  /** Contract violations by the caller, such as overlapping `receive` calls or a second `commit`. */
  readonly violations: string[] = [];
  /** The `max` argument of each `receive` call. */
  readonly requested: number[] = [];
  /** The number of `close` calls. */
  closes = 0;
  /** The signal of the last `receive`. */
  lastSignal: AbortSignal | undefined;
  /** The value returned by `status`. */
  health: EndpointStatus = { healthy: true, target: "scripted" };
  private readonly issued: DeliveryRecord[] = [];
  private readonly settled: DeliveryRecord[] = [];
  private readonly steps: Step[] = [];
  private waiting: PendingReceive | undefined;
  private busy = false;
  private readonly receiveWaiters: { readonly count: number; readonly resolve: () => void }[] = [];
  private commitFailure: unknown;
  private commitGate: Promise<void> | undefined;
  private openGate: (() => void) | undefined;

  constructor() {
    this.deliveries = this.issued;
    this.commits = this.settled;
  }

  /** Queues messages or a batch for `receive`. */
  push(batch: MessageBatch | Parameters<typeof batchOf>[0]): this {
    return this.add({ batch: isBatch(batch) ? batch : batchOf(batch) });
  }

  /** Makes one `receive` reject with `endOfInput()`, which ends a drain. */
  pushEnd(): this {
    return this.pushError(endOfInput());
  }

  /** Delivers an empty batch, which does not end a drain. */
  pushEmpty(): this {
    return this.add({ batch: batchOf([]) });
  }

  /** Queues an error for `receive` to reject with. */
  pushError(error: unknown): this {
    return this.add({ error });
  }

  /** The next `commit` rejects with this error. */
  failNextCommit(error: unknown): void {
    this.commitFailure = error;
  }

  /** Commits are recorded but do not resolve until `releaseCommits`. */
  holdCommits(): void {
    this.commitGate ??= new Promise((resolve) => {
      this.openGate = resolve;
    });
  }

  releaseCommits(): void {
    this.openGate?.();
    this.commitGate = undefined;
  }

  /** Resolves when `receive` has been called `count` times. */
  received(count: number): Promise<void> {
    if (this.requested.length >= count) return Promise.resolve();
    return new Promise((resolve) => this.receiveWaiters.push({ count, resolve }));
  }

  get closed(): boolean {
    return this.closes > 0;
  }

  receive(max: number, signal: AbortSignal): Promise<Delivery> {
    if (this.busy) this.violations.push("receive was called again before it had settled");
    if (this.closed) this.violations.push("receive was called after close");
    if (!(Number.isSafeInteger(max) && max > 0)) this.violations.push(`receive was called for ${max} messages`);
    this.busy = true;
    this.requested.push(max);
    this.lastSignal = signal;
    for (const waiter of this.receiveWaiters.filter((entry) => entry.count <= this.requested.length)) {
      this.receiveWaiters.splice(this.receiveWaiters.indexOf(waiter), 1);
      waiter.resolve();
    }
    const result = new Promise<Delivery>((resolve, reject) => {
      const stop = (): void => {
        if (!this.waiting) return;
        this.waiting = undefined;
        resolve(this.deliver(batchOf([])));
      };
      signal.addEventListener("abort", stop, { once: true });
      this.waiting = {
        max,
        resolve: (delivery) => {
          signal.removeEventListener("abort", stop);
          resolve(delivery);
        },
        reject: (error) => {
          signal.removeEventListener("abort", stop);
          reject(error as Error);
        },
      };
      this.next();
      if (signal.aborted) stop();
    });
    const free = (): void => {
      this.busy = false;
    };
    result.then(free, free);
    return result;
  }

  async close(): Promise<void> {
    this.closes++;
    this.waiting?.resolve(this.deliver(batchOf([])));
    this.waiting = undefined;
  }

  status(): EndpointStatus {
    return this.health;
  }

  private add(step: Step): this {
    this.steps.push(step);
    this.next();
    return this;
  }

  private next(): void {
    const waiting = this.waiting;
    const step = this.steps[0];
    if (!waiting || !step) return;
    this.waiting = undefined;
    this.steps.shift();
    if ("error" in step) {
      waiting.reject(step.error);
      return;
    }
    const { batch } = step;
    if (batch.length > waiting.max) {
      this.steps.unshift({ batch: batch.select(range(waiting.max, batch.length)) });
      waiting.resolve(this.deliver(batch.select(range(0, waiting.max))));
    } else waiting.resolve(this.deliver(batch));
  }

  private deliver(batch: MessageBatch): Delivery {
    const record = new DeliveryRecord(batch);
    this.issued.push(record);
    const commit = async (dispositions?: readonly Disposition[]): Promise<void> => {
      const violation = record.settle(dispositions);
      if (violation) this.violations.push(violation);
      this.settled.push(record);
      if (this.commitFailure !== undefined) {
        const error = this.commitFailure;
        this.commitFailure = undefined;
        throw error as Error;
      }
      await this.commitGate;
    };
    return this.classDeliveries ? new ClassDelivery(batch, commit) : { batch, commit };
  }
}

/** A class instance, as in many real sources. Detects callers that spread it or detach its method. */
class ClassDelivery implements Delivery {
  readonly batch: MessageBatch;
  readonly #commit: Delivery["commit"];

  constructor(batch: MessageBatch, commit: Delivery["commit"]) {
    this.batch = batch;
    this.#commit = commit;
  }

  commit(dispositions?: readonly Disposition[]): Promise<void> {
    return this.#commit(dispositions);
  }
}

class DeliveryRecord implements ScriptedDelivery {
  readonly batch: MessageBatch;
  readonly committed: Promise<readonly Disposition[]>;
  dispositions: readonly Disposition[] | undefined;
  commits = 0;
  private resolve!: (dispositions: readonly Disposition[]) => void;

  constructor(batch: MessageBatch) {
    this.batch = batch;
    this.committed = new Promise((resolve) => {
      this.resolve = resolve;
    });
  }

  /** Returns the contract violation, if any. */
  settle(dispositions: readonly Disposition[] | undefined): string | undefined {
    if (++this.commits > 1) return "a delivery was committed twice";
    this.dispositions = dispositions;
    this.resolve(dispositions ?? Array.from({ length: this.batch.length }, () => ACK));
    if (dispositions && dispositions.length !== this.batch.length) {
      return `a batch of ${this.batch.length} was committed with ${dispositions.length} dispositions`;
    }
    return undefined;
  }
}

function isBatch(value: MessageBatch | readonly unknown[]): value is MessageBatch {
  return "select" in value;
}

function range(from: number, to: number): Uint32Array {
  return Uint32Array.from({ length: to - from }, (_, i) => from + i);
}
