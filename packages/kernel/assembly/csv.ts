// Converts CSV records to JSON lines, 16 bytes at a time. See src/loops/csv.ts for the contract.
import { jsonSpecial, mask, writeEscape } from "./bytes";
import {
  BACKSLASH,
  BACKSLASH_N,
  CFG_BACKSLASH_NULL,
  CFG_DELIMITER_LENGTH,
  CFG_ESCAPE,
  CFG_FLAGS,
  CFG_IN_BASE,
  CFG_KEY_COUNT,
  CFG_KEYS,
  CFG_MAX_FIELD,
  CFG_MAX_RECORD,
  CFG_NULL_LENGTH,
  CFG_OUT_BASE,
  CFG_QUOTE,
  CFG_RAGGED,
  CFG_RAGGED_END,
  CFG_SEPARATOR,
  CFG_TRAILING_FIELDS,
  CR,
  DELIMITER,
  FLAG_DROP_CR,
  FLAG_FILL_SHORT,
  FLAG_KEEP_STRAY_QUOTES,
  FLAG_LIST_RAGGED,
  FLAG_MARK_EMPTY_ROWS,
  FLAG_REJECT_BACKSLASH_QUOTES,
  FLAG_SKIP_LEADING_SPACES,
  FLAG_TRIM_TRAILING_SPACES,
  LF,
  NULL_MARKER,
  QUOTE,
  RES_CONSUMED,
  RES_ERROR_AT,
  RES_LINES,
  RES_LONG,
  RES_RAGGED,
  RES_SHORT,
  RES_STATUS,
  RES_WRITTEN,
  SPACE,
  STATUS_BACKSLASH_QUOTE,
  STATUS_FIELD_TOO_LONG,
  STATUS_INPUT_USED,
  STATUS_MAX_REACHED,
  STATUS_OUTPUT_FULL,
  STATUS_RECORD_TOO_LONG,
  STATUS_UNTERMINATED_QUOTE,
  STRIDE,
} from "./layout";

// How a field or record ended.
const RECORD_ENDS: u32 = 1;
const OUTPUT_FULL: u32 = 2;
const QUOTE_OPEN: u32 = 3;
const FIELD_LONG: u32 = 4;
const BACKSLASH_QUOTE: u32 = 5;

// Bits that describe the fields after the last column.
const HAS_SURPLUS: u32 = 1;
const HAS_SURPLUS_TEXT: u32 = 2;

// @ts-ignore: decorator
@inline
function delimited(p: usize, inEnd: usize, length: u32): bool {
  if (p < inEnd && p + length > inEnd) return false;
  for (let i: u32 = 1; i < length; i++) if (load<u8>(p + i) != load<u8>(DELIMITER + i)) return false;
  return true;
}

function isMarker(p: usize, length: usize): bool {
  for (let i: usize = 0; i < length; i++) if (load<u8>(p + i) != load<u8>(NULL_MARKER + i)) return false;
  return true;
}

function isBlank(from: usize, to: usize): bool {
  for (let p = from; p < to; p++) if (load<u8>(p) != 32) return false;
  return true;
}

function isEmptyRow(from: usize, to: usize, separator: u32, quote: u32): bool {
  for (let p = from; p < to; p++) {
    const c: u32 = load<u8>(p);
    if (c != separator && (c != SPACE || c == quote)) return false;
  }
  return true;
}

// Returns the end of the output, which exceeds outLimit if the text does not fit.
function writeVerbatim(from: usize, to: usize, out: usize, outLimit: usize): usize {
  let o = out;
  for (let p = from; p < to && o <= outLimit; p++) {
    const c: u32 = load<u8>(p);
    if (c == QUOTE || c == 92 || c < 32) o = writeEscape(c, o);
    else store<u8>(o++, <u8>c);
  }
  return o;
}

// Copies a key fragment. May write 15 bytes past its end.
// @ts-ignore: decorator
@inline
function copyKey(key: usize, o: usize): usize {
  const from: usize = load<u32>(key);
  const length: usize = load<u32>(key, 4);
  v128.store(o, v128.load(from));
  if (length > 16) {
    let i: usize = 16;
    do {
      v128.store(o + i, v128.load(from + i));
      i += 16;
    } while (i < length);
  }
  return o + length;
}

