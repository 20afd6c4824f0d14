/** The API for authors of endpoints, middlewares and state stores. */

export { nearest } from "./config/nearest.ts";
export { isMap } from "./util/value-type.ts";
export * from "./contract/abort.ts";
export type * from "./contract/backlog.ts";
export * from "./contract/backoff.ts";
export * from "./contract/bisect.ts";
export * from "./contract/capabilities.ts";
export * from "./util/clock.ts";
export * from "./contract/config-types.ts";
export * from "./contract/context.ts";
export * from "./contract/definition.ts";
export type { Diagnostic } from "./errors/diagnostic.ts";
export * from "./contract/disposition.ts";
export * from "./contract/effects.ts";
export * from "./contract/end-of-input.ts";
export * from "./contract/endpoint.ts";
export * from "./contract/expression.ts";
export * from "./contract/deferred-acks.ts";
export type * from "./contract/handler.ts";
export * from "./contract/histogram.ts";
export * from "./contract/load.ts";
export * from "./contract/log.ts";
export type * from "./contract/maybe-promise.ts";
export type * from "./contract/ownership.ts";
export * from "./contract/plugin.ts";
export * from "./message/position.ts";
export * from "./contract/position-link.ts";
export * from "./contract/retry.ts";
export type * from "./contract/schedule.ts";
export * from "./contract/schema.ts";
export * from "./util/secrets.ts";
export * from "./contract/session.ts";
export * from "./contract/slow-step.ts";
export * from "./contract/store.ts";
export * from "./contract/table.ts";
export * from "./contract/uri.ts";
export * from "./util/parse.ts";
export * from "./errors/mqb-error.ts";
export { ERROR_REPLIES, type ErrorReply, ReplyError } from "./errors/reply-error.ts";
export { decodeErrorReply, encodeErrorReply } from "./message/error-reply.ts";
export * from "./errors/table.ts";
export { batchOf, EMPTY_BATCH, inheritPositions, type MessageBatch, type Slab } from "./message/batch.ts";
export type { Body } from "./message/body.ts";
export * from "./message/id.ts";
export * from "./message/message.ts";
export {
  CHANGE_PREFIX,
  inheritOrigin,
  matchesKey,
  SOURCE_PART,
  SOURCE_PREFIX,
  SOURCE_SNAPSHOT,
} from "./message/origin.ts";
export { PartIdentity, partPosition } from "./message/parts.ts";
export { defineEndpoint, defineMiddleware, definePlugin } from "./plugin/define.ts";
export { DEAD_LETTER, fromLetterRecord, toLetterRecord } from "./route/failure/letter-format.ts";
