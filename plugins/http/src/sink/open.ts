import { Codings } from "@mqb/codecs/content-encoding";
import { createPool, openTokenSource, sharePool } from "@mqb/net/http-client";
import type { OpenContext, Publisher } from "@mqb/sdk";
import { HeaderEncoder } from "@mqb/sdk";
import type { HttpConfig } from "../config.ts";
import { signer } from "../webhook/check.ts";
import { customHeaders, type HeaderPair } from "../wire/custom-headers.ts";
import { DroppedHeaders } from "../wire/dropped-headers.ts";
import { hasWaitingCallers } from "../wire/waiting-callers.ts";
import { OverridePolicy } from "./overrides.ts";
import { HttpPublisher } from "./publisher.ts";
import { RequestHeaders } from "./request-headers.ts";
import type { SinkSettings } from "./settings.ts";
import { invalidUrl, parseTarget, type Target } from "./target.ts";

const MAX_RESPONSE_BYTES = 256 * 1024 * 1024;

/** Opens the sink. It connects on the first request. */
export async function openSink(config: HttpConfig, context: OpenContext): Promise<Publisher> {
  const target = parseTarget(config.url);
  if (config.tls?.required === true && !target.secure) {
    throw invalidUrl(target.display, "tls.required needs an https:// URL");
  }
  const dropped = new DroppedHeaders("a request", context);
  const compress = compressionOf(config);
  const headers = new RequestHeaders(
    { fixed: fixedHeaders(config, target), idempotencyHeader: config.idempotency_key_header?.toLowerCase() },
    dropped,
    new HeaderEncoder(context),
  );
  const connection = { path: `${context.path}.http`, tls: config.tls, proxy: config.proxy };
  const tokens = await openTokenSource({ ...connection, auth: { oauth2: config.oauth2 } }, context);
  const to = config.stream_response_to;
  const stream = to === undefined ? undefined : await context.openPublisher(to, "stream_response_to");
  const settings: SinkSettings = {
    target,
    tls: config.tls,
    method: config.method?.toUpperCase() ?? "POST",
    headers,
    overrides: new OverridePolicy(config, target, context.log),
    timeoutMs: config.request_timeout_ms,
    concurrency: config.batch_concurrency,
    stopsAtFailure: context.stopsAtFailure ?? false,
    passThroughStatus: config.pass_through_status,
    trustsMetadata: config.trust_metadata,
    hasWaitingCallers: () => hasWaitingCallers(context),
    compress,
    codings: new Codings(),
    maxResponseBytes: config.max_body_bytes ?? MAX_RESPONSE_BYTES,
    sign: config.webhook_signature ? signer(config.webhook_signature) : undefined,
    repeatable: config.idempotency_key_header != null,
    stream,
    tokens,
  };
  try {
    const options = {
      ...connection,
      origin: target.origin,
      keepAliveMs: config.tcp_keepalive_ms,
      idleTimeoutMs: config.pool_idle_timeout_ms,
      connectTimeoutMs: Math.min(10_000, config.request_timeout_ms),
    };
    const pool = await (config.shared ? sharePool(options, context) : createPool(options, context.baseDir));
    return new HttpPublisher(settings, pool, dropped, context.clock);
  } catch (error) {
    await stream?.close();
    throw error;
  }
}

function compressionOf(config: HttpConfig): SinkSettings["compress"] {
  const { compression, compression_enabled: enabled, compression_threshold_bytes: from } = config;
  if (compression !== "none") return { codec: compression, from };
  return enabled ? { codec: "gzip", from } : undefined;
}

function fixedHeaders(config: HttpConfig, { login }: Target): HeaderPair[] {
  const headers: HeaderPair[] = [];
  const custom = customHeaders(config);
  const credentials = config.basic_auth ?? login;
  // custom_headers take precedence over credentials in the URL.
  if (credentials && !config.oauth2 && !custom.some(([name]) => name === "authorization")) {
    headers.push(["authorization", `Basic ${Buffer.from(credentials.join(":"), "utf8").toString("base64")}`]);
  }
  const decodes = compressionOf(config) !== undefined && config.stream_response_to === undefined;
  if (decodes) headers.push(["accept-encoding", "gzip, lz4, zstd"]);
  return [...headers, ...custom];
}
