import { messageLimits } from "@mqb/net/unstable";
import { customHeaders, type HeaderPair } from "@mqb/net/http-client";
import { basicAuth, type BasicAuth, isForeignOrigin, isLocalRequest, type Request } from "@mqb/net/http-listener";
import type { HttpConfig } from "../config.ts";
import { headerCheck, signatureCheck, type SignatureCheck } from "../webhook.ts";
import { forwardedHeaders } from "../wire/forwarded.ts";
import { TRANSPORT_HEADERS } from "../wire/headers.ts";

/** Values derived from the configuration when the source opens. */
export interface SourceSettings {
  readonly timeoutMs: number;
  /** How long a request may wait for capacity. */
  readonly queueTimeoutMs: number;
  readonly maxBodyBytes: number;
  /** The limit for all bodies on the listener. */
  readonly budgetBytes: number;
  readonly concurrency: number;
  readonly bufferSize: number;
  readonly fireAndForget: boolean;
  readonly ignoresProbes: boolean;
  readonly decodesForms: boolean;
  readonly passThroughStatus: boolean;
  readonly streamable: boolean;
  /** Omit response headers that merely echo the request. */
  readonly omitsRequestHeaders: boolean;
  readonly messageIdHeader: string;
  readonly idempotencyHeader: string | undefined;
  readonly requestIdHeader: string | undefined;
  /** The minimum size of a compressed response; `undefined` disables compression. */
  readonly compressFrom: number | undefined;
  readonly auth: BasicAuth | undefined;
  /** The names of `required_headers` in lower case, and their check. */
  readonly required: { readonly names: readonly string[]; readonly areIn: ReturnType<typeof headerCheck> } | undefined;
  readonly verifiesSlack: boolean;
  readonly signature: SignatureCheck | undefined;
  readonly customHeaders: readonly HeaderPair[];
  readonly trustsMetadata: boolean;
  /** The headers that become metadata; `undefined` selects all. */
  readonly forwarded: readonly string[] | undefined;
  /** The transport headers that do not become metadata. */
  readonly omitted: ReadonlySet<string>;
  /** Whether a request comes from a web page that may not send any. */
  readonly isForeign: (request: Request) => boolean;
}

const MAX_QUEUE_TIMEOUT_MS = 2000;
const MAX_BODY_BYTES = 64 * 1024 * 1024;

export function sourceSettings(config: HttpConfig): SourceSettings {
  const timeoutMs = config.request_timeout_ms;
  const limits = messageLimits(config.max_buffered_bytes, config.max_body_bytes ?? MAX_BODY_BYTES);
  return {
    timeoutMs,
    queueTimeoutMs: Math.min(MAX_QUEUE_TIMEOUT_MS, timeoutMs / 2),
    maxBodyBytes: limits.messageBytes,
    budgetBytes: limits.budgetBytes,
    concurrency: config.concurrency_limit,
    bufferSize: config.internal_buffer_size,
    fireAndForget: config.fire_and_forget,
    ignoresProbes: config.ignore_probes,
    decodesForms: config.decode_forms,
    passThroughStatus: config.pass_through_status,
    streamable: config.receive_streamable,
    omitsRequestHeaders: config.inline_response_fast_path,
    messageIdHeader: config.message_id_header.toLowerCase(),
    idempotencyHeader: config.idempotency_key_header?.toLowerCase(),
    requestIdHeader: config.request_id_header?.toLowerCase(),
    compressFrom: config.compression_enabled ? config.compression_threshold_bytes : undefined,
    auth: config.basic_auth ? basicAuth(config.basic_auth) : undefined,
    required: config.required_headers
      ? {
          names: Object.keys(config.required_headers).map((name) => name.toLowerCase()),
          areIn: headerCheck(config.required_headers),
        }
      : undefined,
    verifiesSlack: config.webhook_signature?.scheme === "slack",
    signature: config.webhook_signature ? signatureCheck(config.webhook_signature) : undefined,
    customHeaders: customHeaders(config),
    trustsMetadata: config.trust_metadata,
    forwarded: forwardedHeaders(config),
    omitted: omittedHeaders(config),
    isForeign: originCheck(config),
  };
}

function omittedHeaders({ transport_headers: listed }: HttpConfig): Set<string> {
  const kept = listed?.map((name) => name.toLowerCase()) ?? TRANSPORT_HEADERS;
  return new Set(TRANSPORT_HEADERS.filter((name) => !kept.includes(name)));
}

/** A public listener may serve any page, but a page must not reach the services of its visitor's machine by default. */
function originCheck(config: HttpConfig): SourceSettings["isForeign"] {
  const { allowed_origins: allowed } = config;
  if (allowed) return (request) => isForeignOrigin(request, allowed);
  const cors = customHeaders(config).flatMap(([name, value]) =>
    name === "access-control-allow-origin" ? [value] : [],
  );
  return (request) => {
    // A message from another system may have a header of this name, such as `origin: billing`.
    const { origin = "null" } = request.headers;
    return (origin === "null" || origin.includes("://")) && isForeignOrigin(request, cors) && isLocalRequest(request);
  };
}
