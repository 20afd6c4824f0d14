import type { RoutePlan } from "../../config/check-route.ts";
import { isOneToOne } from "../../config/message-flow.ts";
import { formatPath } from "../../util/path.ts";
import type { ResolvedEndpoint } from "../../config/resolve.ts";
import type { Clock } from "../../util/clock.ts";
import type { Slice, SlowStep } from "../../contract/slow-step.ts";
import type { Assignments } from "./assignment.ts";

/** The time after which finished work is published and acknowledged. */
export const SLICE_MS = 1000;
/** A slice is at most this many times as large as the largest one that was measured. */
const GROWTH = 8;
/** The least messages per worker in a slice and in a read. With fewer, the workers would idle while the slowest message ends. */
const ROUNDS = { slice: 2, read: 4 };
/** A slice lasts `factor` times as long as the wait for its slowest message, so that waiting takes a small share of the time. */
const TAIL = { factor: 3, maxSliceMs: 10_000, decay: 0.8 };
/** The size of the first read of a route that starts slowly. Each full read doubles it. */
const FIRST_READ = 4;

interface RegisteredStep {
  readonly path: string;
  readonly isSink: boolean;
}

/**
 * Divides slow work into slices of about a second, for one connection. Only the handler and the components that call
 * `OpenContext.slowStep` are measured: the time of other sinks hardly depends on the size of a batch.
 *
 * The first slow step of a route gets whole batches and ends each slice by itself, so a fast route is unaffected. A later step
 * cannot do that, because the work of the earlier ones would be repeated or wait unpublished. A route that has one starts with
 * small slices, and sizes them by recent timing.
 *
 * Its state is the registered steps and their latest timing. Invariant: with `keepsBatches`, no read or batch is ever divided.
 */
export class Pacer {
  /** The total time of the slow output steps, in milliseconds. */
  busyMs = 0;
  /** The total time that the slow output steps have reserved, in milliseconds. See `Slice.end`. */
  reservedMs = 0;
  private readonly assignments: Assignments;
  private readonly clock: Clock;
  private readonly hasHandler: boolean;
  private readonly keepsBatches: boolean;
  /** A stop may have to finish whole batches. Reads then start small, so that even the first ones fit into the grace period. */
  private readonly finishesAtStop: boolean;
  /** The paths of the output components that may skip the rest of a batch, because no outer one is harmed by a second send. */
  private readonly interruptible: ReadonlySet<string>;
  /** Innermost first, which is the order in which they open. */
  private readonly steps: RegisteredStep[] = [];
  private concurrency: number;
  private readonly msPerMessage = { handler: 0, output: 0 };
  private measuredSize = Number.POSITIVE_INFINITY;
  private largestSlice = 0;
  private sliceMs = SLICE_MS;

  constructor(plan: RoutePlan, assignments: Assignments, clock: Clock) {
    this.assignments = assignments;
    this.clock = clock;
    this.hasHandler = plan.handler !== undefined;
    this.finishesAtStop = plan.delivery.countsMessages || leavesGaps(plan);
    this.concurrency = this.hasHandler ? plan.options.concurrency : 1;
    this.keepsBatches = plan.delivery.keepsBatches;
    this.interruptible = interruptiblePaths(plan.output);
  }

  /** Whether a sink writes each message separately. The failure of one then says nothing about the next. */
  get writesEachMessage(): boolean {
    return this.steps.some(({ isSink }) => isSink);
  }

  /**
   * The number of messages to read. It is small on a slow route, which leaves the others to further readers.
   * @param received The number of messages that the connection has read so far.
   */
  readSize(received: number): number {
    if (this.keepsBatches) return Number.POSITIVE_INFINITY;

    const startsSlowly = this.finishesAtStop && (this.hasHandler || this.steps.length > 0);
    const size = startsSlowly ? Math.min(this.messagesPerSlice, FIRST_READ + received) : this.measuredSize;
    return Math.max(size, this.concurrency > 1 ? this.concurrency * ROUNDS.read : 1);
  }

