import { FRAMING } from "@mqb/net/http-client";
import { configuredValue, type Metadata, type OpenContext } from "@mqb/sdk";
import {
  isCredentialName,
  isWebhookSignature,
  maskTokens,
  RECEIVED_PREFIX,
  stripCredentials,
  WITHHELD_PREFIX,
} from "@mqb/sdk/unstable";
import type { HttpConfig } from "../config.ts";
import { forwardedHeaders, isForwarded } from "../wire/forwarded.ts";
import { type DroppedHeaders, METHOD, PATH, QUERY, STATUS, VERSION } from "../wire/headers.ts";
import { isConfiguredCredential } from "./credentials.ts";
import { canonicalName, isOrder } from "./overrides.ts";

/** Metadata that is internal or would change how the server reads the request. */
export const EXCLUDED: ReadonlySet<string> = new Set([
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

/** Every client sends these, so their omission is not logged. */
const UNREMARKABLE: ReadonlySet<string> = new Set([
  "user-agent",
  "sec-fetch-mode",
  "tls_cipher_suite",
  "tls_protocol_version",
]);

/** The headers of a sender that any server may get. A server does not derive an identity from them. */
const CONTENT_AND_TRACING = new RegExp(
  `^(?:${[
    "content-(?:type|language|disposition|digest|md5)|accept|accept-language|ce-.+",
    "traceparent|tracestate|baggage|b3|x-b3-.+|uber-trace-id|sentry-trace|x-amzn-trace-id|x-cloud-trace-context",
    "x-datadog-(?:trace-id|parent-id|sampling-priority)|(?:x-)?(?:request|correlation)-id",
    // What two bridges exchange.
    "message-id|mq-bridge\\..+",
  ].join("|")})$`,
);

const OWN_PREFIX = "mqb.";
/** The `mqb.*` keys that are always sent. Without those of a change event, a server would take a delete for an insert. */
const OWN_CONTENT = ["mqb.id", "mqb.change.*"];

/** Decides which metadata of a message a server gets. */
export class HeaderPolicy {
  /** `forward_headers` is a list or `false`. */
  readonly isSelective: boolean;
  private readonly option: HttpConfig["forward_headers"];
  /** The names and `prefix*` patterns of `forward_headers`, in lower case. */
  private readonly listed: readonly string[];
  /** The entries that select `mqb.*` keys. A bare `*` does not, because such keys can repeat a hidden field. */
  private readonly ownKeys: readonly string[];
  private readonly idempotencyHeader: string | undefined;
  private readonly hasCredentials: boolean;
  private readonly dropped: DroppedHeaders;

  /** @param hasCredentials The output's options authenticate every request. */
  constructor(config: HttpConfig, hasCredentials: boolean, dropped: DroppedHeaders, context: OpenContext) {
    const listed = forwardedHeaders(config);
    this.isSelective = listed !== undefined;
    this.option = config.forward_headers;
    this.listed = listed ?? [];
    this.ownKeys = [
      ...OWN_CONTENT,
      ...(context.storesDeadLetters ? ["mqb.dlq.*"] : []),
      ...this.listed.filter((entry) => entry.startsWith(OWN_PREFIX)),
    ];
    this.idempotencyHeader = config.idempotency_key_header?.toLowerCase();
    this.hasCredentials = hasCredentials;
    this.dropped = dropped;
  }

  /** Whether an `mqb.*` key, in lower case, is sent. */
  forwards(name: string): boolean {
    return this.option === true || isForwarded(name, this.ownKeys);
  }

  /**
   * Keeps what the route has set, the content and trace headers, and what `forward_headers` lists. Without that option, a request
   * that has no credential of the route also keeps the other headers, as in mq-bridge. A sender's credential needs its exact name.
   */
  select(metadata: Metadata): Metadata {
    if (this.option === true || metadata.size === 0) return metadata;

    const keepsOthers = !this.isSelective && !this.isAuthenticated(metadata);
    const selected = new Map<string, string>();
    for (const [key, value] of metadata) {
      const sent = this.valueToSend(metadata, key, value, keepsOthers);
      if (sent !== undefined) selected.set(key, sent);
    }
    return selected;
  }

  /** The headers of a response, such as `set-cookie`, that hold the route's session rather than the sender's. */
  sessionHeaders(metadata: Metadata, names: readonly string[]): string[] {
    const credentials = names.filter((name) => isCredentialName(name) && !this.listed.includes(name));
    return credentials.length > 0 && this.isAuthenticated(metadata) ? credentials : [];
  }

  /** Restores the credentials that a listener withheld, if `forward_headers` names them exactly. */
  withNamedCredentials(metadata: Metadata): Metadata {
    let restored: Map<string, string> | undefined;
    for (const name of this.listed) {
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

  private valueToSend(metadata: Metadata, key: string, value: string, keepsOthers: boolean): string | undefined {
    if (key === VERSION) return value;
    // Provenance marks double the number of keys, and no request has them.
    if (this.option === false || key.startsWith(RECEIVED_PREFIX)) return undefined;

    const name = key.toLowerCase();
    if (name.startsWith(OWN_PREFIX)) return this.forwards(name) ? value : undefined;
    if (this.listed.includes(name) || configuredValue(metadata, key) !== undefined) return value;

    const isSelected = keepsOthers || isForwarded(name, this.listed) || this.isContent(name);
    const sent = isSelected ? stripCredentials(key, value) : undefined;
    if (sent === undefined && !EXCLUDED.has(name) && !UNREMARKABLE.has(name)) this.reportWithheld(key);
    return sent;
  }

  /** `OverridePolicy` has already removed the orders that a sender may not give. */
  private isContent(name: string): boolean {
    return CONTENT_AND_TRACING.test(canonicalName(name)) || isOrder(name) || name === this.idempotencyHeader;
  }

  /** Whether the request for this metadata acts with the route's authority. */
  private isAuthenticated(metadata: Metadata): boolean {
    if (this.hasCredentials) return true;
    for (const key of metadata.keys()) if (isConfiguredCredential(metadata, key)) return true;
    return false;
  }

  private reportWithheld(key: string): void {
    const example = JSON.stringify(key.slice(0, 60));
    this.dropped.withheld(`the http output omits a sender's headers, such as ${example}; list them in forward_headers`);
  }
}

/** What a listener left of a value in the metadata. */
function withoutCredentials(name: string, original: string): string | undefined {
  if (name === PATH) return maskTokens(original);
  if (isWebhookSignature(name)) return undefined;
  return stripCredentials(name, original) ?? (name === QUERY ? "" : undefined);
}
