import { MAX_JSON_DEPTH, scanJsonValue, skipJsonWhitespace } from "@mqb/kernel";
import { encodeValue, FRAMING, isHeaderName } from "@mqb/net/http-client";
import {
  configuredValue,
  type HeaderEncoder,
  type HeaderRules,
  type MessageBatch,
  type Metadata,
  PACKED_METADATA,
  SOURCE_PREFIX,
} from "@mqb/sdk";
import {
  isCredentialName,
  isWebhookSignature,
  maskTokens,
  RECEIVED_PREFIX,
  stripCredentials,
  WITHHELD_PREFIX,
} from "@mqb/sdk/unstable";
import { isForwarded } from "../wire/forwarded.ts";
import { type DroppedHeaders, METHOD, PATH, QUERY, STATUS, TRAILER_PREFIX, VERSION } from "../wire/headers.ts";
import { isConfiguredCredential } from "./credentials.ts";
import { canonicalName, ORDER_KEYS } from "./overrides.ts";

/** Metadata that is internal or would change how the server reads the request. */
const EXCLUDED: ReadonlySet<string> = new Set([
  ...FRAMING,
  METHOD,
  PATH,
  QUERY,
  VERSION,
  STATUS,
  "accept-encoding",
  "content-encoding",
  "host",
  "proxy-authorization",
]);

/** Headers that describe one request. As the metadata of a message from another system, they are data. */
const PER_REQUEST: ReadonlySet<string> = new Set([...FRAMING, "accept-encoding", "content-encoding", "host"]);
/** Every client sends these, so their omission is not logged. */
const UNREMARKABLE: ReadonlySet<string> = new Set([
  "user-agent",
  "sec-fetch-mode",
  "tls_cipher_suite",
  "tls_protocol_version",
]);
/** Many servers reject a larger header. */
const MAX_HEADER_BYTES = 8000;
const OPEN_BRACE = 0x7b;
const OPEN_BRACKET = 0x5b;

/** The headers of a sender that accompany the route's credentials. A server does not derive an identity from them. */
const CONTENT_AND_TRACING = new RegExp(
  `^(?:${[
    "content-(?:type|language|disposition|digest|md5)|accept|accept-language|ce-.+",
    "traceparent|tracestate|baggage|b3|x-b3-.+|uber-trace-id|sentry-trace|x-amzn-trace-id|x-cloud-trace-context",
    "x-datadog-(?:trace-id|parent-id|sampling-priority)|(?:x-)?(?:request|correlation)-id",
    // What two bridges exchange.
    "message-id|mqb\\..+|mq-bridge\\..+",
  ].join("|")})$`,
);

const RULES: HeaderRules = {
  lowercases: true,
  maxBytes: MAX_HEADER_BYTES,
  fit(key, value) {
    const name = key.toLowerCase();
    if (PER_REQUEST.has(name) || !isHeaderName(key) || encodeValue(value) === undefined) return "invalid";
    return /^[ \t]|[ \t]$/.test(value) ? "altered" : "exact";
  },
};

export interface HeaderSettings {
  /** Sent with every request, overriding metadata. Names are in lower case. */
  readonly fixed: readonly (readonly [string, string])[];
  readonly idempotencyHeader: string | undefined;
  /** The client adds a bearer token, which overrides metadata too. */
  readonly hasToken: boolean;
  /** The names and `prefix*` patterns of `forward_headers`, in lower case. `undefined` unless it is a list or `false`. */
  readonly forwarded: readonly string[] | undefined;
  /** `forward_headers` is explicitly `true`. */
  readonly forwardsAll: boolean;
  /** The output's options authenticate every request. */
  readonly hasCredentials: boolean;
}

/** Builds request headers as a flat list of names and values. */
export class RequestHeaders {
  private readonly fixed: readonly string[];
  private readonly names: ReadonlySet<string>;
  private readonly idempotencyHeader: string | undefined;
  private readonly forwarded: HeaderSettings["forwarded"];
  private readonly forwardsAll: boolean;
  private readonly hasCredentials: boolean;
  private readonly dropped: DroppedHeaders;
  private readonly encoder: HeaderEncoder;
  private readonly jsonStack = new Uint8Array(MAX_JSON_DEPTH);

  constructor(settings: HeaderSettings, dropped: DroppedHeaders, encoder: HeaderEncoder) {
    const { fixed, idempotencyHeader, hasToken } = settings;
    this.forwarded = settings.forwarded;
    this.forwardsAll = settings.forwardsAll;
    this.hasCredentials = settings.hasCredentials;
    this.fixed = fixed.flat();
    this.names = new Set([...fixed.map(([name]) => canonicalName(name)), ...(hasToken ? ["authorization"] : [])]);
    this.idempotencyHeader = idempotencyHeader;
    this.dropped = dropped;
    this.encoder = encoder;
  }

  of(batch: MessageBatch, index: number, metadata: Metadata, extra: readonly (readonly [string, string])[]): string[] {
    const { idempotencyHeader } = this;
    const headers = this.fixed.slice();
    this.addMetadata(headers, this.select(metadata), extra);
    // A forwarded HTTP message keeps the headers that it had.
    if (
      (!metadata.has(VERSION) || this.forwarded) &&
      !hasName(headers, "content-type") &&
      isJsonDocument(batch.payload(index), this.jsonStack)
    ) {
      headers.push("content-type", "application/json");
    }
    if (idempotencyHeader !== undefined && !hasName(headers, idempotencyHeader)) {
      headers.push(idempotencyHeader, batch.id(index));
    }
    for (const [name, value] of extra) headers.push(name, value);
    return headers;
  }

