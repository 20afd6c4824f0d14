/**
 * Optimizations and helpers that mqb's own plugins share. This entry may change in any release.
 *
 * Importing it adds the unstable members, such as `unsafeRecycle` and `OpenContext.accounting`, to the contract types.
 * @module
 */

import "./source/unstable-members.ts";

// Templates, expressions and the fields of a payload.
// The parts of `defineConnector`.
export type {
  BacklogProbe,
  ByteSink,
  Computation,
  Evaluator,
  ExpressionCompiler,
  ExpressionOptions,
  FieldReference,
  Matches,
  ObjectMember,
  ObjectShape,
  Predicate,
} from "@mqb/core/plugin";
// Stored positions, checkpoints and leases.
// Metadata and ids.
// Parts of the runtime, for nested endpoints, handlers, schedules and metrics.
// Other helpers.
export {
  asError,
  type BatchPositions,
  backoffDelay,
  type ChildEndpoint,
  type ConfigSchema,
  type DeferredAcks,
  type EndpointSide,
  findTokens,
  type HandlerWrapper,
  type Idempotence,
  idFromBigInt,
  idFromHex,
  isCredentialName,
  isError,
  isExhausted,
  isMap,
  isNotAttempted,
  isSecretName,
  type JsonSchema,
  type MessageSource,
  maskTokens,
  NO_METADATA,
  NO_POSITIONS,
  nearest,
  type OnError,
  outageOf,
  PartIdentity,
  RECEIVED_PREFIX,
  type ResolvedChild,
  type RunSummary,
  requestedDelay,
  type Scheduler,
  type Slab,
  SOURCE_PART,
  type StoredOffsets,
  savedKey,
  stripCredentials,
  within,
} from "@mqb/core/plugin";
// Slabs and buffer recycling. Misuse corrupts payloads silently: see `@mqb/core/unstable`.
// Error replies, for transports that have an error form of their own.
export {
  Accounting,
  type AccountingSnapshot,
  BufferPool,
  classify,
  coreErrors,
  createBackoff,
  DeadLetterWriter,
  describeGuarantee,
  ERROR_REPLY_KEY,
  expressionsOf,
  fieldsFrom,
  GrowingBuffer,
  isForRequester,
  isSlabUtf8,
  isUnfinished,
  isWebhookSignature,
  parseErrorReply,
  poisonRecycled,
  type Retries,
  type Route,
  type RouteResult,
  type RouteState,
  type RouteStatus,
  receivedError,
  redeliveryKey,
  roleOf,
  routeFolder,
  type ScheduleContext,
  type SlabFields,
  type StopOptions,
  slabBatch,
} from "@mqb/core/unstable";
export { compileBatchFields, dottedPath } from "@mqb/json";
export { bestEffort, openAll, settleAll } from "./async.ts";
export { avroSchemaOf, withAvroSchema } from "./metadata/avro-schema.ts";
export { BatchBuilder } from "./stage/batch-builder.ts";
export { BufferedPublisher } from "./sink/buffered-publisher.ts";
export { locateChange } from "./tables/changes/change-event.ts";
export { alteringOperation, explainUnappended, logsChangesByDefault } from "./change-log.ts";
export { ChangeStep, type RowStep } from "./tables/changes/change-step.ts";
export type { CheckpointStorage, StoredCheckpoint } from "./state/checkpoint.ts";
export { checkCheckpointFormat } from "./state/checkpoint.ts";
export { KEY_NEEDS_SHORT_FORM, keyAsIdField } from "./commands/key.ts";
export { backlogProbe, MAX_COUNTED } from "./connector/backlog.ts";
export { acquireClient, type ClientDefinition } from "./connector/connection.ts";
export type { ProvisionContext } from "./connector/provision.ts";
export type { Role } from "./connector/types.ts";
export { creationLog } from "./creation-log.ts";
export type { Failure } from "./errors.ts";
export { changeErrors, checkpointErrors, storeErrors } from "./errors.ts";
export { lenientField } from "./options/expression-options.ts";
export { foldName, misspelledField, otherSpellings } from "./field-spelling.ts";
export { FieldWatch, listsAllFields, templateReferences } from "./stage/field-watch.ts";
export { decimal, type FieldMeta, MAX_TIMER_MS } from "./options/fields.ts";
export { DEFAULT_MODES, type FileModes, fileModes, PRIVATE_MODES } from "./state/file-modes.ts";
export { type CellMisfit, cellTypesOf, describeMisfit, warnOfMisfit } from "./tables/inference/cell-misfits.ts";
export { isOpenEnded } from "./tables/inference/prefix.ts";
export { prevailingType } from "./tables/inference/stored-type.ts";
export { joinBatches } from "./stage/join-batches.ts";
export { Lease, type LeasedRecord, type LeaseHolder } from "./state/lease.ts";
export { withMetadata } from "./metadata/metadata.ts";
export { METRICS, MetricsRegistry, type SideMetrics } from "./metrics.ts";
export { Coverage } from "./position/coverage.ts";
export { copyPositionName } from "./position/names.ts";
export { checkpointHolder } from "./position/start-log.ts";
export { hasExited } from "./state/process-identity.ts";
export { ReconnectingPublisher } from "./sink/reconnecting-publisher.ts";
export { shortenName } from "./tables/values/shorten-name.ts";
export { checkDestination, literalsOf, pathProblem, TemplatedPublisher } from "./sink/templated-publisher.ts";
export { joinPosition, splitPosition } from "./source/checkpointer.ts";
export { awaitsNewRows, isRandomUuid, SEQUENCE_PHASE } from "./source/cursor-order.ts";
export { idleBackoff } from "./source/poll.ts";
export { checkRecopy, EMPTY_TARGET_ON_RECOPY } from "./tables/source/recopy.ts";
export { settleBuffered } from "./source/settle-buffered.ts";
export { stageConsumer } from "./stage/input.ts";
export { settleNacked } from "./stage/settle-nacked.ts";
export type {} from "./stage/unsafe-members.ts";
export { cursorTable, fitIdentifier } from "./state/store-names.ts";
export { rethrowFormatError } from "./state/stored-format.ts";
export { payloadPart, tokenPart } from "./template/parts.ts";
export { mapTokens, parseTemplate, type Segment, type Token, type TokenSource } from "./template/token.ts";
export { addReceivedHeader, REJECTION_PREFIX, rejectionText, WITHHELD_PREFIX } from "./metadata/trust.ts";

// Calendar arithmetic on days since 1970.
export { dateOf, dayOfYear, daysOf, isoWeekOf, weekdayOf } from "./tables/values/calendar.ts";
