// Finds fields in many documents and validates them, 16 bytes at a time. The result equals that of the @mqb/json
// finder, or is UNSUPPORTED. src/field-rows.ts builds the path trie.
import { jsonSpecial, mask, bytesEqual, skipWhitespace } from "./bytes";
import { MALFORMED, MAX_DEPTH, scanString, scanValue, TOO_DEEP } from "./json";
import { BACKSLASH, QUOTE, STRIDE } from "./layout";
import { plainNumber } from "./plain-number";

// Byte offsets in a trie node: the counts of key slots, ending paths and descendant paths, and the last document visited.
const SLOT_COUNT: usize = 0;
const ENDING_COUNT: usize = 4;
const DESCENDANT_COUNT: usize = 8;
const LAST_DOCUMENT: usize = 12;
// Documents from one source usually have the same key order. For this many members, a node caches the bytes from the
// comma or brace to the value (address, length, node, flags) and tries them on the next document.
const CACHE: usize = 16;
const CACHE_ENTRY_SIZE: usize = 16;
const CACHE_END: usize = CACHE + 32 * CACHE_ENTRY_SIZE;
// An empty sentinel entry follows.
const HEADER_SIZE: usize = CACHE_END + CACHE_ENTRY_SIZE;
// The hash table of src/key-slots.ts. A slot has the address and length of a key, and a child node, which is 0 if the
// slot is empty. The path indices follow the slots.
const SLOT_SIZE: usize = 12;

const WHITESPACE: u32 = 8;
const REPEATED: u32 = 16;
const ESCAPES: u32 = 32;
const UNSUPPORTED: u32 = 255;
const OBJECT: u32 = 6;

// State of the current document.
let starts: usize = 0;
let ends: usize = 0;
let kinds: usize = 0;
let shift: u32 = 0;
let flags: u32 = 0;
let serial: u32 = 0;
// Set if a string contains escapes.
let escapes: u32 = 0;
let stack: usize = 0;
// Shared by all documents of a call.
let bitmap: usize = 0;
let bitmapBase: usize = 0;

// @ts-ignore: decorator
@inline
function kindOf(first: u32): u32 {
  if (first == QUOTE) return 5;
  if (first == 123) return OBJECT;
  if (first == 91) return 7;
  if (first == 116) return 2;
  if (first == 102) return 3;
  return first == 110 ? 1 : 4;
}

// Skips whitespace and records that there was some.
// @ts-ignore: decorator
@inline
function consumeWhitespace(p: usize, end: usize): usize {
  if (p < end && <u32>load<u8>(p) > 32) return p;
  const valueEnd = skipWhitespace(p, end);
  if (valueEnd > p) flags |= WHITESPACE;
  return valueEnd;
}

// Builds a bitmap of the `"`, `\` and control bytes of all documents in one branch-free pass.
function buildBitmap(from: usize, to: usize): void {
  bitmapBase = from;
  let at = bitmap;
  for (; from < to; from += 64, at += 8) {
    store<u16>(at, <u16>mask(jsonSpecial(v128.load(from))));
    store<u16>(at, <u16>mask(jsonSpecial(v128.load(from, 16))), 2);
    store<u16>(at, <u16>mask(jsonSpecial(v128.load(from, 32))), 4);
    store<u16>(at, <u16>mask(jsonSpecial(v128.load(from, 48))), 6);
  }
  // Clear the word that is read past the end.
  store<u64>(at, 0);
}

// p: first byte inside a string. Its closing quote, or MALFORMED.
function stringEnd(p: usize, end: usize): usize {
  while (p < end) {
    const offset = p - bitmapBase;
    const bits = load<u64>(bitmap + (offset >> 3)) >> <u64>(offset & 7);
    if (bits == 0) {
      p += 56;
      continue;
    }
    p += <usize>ctz(bits);
    if (p >= end) break;
    const c: u32 = load<u8>(p);
    if (c == QUOTE) return p;
    if (c != BACKSLASH) break;
    escapes = ESCAPES;
    const letter: u32 = load<u8>(p, 1);
    // Other escapes are rare.
    if (letter != QUOTE && letter != BACKSLASH && letter != 110) return scanString(p, end);
    p += 2;
  }
  return MALFORMED;
}

