/**
 * Optimizations and helpers that mqb's own plugins share. This entry may change in any release.
 *
 * Importing it adds the unstable members, such as `unsafeRecycle` and `OpenContext.accounting`, to the contract types.
 * @module
 */

import "./source/unstable-members.ts";

// The parts of `defineConnector`.
export type { BacklogProbe, EndpointSide } from "@mqb/core/plugin";
export { backlogProbe, MAX_COUNTED } from "./connector/backlog.ts";
export { acquireClient, type ClientDefinition } from "./connector/connection.ts";
export type { ProvisionContext } from "./connector/provision.ts";
export type { Role } from "./connector/types.ts";

// Options, their schemas and nested endpoints.
export {
  type ChildEndpoint,
  type ConfigSchema,
  isMap,
  type JsonSchema,
  nearest,
  type ResolvedChild,
} from "@mqb/core/plugin";
export { KEY_NEEDS_SHORT_FORM, keyAsIdField } from "./commands/key.ts";
export { decimal, type FieldMeta, MAX_TIMER_MS } from "./options/fields.ts";

// Sources: polling, the order of a cursor, and messages that are buffered at a stop.
export { awaitsNewRows, isRandomUuid, SEQUENCE_PHASE } from "./source/cursor-order.ts";
export { idleBackoff } from "./source/poll.ts";
export { settleBuffered } from "./source/settle-buffered.ts";

// Sinks: their capabilities, and wrappers around a publisher.
export type { DeferredAcks, Idempotence } from "@mqb/core/plugin";
export { checkDestination, TemplatedPublisher } from "./connector/templated-publisher.ts";
export { BufferedPublisher } from "./sink/buffered-publisher.ts";
export { ReconnectingPublisher } from "./sink/reconnecting-publisher.ts";

// Middlewares: the parts of `batchStage`.
export { stageConsumer } from "./stage/input.ts";
export { ReadAhead } from "./stage/read-ahead.ts";
export { settleNacked } from "./stage/settle-nacked.ts";
export type {} from "./stage/unsafe-members.ts";

// Batches, slabs and buffer recycling. Misuse corrupts payloads silently: see `@mqb/core/unstable`.
export type { ByteSink, MessageSource, Slab } from "@mqb/core/plugin";
export {
  BufferPool,
  fieldsFrom,
  GrowingBuffer,
  isSlabUtf8,
  poisonRecycled,
  slabBatch,
  type SlabFields,
} from "@mqb/core/unstable";
export { BatchBuilder } from "./stage/batch-builder.ts";
export { BatchEditor, type PayloadWriter } from "./stage/batch-editor.ts";
export { joinBatches } from "./stage/join-batches.ts";

// Metadata and ids.
export {
  idFromBigInt,
  idFromHex,
  NO_METADATA,
  PartIdentity,
  RECEIVED_PREFIX,
  savedKey,
  SOURCE_PART,
} from "@mqb/core/plugin";
export { withMetadata } from "./metadata/metadata.ts";
export {
  avroSchemaOf,
  type OriginFinder,
  type PayloadOrigin,
  payloadOrigin,
  setPayloadOrigins,
} from "@mqb/core/unstable";

// Credentials in headers, metadata and text.
export { findTokens, isCredentialName, isSecretName, maskTokens, stripCredentials } from "@mqb/core/plugin";
export { isWebhookSignature } from "@mqb/core/unstable";
export { addReceivedHeader, WITHHELD_PREFIX } from "./metadata/trust.ts";

// Templates, and names of destinations that contain one.
export { literalsOf, pathProblem } from "./template/names.ts";
export { PathDestination } from "./template/path-destination.ts";
export { encodePathValue, NULL_PATH_VALUE } from "./template/path-values.ts";
export { payloadPart, tokenPart } from "./template/parts.ts";
export { mapTokens, parseTemplate, type Segment, type Token, type TokenSource } from "./template/token.ts";

// Expressions.
export type {
  Computation,
  Evaluator,
  ExpressionCompiler,
  ExpressionOptions,
  Matches,
  ObjectMember,
  ObjectShape,
  Predicate,
} from "@mqb/core/plugin";
export { expressionsOf } from "@mqb/core/unstable";
export { lenientField } from "./options/expression-options.ts";

// The text of a file that a user wrote.
export { decodeText } from "./options/decode-text.ts";

// Regular expressions that users write.
export { compilePattern, type Pattern, PATTERN_HINT, wildcardSource } from "./pattern.ts";

// A string in place of an object of options.
export { withShorthand } from "./options/shorthand.ts";

