// Writes one value of a CSV row for rows.ts.
import { escapeEnd, mask, readEscape, writeUtf8 } from "./bytes";
import {
  BACKSLASH,
  BACKSLASH_N,
  CFG_BACKSLASH_NULL,
  CFG_DELIMITER_LENGTH,
  CFG_KEY_COUNT,
  CFG_NULL_LENGTH,
  CFG_QUOTE,
  CFG_SEPARATOR,
  CR,
  DELIMITER,
  LF,
  NO_MARKER,
  NULL_MARKER,
  QUOTE,
  SPACE,
} from "./layout";

export const LONE_SURROGATE: u32 = 4;
export const UNQUOTABLE: u32 = 7;
export const NO_BYTE: u32 = 256;
// Sentinels that are never valid addresses.
export const REJECT: usize = 0;
export const FULL: usize = 1;

// Settings of the current call.
export let separator: u32 = 0;
export let quote: u32 = 0;
export let delimiterLength: usize = 0;
export let nullLength: usize = 0;
export let plainLines = true;
let quotesSpaces = false;
export let quotesAnySeparator = false;
export let outLimit: usize = 0;
// The reason why the last value was rejected.
export let valueReason: u32 = 0;

export function setDialect(limit: usize): void {
  separator = load<u32>(CFG_SEPARATOR);
  quote = load<u32>(CFG_QUOTE);
  delimiterLength = load<u32>(CFG_DELIMITER_LENGTH);
  nullLength = load<u32>(CFG_NULL_LENGTH);
  quotesSpaces = nullLength != NO_MARKER && quote != NO_BYTE;
  quotesAnySeparator = quotesSpaces && load<u32>(CFG_KEY_COUNT) == 1;
  plainLines = true;
  for (let i: usize = 0; i < delimiterLength; i++) {
    const c: u32 = load<u8>(DELIMITER + i);
    if (c != LF && c != CR) plainLines = false;
  }
  outLimit = limit;
}

// Inserts a quote before [start, o). Returns the end address, or REJECT if quoting is disabled.
function openQuote(start: usize, o: usize): usize {
  if (quote == NO_BYTE) {
    valueReason = UNQUOTABLE;
    return REJECT;
  }
  memory.copy(start + 1, start, o - start);
  store<u8>(start, <u8>quote);
  return o + 1;
}

// Whether the delimiter occurs in [start, o), or overlaps with its end when appended.
function overlapsDelimiter(start: usize, o: usize): bool {
  for (let p = start; p < o; p++) {
    let i: usize = 0;
    while (i < delimiterLength && p + i < o && load<u8>(p + i) == load<u8>(DELIMITER + i)) i++;
    if (i == delimiterLength || p + i == o) return true;
  }
  return false;
}

export function writeNull(o: usize): usize {
  if (nullLength == NO_MARKER) return o;
  v128.store(o, v128.load(NULL_MARKER));
  o += nullLength;
  return o > outLimit ? FULL : o;
}

// Whether the unquoted field in [start, o) would be read as null. Without quotes, an empty string has no other form.
function matchesNullMarker(start: usize, o: usize): bool {
  if (o - start == 2 && <u32>load<u16>(start) == BACKSLASH_N && load<u32>(CFG_BACKSLASH_NULL) != 0) return true;
  if (o - start != nullLength || (nullLength == 0 && quote == NO_BYTE)) return false;
  for (let i: usize = 0; i < nullLength; i++) if (load<u8>(start + i) != load<u8>(NULL_MARKER + i)) return false;
  return true;
}

function isSpaces(start: usize, o: usize): bool {
  for (let p = start; p < o; p++) if (<u32>load<u8>(p) != SPACE) return false;
  return o > start;
}

// Whether [start, o) has a comma, semicolon, tab or pipe.
function hasCommonSeparator(start: usize, o: usize): bool {
  for (let p = start; p < o; p++) {
    const c: u32 = load<u8>(p);
    if (c == 44 || c == 59 || c == 9 || c == 124) return true;
  }
  return false;
}

// Whether a reader that skips empty rows and detects the separator could misread the unquoted field in [start, o).
// @ts-ignore: decorator
@inline
function misleadsDetection(start: usize, o: usize): bool {
  if (!quotesSpaces) return false;
  return (<u32>load<u8>(start) == SPACE && isSpaces(start, o)) || (quotesAnySeparator && hasCommonSeparator(start, o));
}

// Writes one value, quoted if necessary. Returns the end address, REJECT or FULL.
export function writeValue(p: usize, end: usize, o: usize): usize {
  if (<u32>load<u8>(p) == 110 && nullLength != NO_MARKER) return writeNull(o);
  const start = o;
  const isString = <u32>load<u8>(p) == QUOTE;
  let quoted = false;
  if (isString) {
    p++;
    end--;
  }
  const separators = i8x16.splat(<i8>separator);
  const quotes = i8x16.splat(quote < 256 ? <i8>quote : 10);
  while (p < end) {
    const v = v128.load(p);
    v128.store(o, v);
    const bits = mask(
      v128.or(
        v128.or(i8x16.eq(v, separators), i8x16.eq(v, quotes)),
        v128.or(
          i8x16.eq(v, i8x16.splat(92)),
          v128.or(i8x16.eq(v, i8x16.splat(10)), i8x16.eq(v, i8x16.splat(13))),
        ),
      ),
    );
    let skip: usize = bits == 0 ? 16 : <usize>ctz(bits);
    if (skip > end - p) skip = end - p;
    p += skip;
    o += skip;
    if (o > outLimit) return FULL;
    if (p >= end) break;
    if (skip == 16) continue;
    let c: u32 = load<u8>(p);
    if (isString && c == BACKSLASH) {
      const code = readEscape(p, end);
      p = escapeEnd;
      if (code < 0) {
        valueReason = LONE_SURROGATE;
        return REJECT;
      }
      c = <u32>code;
      if (c >= 0x80) {
        o = writeUtf8(o, c);
        if (o > outLimit) return FULL;
        continue;
      }
    } else p++;
    if (c == separator || c == quote || c == LF || c == CR) {
      if (!quoted) {
        o = openQuote(start, o);
        if (o == REJECT) return REJECT;
        quoted = true;
      }
      if (c == quote) store<u8>(o++, <u8>c);
    }
    store<u8>(o++, <u8>c);
    if (o > outLimit) return FULL;
  }
  if (!quoted && (matchesNullMarker(start, o) || misleadsDetection(start, o) || (!plainLines && overlapsDelimiter(start, o)))) {
    o = openQuote(start, o);
    if (o == REJECT) return REJECT;
    quoted = true;
  }
  if (quoted) store<u8>(o++, <u8>quote);
  return o > outLimit ? FULL : o;
}