// Returns the address after the value at p, or MALFORMED.
// @ts-ignore: decorator
@inline
function skip(p: usize, end: usize): usize {
  if (p < end && <u32>load<u8>(p) == QUOTE) {
    p = stringEnd(p + 1, end);
    return p == MALFORMED ? p : p + 1;
  }
  p = scanValue(p, end, stack);
  return p == TOO_DEEP ? MALFORMED : p;
}

// Records the value [p, valueEnd) for the paths that end at this node.
// @ts-ignore: decorator
@inline
function recordValue(p: usize, valueEnd: usize, node: usize): void {
  let path = node + HEADER_SIZE + load<u32>(node, SLOT_COUNT) * SLOT_SIZE;
  for (let remaining = load<u32>(node, ENDING_COUNT); remaining > 0; remaining--, path += 4) {
    const at: usize = load<u32>(path);
    store<u8>(kinds + at, <u8>kindOf(load<u8>(p)));
    store<u32>(starts + 4 * at, <u32>p - shift);
    store<u32>(ends + 4 * at, <u32>valueEnd - shift);
  }
}

function value(p: usize, end: usize, node: usize): usize {
  const first: u32 = p < end ? load<u8>(p) : 0;
  escapes = 0;
  const valueEnd =
    first == 123 && load<u32>(node, SLOT_COUNT) > 0 ? members(p, end, node) : skip(p, end);
  if (valueEnd == MALFORMED) return valueEnd;
  recordValue(p, valueEnd, node);
  if (first == QUOTE) flags |= escapes;
  return valueEnd;
}

// An intermediate field of a path. If its key is repeated, the last one wins.
// @ts-ignore: decorator
@inline
function enter(node: usize): void {
  if (load<u32>(node, LAST_DOCUMENT) == serial) clearResults(node);
  store<u32>(node, serial, LAST_DOCUMENT);
}

function clearResults(node: usize): void {
  flags |= REPEATED;
  let path = node + HEADER_SIZE + load<u32>(node, SLOT_COUNT) * SLOT_SIZE + 4 * load<u32>(node, ENDING_COUNT);
  for (let remaining = load<u32>(node, DESCENDANT_COUNT); remaining > 0; remaining--, path += 4) store<u8>(kinds + load<u32>(path), 0);
}

// p: the opening brace.
function members(p: usize, end: usize, node: usize): usize {
  let cacheEntry = node + CACHE;
  const cacheEnd = node + CACHE_END;
  while (true) {
    let child: usize;
    const cachedLength: usize = load<u32>(cacheEntry, 4);
    if (cachedLength != 0 && bytesEqual(p, load<u32>(cacheEntry), cachedLength)) {
      p += cachedLength;
      child = load<u32>(cacheEntry, 8);
      // Fast path for a short string directly followed by a comma or brace. It cannot extend past the document.
      if (<u32>load<u8>(p) == QUOTE) {
        const offset = p + 1 - bitmapBase;
        const bits = load<u64>(bitmap + (offset >> 3)) >> <u64>(offset & 7);
        const close = p + 1 + <usize>ctz(bits);
        const next: u32 = load<u8>(close, 1);
        if (bits != 0 && close + 1 < end && <u32>load<u8>(close) == QUOTE && (next == 44 || next == 125)) {
          flags |= load<u32>(cacheEntry, 12);
          if (child != 0) {
            enter(child);
            recordValue(p, close + 1, child);
          }
          p = close + 1;
          if (next == 125) return p + 1;
          cacheEntry += CACHE_ENTRY_SIZE;
          continue;
        }
      }
      if (p >= end) return MALFORMED;
      // Unlike in the previous document, whitespace may follow.
      p = consumeWhitespace(p, end);
      flags |= load<u32>(cacheEntry, 12);
    } else {
      const from = p;
      const before = flags;
      flags = 0;
      p = consumeWhitespace(p + 1, end);
      if (p < end && <u32>load<u8>(p) == 125 && <u32>load<u8>(from) == 123) {
        flags |= before;
        return p + 1;
      }
      if (p >= end || <u32>load<u8>(p) != QUOTE) return MALFORMED;
      const key = p + 1;
      p = stringEnd(key, end);
      // The key may contain escapes.
      if (p == MALFORMED || hasEscape(key, p)) return MALFORMED;
      child = childNode(key, <u32>(p - key), node);
      p = consumeWhitespace(p + 1, end);
      if (p >= end || <u32>load<u8>(p) != 58) return MALFORMED;
      p = consumeWhitespace(p + 1, end);
      if (cacheEntry < cacheEnd) {
        store<u32>(cacheEntry, <u32>from);
        store<u32>(cacheEntry, <u32>(p - from), 4);
        store<u32>(cacheEntry, <u32>child, 8);
        store<u32>(cacheEntry, flags, 12);
      }
      flags |= before;
    }
    if (child == 0) p = skip(p, end);
    else {
      enter(child);
      p = value(p, end, child);
    }
    if (p == MALFORMED) return MALFORMED;
    p = consumeWhitespace(p, end);
    if (p >= end) return MALFORMED;
    const c: u32 = load<u8>(p);
    if (c == 125) return p + 1;
    if (c != 44) return MALFORMED;
    if (cacheEntry < cacheEnd) cacheEntry += CACHE_ENTRY_SIZE;
  }
}

