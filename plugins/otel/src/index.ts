import { API_VERSION, defineMiddleware, definePlugin, field, type Plugin } from "@mqb/sdk";
import * as z from "zod";
import { traceApplication } from "./application.ts";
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
  commands: { role: "trace" },
  effects: () => ({ writes: { "metadata:traceparent": ["generated"], "metadata:tracestate": ["generated"] } }),
  async input(inner, { spans }, context) {
    const tracing = !context.readOnly && (await openTracing(context));
    if (!tracing) return inner;

    traceApplication(tracing, context);
    return tracedConsumer(inner, tracing, spans);
  },
  async output(inner, { spans }, context) {
    const tracing = !context.readOnly && (await openTracing(context));
    if (!tracing) return inner;

    traceApplication(tracing, context);
    return tracedPublisher(inner, tracing, spans);
  },
});

const plugin: Plugin = definePlugin({ name: "@mqb/otel", apiVersion: API_VERSION, middlewares: { otel } });
export default plugin;
