/**
 * Building blocks for mqb connectors and middlewares. This entry is covered by semantic versioning.
 *
 * `@mqb/sdk/tables` adds typed rows and change events, and `@mqb/sdk/commands` the hooks of commands such as `mqb copy`.
 * @module
 */

// Plugins and connectors. `defineConnector` combines a client, a source and a sink into an endpoint.
export { API_VERSION, type ControlKey, definePlugin, type Plugin, type SourceBacklog } from "@mqb/core/plugin";
export type { BacklogContext } from "./connector/backlog.ts";
export { openWith } from "./connector/connection.ts";
export { type Connector, type ConnectorOptions, defineConnector } from "./connector/define.ts";
export { provision } from "./connector/provision.ts";
export type { ClientContext, ClientOptions, ConnectContext, ConnectorContext } from "./connector/types.ts";

// Options, their validation and their URI form.
export {
  type CheckContext,
  type Diagnostic,
  displayUrl,
  type EndpointConfig,
  type EndpointUri,
  percentDecode,
  type SchemeDefinition,
  type Side,
} from "@mqb/core/plugin";
export type { UriOptions } from "./connector/uri.ts";
export { Diagnostics } from "./options/diagnostics.ts";
export { diagnosticOf } from "./errors.ts";
export { field, formatField, integer, milliseconds } from "./options/fields.ts";

// Messages, their payloads and ids, and batches.
export {
  asBuffer,
  batchOf,
  EMPTY_BATCH,
  freshId,
  hashId,
  idFromBytes,
  idFromText,
  idToBytes,
  inheritPositions,
  Message,
  type MessageBatch,
  type MessageId,
  type Metadata,
  SOURCE_PREFIX,
} from "@mqb/core/plugin";
export { tryParseJson } from "@mqb/json";

// Sources: a subscription, a polled queue, or a log with a stored position.
export { checkpointKey, stateStorage, storedCheckpoint } from "./state/checkpoint.ts";
export type { Checkpoint, CheckpointContext } from "./state/checkpoint-types.ts";
export type { Source } from "./connector/types.ts";
export { type CursorReader, cursorSource, type CursorSourceOptions, type Page, resumeCursor } from "./source/cursor.ts";
export type { PendingMessages } from "./source/pending-first.ts";
export { type Poller, pollSource, type PollSourceOptions } from "./source/poll.ts";
export { type Inbox, pushSource, type PushSourceOptions, type Subscription } from "./source/push.ts";

// Positions: where a source resumes, and the offsets with which a sink recognizes a repeated message.
export type { OffsetRange, SourcePartition, SourcePosition } from "@mqb/core/plugin";
export { logStart } from "./position/start-log.ts";
export { claimSubscription } from "./position/subscription.ts";

// Sinks, and the outcome of each sent message.
export {
  ACCEPTED,
  DEAD_LETTERED,
  DEDUPLICATED,
  failed,
  FILTERED,
  type Outcome,
  replied,
  scatter,
} from "@mqb/core/plugin";
export type { Sink } from "./connector/types.ts";
export { batchSink, type BatchSinkOptions, type Writer } from "./sink/batch-sink.ts";
export { Destination } from "./template/destination.ts";
export { encodeUntilFailure } from "./sink/encode-until-failure.ts";

// Options of a sink that set a header or property of each message.
export {
  headersField,
  integerFormat,
  messageEditor,
  messageField,
  MessageOption,
  type MessageProperty,
  type ValueFormat,
} from "./sink/message-options.ts";

// Middlewares: a function of one batch or message, or a wrapper around a consumer or publisher.
export {
  defineMiddleware,
  type MessageEffects,
  type MessagePart,
  type MiddlewareContext,
  type MiddlewareDefinition,
} from "@mqb/core/plugin";
export { batchStage, eachMessage, inputStage, outputStage, type StageFactory } from "./stage/define.ts";
export type { MessageResult, Rejection, Stage, StageCall, StageResult } from "./stage/types.ts";
export { wrapConsumer, wrapPublisher } from "./stage/wrap.ts";

// The runtime's contract, for an endpoint that the sources and sinks above do not fit.
export {
  ACK,
  type Consumer,
  defineEndpoint,
  type Delivery,
  type Disposition,
  EMPTY_DELIVERY,
  endOfInput,
  type EndpointDefinition,
  type EndpointStatus,
  type InputCapabilities,
  isEndOfInput,
  NACK,
  nack,
  type OpenContext,
  type OutputCapabilities,
  type Publisher,
  reject,
  reply,
  type Slice,
  type SlowStep,
} from "@mqb/core/plugin";
export type { SdkEndpointHints, SdkInputCapabilities, SdkOutputCapabilities } from "./options/capabilities.ts";
export { AckTracker, finishedPrefix, firstNack, type Span } from "./source/ack-tracker.ts";

// Metadata as headers, and metadata from senders that are not trusted.
export { configuredValue } from "@mqb/core/plugin";
export {
  HeaderEncoder,
  type HeaderRules,
  isRestorationKey,
  OmittedMetadata,
  PACKED_METADATA,
  unpackMetadata,
} from "./metadata/headers.ts";
export { outgoingMetadata, savedMetadata } from "./metadata/metadata.ts";
export { acceptMetadata, checkTrust, trustMetadataField } from "./metadata/trust.ts";

// A published message that no subscriber has received.
export { requireSubscriber } from "./sink/require-subscriber.ts";

// Templates: options whose value depends on the message.
export { hasTokens, isTemplate } from "./template/names.ts";
export { templateParts } from "./template/parts.ts";
export { Template, type TemplateOptions } from "./template/template.ts";

// Errors. Their kind decides whether the route retries, reconnects, dead-letters or fails.
export {
  codeOf,
  defineErrors,
  describeError,
  type ErrorKind,
  errorRow,
  findMqbError,
  isMqbError,
  kindOf,
  MqbError,
  type MqbErrorOptions,
} from "@mqb/core/plugin";
export { type Classifier, classifyError, type ErrorCode, errors } from "./errors.ts";

// Error replies, for a transport that has an error form of its own.
export { decodeErrorReply, encodeErrorReply, ERROR_REPLIES, type ErrorReply } from "@mqb/core/plugin";

// State: in memory across reconnects, or durable in a state store.
export {
  Session,
  type SessionKey,
  sessionKey,
  type Shared,
  type StateEntry,
  type StateStore,
  type StateWrite,
  type StoreContext,
  type StoreDefinition,
  type StoreOptions,
  storeScheme,
  type WriteResult,
} from "@mqb/core/plugin";
export { type RouteKey, routeKey } from "./state/route-key.ts";
export { StoredFormat } from "./state/stored-format.ts";

// Time, cancellation, concurrency and logging.
export {
  AbortScope,
  Backoff,
  type Clock,
  type Logger,
  type MaybePromise,
  onAbort,
  orAborted,
  silentLogger,
  sleep,
  systemClock,
} from "@mqb/core/plugin";
export { Mutex, Notifier, once, withTimeout } from "./async.ts";
