/** mqb as a library: routes with handlers, sending and receiving, and endpoints and middlewares made of functions. */

// Keeps the configuration types of the standard endpoints and middlewares in the declarations of this package.
export type {} from "@mqb/standard";

export type {
  BatchHandler,
  Body,
  Handler,
  HandlerContext,
  HandlerResult,
  HandlerWrapper,
  Logger,
  Outcome,
  Route,
  RouteResult,
  RouteStatus,
} from "@mqb/core";
export { Message, MqbError, ReplyError, silentLogger } from "@mqb/core";
export { type BatchCommandResult, batchCommand, batchEvent } from "./batch-handler.ts";
export { type JsonMessageOptions, jsonMessage } from "./body.ts";
export { type Bridge, type BridgeOptions, createBridge, type SendOptions } from "./bridge.ts";
export { errors, SendBatchError } from "./errors.ts";
export { command, event, handlerByKind, type KindHandlerOptions, type TypedOptions } from "./handler.ts";
export {
  type IterateOptions,
  openReceiver,
  type ReceivedBatch,
  type ReceiveOptions,
  type Receiver,
} from "./receiver.ts";
export type { CodeComponents } from "./registry/code-registry.ts";
export {
  type CodeEndpoint,
  EndOfStream,
  type EndpointFactory,
  type EndpointOptions,
  type SendResult,
} from "./registry/endpoint.ts";
export type { FactoryContext } from "./registry/factory.ts";
export type { CodeMiddleware, MiddlewareFactory, MiddlewareOptions } from "./registry/middleware.ts";
export type { Target } from "./target-config.ts";
export { wrapHandler } from "./wrap.ts";
