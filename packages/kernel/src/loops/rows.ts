import { BACKSLASH_N, CFG, DELIMITER, FLAG, NO_MARKER, NULL_MARKER, RES, SLOT_STRIDE, STATUS } from "../layout.ts";
import { ESCAPES } from "./escape.ts";
import { MAX_DEPTH, scanValue, skipWhitespace, TOO_DEEP } from "./json-walk.ts";
import { type EscapeCursor, REJECTED, readEscape, UNPAIRED_SURROGATE, writeUtf8 } from "./text.ts";

/** Why an object was rejected. Stored in its end slot, with REJECTED in its start slot. */
export const REASON = {
  notJson: 1,
  notObject: 2,
  emptyObject: 3,
  loneSurrogate: 4,
  unknownKey: 5,
  missingColumn: 6,
  unquotable: 7,
  tooDeep: 8,
} as const;

/** Scratch bytes per column: the start, end, depth and record number of its value. */
export const COLUMN_SCRATCH = 16;
/** Longest dotted path of a key. */
export const MAX_PATH = 4096;
/** Scratch after that of the columns: the path, a stack of path lengths, and a stack of open brackets. */
export const WALK_SCRATCH = MAX_PATH + 64 + MAX_DEPTH * 4 + MAX_DEPTH;

const QUOTE = 34;
const BACKSLASH = 92;
const LF = 10;
const CR = 13;
const SPACE = 32;
const COMMA = 44;
const COLON = 58;
const LETTER_N = 110;
const OPEN = 123;
const CLOSE = 125;
const NO_BYTE = 256;
const COMMON_SEPARATORS: ReadonlySet<number> = new Set(Buffer.from(",;\t|"));
/** Sentinels returned instead of a position. */
const REJECT = -1;
const FULL = -2;

/** The FNV-1a hash used for the column table. */
export function hashName(bytes: Uint8Array, from: number, to: number): number {
  let hash = 0x811c9dc5;
  for (let i = from; i < to; i++) hash = Math.imul(hash ^ bytes[i]!, 0x01000193);
  return hash >>> 0;
}

/**
 * Converts JSON objects to CSV rows.
 *
 * Input: object i spans the addresses `slots[i]` to `slots[i + STRIDE]`; 32 more bytes may be read. `CFG` holds the
 * dialect, the scratch address, and keyCount x {u32 address, u32 length} of the columns, followed by a hash table of
 * one-based u32 column numbers whose size (a power of two) is in CFG.maxField.
 *
 * Output: row i spans `slots[i + 2 STRIDE]` to `slots[i + 3 STRIDE]`, relative to CFG.outBase, and is followed by the
 * delimiter. A rejected object has REJECTED and a REASON there. Stops before a row would exceed outLimit, but may write
 * 64 bytes past it. `RES` holds the bytes written, status, short (rows with missing columns), long (rows with extra
 * keys), errorAt (the first such row) and rejected.
 */
