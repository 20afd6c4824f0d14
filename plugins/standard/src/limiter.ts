import {
  AbortScope,
  type Clock,
  type Consumer,
  defineMiddleware,
  type Delivery,
  EMPTY_DELIVERY,
  errors,
  type InputCapabilities,
  inputStage,
  type MessageBatch,
  type MiddlewareContext,
  Notifier,
  type OpenContext,
  type OutputCapabilities,
  type Publisher,
  sessionKey,
  sleep,
  type Slice,
  type StageResult,
  wrapConsumer,
  wrapPublisher,
} from "@mqb/sdk";
import { MAX_TIMER_MS } from "@mqb/sdk/unstable";
import * as z from "zod";
import { range } from "./batch/join.ts";
import { type Portions, sendPortions } from "./portions.ts";

const limiterSchema = z.strictObject({
  messages_per_second: z
    .number({ error: "expected a number > 0" })
    .gt(0, { error: ({ input }) => `expected a number > 0, not ${String(input)}` })
    .meta({
      description: "Average number of messages per second.",
      examples: [250, 0.5],
    }),
});

export type LimiterConfig = z.input<typeof limiterSchema>;

export const limiter = defineMiddleware({
  description: "Limits the message rate",
  commands: {
    examples: [
      {
        description: "Send 50 requests per second",
        command: 'mqb copy orders.jsonl "$API/orders|limiter?messages_per_second=50"',
      },
    ],
    state: () => ({ consequence: "each process has its own limit" }),
  },
  schema: limiterSchema,
  readOnly: true,
  effects: () => ({}),
  preservesPayload: true,
  input: async (inner, settings, context) =>
    limitedConsumer(
      await inPortions(inner, settings, context),
      getRateLimiter(settings.messages_per_second, context),
      context,
    ),
  output: (inner, settings, context) =>
    limitedPublisher(inner, getRateLimiter(settings.messages_per_second, context), context),
});

const RATE_LIMITER = sessionKey<RateLimiter>("rate limiter");

/** Survives reconnects, which would otherwise allow a burst. */
function getRateLimiter(perSecond: number, { session, clock }: OpenContext): RateLimiter {
  return session.ensure(RATE_LIMITER, () => new RateLimiter(perSecond, clock));
}

/** Maximum catch-up after a late timer. */
const MAX_CATCH_UP_MS = 50;
const PORTION_MS = 250;

/** Tracks when the next messages are admitted. The cost of a batch is proportional to its length. */
class RateLimiter {
  readonly msPerMessage: number;
  private readonly clock: Clock;
  private next: number;

  constructor(perSecond: number, clock: Clock) {
    this.msPerMessage = 1000 / perSecond;
    this.clock = clock;
    this.next = clock.monotonic();
  }

  /** The time of the next admission on the monotonic clock. */
  get dueAt(): number {
    return this.next;
  }

  /** Reserves time for `count` messages and returns their delay. */
  reserve(count: number): number {
    const now = this.clock.monotonic();
    const dueAt = Math.max(now - MAX_CATCH_UP_MS, this.next);
    this.next = dueAt + count * this.msPerMessage;
    return dueAt - now;
  }

  /** The most messages that are admitted together: a quarter of a second's worth of messages. */
  get maxBatchSize(): number {
    return Math.max(1, Math.floor(PORTION_MS / this.msPerMessage));
  }
}

/** Waits for a time on the monotonic clock, skipping delays below one millisecond. Returns false if a signal interrupts it. */
async function sleepUntil(clock: Clock, dueAt: number, ...signals: readonly AbortSignal[]): Promise<boolean> {
  for (let ms = dueAt - clock.monotonic(); ms >= 1; ms = dueAt - clock.monotonic()) {
    if (!(await sleep(clock, Math.min(ms, MAX_TIMER_MS), ...signals))) return false;
  }
  return true;
}

/** Divides a batch that has more messages than were requested, as it may after a `split`. */
const inPortions = inputStage<LimiterConfig>(() => ({
  process: (batch, { max }) => (batch.length <= max ? { batch } : portionOf(batch, 0, max)),
}));

function portionOf(batch: MessageBatch, from: number, max: number): StageResult {
  const to = Math.min(batch.length, from + max);
  const origins = range(from, to);
  const rest = to < batch.length ? { from: to, next: (size: number) => portionOf(batch, to, size) } : undefined;
  return { batch: batch.select(origins), origins, rest };
}

type Context = Pick<MiddlewareContext<InputCapabilities>, "clock" | "drain" | "below">;

/**
 * Receives small batches at the configured rate. A drain reads first and waits afterwards, so that reporting the end of
 * input is not delayed.
 */