function hasEscape(p: usize, end: usize): bool {
  while (p < end && <u32>load<u8>(p) != BACKSLASH) p++;
  return p < end;
}

// The child node for a key, or 0.
// @ts-ignore: decorator
@inline
function childNode(key: usize, length: u32, node: usize): usize {
  let hash: u32 = 0x811c9dc5;
  for (let i: u32 = 0; i < length; i++) hash = (hash ^ <u32>load<u8>(key + i)) * 0x01000193;

  const lastSlot = load<u32>(node, SLOT_COUNT) - 1;
  let probe = hash ^ (hash >> 16);
  let child: usize;
  while (true) {
    const slot = node + HEADER_SIZE + (probe++ & lastSlot) * SLOT_SIZE;
    child = load<u32>(slot, 8);
    if (child == 0 || (load<u32>(slot, 4) == length && bytesEqual(key, load<u32>(slot), length))) break;
  }
  return child;
}

// Parses the fields of `remaining` paths in `slots` as doubles, or NaN. A separate pass, because branch mispredictions would
// stall it inside the document walk.
// @ts-ignore: decorator
@inline
function readNumbers(row: usize, slots: usize, remaining: u32): void {
  for (; remaining > 0; remaining--, slots += 4, row += 8) {
    const at: usize = load<u32>(slots);
    const kind: u32 = load<u8>(kinds + at);
    const quote: usize = kind == 5 ? 1 : 0;
    let number: f64 = NaN;
    if (kind == 4 || kind == 5) {
      const start = <usize>load<u32>(starts + 4 * at) + shift + quote;
      number = plainNumber(start, <usize>load<u32>(ends + 4 * at) + shift - quote);
    }
    store<f64>(row, number);
  }
}

// See FieldTable in src/field-rows.ts. The input ranges are in the first two slot arrays. Writes consecutive arrays
// from `out`: `numbers` doubles, then `width` starts, ends and kinds per document, then one byte per document. Returns
// the number of non-objects.
export function fields(
  count: u32,
  slots: usize,
  first: usize,
  width: u32,
  numbers: usize,
  numberCount: u32,
  out: usize,
  addressShift: u32,
  scratch: usize,
): u32 {
  const row: usize = 4 * width;
  starts = out + count * 8 * numberCount;
  ends = starts + count * row;
  kinds = ends + count * row;
  let root = kinds + count * width;
  shift = addressShift;
  stack = scratch;
  bitmap = scratch + <usize>MAX_DEPTH;
  let last: usize = 0;
  for (let i: usize = 0; i < count; i++) last = max(last, <usize>load<u32>(slots + 4 * i + STRIDE));
  buildBitmap(load<u32>(slots), last);
  memory.fill(kinds, 0, count * width);
  let nonObjects: u32 = 0;
  for (serial = 1; serial <= count; serial++, slots += 4) {
    const end: usize = load<u32>(slots + STRIDE);
    flags = 0;
    const at = consumeWhitespace(load<u32>(slots), end);
    let valueEnd = value(at, end, first);
    if (valueEnd != MALFORMED) valueEnd = consumeWhitespace(valueEnd, end);
    const kind = valueEnd == end ? kindOf(load<u8>(at)) : UNSUPPORTED;
    if (kind != OBJECT) nonObjects++;
    store<u8>(root++, <u8>(kind | flags));
    starts += row;
    ends += row;
    kinds += width;
  }
  if (numberCount == 0) return nonObjects;
  for (let i: u32 = count; i > 0; i--) {
    starts -= row;
    ends -= row;
    kinds -= width;
    readNumbers(out + <usize>(i - 1) * 8 * numberCount, numbers, numberCount);
  }
  return nonObjects;
}
