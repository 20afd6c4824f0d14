/** Building blocks for mqb connectors and middlewares. */

export * from "@mqb/core/plugin";
export * from "./change-event.ts";
export { decimal, type FieldMeta, field, integer, MAX_TIMER_MS, milliseconds } from "./fields.ts";
export { ReconnectingPublisher, type ReconnectingPublisherOptions } from "./reconnecting-publisher.ts";
export { templateErrors } from "./template/errors.ts";
export { PayloadFields } from "./template/payload-fields.ts";
export { Template, type TemplateOptions } from "./template/template.ts";
export { parseTemplate, type Segment, type Token, type TokenSource } from "./template/token.ts";
export { wrapConsumer, wrapPublisher } from "./wrap.ts";
