// Converts JSON objects to CSV rows. See src/loops/rows.ts for the contract.
import { escapeEnd, jsonSpecial, UNPAIRED_SURROGATE, mask, readEscape, bytesEqual, skipWhitespace, writeUtf8 } from "./bytes";
import { MALFORMED, MAX_DEPTH, scanString, scanValue, TOO_DEEP } from "./json";
import {
  BACKSLASH,
  CFG_FLAGS,
  CFG_KEY_COUNT,
  CFG_KEYS,
  CFG_MAX_FIELD,
  CFG_OUT_BASE,
  CFG_SCRATCH,
  DELIMITER,
  FLAG_EXACT,
  FLAG_FLATTEN,
  FLAG_PLAIN_NAMES,
  QUOTE,
  RES_ERROR_AT,
  RES_LONG,
  RES_REJECTED,
  RES_SHORT,
  RES_STATUS,
  RES_WRITTEN,
  SPACE,
  STATUS_INPUT_USED,
  STATUS_OUTPUT_FULL,
  STRIDE,
} from "./layout";
import {
  delimiterLength,
  FULL,
  LONE_SURROGATE,
  NO_BYTE,
  nullLength,
  outLimit,
  plainLines,
  quote,
  quotesAnySeparator,
  REJECT,
  separator,
  setDialect,
  valueReason,
  writeNull,
  writeValue,
} from "./row-value";
import { REJECTED } from "./text";

// Another sentinel.
const MISS: usize = 2;

const NOT_JSON: u32 = 1;
const NOT_OBJECT: u32 = 2;
const EMPTY_OBJECT: u32 = 3;
const UNKNOWN_KEY: u32 = 5;
const MISSING_COLUMN: u32 = 6;
const DEEP: u32 = 8;

const COLUMN_SCRATCH: usize = 16;
const MAX_PATH: usize = 4096;

// Settings and state of the current call.
let columns: usize = 0;
let columnCount: u32 = 0;
let table: usize = 0;
let tableMask: u32 = 0;
let scratch: usize = 0;
let path: usize = 0;
let lengths: usize = 0;
let brackets: usize = 0;
let flatten = false;
let expected: u32 = 0;
let generation: u32 = 0;
let present: u32 = 0;
let unknown: u32 = 0;
let pathLength: usize = 0;
let reason: u32 = 0;

// @ts-ignore: decorator
@inline
function isColumn(column: u32, length: usize): bool {
  const at = columns + (<usize>column << 3);
  return load<u32>(at, 4) == <u32>length && bytesEqual(load<u32>(at), path, length);
}

// The column named by `path`, or -1. Keys usually arrive in column order.
function columnOf(length: usize): i32 {
  if (expected < columnCount && isColumn(expected, length)) return <i32>(expected++);
  let hash: u32 = 0x811c9dc5;
  for (let i: usize = 0; i < length; i++) hash = (hash ^ load<u8>(path + i)) * 0x01000193;
  let at = hash & tableMask;
  while (true) {
    const number = load<u32>(table + (<usize>at << 2));
    if (number == 0) return -1;
    if (isColumn(number - 1, length)) {
      expected = number;
      return <i32>number - 1;
    }
    at = (at + 1) & tableMask;
  }
}

// Appends the key whose content starts at p to the path. Returns the address of its closing quote, or REJECT.
function readKey(p: usize, end: usize, prefix: usize): usize {
  let o = path + prefix;
  const full = path + MAX_PATH;
  reason = NOT_JSON;
  while (p < end) {
    const v = v128.load(p);
    v128.store(o, v);
    const bits = mask(jsonSpecial(v));
    let skip: usize = bits == 0 ? 16 : <usize>ctz(bits);
    if (skip > end - p) skip = end - p;
    // Do not copy past the path limit.
    if (skip > full - o) skip = full - o;
    p += skip;
    o += skip;
    if (p >= end) break;
    const c: u32 = load<u8>(p);
    if (c == QUOTE) {
      pathLength = o - path;
      return p;
    }
    if (o >= full) {
      reason = DEEP;
      return REJECT;
    }
    if (skip == 16) continue;
    if (c != BACKSLASH) return REJECT;
    const code = readEscape(p, end);
    if (code == UNPAIRED_SURROGATE) reason = LONE_SURROGATE;
    if (code < 0) return REJECT;
    o = writeUtf8(o, <u32>code);
    p = escapeEnd;
  }
  return REJECT;
}

// If a column has two values, the less nested one wins, then the later one.
// @ts-ignore: decorator
@inline
function recordValue(column: u32, start: usize, end: usize, depth: u32): void {
  const at = scratch + <usize>column * COLUMN_SCRATCH;
  if (load<u32>(at, 12) == generation) {
    if (load<u32>(at, 8) < depth) return;
  } else present++;
  store<u32>(at, <u32>start);
  store<u32>(at, <u32>end, 4);
  store<u32>(at, depth, 8);
  store<u32>(at, generation, 12);
}

