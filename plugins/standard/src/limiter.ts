import {
  type Clock,
  type Consumer,
  defineMiddleware,
  type Delivery,
  EMPTY_DELIVERY,
  errors,
  type InputCapabilities,
  type MiddlewareContext,
  Notifier,
  type OpenContext,
  type Publisher,
  sessionKey,
  sleep,
  wrapConsumer,
  wrapPublisher,
} from "@mqb/sdk";
import { MAX_TIMER_MS } from "@mqb/sdk/unstable";
import * as z from "zod";

const limiterSchema = z
  .strictObject({
    messages_per_second: z
      .number({ error: "expected a number > 0" })
      .gt(0, { error: ({ input }) => `expected a number > 0, not ${String(input)}` })
      .meta({
        description: "Average number of messages per second.",
        examples: [250, 0.5],
      }),
  })
  .meta({ "x-mqb-param-aliases": { messages_per_second: "rate rps" } });

export type LimiterConfig = z.input<typeof limiterSchema>;

export const limiter = defineMiddleware({
  description: "Limits the message rate",
  commands: {
    examples: [
      {
        description: "Send at most 50 requests per second",
        command: 'mqb copy orders.jsonl "$API/orders|limiter?messages_per_second=50"',
      },
    ],
  },
  schema: limiterSchema,
  readOnly: true,
  effects: () => ({}),
  preservesPayload: true,
  input: (inner, settings, context) =>
    limitedConsumer(inner, getRateLimiter(settings.messages_per_second, context), context),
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

/** Tracks when the next messages are admitted. The cost of a batch is proportional to its length. */
class RateLimiter {
  private readonly msPerMessage: number;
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

  /** Maximum batch size to request: a quarter of a second's worth of messages. */
  get maxBatchSize(): number {
    return Math.max(1, Math.ceil(250 / this.msPerMessage));
  }
}

/** Waits for a time on the monotonic clock, skipping delays below one millisecond. Returns false if a signal interrupts it. */
async function sleepUntil(clock: Clock, dueAt: number, ...signals: readonly AbortSignal[]): Promise<boolean> {
  for (let ms = dueAt - clock.monotonic(); ms >= 1; ms = dueAt - clock.monotonic()) {
    if (!(await sleep(clock, Math.min(ms, MAX_TIMER_MS), ...signals))) return false;
  }
  return true;
}

type Context = Pick<MiddlewareContext<InputCapabilities>, "clock" | "draining" | "below">;

/**
 * Receives small batches at the configured rate. A drain reads first and waits afterwards, so that reporting the end of
 * input is not delayed.
 */
function limitedConsumer(inner: Consumer, rateLimiter: RateLimiter, { clock, draining, below }: Context): Consumer {
  const closing = new AbortController();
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
      (draining ? receiveThenWait : waitThenReceive)(Math.min(max, rateLimiter.maxBatchSize), signal),
    close() {
      closing.abort();
      return inner.close();
    },
  });
}

/** Sends batches unchanged, in arrival order and at the configured rate. The slot of an aborted send goes to the next one. */
function limitedPublisher(
  inner: Publisher,
  rateLimiter: RateLimiter,
  { clock }: Pick<OpenContext, "clock">,
): Publisher {
  const closing = new AbortController();
  /** Only the first send waits for the clock; the others wait to become the first. */
  const queue: object[] = [];
  const advanced = new Notifier(clock);

  const admit = async (count: number, signal: AbortSignal): Promise<boolean> => {
    const ticket = { count };
    queue.push(ticket);
    const isFirst = await advanced.until(() => queue[0] === ticket, signal);
    const isDue = isFirst && (await sleepUntil(clock, rateLimiter.dueAt, signal, closing.signal));
    const isAdmitted = isDue && !signal.aborted && !closing.signal.aborted;
    if (isAdmitted) rateLimiter.reserve(count);
    queue.splice(queue.indexOf(ticket), 1);
    advanced.notify();
    return isAdmitted;
  };

  return wrapPublisher(inner, {
    async send(batch, signal) {
      if (batch.length > 0 && !(await admit(batch.length, signal))) {
        throw errors.ABORTED({ target: "the limiter middleware", reason: "the messages were not sent" });
      }
      return inner.send(batch, signal);
    },
    close() {
      closing.abort();
      return inner.close();
    },
  });
}
