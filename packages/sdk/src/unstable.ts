/**
 * Optimizations and helpers that mqb's own plugins share. This entry may change in any release.
 *
 * Importing it adds the `unsafe*` members to the contract types.
 * @module
 */

// Slabs and buffer recycling. Misuse corrupts payloads silently: see `@mqb/core/unstable`.
export {
  BufferPool,
  fieldsFrom,
  GrowingBuffer,
  isSlabUtf8,
  poisonRecycled,
  type Slab,
  slabBatch,
  type SlabFields,
} from "@mqb/core/unstable";
export { BatchBuilder } from "./batch-builder.ts";
export type {} from "./stage/unsafe-members.ts";

// Error replies, for transports that have an error form of their own.
export {
  decodeErrorReply,
  ERROR_REPLIES,
  ERROR_REPLY_KEY,
  type ErrorReply,
  encodeErrorReply,
  isForRequester,
  parseErrorReply,
  receivedError,
} from "@mqb/core/unstable";

// Stored positions, checkpoints and leases.
export {
  type BatchPositions,
  type DeferredAcks,
  NO_POSITIONS,
  type OffsetRange,
  type SourcePartition,
  type SourcePosition,
  type StoredOffsets,
} from "@mqb/core/plugin";
export type { CheckpointStorage, StoredCheckpoint } from "./checkpoint.ts";
export { checkpointErrors } from "./errors.ts";
export { Lease, type LeasedRecord, type LeaseHolder } from "./lease.ts";
export { Coverage } from "./position/coverage.ts";
export { hasExited } from "./process-identity.ts";
export { joinPosition, splitPosition } from "./source/checkpointer.ts";
export { cursorTable, fitIdentifier } from "./store-names.ts";

// Templates, expressions and the fields of a payload.
export type {
  ByteSink,
  Computation,
  Evaluator,
  ObjectMember,
  ObjectShape,
  ExpressionCompiler,
  FieldReference,
  Matches,
  Predicate,
  ExpressionOptions,
} from "@mqb/core/plugin";
export { compileBatchFields, dottedPath } from "@mqb/json";
export { FieldWatch, listsAllFields, templateReferences } from "./field-watch.ts";
export {
  headersField,
  integerFormat,
  messageEditor,
  messageField,
  MessageOption,
  type MessageProperty,
  type ValueFormat,
} from "./sink/message-options.ts";
export { checkDestination, literalsOf, pathProblem, TemplatedPublisher } from "./sink/templated-publisher.ts";
export { payloadPart, tokenPart } from "./template/parts.ts";
export { lenientField } from "./expression-options.ts";
export { mapTokens, parseTemplate, type Segment, type Token, type TokenSource } from "./template/token.ts";

// Metadata and ids.
export {
  idFromBigInt,
  idFromHex,
  type MessageSource,
  NO_METADATA,
  PartIdentity,
  RECEIVED_PREFIX,
  savedKey,
  SOURCE_PART,
} from "@mqb/core/plugin";
export { avroSchemaOf, withAvroSchema } from "./avro-schema.ts";
export { isRestorationKey, PACKED_METADATA } from "./headers.ts";
export { savedMetadata, withMetadata } from "./metadata.ts";
export { addReceivedHeader, REJECTION_PREFIX, rejectionText, WITHHELD_PREFIX } from "./trust.ts";

// The parts of `defineConnector`.
export type { BacklogProbe } from "@mqb/core/plugin";
export { backlogProbe, MAX_COUNTED } from "./connector/backlog.ts";
export { acquireClient, type ClientDefinition, openWith } from "./connector/connection.ts";
export type { ProvisionContext } from "./connector/provision.ts";
export type { Role } from "./connector/types.ts";
export { idleBackoff } from "./source/poll.ts";

// Parts of the runtime, for nested endpoints, handlers, schedules and metrics.
export {
  Accounting,
  type AccountingSnapshot,
  type BatchHandler,
  type ChildEndpoint,
  type EndpointSide,
  type Handler,
  HandlerCaller,
  handlerEffects,
  HandlerQueue,
  type HandlerWrapper,
  type Idempotence,
  type OnError,
  type ResolvedChild,
  type RunSummary,
  type Scheduler,
} from "@mqb/core/plugin";
export {
  coreErrors,
  createBackoff,
  describeGuarantee,
  roleOf,
  type Route,
  type RouteResult,
  type RouteState,
  type RouteStatus,
  type ScheduleContext,
  type StopOptions,
} from "@mqb/core/unstable";
export { METRICS, MetricsRegistry, type SideMetrics } from "./metrics.ts";
export { ReconnectingPublisher } from "./reconnecting-publisher.ts";
export { stageConsumer } from "./stage/input.ts";

// Other helpers.
export {
  asError,
  backoffDelay,
  type ConfigSchema,
  findTokens,
  groupBy,
  isExhausted,
  isNotAttempted,
  outageOf,
  requestedDelay,
  isCredentialName,
  isError,
  isMap,
  isSecretName,
  type JsonSchema,
  maskTokens,
  nearest,
  stripCredentials,
  tryParseJson,
  within,
} from "@mqb/core/plugin";
export { bestEffort, openAll, settleAll } from "./async.ts";
export { locateChange } from "./change-event.ts";
export { ChangeStep, type RowStep } from "./change-step.ts";
export { creationLog } from "./creation-log.ts";
export { copyPositionName, routeFolder, routePositionName } from "./position/names.ts";
export { logStart } from "./position/start-log.ts";
export { claimSubscription } from "./position/subscription.ts";
export type { Failure } from "./errors.ts";
export { decimal, type FieldMeta, formatField, MAX_TIMER_MS } from "./fields.ts";
export { DEFAULT_MODES, type FileModes, fileModes, PRIVATE_MODES } from "./file-modes.ts";
export { DeadLetterWriter, redeliveryKey } from "@mqb/core/unstable";
export { type CellMisfit, cellTypesOf, describeMisfit, warnOfMisfit } from "./inference/cell-misfits.ts";
export { shortenName } from "./shorten-name.ts";
