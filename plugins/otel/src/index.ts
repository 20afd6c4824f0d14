import { API_VERSION, defineMiddleware, definePlugin, field, type Plugin } from "@mqb/sdk";
import * as z from "zod";
import { tracedConsumer, tracedPublisher } from "./middleware.ts";
import { openTracing } from "./provider.ts";

const otelSchema = z.strictObject({
  spans: field(z.enum(["message", "batch"]), "message", {
    description:
      "Create one span per message, or one per batch with links to the traces of its messages. `batch` is much cheaper for large batches.",
  }),
});

/** The configuration of the `otel` middleware. */
export type OtelConfig = z.input<typeof otelSchema>;

declare module "@mqb/core/plugin" {
  interface MiddlewareConfigs {
    readonly otel: OtelConfig;
  }
}

const otel = defineMiddleware({
  description: "Creates an OpenTelemetry span for each message or batch and propagates the trace context in metadata",
  schema: otelSchema,
  readOnly: true,
  preservesPayload: true,
  effects: () => ({ writes: { "metadata:traceparent": ["generated"], "metadata:tracestate": ["generated"] } }),
  async input(inner, { spans }, context) {
    const tracing = !context.readOnly && (await openTracing(context));
    return tracing ? tracedConsumer(inner, tracing, spans) : inner;
  },
  async output(inner, { spans }, context) {
    const tracing = !context.readOnly && (await openTracing(context));
    return tracing ? tracedPublisher(inner, tracing, spans) : inner;
  },
});

const plugin: Plugin = definePlugin({ name: "@mqb/otel", apiVersion: API_VERSION, middlewares: { otel } });
export default plugin;
