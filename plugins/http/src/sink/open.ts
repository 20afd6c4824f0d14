import { requireCodec } from "@mqb/codecs";
import { Codings } from "@mqb/codecs/content-encoding";
import {
  basicAuthorization,
  customHeaders,
  type HeaderPair,
  HttpClient,
  parseTarget,
  type Target,
} from "@mqb/net/http-client";
import { errors, HeaderEncoder, type OpenContext, type Publisher } from "@mqb/sdk";
import type { HttpConfig } from "../config.ts";
import { httpErrors } from "../errors.ts";
import { signer } from "../webhook.ts";
import { DroppedHeaders } from "../wire/headers.ts";
import { hasWaitingCallers } from "../wire/waiting-callers.ts";
import { compileBodies } from "./body.ts";
import { ConcurrencyLimit, concurrencyRange } from "./concurrency.ts";
import { hasCredentials } from "./credentials.ts";
import { HeaderPolicy } from "./header-policy.ts";
import { OverridePolicy } from "./overrides.ts";
import { compilePath } from "./path-template.ts";
import { HttpPublisher, type SinkSettings } from "./publisher.ts";
import { RequestHeaders } from "./request-headers.ts";
import { urlOf } from "./target.ts";

const MAX_RESPONSE_BYTES = 256 * 1024 * 1024;
const MAX_CONNECT_TIMEOUT_MS = 10_000;

/** Opens the sink. It connects on the first request. */
export async function openSink(config: HttpConfig, context: OpenContext): Promise<Publisher> {
  const url = urlOf(config);
  const target = parseTarget(url);
  await requireCodec(config.compression);

  const dropped = new DroppedHeaders("a request", context);
  const compress = compressionOf(config);
  const bodies = compileBodies(config, target.display, context.clock);
  const policy = new HeaderPolicy(config, hasCredentials(config, target, context), dropped, context);
  const headers = new RequestHeaders(
    {
      target: target.display,
      fixed: fixedHeaders(config, target, bodies?.contentType),
      idempotencyHeader: config.idempotency_key_header?.toLowerCase(),
      hasToken: config.oauth2 != null,
      policy,
    },
    dropped,
    new HeaderEncoder(context),
  );
  const to = config.stream_response_to;
  const ms = config.request_timeout_ms;
  const { min, max } = concurrencyRange(config, context.routeInput);
  const settings: Omit<SinkSettings, "client" | "stream"> = {
    clock: context.clock,
    target,
    pathTemplate: compilePath(url, target, context.clock),
    method: config.method?.toUpperCase() ?? "POST",
    bodies,
    checksResponse: config.check_response,
    headers,
    policy,
    dropped,
    overrides: new OverridePolicy(config, target, context.log),
    deadline: { ms, error: (isConnected) => timeoutError(target, ms, isConnected) },
    concurrency: new ConcurrencyLimit({ min, max, timeoutMs: ms, clock: context.clock }),
    step: context.slowStep(min * (bodies?.batchSize ?? 1)),
    log: context.log,
    orderKeys: config.order_by_key ? context.routeInput?.orderKeys : undefined,
    keepsOrder: context.keepsOrder ?? false,
    stopsAtOutage: context.retries !== undefined,
    stopsAtFailure: context.stopsAtFailure ?? false,
    passThroughStatus: config.pass_through_status,
    trustsMetadata: config.trust_metadata,
    repliesToSenders: context.routeInput?.replies ?? false,
    hasWaitingCallers: () => hasWaitingCallers(context),
    compress,
    codings: new Codings(),
    maxResponseBytes: config.max_body_bytes ?? MAX_RESPONSE_BYTES,
    sign: config.webhook_signature ? signer(config.webhook_signature) : undefined,
    repeatable: config.idempotency_key_header != null,
  };
  const stream = to === undefined ? undefined : await context.nested.openPublisher(to, "stream_response_to");
  try {
    const options = {
      url: target.origin,
      target: target.display,
      path: `${context.path}.http`,
      tls: config.tls,
      proxy: config.proxy,
      auth: { oauth2: config.oauth2 },
      shared: config.shared,
      keepAliveMs: config.tcp_keepalive_ms,
      idleTimeoutMs: config.pool_idle_timeout_ms,
      connectTimeoutMs: Math.min(MAX_CONNECT_TIMEOUT_MS, ms),
    };
    return new HttpPublisher({ ...settings, stream, client: await HttpClient.open(options, context) });
  } catch (error) {
    await stream?.close();
    throw error;
  }
}

function timeoutError({ display }: Target, ms: number, isConnected: boolean): Error {
  if (!isConnected) {
    return httpErrors.UNREACHABLE(
      { target: display, reason: `no connection within ${ms} ms` },
      { outage: "unreachable" },
    );
  }

  const hint = "raise request_timeout_ms, or check the server's load";
  return errors.REQUEST_TIMEOUT({ target: display, reason: `the server did not respond within ${ms} ms` }, { hint });
}

function compressionOf(config: HttpConfig): SinkSettings["compress"] {
  const { compression, compression_enabled: enabled, compression_threshold_bytes: from } = config;
  if (compression !== "none") return { codec: compression, from };
  return enabled ? { codec: "gzip", from } : undefined;
}

function fixedHeaders(config: HttpConfig, { login }: Target, contentType: string | undefined): HeaderPair[] {
  const headers: HeaderPair[] = [];
  const custom = customHeaders(config);
  const credentials = config.basic_auth ?? login;
  // custom_headers take precedence over credentials in the URL.
  if (credentials && !config.oauth2 && !custom.some(([name]) => name === "authorization")) {
    headers.push(["authorization", basicAuthorization(credentials)]);
  }
  if (contentType && !custom.some(([name]) => name === "content-type")) headers.push(["content-type", contentType]);
  const decodes = compressionOf(config) !== undefined && config.stream_response_to === undefined;
  if (decodes) headers.push(["accept-encoding", "gzip, lz4, zstd"]);
  return [...headers, ...custom];
}