function limitedConsumer(inner: Consumer, rateLimiter: RateLimiter, { clock, drain, below }: Context): Consumer {
  const closing = new AbortScope();
  const redelivers = below.redelivery !== "none";
  /** A delivery whose wait was interrupted. */
  let pending: { readonly delivery: Delivery; readonly dueAt: number } | undefined;

  const waitThenReceive = async (max: number, signal: AbortSignal): Promise<Delivery> => {
    if (!(await sleepUntil(clock, rateLimiter.dueAt, signal, closing.signal))) return EMPTY_DELIVERY;
    const delivery = await inner.receive(max, signal);
    if (delivery.batch.length > 0) rateLimiter.reserve(delivery.batch.length);
    return delivery;
  };

  const receiveThenWait = async (max: number, signal: AbortSignal): Promise<Delivery> => {
    if (!pending) {
      const delivery = await inner.receive(max, signal);
      const { length } = delivery.batch;
      const ms = length > 0 ? rateLimiter.reserve(length) : 0;
      if (ms < 1) return delivery;
      pending = { delivery, dueAt: clock.monotonic() + ms };
    }
    const { delivery, dueAt } = pending;
    const waited = await sleepUntil(clock, dueAt, signal, closing.signal);
    // The delivery is held for the next call, or returned to the source on close.
    if (!waited && redelivers) return EMPTY_DELIVERY;
    pending = undefined;
    return delivery;
  };

  return wrapConsumer(inner, {
    receive: (max, signal) =>
      (drain ? receiveThenWait : waitThenReceive)(Math.min(max, rateLimiter.maxBatchSize), signal),
    close() {
      closing.abort();
      return inner.close();
    },
  });
}

const TARGET = "the limiter middleware";

/**
 * Sends each batch in portions, one after another and at the configured rate. Concurrent sends take turns, and the slot of an
 * aborted one goes to the next.
 */
function limitedPublisher(
  inner: Publisher,
  rateLimiter: RateLimiter,
  context: MiddlewareContext<OutputCapabilities>,
): Publisher {
  const { clock } = context;
  const keepsBatches = context.endpoint.middlewares.some(({ effects }) => effects?.keepsBatches);
  const portionSize = keepsBatches ? Infinity : rateLimiter.maxBatchSize;
  const step = context.slowStep(rateLimiter.maxBatchSize);
  const closing = new AbortScope();
  /** Only the first send waits for the clock; the others wait to become the first. */
  const queue: object[] = [];
  const advanced = new Notifier(clock);

  /** Waits until `count` messages may follow the `started` ones of a batch. Returns an error if they must not be sent. */
  async function admit(count: number, started: number, slice: Slice, signal: AbortSignal): Promise<Error | undefined> {
    const signals = slice.stopping ? [signal, closing.signal, slice.stopping] : [signal, closing.signal];
    const ticket = { count };
    queue.push(ticket);

    try {
      await advanced.until(() => queue[0] === ticket, signal);
      for (;;) {
        if (signal.aborted || closing.signal.aborted)
          return errors.ABORTED({ target: TARGET, reason: "the messages were not sent" });
        if (slice.stopping?.aborted || slice.isOver(started)) return errors.NOT_ATTEMPTED({ target: TARGET });
        if (rateLimiter.dueAt - clock.monotonic() < 1) break;

        // At a low rate, the slice ends during the wait, and the messages that were sent must not wait for their ack.
        const nextCheckAt = started > 0 ? clock.monotonic() + PORTION_MS : Infinity;
        await sleepUntil(clock, Math.min(rateLimiter.dueAt, nextCheckAt), ...signals);
      }
      rateLimiter.reserve(count);
      return undefined;
    } finally {
      queue.splice(queue.indexOf(ticket), 1);
      advanced.notify();
    }
  }

  return wrapPublisher(inner, {
    async send(batch, signal) {
      if (batch.length === 0) return inner.send(batch, signal);

      const slice = step.begin();
      if (batch.length > portionSize) {
        const portions: Portions = {
          publisher: inner,
          context,
          target: TARGET,
          size: portionSize,
          admit: (count, started) => admit(count, started, slice, signal),
        };
        return sendPortions(batch, portions, signal).finally(() => slice.end());
      }

      const error = await admit(batch.length, 0, slice, signal);
      slice.end(error ? 0 : batch.length * rateLimiter.msPerMessage);
      if (error) throw error;
      return inner.send(batch, signal);
    },
    unsafePrepareSend(batch) {
      if (batch.length <= portionSize) inner.unsafePrepareSend?.(batch);
    },
    close() {
      closing.abort();
      return inner.close();
    },
  });
}
