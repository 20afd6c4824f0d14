import {
  asError,
  type Consumer,
  type InputCapabilities,
  type MaybePromise,
  type Message,
  type MiddlewareContext,
  type OutputCapabilities,
  type Publisher,
} from "@mqb/core/plugin";
import { isPromise } from "../async.ts";
import { stageConsumer } from "./input.ts";
import { stagePublisher } from "./output.ts";
import type { MessageResult, Stage } from "./types.ts";

/**
 * Creates the stage each time the middleware opens, which includes reconnects. Return `undefined` if the configuration
 * leaves nothing to do.
 */
export type StageFactory<Config, Capabilities = unknown> = (
  config: Config,
  context: MiddlewareContext<Capabilities>,
) => MaybePromise<Stage | undefined>;

/** The `input` and `output` members of a middleware definition. */
export interface StageMiddleware<Config> {
  input(inner: Consumer, config: Config, context: MiddlewareContext<InputCapabilities>): MaybePromise<Consumer>;
  output(inner: Publisher, config: Config, context: MiddlewareContext<OutputCapabilities>): MaybePromise<Publisher>;
}

/**
 * Creates both sides of a middleware from a synchronous or asynchronous function of one batch. The adapter maps acks and
 * outcomes back to the original messages, counts those that were added or removed, and applies `on_error` to rejected ones.
 * @example
 * defineMiddleware({
 *   description,
 *   schema,
 *   ...batchStage((config: Config) => ({
 *     async process(batch, { signal }) {
 *       const allowed = await askService(config.url, batch, signal);
 *       return Array.from(batch, (message, i) => (allowed[i] ? message : errors.REJECTED({ target: config.url })));
 *     },
 *   })),
 * });
 */
export function batchStage<Config>(create: StageFactory<Config>): StageMiddleware<Config> {
  return { input: inputStage(create), output: outputStage(create) };
}

/** The `input` member of {@link batchStage}, for a middleware that has one side or whose sides differ. */
export function inputStage<Config>(create: StageFactory<Config, InputCapabilities>): StageMiddleware<Config>["input"] {
  return (inner, config, context) =>
    whenReady(create(config, context), (stage) => (stage ? stageConsumer(inner, stage, context) : inner));
}

/** The `output` member of {@link batchStage}. */
export function outputStage<Config>(
  create: StageFactory<Config, OutputCapabilities>,
): StageMiddleware<Config>["output"] {
  return (inner, config, context) =>
    whenReady(create(config, context), (stage) => (stage ? stagePublisher(inner, stage, context) : inner));
}

/**
 * Returns a stage that calls a synchronous function for each message. An error that it throws is the result of that message.
 * @example
 * batchStage((config: Config) => eachMessage((message) => message.with({ metadata: config })));
 */
export function eachMessage(step: (message: Message) => MessageResult): Stage {
  const attempt = (message: Message): MessageResult => {
    try {
      return step(message);
    } catch (error) {
      return asError(error);
    }
  };
  return { process: (batch) => Array.from(batch, attempt) };
}

function whenReady<T, Result>(value: MaybePromise<T>, use: (value: T) => Result): MaybePromise<Result> {
  return isPromise(value) ? value.then(use) : use(value);
}
