import type { Metadata } from "@mqb/core/plugin";
import { EXACT_HEADERS, isReserved, isUnlisted, TOMBSTONE } from "./names.ts";

/** A record header, whose value is bytes or null. */
export type Header = readonly [name: string, value: Buffer | string | null];

/** A bare name refers to a metadata entry; the pair form holds a value that metadata cannot represent. */
type Entry = string | readonly [name: string, value: string | null | { readonly b64: string }];

/** Limits of the exact form, which can be several times larger than the headers themselves. */
export const MAX_HEADERS = 10_000;
export const MAX_EXACT_LENGTH: number = 2 * 1024 * 1024;

/** The metadata value of a header: UTF-8, with replacement characters for invalid bytes. */
export function shownText(value: Buffer | null): string {
  return value === null ? "" : value.toString();
}

/**
 * Serializes headers that metadata cannot represent (binary, null or repeated ones) as JSON for `exactHeaders`, in
 * order. Returns undefined if metadata is sufficient.
 */
export function keptHeaders(headers: readonly (readonly [name: string, value: Buffer | null])[]): string | undefined {
  const times = new Map<string, number>();
  for (const [name] of headers) times.set(name, (times.get(name) ?? 0) + 1);
  const entries = headers
    .filter(([name]) => !isUnlisted(name))
    .map(([name, value]): Entry => {
      if (value === null) return [name, null];
      const text = value.toString();
      if (!value.equals(Buffer.from(text))) return [name, { b64: value.toString("base64") }];
      return times.get(name) === 1 ? name : [name, text];
    });
  if (entries.every((entry) => typeof entry === "string")) return undefined;
  return JSON.stringify(entries);
}

/**
 * Restores the headers serialized by `keptHeaders`. Metadata that was changed or removed since then takes precedence,
 * and new entries are appended. Returns undefined if the untrusted entry is absent or invalid.
 */
export function exactHeaders(metadata: Metadata): readonly Header[] | undefined {
  const kept = metadata.get(EXACT_HEADERS);
  const entries = kept === undefined || kept.length > MAX_EXACT_LENGTH ? undefined : parse(kept);
  if (!entries) return undefined;
  const shown = new Map<string, string>();
  for (const entry of entries) {
    if (typeof entry !== "string") shown.set(entry[0], shownText(bytesOf(entry[1])));
  }
  const headers: Header[] = [];
  const done = new Set<string>([EXACT_HEADERS, TOMBSTONE]);
  for (const entry of entries) {
    const name = typeof entry === "string" ? entry : entry[0];
    const now = metadata.get(name);
    if (now === undefined || done.has(name) || isUnlisted(name)) continue;
    if (typeof entry !== "string" && shown.get(name) === now) {
      headers.push([name, bytesOf(entry[1])]);
      continue;
    }
    done.add(name);
    headers.push([name, now]);
  }
  const listed = new Set(headers.map(([name]) => name));
  for (const [name, value] of metadata) {
    if (!listed.has(name) && !done.has(name) && !isReserved(name)) headers.push([name, value]);
  }
  return headers;
}

function bytesOf(value: string | null | { readonly b64: string }): Buffer | null {
  if (value === null) return null;
  return typeof value === "string" ? Buffer.from(value) : Buffer.from(value.b64, "base64");
}

function parse(text: string): readonly Entry[] | undefined {
  try {
    const list: unknown = JSON.parse(text);
    return Array.isArray(list) && list.every(isEntry) ? list : undefined;
  } catch {
    return undefined;
  }
}

function isEntry(it: unknown): it is Entry {
  if (typeof it === "string") return true;
  if (!Array.isArray(it) || it.length !== 2 || typeof it[0] !== "string") return false;
  const value: unknown = it[1];
  if (value === null || typeof value === "string") return true;
  return typeof value === "object" && "b64" in value && typeof value.b64 === "string";
}
