import {
  asError,
  type BatchHandler,
  type BatchHandlerResult,
  type ConfigSchema,
  type HandlerContext,
  type MaybePromise,
  type Message,
} from "@mqb/core/plugin";
import { describeValue } from "@mqb/core/unstable";
import { errors } from "./errors.ts";
import { type TypedOptions, withValue } from "./handler.ts";

/** One entry per message: what a `command` would return for it, or an error that fails it. */
// biome-ignore lint/suspicious/noConfusingVoidType: an async function without a return has a promise of void
export type BatchCommandResult = readonly BatchHandlerResult[] | undefined | null | void;

type BatchFunction = (values: readonly unknown[], messages: readonly Message[], context: HandlerContext) => unknown;

/**
 * Like `command`, with one call per batch. With a schema, invalid messages fail on their own and are not passed to the
 * function. See `BatchHandler` for the effect of an exception.
 * @example
 * batchCommand(orderSchema, async (orders) => await prices.lookUp(orders.map((order) => order.sku)));
 */
export function batchCommand(
  handle: (messages: readonly Message[], context: HandlerContext) => MaybePromise<BatchCommandResult>,
): BatchHandler;
export function batchCommand<Value>(
  schema: ConfigSchema<Value>,
  handle: (
    values: readonly Value[],
    messages: readonly Message[],
    context: HandlerContext,
  ) => MaybePromise<BatchCommandResult>,
  options?: TypedOptions,
): BatchHandler;
export function batchCommand(...args: readonly unknown[]): BatchHandler {
  return createBatchHandler(args, (returned, messages) => {
    if (returned === undefined || returned === null) return [];
    if (Array.isArray(returned) && returned.length === messages.length) return returned as BatchHandlerResult[];

    const got = describeValue(returned);
    throw errors.WRONG_COUNT({ name: "handler", method: "the batch function", expected: messages.length, got });
  });
}

/** Like `event`, with one call per batch. The messages are acknowledged when the function completes. */
export function batchEvent(handle: (messages: readonly Message[], context: HandlerContext) => unknown): BatchHandler;
export function batchEvent<Value>(
  schema: ConfigSchema<Value>,
  handle: (values: readonly Value[], messages: readonly Message[], context: HandlerContext) => unknown,
  options?: TypedOptions,
): BatchHandler;
export function batchEvent(...args: readonly unknown[]): BatchHandler {
  return createBatchHandler(args, () => []);
}

function createBatchHandler(
  args: readonly unknown[],
  toResults: (returned: unknown, messages: readonly Message[]) => readonly BatchHandlerResult[],
): BatchHandler {
  const { handle, validate } = resolveArguments(args);
  return {
    async batch(messages, context) {
      const results = new Array<BatchHandlerResult>(messages.length).fill(null);
      const valid: { readonly index: number; readonly value: unknown }[] = [];
      for (const [index, message] of messages.entries()) {
        try {
          const boxed = validate(message, context);
          valid.push({ index, value: ("value" in boxed ? boxed : await boxed).value });
        } catch (error) {
          results[index] = asError(error);
        }
      }
      if (valid.length === 0) return results;
      const passed = valid.map(({ index }) => messages[index]!);
      const values = valid.map(({ value }) => value);
      for (const [at, result] of toResults(await handle(values, passed, context), passed).entries())
        results[valid[at]!.index] = result;
      return results;
    },
  };
}

interface ResolvedArguments {
  readonly handle: BatchFunction;
  /** The value is boxed, because a payload may have a `then` field. */
  readonly validate: (message: Message, context: HandlerContext) => MaybePromise<{ readonly value: unknown }>;
}

function resolveArguments([first, handle, options]: readonly unknown[]): ResolvedArguments {
  if (typeof first === "function" && handle === undefined) {
    const untyped = first as BatchHandler["batch"];
    return { handle: (_, messages, context) => untyped(messages, context), validate: (value) => ({ value }) };
  }

  const schema = first as Partial<ConfigSchema> | null | undefined;
  if (typeof handle !== "function" || typeof schema?.["~standard"]?.validate !== "function")
    throw new TypeError("a batch handler requires a function, or a Standard Schema and a function");
  const validate = withValue(schema as ConfigSchema, (value) => ({ value }), options as TypedOptions | undefined);
  return { handle: handle as BatchFunction, validate };
}
