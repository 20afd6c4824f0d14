import type { EndpointUri } from "@mqb/sdk";
import { errors } from "../errors.ts";

/** Returns the URI's parameters by name; the last duplicate wins. Rejects names that are not in `known`. */
export function paramsOf({ scheme, params }: EndpointUri, known: readonly string[]): Map<string, string> {
  for (const [param] of params) if (!known.includes(param)) throw errors.SCHEME_PARAM({ scheme, param, known });
  return new Map(params);
}

/** Converts `true` and `false`. Other strings are returned unchanged for the schema to reject. */
export function asBoolean(text: string): boolean | string {
  return text === "true" ? true : text === "false" ? false : text;
}

/** Converts a decimal integer. Other strings are returned unchanged for the schema to reject. */
export function asInteger(text: string): number | string {
  return /^-?\d+$/.test(text) ? Number(text) : text;
}

/** Rejects a URI that has text between the scheme and the query. */
export function rejectBody({ scheme, body }: EndpointUri): void {
  // The text is omitted from the error, because it may contain a password.
  if (body !== "" && body !== "//")
    throw errors.SCHEME_INVALID({ scheme, reason: `it takes nothing between "${scheme}:" and the "?"` });
}