// Records the position of each column's value. Returns false and sets `reason` if the object is rejected.
function walk(p: usize, end: usize): bool {
  let depth: u32 = 0;
  let prefix: usize = 0;
  present = 0;
  unknown = 0;
  expected = 0;
  generation++;
  reason = NOT_OBJECT;
  p = skipWhitespace(p, end);
  if (p >= end || <u32>load<u8>(p) != 123) return false;
  p = skipWhitespace(p + 1, end);
  const empty = p < end && <u32>load<u8>(p) == 125;
  while (!empty) {
    reason = NOT_JSON;
    if (p >= end || <u32>load<u8>(p) != QUOTE) return false;
    p = readKey(p + 1, end, prefix);
    if (p == REJECT) return false;
    reason = NOT_JSON;
    p = skipWhitespace(p + 1, end);
    if (p >= end || <u32>load<u8>(p) != 58) return false;
    p = skipWhitespace(p + 1, end);
    const column = columnOf(pathLength);
    if (column < 0 && flatten && p < end && <u32>load<u8>(p) == 123) {
      const inner = skipWhitespace(p + 1, end);
      if (inner < end && <u32>load<u8>(inner) != 125) {
        if (depth == MAX_DEPTH) {
          reason = DEEP;
          return false;
        }
        store<u32>(lengths + (<usize>depth << 2), <u32>prefix);
        depth++;
        store<u8>(path + pathLength, 46);
        prefix = pathLength + 1;
        p = inner;
        continue;
      }
    }
    const valueEnd = scanValue(p, end, brackets);
    if (valueEnd == TOO_DEEP) reason = DEEP;
    if (valueEnd == MALFORMED || valueEnd == TOO_DEEP) return false;
    if (column < 0) unknown++;
    else recordValue(<u32>column, p, valueEnd, depth);
    p = skipWhitespace(valueEnd, end);
    while (p < end && <u32>load<u8>(p) == 125 && depth > 0) {
      depth--;
      prefix = load<u32>(lengths + (<usize>depth << 2));
      p = skipWhitespace(p + 1, end);
    }
    if (p < end && <u32>load<u8>(p) == 44) p = skipWhitespace(p + 1, end);
    else break;
  }
  reason = NOT_JSON;
  if (p >= end || <u32>load<u8>(p) != 125 || skipWhitespace(p + 1, end) < end) return false;
  reason = EMPTY_OBJECT;
  return !empty;
}

// Writes the row at o. Returns the end address, REJECT or FULL.
function write(o: usize): usize {
  const rowOut = o;
  for (let column: u32 = 0; column < columnCount; column++) {
    if (column > 0) store<u8>(o++, <u8>separator);
    const at = scratch + <usize>column * COLUMN_SCRATCH;
    o = load<u32>(at, 12) == generation ? writeValue(load<u32>(at), load<u32>(at, 4), o) : writeNull(o);
    if (o == REJECT) reason = valueReason;
    if (o == REJECT || o == FULL) return o;
  }
  return endRow(rowOut, o);
}

// @ts-ignore: decorator
@inline
function endRow(rowOut: usize, o: usize): usize {
  if (columnCount == 1 && o == rowOut && quote != NO_BYTE) {
    store<u8>(o++, <u8>quote);
    store<u8>(o++, <u8>quote);
  }
  for (let i: usize = 0; i < delimiterLength; i++) store<u8>(o++, load<u8>(DELIMITER + i));
  return o;
}

