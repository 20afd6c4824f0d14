import { asBuffer, type Metadata } from "@mqb/core/plugin";
import * as z from "zod";

/** The id of a message, as 32 hexadecimal digits. */
export const ID_HEADER = "mq_bridge.message_id";
export const DEDUP_HEADER = "Nats-Msg-Id";
/** What tells where a message was read stays with the route that has read it. */
export const SOURCE_PREFIX = "mqb.src.";
/** Metadata with the subject of a message that was read through a wildcard. */
export const SUBJECT_METADATA = "mqb.nats.subject";
/** Metadata with the repeated, empty and binary headers: JSON `[[name, [value, …]], …]`, one character per byte. */
export const EXACT_HEADERS = "mqb.nats.headers";
export const NO_BLOCK: Buffer = Buffer.alloc(0);

const NAME = /^[!-9;-~]+$/;
const NOT_A_VALUE = /[\r\n\u0100-\uffff]/;
const NON_ASCII = /[\u0080-\uffff]/;
const exactSchema = z.array(z.tuple([z.string(), z.array(z.string())]));

/** Metadata that cannot be a header, or must not be one. */
export type Withheld = (name: string) => void;

/**
 * Encodes metadata as header lines with one character per byte, without the first and the empty last line.
 * - The id header is omitted, because the caller writes it.
 * - `Nats-…` headers are commands to the server (`Nats-Rollup` purges a stream), so only the deduplication id is sent.
 * - Invalid names and values with line breaks are omitted and reported to `withheld`.
 */
export function headerLines(metadata: Metadata, withheld: Withheld): string {
  let lines = "";
  const add = (name: string, bytes: string): void => {
    if (name === ID_HEADER || isReserved(name)) return;
    if (!NAME.test(name) || NOT_A_VALUE.test(bytes) || (name.startsWith("Nats-") && name !== DEDUP_HEADER))
      withheld(name);
    else lines += `${name}: ${bytes}\r\n`;
  };
  const exact = parseExact(metadata.get(EXACT_HEADERS));
  for (const [name, value] of metadata) if (!exact?.has(name)) add(name, toBytes(value));
  for (const [name, values] of exact ?? []) {
    const current = metadata.get(name);
    // A value that was changed or removed since the message was read takes precedence.
    if (current === joinValues(values)) for (const value of values) add(name, value);
    else if (current !== undefined) add(name, toBytes(current));
  }
  return lines;
}

/**
 * Decodes a header block as mq-bridge does: values are trimmed, empty ones are omitted and repeated ones are joined with
 * commas. Headers that this changes are also listed in `EXACT_HEADERS`.
 */
export function readHeaders(block: Uint8Array): Map<string, string> {
  const headers = new Map<string, string[]>();
  for (const line of asBuffer(block).toString("latin1").split("\r\n").slice(1)) {
    const colon = line.indexOf(":");
    if (colon < 1) continue;
    const name = toText(line.slice(0, colon));
    if (isReserved(name)) continue;
    const value = trimBlanks(line.slice(colon + 1));
    const values = headers.get(name);
    if (values) values.push(value);
    else headers.set(name, [value]);
  }
  const metadata = new Map<string, string>();
  const exact: [string, string[]][] = [];
  for (const [name, values] of headers) {
    const text = joinValues(values);
    if (text !== undefined) metadata.set(name, text);
    if (values.length > 1 || text === undefined || toBytes(text) !== values[0]) exact.push([name, values]);
  }
  if (exact.length > 0) metadata.set(EXACT_HEADERS, JSON.stringify(exact));
  return metadata;
}

/** The subject from which a message was read, if it is known. */
export function subjectOf(metadata: Metadata): string | undefined {
  return metadata.get(SUBJECT_METADATA) ?? metadata.get("mqb.src.nats_subject");
}

/** Metadata that is never mapped to or from a header, so that a publisher cannot forge it. */
function isReserved(name: string): boolean {
  return name === SUBJECT_METADATA || name === EXACT_HEADERS || name.startsWith(SOURCE_PREFIX);
}

/** Returns undefined for an absent or malformed value, which any source may have supplied. */
function parseExact(json: string | undefined): ReadonlyMap<string, readonly string[]> | undefined {
  if (json === undefined) return undefined;
  try {
    return new Map(exactSchema.parse(JSON.parse(json)));
  } catch {
    return undefined;
  }
}

function joinValues(values: readonly string[]): string | undefined {
  return toText(values.length === 1 ? values[0]! : values.filter((value) => value !== "").join(",")) || undefined;
}

/** `trim` would also remove byte 0xA0, which ends some UTF-8 sequences. */
function trimBlanks(bytes: string): string {
  let [start, end] = [0, bytes.length];
  while (bytes[start] === " " || bytes[start] === "\t") start++;
  while (end > start && (bytes[end - 1] === " " || bytes[end - 1] === "\t")) end--;
  return bytes.slice(start, end);
}

function toBytes(text: string): string {
  return NON_ASCII.test(text) ? Buffer.from(text).toString("latin1") : text;
}

function toText(bytes: string): string {
  return NON_ASCII.test(bytes) ? Buffer.from(bytes, "latin1").toString() : bytes;
}

const ID_LINE = Buffer.from(`\r\n${ID_HEADER}:`);
const DEDUP_LINE = Buffer.from(`\r\n${DEDUP_HEADER}:`);

/** The first value of the id header, without the blanks around it; undefined when there is none. */
export function idHeader(block: Uint8Array): string | undefined {
  return firstValue(asBuffer(block), ID_LINE);
}

export function dedupHeader(block: Uint8Array): string | undefined {
  return firstValue(asBuffer(block), DEDUP_LINE);
}

function firstValue(block: Buffer, line: Buffer): string | undefined {
  const at = block.indexOf(line);
  if (at < 0) return undefined;
  const end = block.indexOf("\r\n", at + line.length);
  return block.toString("latin1", at + line.length, end < 0 ? block.length : end).trim();
}

/** How a block of ours begins, and where its id does. */
const OWN_START = Buffer.from(`NATS/1.0\r\n${ID_HEADER}: `);
const ID_DIGITS = 32;
const CARRIAGE_RETURN = 13;
const HYPHEN = 45;
const LOWER_CASE = 32;

/**
 * Writes the id of a block that begins with our header, as all of ours do, as the 36 characters of an id. False for any
 * other block, which is to be read in full. The block is the bytes from `from` to `to`.
 */
export function writeIdHeader(bytes: Uint8Array, from: number, to: number, into: Uint8Array, at: number): boolean {
  const digits = from + OWN_START.length;
  const end = digits + ID_DIGITS;
  if (end >= to || bytes[end] !== CARRIAGE_RETURN) return false;
  for (let i = 0; i < OWN_START.length; i++) if (bytes[from + i] !== OWN_START[i]) return false;
  let place = at;
  for (let i = 0; i < ID_DIGITS; i++) {
    const digit = bytes[digits + i]!;
    const letter = digit | LOWER_CASE;
    const isDigit = digit >= 48 && digit <= 57;
    if (!isDigit && !(letter >= 97 && letter <= 102)) return false;
    if (i === 8 || i === 12 || i === 16 || i === 20) into[place++] = HYPHEN;
    into[place++] = isDigit ? digit : letter;
  }
  return true;
}
