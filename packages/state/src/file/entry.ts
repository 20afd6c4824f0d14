import { isUtf8 } from "node:buffer";
import { createHash, randomBytes } from "node:crypto";
import { asBuffer } from "@mqb/core/plugin";
import { StoredFormat } from "@mqb/sdk";
import { readBase64 } from "@mqb/sdk/tables";

/** The version of the object form of an entry in a document. */
export const ENTRY_FORMAT: StoredFormat = new StoredFormat(1);

/** An entry of the state file. */
export interface FileEntry {
  readonly value: Uint8Array;
  readonly version: string;
  readonly expiresAt?: number;
  /** How often a string was rewritten unchanged. */
  readonly revision?: number;
}

/** Marks the object form. mq-bridge reads and writes only plain strings. */
const MARK = "mqb_entry";

/** The version of a string without expiry is its hash, so the file does not need to store it. */
export function createEntry(value: Uint8Array, expiresAt: number | undefined): FileEntry {
  const copy = Uint8Array.from(value);
  if (expiresAt === undefined && isUtf8(copy)) return textEntry(copy, undefined);
  const version = randomBytes(12).toString("hex");
  return expiresAt === undefined ? { value: copy, version } : { value: copy, version, expiresAt };
}

export function isLive({ expiresAt }: FileEntry, now: number): boolean {
  return expiresAt === undefined || expiresAt > now;
}

/** Ensures that the version changes even if the value does not. */
export function nextRevision(next: FileEntry, current: FileEntry | undefined): FileEntry {
  if (!current || !isPlain(next) || !isPlain(current)) return next;
  const same = asBuffer(next.value).equals(current.value);
  return textEntry(next.value, same ? (current.revision ?? 0) + 1 : current.revision);
}

/** Returns undefined if the JSON value is not a valid entry. */
export function parseEntry(stored: unknown, revision: number | undefined): FileEntry | undefined {
  if (typeof stored === "string") return textEntry(Buffer.from(stored), revision);
  if (typeof stored !== "object" || stored === null) return undefined;
  const { [MARK]: mark, version, text, base64, expires_at_ms: expiresAt } = stored as Record<string, unknown>;
  if (mark !== ENTRY_FORMAT.version || typeof version !== "string") return undefined;
  if (expiresAt !== undefined && typeof expiresAt !== "number") return undefined;
  const value = typeof text === "string" ? Buffer.from(text) : fromBase64(base64);
  if (!value) return undefined;
  return expiresAt === undefined ? { value, version } : { value, version, expiresAt };
}

/** Serializes an entry as JSON. */
export function formatEntry(entry: FileEntry): string {
  const bytes = asBuffer(entry.value);
  if (isPlain(entry)) return JSON.stringify(bytes.toString("utf8"));
  const { version, expiresAt } = entry;
  const content = isUtf8(bytes) ? { text: bytes.toString("utf8") } : { base64: bytes.toString("base64") };
  const expiry = expiresAt === undefined ? {} : { expires_at_ms: expiresAt };
  return JSON.stringify({ [MARK]: ENTRY_FORMAT.version, version, ...expiry, ...content }, null, 2).replaceAll(
    "\n",
    "\n  ",
  );
}

function isPlain({ value, expiresAt }: FileEntry): boolean {
  return expiresAt === undefined && isUtf8(value);
}

function textEntry(value: Uint8Array, revision: number | undefined): FileEntry {
  const hash = createHash("sha256").update(value).digest("base64url").slice(0, 22);
  return revision === undefined ? { value, version: hash } : { value, version: `${hash}.${revision}`, revision };
}

function fromBase64(text: unknown): Buffer | undefined {
  return typeof text === "string" ? readBase64(text) : undefined;
}
