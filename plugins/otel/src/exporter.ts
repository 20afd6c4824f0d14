import { describeError, type Logger } from "@mqb/sdk";
import { OTLPTraceExporter } from "@opentelemetry/exporter-trace-otlp-proto";
import { defaultResource, detectResources, envDetector, resourceFromAttributes } from "@opentelemetry/resources";
import { BasicTracerProvider, BatchSpanProcessor, type SpanExporter } from "@opentelemetry/sdk-trace-base";

/** The default of mq-bridge, so that existing dashboards keep working. */
const SERVICE_NAME = "mq-bridge-app";

/** Creates a provider that exports over OTLP/HTTP. The SDK reads its `OTEL_*` variables. It is not registered globally. */
export function createProvider(log: Logger): BasicTracerProvider {
  const resource = defaultResource()
    .merge(resourceFromAttributes({ "service.name": SERVICE_NAME }))
    .merge(detectResources({ detectors: [envDetector] }));
  const processor = new BatchSpanProcessor(loggingFailures(new OTLPTraceExporter(), log));
  return new BasicTracerProvider({ resource, spanProcessors: [processor] });
}

/** Logs the first failure of each outage. The SDK reports failures only to its global diagnostic logger. */
function loggingFailures(exporter: SpanExporter, log: Logger): SpanExporter {
  let isFailing = false;
  return {
    export(spans, done) {
      exporter.export(spans, (result) => {
        if (result.error && !isFailing) log.warn(`failed to export spans over OTLP: ${describeError(result.error)}`);
        isFailing = result.error !== undefined;
        done(result);
      });
    },
    shutdown: () => exporter.shutdown(),
  };
}
