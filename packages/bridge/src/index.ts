/**
 * APIs for application code: route handlers, standalone senders and receivers, and custom endpoints and middlewares.
 */

export { ReplyError } from "@mqb/core/plugin";
export { type BatchCommandResult, batchCommand, batchEvent } from "./batch-handler.ts";
export { type Body, type JsonMessageOptions, jsonMessage } from "./body.ts";
export { errors } from "./errors.ts";
export {
  type CommandResult,
  command,
  event,
  handlerByKind,
  type KindHandlerOptions,
  parseJson,
  type TypedOptions,
} from "./handler.ts";
export {
  type IterateOptions,
  openReceiver,
  type ReceivedBatch,
  type ReceiveOptions,
  type Receiver,
} from "./receiver.ts";
export { type CodeRegistry, createCodeRegistry } from "./registry/code-registry.ts";
export {
  type CodeEndpoint,
  EndOfStream,
  type EndpointFactory,
  type EndpointOptions,
  type SendResult,
} from "./registry/endpoint.ts";
export type { FactoryContext } from "./registry/factory.ts";
export type { CodeMiddleware, MiddlewareFactory, MiddlewareOptions } from "./registry/middleware.ts";
export { openSender, type Sender, type SenderOptions, type SendOptions } from "./sender.ts";
export { wrapHandler } from "./wrap.ts";
