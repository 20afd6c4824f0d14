import {
  batchOf,
  type Consumer,
  inheritOrigin,
  kindOf,
  type Message,
  type MessageBatch,
  type MiddlewareDefinition,
  type OpenContext,
  type Publisher,
  SOURCE_PART,
} from "@mqb/core/plugin";
import { DeliveryMapper, type InvalidMessage, type MappedBatch, sendMapped } from "./mapped-batch.ts";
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
    input: (inner, config, context) => flatMapConsumer(inner, withOrigin(create(config, context), context), context),
    output: (inner, config, context) => flatMapPublisher(inner, withOrigin(create(config, context), context), context),
  };
}

type Step = (message: Message) => readonly Message[];

/** Gives each new message the position of its original, and a part number if there are several. */
function withOrigin(step: Step, { routeInput, positions }: OpenContext): Step {
  return (message) => {
    const results = step(message);
    return results.map((result, index) => {
      const isNew = result !== message && result.id !== message.id;
      const part = isNew ? inheritOrigin(result, message, routeInput?.originKeys) : result;
      if (!positions || results.length === 1) return part;
      const outer = message.metadata.get(SOURCE_PART);
      return part.with({ metadata: { [SOURCE_PART]: outer === undefined ? `${index}` : `${outer}.${index}` } });
    });
  };
}

function expand(batch: MessageBatch, step: Step): MappedBatch {
  const invalid: InvalidMessage[] = [];
  const parts: Message[] = [];
  /** The index in `batch` of each part. */
  const origins: number[] = [];
  for (let index = 0; index < batch.length; index++) {
    try {
      const result = step(batch.at(index));
      for (const part of result) {
        parts.push(part);
        origins.push(index);
      }
    } catch (error) {
      invalid.push({ index, error });
    }
  }
  const expanded = batchOf(parts);
  const { locate } = batch;
  expanded.locate = locate && ((index) => locate(origins[index]!));
  return { batch: expanded, origins: Uint32Array.from(origins), invalid };
}

function flatMapConsumer(inner: Consumer, step: Step, { accounting }: OpenContext): Consumer {
  const mapper = new DeliveryMapper(accounting);
  return wrapConsumer(inner, {
    async receive(max, signal) {
      mapper.throwIfStopped();
      const delivery = await inner.receive(max, signal);
      const mapped = expand(delivery.batch, step);
      const transient = mapped.invalid?.find(({ error }) => kindOf(error, "retryable") !== "permanent");
      // The route reconnects, and the source redelivers the uncommitted batch.
      if (transient) throw transient.error;
      return mapper.map(delivery, mapped);
    },
  });
}

function flatMapPublisher(inner: Publisher, step: Step, context: OpenContext): Publisher {
  return wrapPublisher(inner, {
    unsafePrepareSend() {},
    send: (batch, signal) => sendMapped(inner, batch.length, expand(batch, step), context, signal),
  });
}
