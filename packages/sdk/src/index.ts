/** Building blocks for mqb connectors and middlewares. Includes everything in `@mqb/core/plugin`. */

export * from "@mqb/core/plugin";
export { Backoff, bestEffort, Notifier, once, withTimeout } from "./async.ts";
export * from "./change-event.ts";
export * from "./checkpoint.ts";
export { acquireClient, type ClientDefinition } from "./connector/connection.ts";
export { type Connector, type ConnectorOptions, defineConnector, probeClient } from "./connector/define.ts";
export type * from "./connector/types.ts";
export type { UriOptions } from "./connector/uri.ts";
export * from "./errors.ts";
export { decimal, type FieldMeta, field, integer, MAX_TIMER_MS, milliseconds } from "./fields.ts";
export { outgoingMetadata, SOURCE_PREFIX } from "./metadata.ts";
export * from "./middleware.ts";
export { ReconnectingPublisher, type ReconnectingPublisherOptions } from "./reconnecting-publisher.ts";
export { type BatchSinkOptions, batchSink, type WriteLimits, type Writer } from "./sink/batch-sink.ts";
export { Destination, type NameValidator } from "./sink/destination.ts";
export * from "./sink/templated-publisher.ts";
export type { AckHandlers } from "./source/buffered-source.ts";
export { Checkpointer } from "./source/checkpointer.ts";
export { type CursorReader, type CursorSourceOptions, cursorSource, type Page } from "./source/cursor.ts";
export { type Poller, type PollInterval, type PollSourceOptions, pollSource } from "./source/poll.ts";
export * from "./source/push.ts";
export { cursorTable, fitIdentifier } from "./store-names.ts";
export { templateErrors } from "./template/errors.ts";
export { PayloadFields } from "./template/payload-fields.ts";
export { Template, type TemplateOptions } from "./template/template.ts";
export { parseTemplate, type Segment, type Token, type TokenSource } from "./template/token.ts";
export { wrapConsumer, wrapPublisher } from "./wrap.ts";
