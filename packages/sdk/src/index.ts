/** Building blocks for mqb connectors and middlewares. Includes everything in `@mqb/core/plugin`. */

export * from "@mqb/core/plugin";
export { type BatchFields, compileBatchFields, dottedPath, FieldKind } from "@mqb/json";
export { bestEffort, Mutex, Notifier, once, openAll, settleAll, withTimeout } from "./async.ts";
export * from "./avro-schema.ts";
export type * from "./capabilities.ts";
export { CellTypes } from "./cell-types.ts";
export * from "./change-event.ts";
export * from "./checkpoint.ts";
export type * from "./commands/checkpoint.ts";
export type * from "./commands/copy.ts";
export * from "./commands/dead-letter.ts";
export type * from "./commands/definition.ts";
export type * from "./commands/probe.ts";
export type * from "./commands/table-reader.ts";
export * from "./connector/backlog.ts";
export { acquireClient, type ClientDefinition, openWith } from "./connector/connection.ts";
export {
  type Connector,
  type ConnectorCommands,
  type ConnectorOptions,
  defineConnector,
  probeClient,
} from "./connector/define.ts";
export * from "./connector/provision.ts";
export { sourceName } from "./connector/source-name.ts";
export type * from "./connector/types.ts";
export type { UriOptions } from "./connector/uri.ts";
export {
  isDatabase,
  isPlainFolder,
  MOVE_HINT,
  needsEnvelopes,
  rejectColumnSelection,
  SELECT_HINT,
  storesEnvelopes,
  storesRecords,
} from "./copy-peer.ts";
export { creationLog } from "./creation-log.ts";
export { Diagnostics } from "./diagnostics.ts";
export * from "./errors.ts";
export * from "./field-watch.ts";
export { decimal, type FieldMeta, field, formatField, integer, MAX_TIMER_MS, milliseconds } from "./fields.ts";
export * from "./file-modes.ts";
export * from "./headers.ts";
export * from "./inferred-type.ts";
export * from "./json-nulls.ts";
export { Lease, type LeasedRecord, type LeaseHolder } from "./lease.ts";
export { outgoingMetadata, savedMetadata, withMetadata } from "./metadata.ts";
export { METRICS, MetricsRegistry, type SideMetrics } from "./metrics.ts";
export { currentProcess, hasExited, type ProcessIdentity } from "./process-identity.ts";
export { ReconnectingPublisher, type ReconnectingPublisherOptions } from "./reconnecting-publisher.ts";
export { withAbsoluteTimes } from "./relative-times.ts";
export { type RouteKey, routeKey } from "./route-key.ts";
export { type BatchSinkOptions, batchSink, type WriteLimits, type Writer } from "./sink/batch-sink.ts";
export { Destination, type NameValidator } from "./sink/destination.ts";
export * from "./sink/document-key.ts";
export * from "./sink/encode-until-failure.ts";
export { InputTables } from "./sink/input-tables.ts";
export { withLoadMode } from "./sink/load-mode.ts";
export * from "./sink/message-options.ts";
export * from "./sink/templated-publisher.ts";
export { AckTracker, firstNack, type NackPolicy, type Span } from "./source/ack-tracker.ts";
export type { AckHandlers } from "./source/buffered-source.ts";
export { Checkpointer, joinPosition, splitPosition } from "./source/checkpointer.ts";
export { type CursorReader, type CursorSourceOptions, cursorSource, type Page, resumeCursor } from "./source/cursor.ts";
export { declareUpserts, type NullRows, withNullRows } from "./source/null-rows.ts";
export { idleBackoff, type Poller, type PollInterval, type PollSourceOptions, pollSource } from "./source/poll.ts";
export * from "./source/push.ts";
export { declareEmptiness, RESTART_IF_EMPTY, restartDefault } from "./source/restart.ts";
export { openScan, type ScanPage, type ScanReader } from "./source/scan.ts";
export { type OpenPass, type Pass, type PassRows, type PassStart, TiedCursor } from "./source/ties.ts";
export * from "./stage/define.ts";
export { stageConsumer } from "./stage/input.ts";
export type * from "./stage/types.ts";
export { cursorTable, fitIdentifier } from "./store-names.ts";
export { templateErrors } from "./template/errors.ts";
export { payloadPart, templateParts, tokenPart } from "./template/parts.ts";
export { Template, type TemplateOptions } from "./template/template.ts";
export { parseTemplate, type Segment, type Token, type TokenSource } from "./template/token.ts";
export * from "./temporal.ts";
export * from "./trust.ts";
export * from "./typed-values.ts";
export { wrapConsumer, wrapPublisher } from "./wrap.ts";
