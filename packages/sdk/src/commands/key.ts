import { errors } from "../errors.ts";
import { hasTokens } from "../template/names.ts";
import type { RawConfig } from "./copy.ts";

/** The message with which the long form rejects `key`, for an output that uses {@link keyAsIdField}. */
export const KEY_NEEDS_SHORT_FORM = "key is an option of the target of a short route or a copy; write id_field instead";

/**
 * Replaces the short form's `key` with `id_field`, for a target whose documents have one id.
 * @param target Names the target in errors.
 * @throws A `config` error for a key of several fields, or one that contradicts `id_field`.
 */
export function keyAsIdField(written: RawConfig, target: string): RawConfig {
  const { key, ...others } = written;
  // Validation reports any other type.
  if (typeof key !== "string" && !Array.isArray(key)) return written;

  const field = String(key).trim();
  if (field.includes(",") && !hasTokens(field)) {
    const tokens = field.split(",").map((name) => `\${payload:${name.trim()}}`);
    throw errors.INVALID_CONFIG(
      { target, reason: `the key "${field}" has several fields, but a document has one id` },
      { hint: `join them with a template, as in key: "${tokens.join("_")}"` },
    );
  }
  if ((others["id_field"] ?? field) !== field)
    throw errors.INVALID_CONFIG({ target, reason: "key and id_field name different ids" }, { hint: "remove id_field" });
  return { ...others, id_field: field };
}