// `lines`: the delimiter is LF with an optional CR, there is no escape byte, and spaces are kept. Inlined twice to
// specialize the common dialect.
// @ts-ignore: decorator
@inline
function convert(
  inp: usize,
  inEnd: usize,
  out: usize,
  outLimit: usize,
  slot: usize,
  max: u32,
  final: bool,
  lines: bool,
): u32 {
  const keys: usize = load<u32>(CFG_KEYS);
  const keysEnd = keys + (<usize>load<u32>(CFG_KEY_COUNT) << 3);
  const separator = load<u32>(CFG_SEPARATOR);
  const quote = load<u32>(CFG_QUOTE);
  const escape = lines ? 256 : load<u32>(CFG_ESCAPE);
  const flags = load<u32>(CFG_FLAGS);
  const maxField: usize = load<u32>(CFG_MAX_FIELD);
  const maxRecord: usize = load<u32>(CFG_MAX_RECORD);
  const inBase: usize = load<u32>(CFG_IN_BASE);
  const outBase: usize = load<u32>(CFG_OUT_BASE);
  const length: u32 = lines ? 1 : load<u32>(CFG_DELIMITER_LENGTH);
  const first: u32 = lines ? LF : load<u8>(DELIMITER);
  const dropCr = lines || (flags & FLAG_DROP_CR) != 0;
  const skipsLeading = !lines && (flags & FLAG_SKIP_LEADING_SPACES) != 0;
  const trimsTrailing = !lines && (flags & FLAG_TRIM_TRAILING_SPACES) != 0;
  const nullLength: usize = load<u32>(CFG_NULL_LENGTH);
  const backslashNull = load<u32>(CFG_BACKSLASH_NULL) != 0;
  const ragged0: usize = load<u32>(CFG_RAGGED);
  const raggedEnd: usize = load<u32>(CFG_RAGGED_END);
  let ragged = ragged0;

  const separators = i8x16.splat(<i8>separator);
  // Without a quote byte, search for LF instead, which ends the search anyway.
  const quotes = i8x16.splat(quote < 256 ? <i8>quote : 10);
  const escapes = i8x16.splat(escape < 256 ? <i8>escape : 10);
  const firsts = i8x16.splat(<i8>first);

  let delimiterLines: u32 = 0;
  for (let i: u32 = 0; i < length; i++) {
    const c: u32 = lines ? LF : load<u8>(DELIMITER + i);
    store<u8>(inEnd + i, <u8>c);
    if (c == LF) delimiterLines++;
  }
  store<u8>(inEnd + length, 10);

  let p = inp;
  let o = out;
  let n: u32 = 0;
  let status = STATUS_INPUT_USED;
  let short: u32 = 0;
  let long: u32 = 0;
  let lineCount: u32 = 0;
  let recordStart = p;
  let recordOut = o;
  let recordLines: u32 = 0;
  let errorAt: usize = 0;

  while (true) {
    recordStart = p;
    recordOut = o;
    recordLines = lineCount;
    if (p >= inEnd) break;
    if (n >= max || ragged + 20 > raggedEnd) {
      status = STATUS_MAX_REACHED;
      break;
    }
    let c: u32 = load<u8>(p);
    if (c == first && (lines || delimited(p, inEnd, length))) {
      p += length;
      lineCount += delimiterLines;
      continue;
    }
    if (dropCr && c == CR && <u32>load<u8>(p, 1) == LF) {
      if (p + 1 >= inEnd && !final) break;
      p += 2;
      lineCount++;
      continue;
    }
    let key = keys;
    let fields: u32 = 0;
    let surplus: u32 = 0;
    let fieldStart = p;
    let stop: u32 = 0;
    let cr: usize = 0;
    // The next fragment begins with a closing quote. After a null, that byte becomes its last letter.
    let nullEnd: usize = 0;
    while (true) {
      if (skipsLeading) while (<u32>load<u8>(p) == SPACE && !(first == SPACE && delimited(p, inEnd, length))) p++;
      fieldStart = p;
      const fieldOut = o;
      if (o > outLimit) {
        stop = OUTPUT_FULL;
        break;
      }
      fields++;
      if (key < keysEnd) {
        o = copyKey(key, o);
        key += 8;
      } else surplus |= HAS_SURPLUS;
      const valueOut = o;
      let quoteEnd: usize = 0;
      if (<u32>load<u8>(p) == quote) {
        p++;
        while (true) {
          const v = v128.load(p);
          v128.store(o, v);
          let special = v128.or(jsonSpecial(v), i8x16.eq(v, quotes));
          if (!lines) special = v128.or(special, i8x16.eq(v, escapes));
          const bits = mask(special);
          if (bits == 0) {
            p += 16;
            o += 16;
            if (o > outLimit) {
              stop = OUTPUT_FULL;
              break;
            }
            continue;
          }
          const skip = <usize>ctz(bits);
          p += skip;
          o += skip;
          c = load<u8>(p);
          if (c == quote) {
            if (<u32>load<u8>(p, 1) != quote) {
              p++;
              break;
            }
            p++;
          } else if (!lines && c == escape) {
            if (p + 1 >= inEnd) {
              stop = QUOTE_OPEN;
              break;
            }
            c = load<u8>(++p);
          } else if (c == LF && p >= inEnd) {
            stop = QUOTE_OPEN;
            break;
          }
          if (c == QUOTE || c == 92 || c < 32) {
            if (c == LF) lineCount++;
            o = writeEscape(c, o);
          } else store<u8>(o++, <u8>c);
          p++;
          if (o > outLimit) {
            stop = OUTPUT_FULL;
            break;
          }
        }
        if (stop) break;
        quoteEnd = p;
      }
      while (true) {
        const v = v128.load(p);
        v128.store(o, v);
        let special = v128.or(jsonSpecial(v), i8x16.eq(v, separators));
        if (!lines) special = v128.or(special, i8x16.eq(v, firsts));
        const bits = mask(special);
        if (bits == 0) {
          p += 16;
          o += 16;
          if (o > outLimit) {
            stop = OUTPUT_FULL;
            break;
          }
          continue;
        }
        const skip = <usize>ctz(bits);
        p += skip;
        o += skip;
        c = load<u8>(p);
        if (c == separator) break;
        if (c == first && (lines || delimited(p, inEnd, length))) {
          stop = RECORD_ENDS;
          break;
        }
        if (dropCr && c == CR && <u32>load<u8>(p, 1) == LF) {
          p++;
          cr = 1;
          stop = RECORD_ENDS;
          break;
        }
        if (c == QUOTE || c == 92 || c < 32) {
          if (c == LF) lineCount++;
          o = writeEscape(c, o);
        } else store<u8>(o++, <u8>c);
        p++;
        if (o > outLimit) {
          stop = OUTPUT_FULL;
          break;
        }
      }
      if (stop == OUTPUT_FULL) break;
      let textEnd = p - cr;
      // A closing quote ends this scan, so quoted spaces stay.
      if (trimsTrailing) for (; textEnd > fieldStart && <u32>load<u8>(textEnd - 1) == SPACE; textEnd--) o--;
      if (quoteEnd && textEnd > quoteEnd && !isBlank(quoteEnd, textEnd)) {
        // In an incomplete field, the text after the quote may be the start of the delimiter.
        const isComplete = p < inEnd || final;
        if ((flags & FLAG_REJECT_BACKSLASH_QUOTES) != 0 && <u32>load<u8>(quoteEnd - 2) == BACKSLASH && isComplete) {
          stop = BACKSLASH_QUOTE;
          break;
        }
        if ((flags & FLAG_KEEP_STRAY_QUOTES) != 0) {
          o = writeVerbatim(fieldStart, textEnd, valueOut, outLimit);
          if (o > outLimit) {
            stop = OUTPUT_FULL;
            break;
          }
        }
      }
      if (p - cr - fieldStart > maxField && (p < inEnd || final)) {
        stop = FIELD_LONG;
        break;
      }
      if (surplus) {
        if (o != fieldOut) surplus |= HAS_SURPLUS_TEXT;
        o = fieldOut;
      } else if (
        (textEnd - fieldStart == nullLength && isMarker(fieldStart, nullLength)) ||
        (backslashNull && textEnd - fieldStart == 2 && <u32>load<u16>(fieldStart) == BACKSLASH_N)
      ) {
        if (nullEnd) store<u8>(nullEnd, 108);
        store<u32>(valueOut - 1, 0x6c6c756e); // null
        o = nullEnd = valueOut + 2;
      }
      if (stop) break;
      p++;
    }
    if (stop == OUTPUT_FULL) {
      status = STATUS_OUTPUT_FULL;
      break;
    }
    if (stop != RECORD_ENDS || (p >= inEnd && !final)) {
      // Incomplete: wait for more input, unless the field already exceeds the limit without a partial delimiter.
      errorAt = fieldStart - inp;
      if (stop == BACKSLASH_QUOTE) status = STATUS_BACKSLASH_QUOTE;
      else if (stop == FIELD_LONG || p - fieldStart > maxField + length) status = STATUS_FIELD_TOO_LONG;
      else if (p - recordStart > maxRecord + length) status = STATUS_RECORD_TOO_LONG;
      else if (final) status = STATUS_UNTERMINATED_QUOTE;
      break;
    }
    if (p - cr - recordStart > maxRecord) {
      status = STATUS_RECORD_TOO_LONG;
      break;
    }
    c = load<u8>(recordStart);
    if (
      (c == separator || c == SPACE) &&
      (flags & FLAG_MARK_EMPTY_ROWS) != 0 &&
      isEmptyRow(recordStart, p - cr, separator, quote)
    ) {
      store<u8>(recordOut, <u8>LF);
      o = recordOut + 1;
    } else {
      if (key != keysEnd && (flags & FLAG_FILL_SHORT) != 0) {
        for (let missing = key; missing < keysEnd && o <= outLimit; missing += 8) o = copyKey(missing, o);
        if (o > outLimit) {
          status = STATUS_OUTPUT_FULL;
          break;
        }
      }
      store<u32>(o, 0x000a7d22); // "} LF
      o += 3;
      if (nullEnd) store<u8>(nullEnd, 108);
      if (surplus == HAS_SURPLUS && fields - load<u32>(CFG_KEY_COUNT) <= load<u32>(CFG_TRAILING_FIELDS)) surplus = 0;
      if (surplus || key != keysEnd) {
        if (surplus) long++;
        else short++;
        if ((flags & FLAG_LIST_RAGGED) != 0) {
          store<u32>(ragged, n);
          store<u32>(ragged, <u32>(recordStart - inBase), 4);
          store<u32>(ragged, <u32>(p - inBase), 8);
          store<u32>(ragged, fields, 12);
          store<u32>(ragged, recordLines, 16);
          ragged += 20;
        }
      }
    }
    p += length;
    lineCount += delimiterLines;
    store<u32>(slot, <u32>(recordOut - outBase));
    store<u32>(slot + STRIDE, <u32>(o - 1 - outBase));
    store<u32>(slot + 2 * STRIDE, <u32>((p > inEnd ? inEnd : p) - inBase));
    slot += 4;
    n++;
  }
  if (recordStart > inEnd) recordStart = inEnd;
  store<u32>(RES_CONSUMED, <u32>(recordStart - inp));
  store<u32>(RES_WRITTEN, <u32>(recordOut - out));
  store<u32>(RES_STATUS, status);
  store<u32>(RES_SHORT, short);
  store<u32>(RES_LONG, long);
  store<u32>(RES_LINES, recordLines);
  store<u32>(RES_RAGGED, <u32>((ragged - ragged0) / 20));
  store<u32>(RES_ERROR_AT, <u32>errorAt);
  return n;
}

function convertLines(i: usize, e: usize, o: usize, l: usize, s: usize, m: u32, f: bool): u32 {
  return convert(i, e, o, l, s, m, f, true);
}

function convertAny(i: usize, e: usize, o: usize, l: usize, s: usize, m: u32, f: bool): u32 {
  return convert(i, e, o, l, s, m, f, false);
}

export function csv(inp: usize, inEnd: usize, out: usize, outLimit: usize, slot: usize, max: u32, final: u32): u32 {
  const dialect = load<u32>(CFG_FLAGS) & (FLAG_DROP_CR | FLAG_SKIP_LEADING_SPACES | FLAG_TRIM_TRAILING_SPACES);
  const lines = dialect == FLAG_DROP_CR && load<u32>(CFG_ESCAPE) == 256;
  return lines
    ? convertLines(inp, inEnd, out, outLimit, slot, max, final != 0)
    : convertAny(inp, inEnd, out, outLimit, slot, max, final != 0);
}
