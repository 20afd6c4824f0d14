import { isUtf8 } from "node:buffer";
import { type Metadata, tryParseJson } from "@mqb/sdk";
import { readBase64 } from "@mqb/sdk/tables";
import { EXACT_HEADERS, isReserved, isUnlisted, TOMBSTONE } from "./names.ts";

/** A record header, whose value is bytes or null. */
export type Header = readonly [name: Buffer | string, value: Buffer | string | null];

/**
 * A bare name refers to a metadata entry; the array form holds a value that metadata cannot represent, and the Base64 of
 * a name that is not UTF-8.
 */
type Entry = string | readonly [name: string, value: Value, binaryName?: string];
type Value = string | null | { readonly b64: string };

/** Limits of the exact form, which can be several times larger than the headers themselves. */
export const MAX_HEADERS = 10_000;
export const MAX_EXACT_LENGTH: number = 2 * 1024 * 1024;

/** The metadata value of a header: UTF-8, with replacement characters for invalid bytes. */
export function headerText(value: Buffer | null): string {
  return value === null ? "" : value.toString();
}

/**
 * Serializes headers that metadata cannot represent (binary, null or repeated ones) as JSON for `restoreHeaders`, in
 * order. Returns undefined if metadata is sufficient.
 */
export function serializeHeaders(
  headers: readonly (readonly [name: Buffer, value: Buffer | null])[],
): string | undefined {
  const counts = new Map<string, number>();
  const named = headers.map(([bytes, value]) => ({ name: bytes.toString(), bytes, value: toValue(value) }));
  for (const { name } of named) counts.set(name, (counts.get(name) ?? 0) + 1);
  const entries = named
    .filter(({ name }) => !isUnlisted(name))
    .map(({ name, bytes, value }): Entry => {
      if (!isUtf8(bytes)) return [name, value, bytes.toString("base64")];
      return typeof value === "string" && counts.get(name) === 1 ? name : [name, value];
    });
  if (entries.every((entry) => typeof entry === "string")) return undefined;
  return JSON.stringify(entries);
}

/**
 * Restores the headers serialized by `serializeHeaders`. Metadata that was changed or removed since then takes precedence,
 * and new entries are appended. Returns undefined if the untrusted entry is absent or invalid.
 */
export function restoreHeaders(metadata: Metadata): readonly Header[] | undefined {
  const serialized = metadata.get(EXACT_HEADERS);
  const entries = serialized === undefined || serialized.length > MAX_EXACT_LENGTH ? undefined : parse(serialized);
  if (!entries) return undefined;
  const originalText = new Map<string, string>();
  for (const entry of entries) {
    if (typeof entry !== "string") originalText.set(entry[0], headerText(bytesOf(entry[1])));
  }
  const headers: Header[] = [];
  const done = new Set<string>([EXACT_HEADERS, TOMBSTONE]);
  for (const entry of entries) {
    const name = typeof entry === "string" ? entry : entry[0];
    const current = metadata.get(name);
    if (current === undefined || done.has(name) || isUnlisted(name)) continue;
    if (typeof entry !== "string" && originalText.get(name) === current) {
      const binaryName = entry[2] === undefined ? undefined : readBase64(entry[2]);
      headers.push([binaryName?.toString() === name ? binaryName : name, bytesOf(entry[1])]);
      continue;
    }
    done.add(name);
    headers.push([name, current]);
  }
  const listed = new Set(headers.map(([name]) => name.toString()));
  for (const [name, value] of metadata) {
    if (!listed.has(name) && !done.has(name) && !isReserved(name)) headers.push([name, value]);
  }
  return headers;
}

function toValue(bytes: Buffer | null): Value {
  if (bytes === null) return null;
  return isUtf8(bytes) ? bytes.toString() : { b64: bytes.toString("base64") };
}

function bytesOf(value: Value): Buffer | null {
  if (value === null) return null;
  return typeof value === "string" ? Buffer.from(value) : readBase64(value.b64)!;
}

function parse(text: string): readonly Entry[] | undefined {
  const list = tryParseJson(text);
  return Array.isArray(list) && list.every(isEntry) ? list : undefined;
}

function isEntry(entry: unknown): entry is Entry {
  if (typeof entry === "string") return true;
  if (!Array.isArray(entry) || typeof entry[0] !== "string") return false;
  if (entry.length !== 2 && (entry.length !== 3 || !isBase64(entry[2]))) return false;
  const value: unknown = entry[1];
  if (value === null || typeof value === "string") return true;
  return typeof value === "object" && "b64" in value && isBase64(value.b64);
}

function isBase64(value: unknown): boolean {
  return typeof value === "string" && readBase64(value) !== undefined;
}
