import { isMap } from "@mqb/core/plugin";
import { StoredFormat } from "@mqb/sdk";
import { storeErrors } from "@mqb/sdk/unstable";
import { stateErrors } from "../errors.ts";
import { ENTRY_FORMAT, type FileEntry, formatEntry, parseEntry } from "./entry.ts";

/** Version 1 is a JSON document, and version 2 a log. A small file is still written as version 1. */
const FORMAT = new StoredFormat(2);

export type Entries = ReadonlyMap<string, FileEntry>;

/**
 * Reserved key for the revision counters of strings that were rewritten unchanged, whose version cannot be derived
 * from the value alone.
 */
const REVISIONS = "mqb:revisions";

/** Whether the content of a state file starts like a log. A document has a line break after its brace. */
export function isStateLog(text: string): boolean {
  return text.startsWith('{"mqb_format_2":"');
}

/**
 * Works on the text, so that it also protects a truncated file from a repair.
 * @throws One of `storeErrors` if the file does not begin like a state file, or was written by a newer release.
 */
export function checkStateFileFormat(content: string, path: string): void {
  const store = `the state file ${path}`;
  // Only the first line of a log is JSON.
  const text = isStateLog(content) ? content.split("\n", 1)[0]! : content;
  if (!/^\s*\{/.test(text)) throw storeErrors.HEADER_LOST({ store });

  // Quotes are escaped inside a key or a value, so only a member of the file itself can match.
  FORMAT.checkMarker(store, new RegExp(`[{,]\\s*"${FORMAT.nextMarker}"\\s*:`).test(text));
  for (const [, version] of text.matchAll(/\{\s*"mqb_entry":\s*(\d+)/g)) ENTRY_FORMAT.check(store, version);
}

/** Parses a state file. Throws a `config` error for content that neither mqb nor mq-bridge writes. */
export function parseDocument(text: string, path: string): Map<string, FileEntry> {
  const invalid = (reason: string, cause?: unknown) =>
    stateErrors.CORRUPT({ path, reason }, cause === undefined ? {} : { cause });
  checkStateFileFormat(text, path);
  let document: unknown;
  try {
    document = JSON.parse(text);
  } catch (cause) {
    throw invalid("it is not valid JSON", cause);
  }
  if (!isMap(document)) throw invalid("it is not a JSON object");
  const revisions = parseRevisions(document[REVISIONS]);
  if (!revisions) throw invalid(`the value of "${REVISIONS}" is malformed`);
  const entries = new Map<string, FileEntry>();
  for (const [stored, value] of Object.entries(document)) {
    if (stored === REVISIONS) continue;
    const key = fromStored(stored);
    const entry = parseEntry(value, revisions.get(key));
    if (!entry) throw invalid(`the value of "${key}" is neither a string nor an mqb entry`);
    entries.set(key, entry);
  }
  return entries;
}

/** Serializes a state file as one JSON object, indented by two spaces. */
export function formatDocument(entries: Entries): string {
  const lines = Array.from(entries, ([key, entry]) => line(toStored(key), formatEntry(entry)));
  const revised = [...entries].flatMap(([key, { revision }]) => (revision === undefined ? [] : [[key, revision]]));
  if (revised.length > 0) lines.push(line(REVISIONS, JSON.stringify(JSON.stringify(revised))));
  return lines.length === 0 ? "{}" : `{\n${lines.join(",\n")}\n}`;
}

function line(key: string, json: string): string {
  return `  ${JSON.stringify(key)}: ${json}`;
}

function parseRevisions(stored: unknown): Map<string, number> | undefined {
  if (stored === undefined) return new Map();
  try {
    const pairs = JSON.parse(String(stored)) as [string, number][];
    const valid = pairs.every(([key, revision]) => typeof key === "string" && Number.isSafeInteger(revision));
    return valid ? new Map(pairs) : undefined;
  } catch {
    return undefined;
  }
}

/** Escapes keys that start with the reserved key. */
function toStored(key: string): string {
  return key.startsWith(REVISIONS) ? `${REVISIONS}/${key}` : key;
}

function fromStored(stored: string): string {
  return stored.startsWith(`${REVISIONS}/`) ? stored.slice(REVISIONS.length + 1) : stored;
}
