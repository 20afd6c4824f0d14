import { type Arena, privateArena } from "./arena.ts";
import { arenaOf, type Engine } from "./engine.ts";
import { CFG, Layout, MAX_SLOTS, RES, SLOT_STRIDE } from "./layout.ts";
import { REJECTED } from "./loops/text.ts";
import { type Allocate, OutputCollector } from "./output-collector.ts";
import { loadRanges, type Ranges, rangeAt } from "./ranges.ts";
import { findInvalidUtf8 } from "./utf8.ts";

export interface TextOptions {
  readonly engine?: Engine;
  /** Whether to fill `starts` and `ends`; default true. */
  readonly positions?: boolean;
  /** Allocates the result, with exactly the given size; default `Buffer.allocUnsafeSlow`. */
  readonly allocate?: Allocate;
}

export interface AffixOptions extends TextOptions {
  /** A prefix for each string, at most 64 KiB. It is not part of the string's range. */
  readonly before?: Uint8Array;
  /** A suffix for each string, at most 64 KiB. It is not part of the string's range. */
  readonly after?: Uint8Array;
  /** One 16-byte UUID per string. Its 36-character form overwrites `before` at offset `at`. */
  readonly ids?: { readonly bytes: Uint8Array; readonly at: number };
}

/** The resulting strings, stored consecutively in a buffer that the caller owns. */
export interface TextBatch extends Ranges {
  /** The indices of invalid inputs, in order. Their result ranges are empty. */
  readonly rejected: readonly number[];
}

const EMPTY = Buffer.alloc(0);
const ESCAPE = 0;
const UNESCAPE = 1;
const COPY = 2;
const BASE64 = 3;
const UNBASE64 = 4;
const NONE: ReadonlySet<number> = new Set();
const STRIDE = SLOT_STRIDE / 4;
const ID_BYTES = 16;
const ID_LENGTH = 36;
/** The loops may write this many bytes past the output limit. */
const SLACK = 64;
const MAX_AFFIX_BYTES = 64 * 1024;
const NO_AFFIX = new Uint8Array(0);

/** Escapes each range exactly as JSON.stringify does, without the quotes. Rejects invalid UTF-8. */
export function escapeJsonStrings(ranges: Ranges, options: AffixOptions = {}): TextBatch {
  return run(ESCAPE, ranges, options);
}

/**
 * Unescapes the unquoted content of each JSON string. Rejects lone surrogates, invalid escapes, control bytes,
 * unescaped quotes and invalid UTF-8.
 */
export function unescapeJsonStrings(ranges: Ranges, options: TextOptions = {}): TextBatch {
  return run(UNESCAPE, ranges, options);
}

/** Concatenates the ranges, adding the prefix and suffix to each. */
export function joinRanges(ranges: Ranges, options: AffixOptions = {}): TextBatch {
  return run(COPY, ranges, options);
}

/** Encodes each range as padded base64. */
export function encodeBase64(ranges: Ranges, options: AffixOptions = {}): TextBatch {
  return run(BASE64, ranges, options);
}

/** Decodes each range from base64. Rejects anything but the canonical, padded encoding. */
export function decodeBase64(ranges: Ranges, options: TextOptions = {}): TextBatch {
  return run(UNBASE64, ranges, options);
}

function run(mode: number, ranges: Ranges, options: AffixOptions): TextBatch {
  const { count } = ranges;
  const arena = arenaOf(options.engine);
  const affixes = validateAffixes(options, count);
  const invalid = mode >= COPY ? NONE : findInvalidUtf8(ranges);
  const result = new TextResult(count, invalid, options);
  const capacity = affixes.ids === undefined ? MAX_SLOTS : Math.floor(idCapacity(arena) / ID_BYTES);
  for (let index = 0; index < count; ) {
    const loaded = loadRanges(arena, ranges, index, invalid, capacity);
    const done = loaded === 0 ? 0 : runLoop(arena, mode, index, loaded, affixes);
    if (done > 0) {
      result.take(arena, index, done);
      index += done;
    } else {
      const text = invalid.has(index) ? EMPTY : rangeAt(ranges, index);
      // Escaping expands one byte to at most six; unescaping never expands.
      const output = affixes.before.length + text.length * 6 + affixes.after.length + SLACK;
      const scratch = 2 * MAX_AFFIX_BYTES + ID_BYTES;
      const largeArena = privateArena(new Layout({ input: text.length, output, keys: 0, scratch }));
      const single = { bytes: text, starts: Uint32Array.of(0), ends: Uint32Array.of(text.length), count: 1 };
      loadRanges(largeArena, single, 0);
      runLoop(largeArena, mode, index, 1, affixes);
      result.take(largeArena, index, 1);
      index++;
    }
  }
  return result.finish();
}

