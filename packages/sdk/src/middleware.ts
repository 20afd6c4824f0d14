import {
  ACCEPTED,
  ACK,
  batchOf,
  type Consumer,
  codeOf,
  type Disposition,
  FILTERED,
  failed,
  kindOf,
  type Message,
  type MessageBatch,
  type MiddlewareDefinition,
  type OpenContext,
  type Outcome,
  type Publisher,
} from "@mqb/core/plugin";
import { errors } from "./errors.ts";
import { wrapConsumer, wrapPublisher } from "./wrap.ts";

/** The `input` and `output` members of a middleware definition. */
export type BatchMiddleware<Config> = Required<Pick<MiddlewareDefinition<Config>, "input" | "output">>;

/**
 * Creates the per-message function when a middleware opens. If that function throws a permanent error, such as
 * `errors.REJECTED`, only its message fails. Any other error leaves the message at the source to be retried.
 */
export type StepFactory<Config, Result> = (config: Config, context: OpenContext) => (message: Message) => Result;

/**
 * Creates a middleware that replaces each message.
 * @example
 * defineMiddleware({ description, schema, ...mapBatch((config) => (message) => message.with({ metadata: config })) });
 */
export function mapBatch<Config>(create: StepFactory<Config, Message>): BatchMiddleware<Config> {
  return flatMapBatch((config, context) => {
    const map = create(config, context);
    return (message) => [map(message)];
  });
}

/** Creates a middleware that keeps the messages that satisfy a predicate. The others are acked and count as filtered. */
export function filterBatch<Config>(create: StepFactory<Config, boolean>): BatchMiddleware<Config> {
  return flatMapBatch((config, context) => {
    const keep = create(config, context);
    return (message) => (keep(message) ? [message] : []);
  });
}

/**
 * Creates a middleware that replaces each message with any number of messages. The original is acked when all of them
 * are. Give each part its own id, so that deduplication does not merge them.
 */
export function flatMapBatch<Config>(create: StepFactory<Config, readonly Message[]>): BatchMiddleware<Config> {
  return {
    input: (inner, config, context) => flatMapConsumer(inner, create(config, context), context),
    output: (inner, config, context) => flatMapPublisher(inner, create(config, context)),
  };
}

type Step = (message: Message) => readonly Message[];

function expand(batch: MessageBatch, step: Step, onError: (index: number, error: unknown) => void) {
  const parts: Message[] = [];
  /** The index in `batch` of each part. */
  const origins: number[] = [];
  let filtered = 0;
  for (let index = 0; index < batch.length; index++) {
    try {
      const result = step(batch.at(index));
      if (result.length === 0) filtered += 1;
      for (const part of result) {
        parts.push(part);
        origins.push(index);
      }
    } catch (error) {
      onError(index, error);
    }
  }
  const expanded = batchOf(parts);
  const { locate } = batch;
  expanded.locate = locate && ((index) => locate(origins[index]!));
  return { parts: expanded, origins, filtered };
}

function flatMapConsumer(inner: Consumer, step: Step, { accounting }: OpenContext): Consumer {
  return wrapConsumer(inner, {
    async receive(max, signal) {
      const delivery = await inner.receive(max, signal);
      const { batch } = delivery;
      const rejected: [index: number, error: unknown][] = [];
      const { parts, origins, filtered } = expand(batch, step, (index, error) => {
        // The route reconnects, and the source redelivers the uncommitted batch.
        if (kindOf(error, "retryable") !== "permanent") throw error;
        rejected.push([index, error]);
      });
      for (const [index, error] of rejected)
        accounting.reject(1, batch.id(index), error, { location: batch.locate?.(index) });
      accounting.settle("filtered", filtered);
      accounting.receive(parts.length - (batch.length - filtered - rejected.length));
      return {
        batch: parts,
        commit(dispositions) {
          if (!dispositions) return delivery.commit();
          const merged = new Array<Disposition>(batch.length).fill(ACK);
          for (const [part, disposition] of dispositions.entries()) {
            const index = origins[part]!;
            if (disposition.type === "nack" || merged[index]!.type === "ack") merged[index] = disposition;
          }
          return delivery.commit(merged);
        },
      };
    },
  });
}

function flatMapPublisher(inner: Publisher, step: Step): Publisher {
  return wrapPublisher(inner, {
    unsafePrepareSend() {},
    async send(batch, signal) {
      const merged = new Array<Outcome>(batch.length).fill(FILTERED);
      const { parts, origins } = expand(batch, step, (index, error) => {
        merged[index] = failed(error);
      });
      let outcomes: readonly Outcome[] | undefined;
      try {
        if (parts.length > 0) outcomes = await inner.send(parts, signal);
      } catch (error) {
        outcomes = new Array<Outcome>(parts.length).fill(failed(error));
      }
      for (const [part, index] of origins.entries()) {
        const outcome = outcomes?.[part] ?? ACCEPTED;
        if (precedence(outcome) > precedence(merged[index]!)) merged[index] = outcome;
      }
      return merged;
    },
  });
}

const PRECEDENCE = { filtered: 0, deduplicated: 1, accepted: 2, replied: 3, dead_lettered: 4 };

/** A transient failure of one part outranks a permanent failure of another, because it must be retried. */
function precedence(outcome: Outcome): number {
  if (outcome.type !== "failed") return PRECEDENCE[outcome.type];
  if (codeOf(outcome.error) === errors.NOT_ATTEMPTED.code) return 5;
  return kindOf(outcome.error, "retryable") === "permanent" ? 6 : 7;
}
