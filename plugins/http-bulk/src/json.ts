import { isJsonArray, JsonNumber, type JsonValue, tryParse as tryParseBytes } from "@mqb/json";
import { valueAt as at, textOf } from "@mqb/net/http-client";

export { at, textOf };

export function arrayAt(root: JsonValue | undefined, pointer: string): readonly JsonValue[] | undefined {
  const value = at(root, pointer);
  return isJsonArray(value) ? value : undefined;
}

/** Returns `undefined` for invalid JSON, and throws for JSON that exceeds a limit. */
export function tryParse(json: Uint8Array | string): JsonValue | undefined {
  return tryParseBytes(typeof json === "string" ? Buffer.from(json) : json);
}

/** Reads a number or a numeric string; otherwise NaN. */
export function numberOf(value: JsonValue | undefined): number {
  return value instanceof JsonNumber || (typeof value === "string" && value !== "")
    ? Number(textOf(value))
    : Number.NaN;
}

/** Returns the text of an entry's error field, or `undefined` if it reports no error. */
export function errorAt(entry: JsonValue | undefined, pointer: string | null | undefined): string | undefined {
  const value = at(entry, pointer) ?? false;
  const text = value === false ? "" : textOf(value);
  return ["", "[]"].includes(text) ? undefined : text.slice(0, 1024);
}

/** The text around and between the entries of a request body. */
export interface Framing {
  readonly contentType: string;
  readonly start: string;
  readonly separator: string;
  readonly end: string;
}

export function framing(
  options: {
    readonly format: string;
    readonly envelope?: string | null | undefined;
    readonly content_type?: string | null | undefined;
  },
  placeholder: string,
): Framing {
  const { format, envelope, content_type: type } = options;
  if (format === "ndjson")
    return { contentType: type ?? "application/x-ndjson", start: "", separator: "\n", end: "\n" };
  const [before, after] = (envelope ?? placeholder).split(placeholder);
  return { contentType: type ?? "application/json", start: `${before}[`, separator: ",", end: `]${after}` };
}
