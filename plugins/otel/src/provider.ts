import { errors, type MiddlewareContext, type OpenContext, sessionKey } from "@mqb/sdk";
import type { ProxyTracerProvider, TracerProvider } from "@opentelemetry/api";
import { describeEndpoint } from "./endpoint.ts";
import type { Api, Tracing } from "./tracing.ts";

const TRACER_NAME = "@mqb/otel";
const PROVIDER = sessionKey<{ readonly value: TracerProvider } & AsyncDisposable>("otel provider");

/**
 * Returns a tracer of the application's global provider, or else of the bridge's OTLP exporter. Returns `undefined` if
 * there is neither.
 * @throws A `config` error if the `OTEL_*` variables select an exporter that is not supported.
 */
export async function openTracing(context: MiddlewareContext<unknown>): Promise<Tracing | undefined> {
  const { route, path, log, redact = (text) => text } = context;
  const api = await import("@opentelemetry/api");
  const provider = globalProvider(api) ?? (isExportEnabled() ? await exportingProvider(context) : undefined);
  if (!provider) {
    // The cause is the same for every route, so a bridge reports it once.
    context.local("otel reported that tracing is off", () => {
      log.info(`${path}: tracing is off; set OTEL_EXPORTER_OTLP_ENDPOINT or register a tracer provider`);
      return true;
    });
    return undefined;
  }

  await ensureContextManager(api);
  const { suppressTracing } = await import("@opentelemetry/core");
  const tracer = provider.getTracer(TRACER_NAME);
  return { api, tracer, route, endpoint: describeEndpoint(context), redact, suppressTracing };
}

/** Without a context manager, no span is ever active. The API has only a global one, and it holds no resources. */
async function ensureContextManager({ context, createContextKey, ROOT_CONTEXT }: Api): Promise<void> {
  const { AsyncLocalStorageContextManager } = await import("@opentelemetry/context-async-hooks");

  const probe = ROOT_CONTEXT.setValue(createContextKey("mqb probe"), true);
  const isRegistered = context.with(probe, () => context.active() === probe);
  if (!isRegistered) context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
}

function globalProvider(api: Api): TracerProvider | undefined {
  const provider = api.trace.getTracerProvider() as Partial<ProxyTracerProvider> & TracerProvider;
  // The API returns a proxy, which has no delegate until a provider is registered.
  return provider.getDelegateTracer && !provider.getDelegateTracer(TRACER_NAME) ? undefined : provider;
}

/** OpenTelemetry treats an empty variable as unset. */
function variable(name: string): string | undefined {
  return process.env[`OTEL_${name}`]?.trim() || undefined;
}

function isExportEnabled(): boolean {
  const exporter = variable("TRACES_EXPORTER")?.toLowerCase();
  if (variable("SDK_DISABLED")?.toLowerCase() === "true" || exporter === "none") return false;
  if (exporter !== undefined && exporter !== "otlp") throw unsupported("OTEL_TRACES_EXPORTER", exporter, "otlp");
  return (exporter ?? variable("EXPORTER_OTLP_TRACES_ENDPOINT") ?? variable("EXPORTER_OTLP_ENDPOINT")) !== undefined;
}

/** The provider is shared by all routes and survives reconnects. It is flushed when the last route ends. */
async function exportingProvider({ session, share, log }: OpenContext): Promise<TracerProvider> {
  const cached = session.get(PROVIDER);
  if (cached) return cached.value;
  const protocol = variable("EXPORTER_OTLP_TRACES_PROTOCOL") ?? variable("EXPORTER_OTLP_PROTOCOL") ?? "http/protobuf";
  if (protocol !== "http/protobuf")
    throw unsupported("the OTLP protocol", protocol, "http/protobuf (collectors accept it on port 4318)");
  const { createProvider } = await import("./exporter.ts");
  const shared = await share(
    "otel provider",
    async () => createProvider(log),
    // The exporter has already logged a failed export.
    (provider) => provider.shutdown().catch(() => {}),
  );
  session.set(PROVIDER, { value: shared.value, [Symbol.asyncDispose]: () => shared.release() });
  return shared.value;
}

function unsupported(setting: string, value: string, supported: string): Error {
  return errors.INVALID_CONFIG(
    { target: "the OpenTelemetry exporter", reason: `${setting} "${value}" is not supported` },
    { hint: `use ${supported}, or register your own tracer provider` },
  );
}