interface Affixes {
  readonly before: Uint8Array;
  readonly after: Uint8Array;
  readonly ids: { readonly bytes: Uint8Array; readonly at: number } | undefined;
}

function validateAffixes({ before = NO_AFFIX, after = NO_AFFIX, ids }: AffixOptions, count: number): Affixes {
  if (Math.max(before.length, after.length) > MAX_AFFIX_BYTES)
    throw new RangeError("before and after hold 64 KiB at most");
  if (ids !== undefined) {
    if (ids.bytes.length !== ID_BYTES * count)
      throw new RangeError(`ids must hold 16 bytes for each of ${count} strings`);
    if (ids.at < 0 || ids.at + ID_LENGTH > before.length) throw new RangeError("the id must fit into the prefix");
  }
  return { before, after, ids };
}

/** The IDs are stored after the prefix and suffix. */
function idCapacity({ layout }: Arena): number {
  return layout.scratchSize - 2 * MAX_AFFIX_BYTES;
}

function runLoop(arena: Arena, mode: number, index: number, count: number, affixes: Affixes): number {
  const { memory, words, layout, loops } = arena;
  const { before, after, ids } = affixes;
  const suffixOffset = layout.scratch + MAX_AFFIX_BYTES;
  memory.set(before, layout.scratch);
  memory.set(after, suffixOffset);
  if (ids) memory.set(ids.bytes.subarray(ID_BYTES * index, ID_BYTES * (index + count)), suffixOffset + MAX_AFFIX_BYTES);
  words[CFG.before] = layout.scratch;
  words[CFG.beforeLength] = before.length;
  words[CFG.after] = suffixOffset;
  words[CFG.afterLength] = after.length;
  words[CFG.ids] = ids ? suffixOffset + MAX_AFFIX_BYTES : 0;
  words[CFG.idAt] = ids ? ids.at : 0;
  words[CFG.outBase] = layout.output;
  return loops.text(mode, count, layout.slots, layout.output, layout.output + layout.outputSize - SLACK);
}

/** Gathers the output of several runs. */
class TextResult {
  readonly #count: number;
  readonly #invalidUtf8: ReadonlySet<number>;
  readonly #rejected: number[] = [];
  readonly #output: OutputCollector;
  readonly #positions: boolean;
  readonly #starts: Uint32Array;
  readonly #ends: Uint32Array;

  constructor(count: number, invalidUtf8: ReadonlySet<number>, { positions = true, allocate }: TextOptions) {
    this.#count = count;
    this.#invalidUtf8 = invalidUtf8;
    this.#output = new OutputCollector(allocate ?? Buffer.allocUnsafeSlow);
    this.#positions = positions;
    this.#starts = new Uint32Array(positions ? count : 0);
    this.#ends = new Uint32Array(positions ? count : 0);
  }

  take(arena: Arena, index: number, count: number): void {
    const { words, layout } = arena;
    const starts = layout.slots / 4 + 2 * STRIDE - index;
    if (words[RES.rejected] !== 0 || this.#invalidUtf8.size > 0) {
      for (let i = index; i < index + count; i++)
        if (words[starts + i] === REJECTED || this.#invalidUtf8.has(i)) this.#rejected.push(i);
    }
    if (this.#positions) this.#locate(words, starts, index, count);
    this.#output.add(arena, words[RES.written]!);
  }

  #locate(words: Uint32Array, starts: number, index: number, count: number): void {
    const shift = this.#output.size;
    for (let i = index; i < index + count; i++) {
      if (words[starts + i] === REJECTED || this.#invalidUtf8.has(i)) {
        this.#starts[i] = this.#ends[i] = i === 0 ? 0 : this.#ends[i - 1]!;
      } else {
        this.#starts[i] = words[starts + i]! + shift;
        this.#ends[i] = words[starts + STRIDE + i]! + shift;
      }
    }
  }

  finish(): TextBatch {
    const { bytes } = this.#output;
    return { bytes, starts: this.#starts, ends: this.#ends, count: this.#count, rejected: this.#rejected };
  }
}
