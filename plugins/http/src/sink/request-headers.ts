import { MAX_JSON_DEPTH, scanJsonValue, skipJsonWhitespace } from "@mqb/kernel";
import { encodeValue, FRAMING, isHeaderName } from "@mqb/net/http-client";
import {
  errors,
  type HeaderEncoder,
  type HeaderRules,
  isRestorationKey,
  type MessageBatch,
  type Metadata,
  type MqbError,
  PACKED_METADATA,
  SOURCE_PREFIX,
} from "@mqb/sdk";
import { isCredentialName } from "@mqb/sdk/unstable";
import { type DroppedHeaders, TRAILER_PREFIX, VERSION } from "../wire/headers.ts";
import { EXCLUDED, type HeaderPolicy } from "./header-policy.ts";
import { canonicalName } from "./overrides.ts";

/** Headers that describe one request. As the metadata of a message from another system, they are data. */
const PER_REQUEST: ReadonlySet<string> = new Set([...FRAMING, "accept-encoding", "content-encoding", "host"]);
/** Many servers reject a larger header. */
const MAX_HEADER_BYTES = 8000;
const OPEN_BRACE = 0x7b;
const OPEN_BRACKET = 0x5b;

const RULES: HeaderRules = {
  maxBytes: MAX_HEADER_BYTES,
  fit(key, value) {
    const name = key.toLowerCase();
    if (PER_REQUEST.has(name) || !isHeaderName(key) || encodeValue(value) === undefined) return "invalid";
    return /^[ \t]|[ \t]$/.test(value) ? "altered" : "exact";
  },
};

export interface HeaderSettings {
  /** Names the server in errors. */
  readonly target: string;
  /** Sent with every request, overriding metadata. Names are in lower case. */
  readonly fixed: readonly (readonly [string, string])[];
  readonly idempotencyHeader: string | undefined;
  /** The client adds a bearer token, which overrides metadata too. */
  readonly hasToken: boolean;
  readonly policy: HeaderPolicy;
}

/** Builds request headers as a flat list of names and values. */
export class RequestHeaders {
  private readonly target: string;
  private readonly fixed: readonly string[];
  private readonly names: ReadonlySet<string>;
  private readonly idempotencyHeader: string | undefined;
  private readonly policy: HeaderPolicy;
  private readonly rules: HeaderRules;
  private readonly dropped: DroppedHeaders;
  private readonly encoder: HeaderEncoder;
  private readonly jsonStack = new Uint8Array(MAX_JSON_DEPTH);

  constructor(settings: HeaderSettings, dropped: DroppedHeaders, encoder: HeaderEncoder) {
    const { fixed, idempotencyHeader, hasToken, policy } = settings;
    this.target = settings.target;
    this.policy = policy;
    // Only another mqb process restores the case of a name, so other servers get no extra header for it.
    this.rules = { ...RULES, lowercases: policy.forwards(PACKED_METADATA) };
    this.fixed = fixed.flat();
    this.names = new Set([...fixed.map(([name]) => canonicalName(name)), ...(hasToken ? ["authorization"] : [])]);
    this.idempotencyHeader = idempotencyHeader;
    this.dropped = dropped;
    this.encoder = encoder;
  }

  /** @throws `REJECTED` if metadata can be sent neither as a header nor packed. */
  of(batch: MessageBatch, index: number, metadata: Metadata, extra: readonly (readonly [string, string])[]): string[] {
    const { idempotencyHeader } = this;
    const headers = this.fixed.slice();
    this.addMetadata(headers, this.policy.select(metadata), extra);
    // A forwarded HTTP message keeps the headers that it had.
    if (
      (!metadata.has(VERSION) || this.policy.isSelective) &&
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
    return !this.names.has(name) && [...this.policy.select(metadata).keys()].some((key) => key.toLowerCase() === name);
  }

  /** A credential is never packed: a server that logs headers would not recognize it. */
  private addCredential(headers: string[], key: string, text: string): void {
    const value = encodeValue(text);
    if (value === undefined || !isHeaderName(key)) throw this.rejection(key, "a credential is never packed");
    headers.push(key.toLowerCase(), value);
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
    for (const [key, text] of this.encoder.encode(entries, this.rules)) {
      if (key === PACKED_METADATA && text.length > MAX_HEADER_BYTES) this.omitPacked(entries);
      else headers.push(key.toLowerCase(), encodeValue(text)!);
    }
  }

  /** Omits a packed header that is too large, unless the server would then miss metadata that is meant for it. */
  private omitPacked(entries: readonly (readonly [string, string])[]): void {
    const lost = entries.find(
      ([key, text]) => !key.startsWith("mqb.") && !isRestorationKey(key) && RULES.fit(key, text) === "invalid",
    );
    if (lost) throw this.rejection(lost[0], `${PACKED_METADATA} would exceed ${MAX_HEADER_BYTES} bytes`);
    this.dropped.add(PACKED_METADATA);
  }

  private rejection(key: string, whyNotPacked: string): MqbError {
    const name = JSON.stringify(key.slice(0, 60));
    const reason = `the metadata ${name} cannot be a header, because its name is not allowed or its value has a line break or control character, and ${whyNotPacked}`;
    return errors.REJECTED({ target: this.target, reason }, { hint: "change or remove that metadata in an edit step" });
  }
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