// The fields of a payload, and the checks for missing or misspelled ones.
export type { FieldReference } from "@mqb/core/plugin";
export { compileBatchFields, dottedPath, parsePlainJson } from "@mqb/json";
export { foldName, misspelledField, otherSpellings } from "./stage/field-spelling.ts";
export { FieldWatch, listsAllFields, templateReferences } from "./stage/field-watch.ts";

// Positions: their names, and the offsets that a sink has stored.
export { type BatchPositions, NO_POSITIONS, type StoredOffsets } from "@mqb/core/plugin";
export { Coverage } from "./position/coverage.ts";
export { checkpointHolder } from "./position/start-log.ts";
export { type BatchCoverage, type CheckedBatch, type CoverageTexts, StepCoverage } from "./position/step-coverage.ts";
export { copyPositionName } from "./state/position-names.ts";

// Checkpoints, leases and the files and tables that store them.
export { routeFolder } from "@mqb/core/unstable";
export { checkCheckpointFormat, type CheckpointStorage, type StoredCheckpoint } from "./state/checkpoint.ts";
export { joinPosition, splitPosition } from "./state/checkpointer.ts";
export { DEFAULT_MODES, type FileModes, fileModes, PRIVATE_MODES } from "./state/file-modes.ts";
export { Lease, type LeasedRecord, type LeaseHolder } from "./state/lease.ts";
export { hasExited } from "./state/process-identity.ts";
export { cursorTable, fitIdentifier } from "./state/store-names.ts";
export { rethrowFormatError } from "./state/stored-format.ts";

// Change events.
export { locateChange } from "./tables/changes/change-event.ts";
export { alteringOperation, explainUnappended, logsChangesByDefault } from "./tables/changes/change-log.ts";
export { ChangeStep, type RowStep } from "./tables/changes/change-step.ts";

// Tables: inferring their types, creating them and copying them again.
export { type CellMisfit, cellTypesOf, describeMisfit, warnOfMisfit } from "./tables/inference/cell-misfits.ts";
export {
  type CellUses,
  declareFieldUses,
  declareTypedCells,
  hasCellUses,
  readCellUses,
  type StoredKind,
  type StoredKinds,
  storedKindOf,
} from "./tables/inference/cell-uses.ts";
export { type CellProblem, type EarlierFiles, LocalCells } from "./tables/inference/local-cells.ts";
export { isOpenEnded } from "./tables/inference/prefix.ts";
export { prevailingType } from "./tables/inference/stored-type.ts";
export { creationLog, logNoTable } from "./tables/sink/creation-log.ts";
export { checkRecopy, EMPTY_TARGET_ON_RECOPY } from "./tables/source/recopy.ts";
export { shortenName } from "./tables/values/shorten-name.ts";

// Calendar arithmetic on days since 1970.
export { dateOf, dayOfYear, daysOf, isoWeekOf, weekdayOf } from "./tables/values/calendar.ts";

// Errors and their classification.
export { asError, isError, isExhausted, isNotAttempted, outageOf } from "@mqb/core/plugin";
export { classify, coreErrors, isUnfinished } from "@mqb/core/unstable";
export { changeErrors, checkpointErrors, type Failure, storeErrors } from "./errors.ts";

// Retries and dead letters.
export { backoffDelay, type OnError, requestedDelay } from "@mqb/core/plugin";
export { createBackoff, DeadLetterWriter, redeliveryKey, type Retries } from "@mqb/core/unstable";

// The `retry` of a route.
export {
  type KeyReader,
  MAX_MEMORY_DELAY_MS,
  type RetryConfig,
  type RetryPlan,
  type Ticket,
  WAITING_FILE,
  type Waiting,
} from "@mqb/core/plugin";
export {
  configuredKey,
  fromEnvelope,
  type Problems,
  type ResolvedMiddleware,
  type RetryPlanner,
  type RetryRoute,
  type RoutePlan,
  orderKeyReader,
  toEnvelope,
  validate,
} from "@mqb/core/unstable";
export type { RetryStore, RetryStoreSettings } from "./retry-store.ts";

// Error replies, for transports that have an error form of their own.
export { ERROR_REPLY_KEY, isForRequester, parseErrorReply, receivedError } from "@mqb/core/unstable";
export { REJECTION_PREFIX, rejectionText } from "./metadata/trust.ts";

// Parts of the runtime, for handlers, schedules and metrics.
export type { HandlerWrapper, RunSummary, Scheduler } from "@mqb/core/plugin";
export {
  Accounting,
  type AccountingSnapshot,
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

// Waiting for promises.
export { within } from "@mqb/core/plugin";
export { bestEffort, openAll, settleAll } from "./async.ts";