export function createRowsLoop(memory: Buffer, words: Uint32Array) {
  const cursor: EscapeCursor = { code: 0, p: 0 };
  // Settings of the current call, shared by the helpers below without allocating.
  let columns = 0;
  let columnCount = 0;
  let table = 0;
  let tableMask = 0;
  let scratch = 0;
  let path = 0;
  let lengths = 0;
  let brackets: Uint8Array = memory;
  let separator = 0;
  let quote = 0;
  let delimiterLength = 0;
  let nullLength = 0;
  let plainLines = true;
  let flatten = false;
  let outLimit = 0;
  let expected = 0;
  let generation = 0;
  let present = 0;
  let unknown = 0;
  let pathLength = 0;
  let reason = 0;

  /** The column named by `path`, or -1. Keys usually arrive in column order. */
  function columnOf(length: number): number {
    if (expected < columnCount && isColumn(expected, length)) return expected++;
    let at = hashName(memory, path, path + length) & tableMask;
    for (;;) {
      const number = words[table / 4 + at]!;
      if (number === 0) return -1;
      if (isColumn(number - 1, length)) {
        expected = number;
        return number - 1;
      }
      at = (at + 1) & tableMask;
    }
  }

  function isColumn(column: number, length: number): boolean {
    const at = columns / 4 + column * 2;
    if (words[at + 1] !== length) return false;
    const name = words[at]!;
    for (let i = 0; i < length; i++) if (memory[name + i] !== memory[path + i]) return false;
    return true;
  }

  /** Appends the key whose content starts at `p` to the path. Returns the position of its closing quote, or REJECT. */
  function readKey(p: number, end: number, prefix: number): number {
    let o = path + prefix;
    const full = path + MAX_PATH;
    reason = REASON.notJson;
    while (p < end) {
      const c = memory[p]!;
      if (c === QUOTE) {
        pathLength = o - path;
        return p;
      }
      if (o >= full) {
        reason = REASON.tooDeep;
        return REJECT;
      }
      if (ESCAPES[c] === 0) {
        memory[o++] = c;
        p++;
      } else {
        if (c !== BACKSLASH) return REJECT;
        readEscape(memory, p, end, cursor);
        if (cursor.code === UNPAIRED_SURROGATE) reason = REASON.loneSurrogate;
        if (cursor.code < 0) return REJECT;
        o = writeUtf8(memory, o, cursor.code);
        p = cursor.p;
      }
    }
    return REJECT;
  }

  /** Records the position of each column's value. Returns 0 or REJECT. */
  function walk(p: number, end: number): number {
    let depth = 0;
    let prefix = 0;
    present = 0;
    unknown = 0;
    expected = 0;
    generation++;
    reason = REASON.notObject;
    p = skipWhitespace(memory, p, end);
    if (p >= end || memory[p] !== OPEN) return REJECT;
    p = skipWhitespace(memory, p + 1, end);
    const empty = p < end && memory[p] === CLOSE;
    while (!empty) {
      reason = REASON.notJson;
      if (p >= end || memory[p] !== QUOTE) return REJECT;
      p = readKey(p + 1, end, prefix);
      if (p < 0) return REJECT;
      reason = REASON.notJson;
      p = skipWhitespace(memory, p + 1, end);
      if (p >= end || memory[p] !== COLON) return REJECT;
      p = skipWhitespace(memory, p + 1, end);
      const column = columnOf(pathLength);
      if (column < 0 && flatten && p < end && memory[p] === OPEN) {
        const inner = skipWhitespace(memory, p + 1, end);
        if (inner < end && memory[inner] !== CLOSE) {
          if (depth === MAX_DEPTH) {
            reason = REASON.tooDeep;
            return REJECT;
          }
          words[lengths / 4 + depth++] = prefix;
          memory[path + pathLength] = 46;
          prefix = pathLength + 1;
          p = inner;
          continue;
        }
      }
      const valueEnd = scanValue(memory, p, end, brackets);
      if (valueEnd === TOO_DEEP) reason = REASON.tooDeep;
      if (valueEnd < 0) return REJECT;
      if (column < 0) unknown++;
      else recordValue(column, p, valueEnd, depth);
      p = skipWhitespace(memory, valueEnd, end);
      while (p < end && memory[p] === CLOSE && depth > 0) {
        prefix = words[lengths / 4 + --depth]!;
        p = skipWhitespace(memory, p + 1, end);
      }
      if (p < end && memory[p] === COMMA) p = skipWhitespace(memory, p + 1, end);
      else break;
    }
    reason = REASON.notJson;
    if (p >= end || memory[p] !== CLOSE || skipWhitespace(memory, p + 1, end) < end) return REJECT;
    if (!empty) return 0;
    reason = REASON.emptyObject;
    return REJECT;
  }

  /** If a column has two values, the less nested one wins, then the later one. */
  function recordValue(column: number, start: number, end: number, depth: number): void {
    const at = (scratch + column * COLUMN_SCRATCH) / 4;
    if (words[at + 3] === generation) {
      if (words[at + 2]! < depth) return;
    } else present++;
    words[at] = start;
    words[at + 1] = end;
    words[at + 2] = depth;
    words[at + 3] = generation;
  }

  /** Writes the row at `o`. Returns the end position, REJECT or FULL. */
  function write(o: number): number {
    const rowOut = o;
    for (let column = 0; column < columnCount; column++) {
      if (column > 0) memory[o++] = separator;
      const at = (scratch + column * COLUMN_SCRATCH) / 4;
      o = words[at + 3] === generation ? writeValue(words[at]!, words[at + 1]!, o) : writeNull(o);
      if (o < 0) return o;
    }
    if (columnCount === 1 && o === rowOut && quote !== NO_BYTE) {
      memory[o++] = quote;
      memory[o++] = quote;
    }
    for (let i = 0; i < delimiterLength; i++) memory[o++] = memory[DELIMITER + i]!;
    return o;
  }

  function writeNull(o: number): number {
    if (nullLength === NO_MARKER) return o;
    for (let i = 0; i < nullLength; i++) memory[o++] = memory[NULL_MARKER + i]!;
    return o > outLimit ? FULL : o;
  }

  /** Whether the unquoted field in [start, o) would be read as null. Without quotes, an empty string has no other form. */
  function matchesNullMarker(start: number, o: number): boolean {
    if (o - start === 2 && words[CFG.backslashNull] !== 0 && memory.readUInt16LE(start) === BACKSLASH_N) return true;
    if (o - start !== nullLength || (nullLength === 0 && quote === NO_BYTE)) return false;
    for (let i = 0; i < nullLength; i++) if (memory[start + i] !== memory[NULL_MARKER + i]) return false;
    return true;
  }

  /** Whether a reader that skips empty rows and detects the separator could misread the unquoted field in [start, o). */
  function misleadsDetection(start: number, o: number): boolean {
    if (nullLength === NO_MARKER || quote === NO_BYTE) return false;
    let p = start;
    while (p < o && memory[p] === SPACE) p++;
    if (p === o) return o > start;
    if (columnCount === 1) for (; p < o; p++) if (COMMON_SEPARATORS.has(memory[p]!)) return true;
    return false;
  }

  /** Writes one value, quoted if necessary. Returns the end position, REJECT or FULL. */
  function writeValue(p: number, end: number, o: number): number {
    if (memory[p] === LETTER_N && nullLength !== NO_MARKER) return writeNull(o);
    const start = o;
    const text = memory[p] === QUOTE;
    let quoted = false;
    if (text) {
      p++;
      end--;
    }
    while (p < end) {
      let c = memory[p]!;
      if (text && c === BACKSLASH) {
        readEscape(memory, p, end, cursor);
        p = cursor.p;
        c = cursor.code;
        if (c < 0) {
          reason = REASON.loneSurrogate;
          return REJECT;
        }
        if (c >= 0x80) {
          o = writeUtf8(memory, o, c);
          continue;
        }
      } else p++;
      if (c === separator || c === quote || c === LF || c === CR) {
        if (!quoted) {
          o = openQuote(start, o);
          if (o < 0) return o;
          quoted = true;
        }
        if (c === quote) memory[o++] = c;
      }
      memory[o++] = c;
      if (o > outLimit) return FULL;
    }
    if (
      !quoted &&
      (matchesNullMarker(start, o) || misleadsDetection(start, o) || (!plainLines && overlapsDelimiter(start, o)))
    ) {
      o = openQuote(start, o);
      if (o < 0) return o;
      quoted = true;
    }
    if (quoted) memory[o++] = quote;
    return o > outLimit ? FULL : o;
  }

  /** Inserts a quote before [start, o). Returns the end position, or REJECT if quoting is disabled. */
  function openQuote(start: number, o: number): number {
    if (quote === NO_BYTE) {
      reason = REASON.unquotable;
      return REJECT;
    }
    memory.copyWithin(start + 1, start, o);
    memory[start] = quote;
    return o + 1;
  }

  /** Whether the delimiter occurs in [start, o), or overlaps with its end when appended. */
  function overlapsDelimiter(start: number, o: number): boolean {
    for (let p = start; p < o; p++) {
      let i = 0;
      while (i < delimiterLength && p + i < o && memory[p + i] === memory[DELIMITER + i]) i++;
      if (i === delimiterLength || p + i === o) return true;
    }
    return false;
  }

  /** The reason to reject the last object, or 0. */
  function mismatch(): number {
    if (unknown > 0) return REASON.unknownKey;
    return present < columnCount ? REASON.missingColumn : 0;
  }

  return function rows(count: number, slots: number, out: number, limit: number): number {
    const flags = words[CFG.flags]!;
    const exact = (flags & FLAG.exact) !== 0;
    const outBase = words[CFG.outBase]!;
    flatten = (flags & FLAG.flatten) !== 0;
    columns = words[CFG.keys]!;
    columnCount = words[CFG.keyCount]!;
    table = columns + columnCount * 8;
    tableMask = words[CFG.maxField]! - 1;
    separator = words[CFG.separator]!;
    quote = words[CFG.quote]!;
    delimiterLength = words[CFG.delimiterLength]!;
    nullLength = words[CFG.nullLength]!;
    plainLines = true;
    for (let i = 0; i < delimiterLength; i++) {
      const c = memory[DELIMITER + i]!;
      if (c !== LF && c !== CR) plainLines = false;
    }
    scratch = words[CFG.scratch]!;
    path = scratch + columnCount * COLUMN_SCRATCH;
    lengths = path + MAX_PATH + 64;
    brackets = memory.subarray(lengths + MAX_DEPTH * 4, lengths + MAX_DEPTH * 5);
    memory.fill(0, scratch, path);
    generation = 0;
    outLimit = limit;

    const stride = SLOT_STRIDE / 4;
    let status: number = STATUS.inputUsed;
    let short = 0;
    let long = 0;
    let first = REJECTED;
    let rejected = 0;
    let o = out;
    let i = 0;
    for (let at = slots / 4; i < count; i++, at++) {
      let next = walk(words[at]!, words[at + stride]!);
      const differs = next < 0 ? 0 : mismatch();
      if (differs !== 0 && exact) {
        reason = differs;
        next = REJECT;
      }
      if (next >= 0) next = o > limit ? FULL : write(o);
      if (next === FULL) {
        status = STATUS.outputFull;
        break;
      }
      if (next < 0) {
        words[at + 2 * stride] = REJECTED;
        words[at + 3 * stride] = reason;
        rejected++;
        continue;
      }
      words[at + 2 * stride] = o - outBase;
      words[at + 3 * stride] = next - delimiterLength - outBase;
      o = next;
      if (differs === 0) continue;
      if (first === REJECTED) first = i;
      if (unknown > 0) long++;
      if (present < columnCount) short++;
    }
    words[RES.written] = o - out;
    words[RES.status] = status;
    words[RES.short] = short;
    words[RES.long] = long;
    words[RES.errorAt] = first;
    words[RES.rejected] = rejected;
    return i;
  };
}
