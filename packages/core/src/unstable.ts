/**
 * The parts of the contract that are not covered by semantic versioning. Importing this module adds their members to the
 * contract types. Those named `unsafe*` are zero-copy optimizations: no plugin needs them to be correct, and misuse
 * corrupts payloads silently.
 *
 * ```ts
 * import type {} from "@mqb/core/unstable";
 * ```
 *
 * It also exports `GrowingBuffer` and `BufferPool`, for building slabs, and the parts of the runtime with which
 * `@mqb/schedule` implements a `Route`, the `dlq` middleware writes its letters, the host replays them, `@mqb/config`
 * expands a short route and `@mqb/bridge` converts bodies.
 *
 * `MQB_BUFFER_REUSE=off` disables recycling. `MQB_BUFFER_REUSE=poison` overwrites recycled buffers, for tests.
 * @module
 */

import "./route/unstable-context.ts";
import "./contract/unstable-members.ts";

export type * from "./contract/failures.ts";
export type { FieldChecks } from "./contract/field-checks.ts";

export { fieldsFrom, type SlabFields, slabBatch } from "./message/batch.ts";
export { BufferPool, GrowingBuffer, isSlabUtf8, poisonRecycled } from "./message/buffers.ts";
export { copyToSlab } from "./route/handler/results.ts";

export { writesLetterRecords } from "./config/check-dead-letter.ts";
export { configuredKey, orderKeyReader } from "./config/check-handler.ts";
export { referencesSourceMetadata } from "./config/metadata-references.ts";
export type { RetryPlanner, RetryRoute, RoutePlan } from "./config/check-route.ts";
export { Problems } from "./config/problems.ts";
export { expressionsOf, type ResolvedMiddleware, resolveEndpoint } from "./config/resolve.ts";
export {
  letterFilePath,
  ROUTE_PREFIX,
  routeFolder,
  routePositionName,
} from "./config/route-folder.ts";
export { validate } from "./config/validate.ts";
export { isShortRoute } from "./config/short-form.ts";
export { isWebhookSignature } from "./util/webhook-signatures.ts";
export { classify } from "./errors/classify.ts";
export { isUnfinished } from "./route/open/ordering.ts";
export { coreErrors } from "./errors/errors.ts";
export { findReceivedError, isForRequester, receivedError } from "./errors/reply-error.ts";
export { ERROR_REPLY_KEY, parseErrorReply } from "./message/error-reply.ts";
export { markOrigin, markStep } from "./errors/step.ts";
export { describeValue, isMessage, jsonText, toMessage } from "./message/body.ts";
export {
  avroSchemaOf,
  hasPayloadOrigins,
  type OriginFinder,
  type PayloadOrigin,
  payloadOrigin,
  setPayloadOrigins,
} from "./message/payload-origin.ts";
export { createBackoff } from "./route/reconnect.ts";
export { type DeadLetterOptions, DeadLetterWriter } from "./route/failure/dead-letters.ts";
export {
  LETTER_VERSION,
  progressOf,
  sourceMetadataOf,
  redeliveryKey,
} from "./route/failure/letter-format.ts";
export { fromEnvelope, toEnvelope } from "./route/failure/letter-format.ts";
export { HANDLER, optionsDigest, type PlannedStep, stepId, stepsBefore } from "./route/failure/passed-steps.ts";
export { describeGuarantee } from "./config/guarantee.ts";
export { callWrapped } from "./route/handler/caller.ts";
export type { Route, StopOptions } from "./route/route.ts";
export type { ScheduleContext } from "./route/scheduler.ts";
export { Accounting, type AccountingSnapshot, type RejectOptions, type Settlement } from "./route/status/accounting.ts";
export { type RouteResult, type RouteState, type RouteStatus, roleOf } from "./route/status/status.ts";
