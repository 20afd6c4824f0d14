import { depthError, isValidJson, parseJson } from "@mqb/json";
import { isMqbError, type MqbError } from "@mqb/sdk";

/** The failure reason, as it appears in `mqb.transform_error` and dead letters. */
export type Reason = "coercion" | "enum" | "type_mismatch" | "missing_required" | "content" | "parse" | "expression";

/** Why a message cannot be transformed. Contains no payload values. */
export interface Failure {
  readonly path: string;
  readonly reason: Reason;
  readonly text: string;
}

const MAX_DEPTH = 1024;

/** Returns the JSON syntax error, if any. */
export function jsonSyntaxError(bytes: Uint8Array): string | undefined {
  if (isValidJson(bytes)) return undefined;
  try {
    parseJson(bytes, { maxDepth: MAX_DEPTH });
    return undefined;
  } catch (error) {
    return isMqbError(error) ? error.message.replace(/^not JSON: /, "") : String(error);
  }
}

/** Returns the failure for an invalid payload, or undefined for valid JSON. */
export function parseFailure(payload: Uint8Array): Failure | undefined {
  const tooDeep = depthError(payload);
  if (tooDeep) return { path: "$", reason: "parse", text: describeLimit(tooDeep) };

  const detail = jsonSyntaxError(payload);
  return detail === undefined
    ? undefined
    : { path: "$", reason: "parse", text: `payload is not valid JSON: ${detail}` };
}

/** A `Failure` has no hint, so the remedy becomes a part of its text. */
export function describeLimit({ message, hint }: MqbError): string {
  return `${message}; ${hint}`;
}

/** How a key is appended to an error's path: `.city`, or `['price.usd']` where a dot or bracket would mislead. */
export function keySegment(key: string): string {
  return key === "" || /[.[\]'"]/.test(key) ? `['${key.replaceAll("'", "\\'")}']` : `.${key}`;
}
