import { OTLPTraceExporter } from "@opentelemetry/exporter-trace-otlp-proto";
import { resourceFromAttributes } from "@opentelemetry/resources";
import { BatchSpanProcessor, NodeTracerProvider } from "@opentelemetry/sdk-trace-node";
import { config } from "./config.ts";

/** Registers the provider that Fastify and mqb both use, if a collector is configured. */
export function startTracing(): NodeTracerProvider | undefined {
  if (!config.OTEL_EXPORTER_OTLP_ENDPOINT) return undefined;

  const provider = new NodeTracerProvider({
    resource: resourceFromAttributes({ "service.name": config.OTEL_SERVICE_NAME }),
    spanProcessors: [new BatchSpanProcessor(new OTLPTraceExporter())],
  });
  provider.register();
  return provider;
}