  /** The number of messages to pass through the handler and the output at a time. */
  get sliceSize(): number {
    const hasLaterStep = this.steps.some((step) => this.hasHandler || !this.endsSlices(step));
    if (this.keepsBatches || !hasLaterStep) return Number.POSITIVE_INFINITY;

    const size = Math.min(this.messagesPerSlice, this.largestSlice * GROWTH);
    return Math.max(1, Math.floor(size / this.concurrency)) * this.concurrency;
  }

  hasStep(path: string): boolean {
    return this.steps.some((step) => step.path === path);
  }

  /** Implements `OpenContext.slowStep`. */
  register(step: RegisteredStep, concurrency: number): SlowStep {
    // Register a path once, although an endpoint with a templated destination opens one sink per destination.
    if (!this.hasStep(step.path)) this.steps.push(step);
    this.concurrency = Math.max(this.concurrency, concurrency);
    return { begin: () => this.beginSlice(step, concurrency > 1 ? concurrency * ROUNDS.slice : 1) };
  }

  /** Records that `count` messages have spent `ms` milliseconds in slow work. */
  measured(step: "handler" | "output", count: number, ms: number): void {
    if (count === 0) return;
    this.msPerMessage[step] = ms / count;
    this.largestSlice = Math.max(this.largestSlice, count);

    // Let a short measurement only raise the size, because it is mostly overhead.
    const size = this.messagesPerSlice;
    this.measuredSize = ms >= SLICE_MS / 2 ? size : Math.max(this.measuredSize, size);
  }

  /** Records how long a concurrent step has waited for its slowest message after starting its last one. */
  private measuredTail(ms: number): void {
    this.sliceMs = Math.min(TAIL.maxSliceMs, Math.max(SLICE_MS, ms * TAIL.factor, this.sliceMs * TAIL.decay));
  }

  private get messagesPerSlice(): number {
    return Math.ceil(this.sliceMs / (this.msPerMessage.handler + this.msPerMessage.output));
  }

  /** Aborts when the first slow output step must start nothing more. The results of a handler are still published at a stop. */
  private get stopSignal(): AbortSignal {
    const { halted, interrupted } = this.assignments.current;
    return (this.hasHandler ? halted : interrupted).signal;
  }

  /** Whether a step ends each slice by itself. Only the first slow step can, which is the last one to register. */
  private endsSlices({ path }: RegisteredStep): boolean {
    return !this.keepsBatches && path === this.steps.at(-1)?.path && this.interruptible.has(path);
  }

  private beginSlice(step: RegisteredStep, minimum: number): Slice {
    const startedAt = this.clock.monotonic();
    const elapsedMs = (): number => this.clock.monotonic() - startedAt;
    const endsSlices = this.endsSlices(step);
    const stopping = endsSlices ? this.stopSignal : undefined;
    let lastStartMs: number | undefined;

    return {
      stopping,
      isOver: (started) => {
        const ms = elapsedMs();
        const isOver = endsSlices && (stopping?.aborted || (started >= minimum && ms >= this.sliceMs));
        if (!isOver) lastStartMs = ms;
        return isOver;
      },
      end: (reservedMs = 0) => {
        const ms = elapsedMs();
        this.busyMs += ms;
        // A step that ends its own slices does not depend on their predicted size.
        if (!endsSlices) this.reservedMs += reservedMs;
        if (minimum > 1 && lastStartMs !== undefined) this.measuredTail(ms - lastStartMs);
      },
    };
  }
}

/** Whether messages finish far out of order, although they can only be acknowledged in order. */
function leavesGaps({ input, delivery, options }: RoutePlan): boolean {
  return delivery.acksCumulatively && !input.input.listener && options.concurrency > 1;
}

function interruptiblePaths(output: ResolvedEndpoint): Set<string> {
  const paths = new Set<string>();
  for (const middleware of output.middlewares.toReversed()) {
    paths.add(formatPath(middleware.path));
    if (!isOneToOne(middleware)) return paths;
  }
  return paths.add(formatPath(output.path));
}
