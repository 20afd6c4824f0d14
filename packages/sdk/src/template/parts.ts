import type { MessagePart } from "@mqb/core/plugin";
import { parseTemplate, type TokenSource } from "./token.ts";

/** The part of a message that a JSON path lies in: its top-level field, or else the whole payload. */
export function payloadPart([field]: readonly (string | number)[]): MessagePart {
  return typeof field === "string" ? `payload:${field}` : "payload";
}

/** The part of a message that a token reads. */
export function tokenPart(source: TokenSource): MessagePart {
  if (source.from === "payload") return payloadPart(source.path);
  if (source.from === "metadata") return `metadata:${source.key}`;
  if (source.from === "body") return "payload";
  return source.from === "id" ? "id" : "generated";
}

/**
 * The parts of a message that templates read, for `MessageEffects` and `Idempotence`.
 * @example templateParts("${metadata:tenant}/${payload:order.id}") // ["metadata:tenant", "payload:order"]
 * @throws A `config` error for an invalid template.
 */
export function templateParts(...templates: readonly (string | null | undefined)[]): MessagePart[] {
  const segments = templates.flatMap((text) => parseTemplate(text ?? "", process.env));
  return [...new Set(segments.flatMap((segment) => (typeof segment === "string" ? [] : tokenPart(segment.source))))];
}
