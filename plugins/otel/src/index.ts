import { API_VERSION, defineMiddleware, definePlugin, type Plugin } from "@mqb/sdk";
import { otelSchema } from "./config.ts";
import { tracedConsumer } from "./consumer.ts";
import { openTracing } from "./provider.ts";
import { tracedPublisher } from "./publisher.ts";

export type { OtelConfig } from "./config.ts";

const otel = defineMiddleware({
  description: "Creates an OpenTelemetry span for each message or batch and propagates the trace context in metadata",
  schema: otelSchema,
  readOnly: true,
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
