import { codeOf, type Diagnostic, SOURCE_PREFIX, stripCredentials } from "@mqb/core/plugin";
import { classify, isWebhookSignature } from "@mqb/core/unstable";
import * as z from "zod";
import { errors } from "../errors.ts";
import { type FieldMeta, field } from "../options/fields.ts";

/** Other transports change the case of a name or trim it, which must not turn it into a reserved one. */
const RESERVED = /^\s*mqb\.(?!id$)/i;
const ONE_HOP = /^\s*mqb\.src\./i;

/** The `trust_metadata` option of a listener. */
export function trustMetadataField(meta: Partial<FieldMeta> = {}) {
  return field(z.boolean(), false, {
    description:
      "Accept `mqb.*` metadata from the other end of the connection. By default only `mqb.id` is accepted, because other entries can turn a message into a change event that deletes rows. Set it on an authenticated link between two mqb processes.",
    ...meta,
  });
}

/**
 * Removes the metadata that a peer may not set: `mqb.src.*`, and unless it is `trusted`, all of `mqb.*` except `mqb.id`.
 * Call it after any decoding of names, and before adding the endpoint's own metadata.
 * @param trusted The endpoint's `trust_metadata`.
 */
export function acceptMetadata(received: Iterable<readonly [string, string]>, trusted: boolean): Map<string, string> {
  const forbidden = trusted ? ONE_HOP : RESERVED;
  const accepted = new Map<string, string>();
  for (const [name, value] of received) {
    if (!forbidden.test(name)) accepted.set(name, value);
  }
  return accepted;
}

/** Precedes the name of a withheld credential. Templates and handlers can read it there, but no sink writes it. */
export const WITHHELD_PREFIX = `${SOURCE_PREFIX}http_`;

/** What bridges exchange, such as the key of a changed row, is data even if it resembles a credential. */
const BRIDGE_KEY = /^(?:mqb|mq_bridge)\./;

/**
 * Adds a header that a listener received to `metadata`, without its credentials. If it had any, the whole value is kept
 * under {@link WITHHELD_PREFIX}. That includes a webhook signature, which is a credential if it signs no body, as in a
 * WebSocket handshake, or if the listener itself accepts it.
 * @param key The metadata key, if it differs from the header's name.
 */
export function addReceivedHeader(metadata: Map<string, string>, name: string, value: string, key = name): void {
  const stripped = isWebhookSignature(name) ? undefined : stripCredentials(name, value);
  if (stripped === value || BRIDGE_KEY.test(name)) {
    metadata.set(key, value);
    return;
  }

  if (stripped !== undefined) metadata.set(key, stripped);
  metadata.set(WITHHELD_PREFIX + name.toLowerCase(), value);
}

/**
 * Warns about a listener that has `trust_metadata` but does not authenticate its clients.
 * @param remedy How to enable authentication.
 */
export function checkTrust(listener: { trusted: boolean; authenticated: boolean }, remedy: string): Diagnostic[] {
  if (!listener.trusted || listener.authenticated) return [];
  const message =
    "trust_metadata is set without authentication, so any client can send control metadata, such as a change event that deletes rows";
  return [{ level: "warning", path: ["trust_metadata"], code: errors.INVALID_CONFIG.code, message, hint: remedy }];
}

/** The start of the text that {@link rejectionText} returns. */
export const REJECTION_PREFIX = "Message rejected: ";

/**
 * Returns what a listener tells the sender of a nacked message that is invalid: the error code, without the message,
 * which describes the target system. Returns `undefined` if sending the message again may succeed.
 */
export function rejectionText(error: unknown): string | undefined {
  if (classify(error) !== "invalid") return undefined;
  return REJECTION_PREFIX + (codeOf(error) ?? errors.REJECTED.code);
}
