/**
 * The memory layout of an arena. Both implementations know the fixed part, which assembly/layout.ts repeats. The other
 * areas are passed as addresses.
 */

import { CHUNK_HEADROOM } from "./records.ts";

/** Result words of the last call, as indices into the u32 view. */
export const RES = {
  consumed: 16,
  written: 17,
  status: 18,
  /** CSV: rows with too few and with too many fields. Splitter: empty records skipped, CRs stripped. */
  short: 19,
  long: 20,
  lines: 21,
  ragged: 22,
  errorAt: 23,
  /** Text and row loops: the number of rejected ranges. */
  rejected: 24,
} as const;

/** Configuration words of the loops, as indices into the u32 view. */
export const CFG = {
  keys: 32,
  keyCount: 33,
  separator: 34,
  quote: 35,
  escape: 36,
  flags: 37,
  maxField: 38,
  delimiterLength: 39,
  /** Addresses that the positions in the slots are relative to. */
  inBase: 40,
  outBase: 41,
  ragged: 42,
  raggedEnd: 43,
  scratch: 44,
  scratchEnd: 45,
  maxRecord: 46,
  /** The prefix and suffix that the text loop writes around each string. */
  before: 47,
  beforeLength: 48,
  after: 49,
  afterLength: 50,
  /** Address of one 16-byte UUID per string, formatted into the prefix at `idAt`; 0 for none. */
  ids: 51,
  idAt: 52,
  /** CSV: the length of the marker at `NULL_MARKER`, or `NO_MARKER`. */
  nullLength: 53,
  /** CSV: 1 if an unquoted `\N` is null too. */
  backslashNull: 54,
  /** CSV reader: the number of empty surplus fields that a row may have without being ragged. */
  trailingFields: 55,
} as const;

/** Bits of `CFG.flags`. */
export const FLAG = {
  /** CSV reader: columns that a short row lacks are written as empty strings. */
  fillShort: 1,
  /** CSV reader: list the rows with too few or too many fields. */
  listRagged: 2,
  /** The delimiter is LF, and one CR before it is dropped. */
  dropCr: 4,
  /** Splitter: skip empty records. */
  skipEmpty: 8,
  /** CSV writer: nested objects become columns `a.b`. */
  flatten: 16,
  /** CSV writer: reject objects whose keys differ from the columns. */
  exact: 32,
  /** CSV writer: no column name needs JSON escaping or exceeds the path limit. */
  plainNames: 64,
  /** CSV reader: a field with text after its closing quote is read as written. */
  keepStrayQuotes: 128,
  /** CSV reader: spaces at the start of a field are skipped. */
  skipLeadingSpaces: 256,
  /** CSV reader: unquoted spaces at the end of a field are dropped. */
  trimTrailingSpaces: 512,
  /** CSV reader: a row of separators and spaces becomes a record of length 0. */
  markEmptyRows: 1024,
  /** CSV reader: stop at a field that has text after a closing `\"`. */
  rejectBackslashQuotes: 2048,
} as const;

/** Address of the delimiter (at most 16 bytes). */
export const DELIMITER = 256;

/** Address of the CSV null marker (at most 16 bytes). */
export const NULL_MARKER = 288;
/** `\N` as a little-endian u16. */
export const BACKSLASH_N = 0x4e5c;
export const NO_MARKER = 0xffff_ffff;

/** Address of the powers of ten from 0 to 14, as doubles. SIMD only. */
export const POWERS = 512;
export const POWER_COUNT = 15;

/** Address of 256 swizzle masks, one per subset of 8 bytes that need a backslash. SIMD only. */
export const ESCAPE_TABLE = 4096;
export const ESCAPE_TABLE_SIZE = 256 * 16;

/** How a loop ended. */
export const STATUS = {
  inputUsed: 0,
  outputFull: 1,
  maxReached: 2,
  unterminatedQuote: 3,
  fieldTooLong: 4,
  recordTooLong: 5,
  backslashQuote: 6,
} as const;

/** Flag in the size of a piece: it refers to the text buffer instead of the source. */
export const TEXT_PIECE_FLAG = 0x8000_0000;

/** Maximum number of records or ranges per call. */
export const MAX_SLOTS = 65_536;

/** The distance between slot arrays, padded by a cache line so that they use different cache sets. */
export const SLOT_STRIDE = MAX_SLOTS * 4 + 128;

const SLOT_ARRAYS = 4;
/** Loops may read and write this many bytes past the end of an area. */
export const SLACK = 128;

const KIB = 1024;
const PAGE = 4 * KIB;

/** The size of one file read, including `CHUNK_HEADROOM`. */
export const CHUNK_SIZE = 1024 * KIB + CHUNK_HEADROOM;
/** The page offset of large malloc allocations, which the headroom assumes. */
const MALLOC_OFFSET = 16;

export interface LayoutSizes {
  readonly keys?: number;
  readonly input?: number;
  readonly output?: number;
  readonly ragged?: number;
  readonly scratch?: number;
  /** The number of chunk buffers; see kernel-buffers.ts. */
  readonly chunks?: number;
}

export class Layout {
  readonly keys = ESCAPE_TABLE + ESCAPE_TABLE_SIZE;
  readonly keysSize: number;
  readonly ragged: number;
  readonly raggedSize: number;
  readonly scratch: number;
  readonly scratchSize: number;
  /** Four arrays of `MAX_SLOTS` u32, `SLOT_STRIDE` apart. */
  readonly slots: number;
  readonly input: number;
  readonly inputSize: number;
  readonly output: number;
  readonly outputSize: number;
  /** Addresses of buffers of `CHUNK_SIZE` bytes. */
  readonly chunks: readonly number[];
  readonly size: number;

  constructor(sizes: LayoutSizes = {}) {
    this.keysSize = align(sizes.keys ?? 60 * KIB);
    this.raggedSize = align(sizes.ragged ?? 64 * KIB);
    this.scratchSize = align(sizes.scratch ?? 256 * KIB);
    this.inputSize = align(sizes.input ?? 1024 * KIB);
    this.outputSize = align(sizes.output ?? 4096 * KIB);
    this.ragged = this.keys + this.keysSize + SLACK;
    this.scratch = this.ragged + this.raggedSize + SLACK;
    this.slots = this.scratch + this.scratchSize + SLACK;
    this.input = this.slots + SLOT_ARRAYS * SLOT_STRIDE + SLACK;
    // Offset by half a page: copying from a page boundary to a new buffer at page offset 16 is up to 13 times slower
    // (see CHUNK_HEADROOM).
    this.output = Math.ceil((this.input + this.inputSize + SLACK) / PAGE) * PAGE + PAGE / 2;
    const end = align(this.output + this.outputSize + SLACK);
    const [first, chunkStride] = [
      Math.ceil(end / PAGE) * PAGE,
      Math.ceil((MALLOC_OFFSET + CHUNK_SIZE + SLACK) / PAGE) * PAGE,
    ];
    this.chunks = Array.from({ length: sizes.chunks ?? 0 }, (_, n) => first + n * chunkStride + MALLOC_OFFSET);
    this.size = this.chunks.length > 0 ? first + this.chunks.length * chunkStride : end;
  }
}

function align(size: number): number {
  return Math.ceil(size / 128) * 128;
}