  /** Whether the value of a header comes from this metadata. `name` is in lower case. */
  comesFrom(metadata: Metadata, name: string): boolean {
    return !this.names.has(name) && [...this.select(metadata).keys()].some((key) => key.toLowerCase() === name);
  }

  /** Whether the request for this metadata acts with the route's authority. */
  isAuthenticated(metadata: Metadata): boolean {
    if (this.hasCredentials) return true;
    for (const key of metadata.keys()) if (isConfiguredCredential(metadata, key)) return true;
    return false;
  }

  /** The headers of a response, such as `set-cookie`, that hold the route's session rather than the sender's. */
  sessionHeaders(metadata: Metadata, names: readonly string[]): string[] {
    const credentials = names.filter((name) => isCredentialName(name) && !this.forwarded?.includes(name));
    return credentials.length > 0 && this.isAuthenticated(metadata) ? credentials : [];
  }

  /** Restores the credentials that a listener withheld, if `forward_headers` names them exactly. */
  withNamedCredentials(metadata: Metadata): Metadata {
    let restored: Map<string, string> | undefined;
    for (const name of this.forwarded ?? []) {
      const original = metadata.get(
        WITHHELD_PREFIX + (name === PATH || name === QUERY ? name.replace("http_", "") : name),
      );
      // A value that a step has changed, or that the output does not let senders choose, stays as it is.
      if (original === undefined || metadata.get(name) !== withoutCredentials(name, original)) continue;

      restored ??= new Map(metadata);
      restored.set(name, original).set(RECEIVED_PREFIX + name, original);
    }
    return restored ?? metadata;
  }

  /** Applies `forward_headers`. With credentials, a list adds to the default selection; without, it is the selection. */
  private select(metadata: Metadata): Metadata {
    const { forwarded } = this;
    const isGuarded = !this.forwardsAll && forwarded?.length !== 0 && this.isAuthenticated(metadata);
    if (!forwarded && !isGuarded) return metadata;

    const selected = new Map<string, string>();
    for (const [key, value] of metadata) {
      const name = key.toLowerCase();
      const isNamed = key === VERSION || (forwarded !== undefined && isForwarded(name, forwarded));
      if (isNamed || (isGuarded && this.mayAccompanyCredentials(metadata, key))) selected.set(key, value);
      else if (isGuarded && !EXCLUDED.has(name) && !UNREMARKABLE.has(name)) this.reportWithheld(key);
    }
    return selected;
  }

  private mayAccompanyCredentials(metadata: Metadata, key: string): boolean {
    if (configuredValue(metadata, key) !== undefined) return true;

    // `OverridePolicy` has already removed the orders that a sender may not give.
    const name = canonicalName(key);
    return CONTENT_AND_TRACING.test(name) || ORDER_KEYS.has(name) || key.toLowerCase() === this.idempotencyHeader;
  }

  private reportWithheld(key: string): void {
    const example = JSON.stringify(key.slice(0, 60));
    this.dropped.withheld(
      `the http output has credentials, so it omits a sender's headers, such as ${example}, except those for content and tracing; list others in forward_headers`,
    );
  }

  /** A credential is never packed: a server that logs headers would not recognize it. */
  private addCredential(headers: string[], key: string, text: string): void {
    const value = encodeValue(text);
    if (value === undefined || !isHeaderName(key)) this.dropped.add(key);
    else headers.push(key.toLowerCase(), value);
  }

  private addMetadata(headers: string[], metadata: Metadata, extra: readonly (readonly [string, string])[]): void {
    const entries: [string, string][] = [];
    for (const [key, text] of metadata) {
      const name = key.toLowerCase();
      const canonical = canonicalName(name);
      if (name.startsWith(SOURCE_PREFIX) || this.names.has(canonical)) continue;
      if (EXCLUDED.has(name) && (metadata.has(VERSION) || !PER_REQUEST.has(name))) continue;
      if (extra.some(([extraName]) => extraName === canonical)) continue;
      if (name.startsWith(TRAILER_PREFIX)) this.dropped.add(key);
      else if (isCredentialName(key) && !name.startsWith("mqb.")) this.addCredential(headers, key, text);
      else entries.push([key, text]);
    }
    for (const [key, text] of this.encoder.encode(entries, RULES)) {
      if (key === PACKED_METADATA && text.length > MAX_HEADER_BYTES) this.dropped.add(key);
      else headers.push(key.toLowerCase(), encodeValue(text)!);
    }
  }
}

/** What a listener left of a value in the metadata. */
function withoutCredentials(name: string, original: string): string | undefined {
  if (name === PATH) return maskTokens(original);
  if (isWebhookSignature(name)) return undefined;
  return stripCredentials(name, original) ?? (name === QUERY ? "" : undefined);
}

/** Whether a payload is a JSON object or array. Scalars are more likely plain text. */
function isJsonDocument(payload: Uint8Array, stack: Uint8Array): boolean {
  const start = skipJsonWhitespace(payload, 0, payload.length);
  if (payload[start] !== OPEN_BRACE && payload[start] !== OPEN_BRACKET) return false;
  const end = scanJsonValue(payload, start, payload.length, stack);
  return end >= 0 && skipJsonWhitespace(payload, end, payload.length) === payload.length;
}

function hasName(headers: readonly string[], name: string): boolean {
  for (let i = 0; i < headers.length; i += 2) if (headers[i] === name) return true;
  return false;
}