// Single-pass fast path for an object whose members are exactly the columns, in order. Returns MISS otherwise, and
// `walk` takes over. Requires a line delimiter and plain column names, and looks only for the dialect's own separator.
function writeOrdered(p: usize, end: usize, o: usize): usize {
  const rowOut = o;
  const separators = i8x16.splat(<i8>separator);
  const quotes = i8x16.splat(quote < 256 ? <i8>quote : 10);
  const last = columns + (<usize>(columnCount - 1) << 3);
  p = skipWhitespace(p, end);
  if (p >= end || <u32>load<u8>(p) != 123) return MISS;
  for (let column = columns; ; column += 8) {
    p = skipWhitespace(p + 1, end);
    const length: usize = load<u32>(column, 4);
    // At least one more byte follows the colon.
    if (p + length + 3 >= end) return MISS;
    if (<u32>load<u8>(p) != QUOTE || <u32>load<u16>(p + length, 1) != 0x3a22) return MISS;
    if (!bytesEqual(p + 1, load<u32>(column), length)) return MISS;
    p = skipWhitespace(p + length + 3, end);
    if (<u32>load<u8>(p) == QUOTE) {
      const value = p;
      const valueOut = o;
      p++;
      let bits: u32 = 0;
      while (true) {
        const v = v128.load(p);
        v128.store(o, v);
        bits = mask(v128.or(jsonSpecial(v), v128.or(i8x16.eq(v, separators), i8x16.eq(v, quotes))));
        if (bits != 0) break;
        p += 16;
        o += 16;
        if (p >= end) return MISS;
        if (o > outLimit) return FULL;
      }
      p += <usize>ctz(bits);
      o += <usize>ctz(bits);
      if (p >= end) return MISS;
      if (<u32>load<u8>(p) == QUOTE) {
        p++;
        if (o > outLimit) return FULL;
        if (o - valueOut == nullLength || <u32>load<u8>(value, 1) == SPACE) o = writeValue(value, p, valueOut);
      } else {
        p = scanString(p, end);
        if (p == MALFORMED) return MISS;
        p++;
        o = writeValue(value, p, valueOut);
      }
    } else {
      const value = p;
      p = scanValue(p, end, brackets);
      if (p == MALFORMED || p == TOO_DEEP) return MISS;
      o = writeValue(value, p, o);
    }
    if (o == FULL) return FULL;
    if (o == REJECT) return MISS;
    p = skipWhitespace(p, end);
    if (p >= end) return MISS;
    if (column == last) break;
    if (<u32>load<u8>(p) != 44) return MISS;
    store<u8>(o++, <u8>separator);
  }
  if (<u32>load<u8>(p) != 125 || skipWhitespace(p + 1, end) < end) return MISS;
  return endRow(rowOut, o);
}

// The reason to reject the last object, or 0.
function mismatch(): u32 {
  if (unknown > 0) return UNKNOWN_KEY;
  return present < columnCount ? MISSING_COLUMN : 0;
}

export function rows(count: u32, slots: usize, out: usize, limit: usize): u32 {
  const flags = load<u32>(CFG_FLAGS);
  const exact = (flags & FLAG_EXACT) != 0;
  const outBase: usize = load<u32>(CFG_OUT_BASE);
  flatten = (flags & FLAG_FLATTEN) != 0;
  columns = load<u32>(CFG_KEYS);
  columnCount = load<u32>(CFG_KEY_COUNT);
  table = columns + (<usize>columnCount << 3);
  tableMask = load<u32>(CFG_MAX_FIELD) - 1;
  setDialect(limit);
  const ordered = plainLines && !quotesAnySeparator && (flags & FLAG_PLAIN_NAMES) != 0;
  scratch = load<u32>(CFG_SCRATCH);
  path = scratch + <usize>columnCount * COLUMN_SCRATCH;
  lengths = path + MAX_PATH + 64;
  brackets = lengths + <usize>MAX_DEPTH * 4;
  memory.fill(scratch, 0, path - scratch);
  generation = 0;

  let status = STATUS_INPUT_USED;
  let short: u32 = 0;
  let long: u32 = 0;
  let first = REJECTED;
  let rejected: u32 = 0;
  let o = out;
  let i: u32 = 0;
  for (; i < count; i++, slots += 4) {
    let next = REJECT;
    let differs: u32 = 0;
    const from: usize = load<u32>(slots);
    const to: usize = load<u32>(slots + STRIDE);
    const fastResult = !ordered ? MISS : o > limit ? FULL : writeOrdered(from, to, o);
    if (fastResult != MISS) next = fastResult;
    else if (walk(from, to)) {
      differs = mismatch();
      if (differs != 0 && exact) reason = differs;
      else next = o > limit ? FULL : write(o);
    }
    if (next == FULL) {
      status = STATUS_OUTPUT_FULL;
      break;
    }
    if (next == REJECT) {
      store<u32>(slots + 2 * STRIDE, REJECTED);
      store<u32>(slots + 3 * STRIDE, reason);
      rejected++;
      continue;
    }
    store<u32>(slots + 2 * STRIDE, <u32>(o - outBase));
    store<u32>(slots + 3 * STRIDE, <u32>(next - delimiterLength - outBase));
    o = next;
    if (differs == 0) continue;
    if (first == REJECTED) first = i;
    if (unknown > 0) long++;
    if (present < columnCount) short++;
  }
  store<u32>(RES_WRITTEN, <u32>(o - out));
  store<u32>(RES_STATUS, status);
  store<u32>(RES_SHORT, short);
  store<u32>(RES_LONG, long);
  store<u32>(RES_ERROR_AT, first);
  store<u32>(RES_REJECTED, rejected);
  return i;
}
