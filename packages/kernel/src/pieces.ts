import type { Arena } from "./arena.ts";
import { arenaOf, type Engine } from "./engine.ts";
import { SLOT_STRIDE, TEXT_PIECE_FLAG } from "./layout.ts";
import type { Allocate } from "./output-collector.ts";

const EMPTY = Buffer.alloc(0);
const INITIAL_CAPACITY = 1024;
/** Bytes reserved for constants at the start of the text buffer. */
const CONSTANTS_BYTES = 4096;
/** Longer pieces use a native copy. */
const MAX_LOOP_COPY = 64;
const SIZE_MASK = ~TEXT_PIECE_FLAG;
const MAX_CONSTANTS = 256;
/** The capacity of the contiguous slot arrays. */
const MAX_PIECES = Math.floor((4 * SLOT_STRIDE) / 8);

/** A run of consecutive pieces and the buffer ranges that they refer to. */
interface Part {
  readonly from: number;
  to: number;
  low: number;
  high: number;
  textLow: number;
  textHigh: number;
  size: number;
}

/**
 * Builds output from pieces of one source buffer and inserted text. Appending only records a piece; `join` copies them
 * all in one kernel call. Appended bytes must not change until then.
 */
export class Pieces {
  private readonly engine: Engine;
  private source: Uint8Array = EMPTY;
  /** Constants up to `CONSTANTS_BYTES`, followed by inserted text. */
  private text = Buffer.allocUnsafeSlow(2 * CONSTANTS_BYTES);
  private textLength = CONSTANTS_BYTES;
  private readonly constants: Uint8Array[] = [];
  /** The offset of each constant, and of the next one. */
  private readonly constantOffsets = [0];
  /** The constant that is expected next. */
  private expected = 0;
  /** Position and size of each piece. */
  private list = new Uint32Array(INITIAL_CAPACITY);
  private used = 0;
  private size = 0;
  /** The range of the source that the pieces cover. */
  private low = 0;
  private high = 0;

  constructor(engine: Engine = "auto") {
    this.engine = engine;
  }

  /** Starts a new, empty output. */
  begin(source: Uint8Array): void {
    this.source = source;
    this.textLength = CONSTANTS_BYTES;
    this.expected = 0;
    this.used = 0;
    this.size = 0;
    this.low = source.length;
    this.high = 0;
  }

  /** The output length. Setting it truncates the output. */
  get length(): number {
    return this.size;
  }

  set length(length: number) {
    const { list } = this;
    while (this.size > length) {
      const word = list[this.used - 1]!;
      const size = word & SIZE_MASK;
      const excess = Math.min(size, this.size - length);
      const at = list[this.used - 2]!;
      if (word !== size && at >= CONSTANTS_BYTES) this.textLength = at + size - excess;
      if (excess < size) list[this.used - 1] = word - excess;
      else this.used -= 2;
      this.size -= excess;
    }
  }

  byte(byte: number): void {
    this.reserve(1);
    this.text[this.textLength] = byte;
    this.appendText(1);
  }

  put(bytes: Uint8Array): void {
    this.appendCopy(bytes, 0, bytes.length);
  }

  /** Appends immutable bytes, which are cached by object identity across outputs. */
  constant(bytes: Uint8Array): void {
    const { constants, expected, constantOffsets } = this;
    const at = constants[expected] === bytes ? expected : this.constantIndex(bytes);
    if (at < 0) return void this.put(bytes);
    this.expected = at + 1 < constants.length ? at + 1 : 0;
    const size = constantOffsets[at + 1]! - constantOffsets[at]!;
    if (size > 0) this.append(constantOffsets[at]!, size + TEXT_PIECE_FLAG, size);
  }

  /** Appends `from[start .. end)`, without copying if `from` is the source. */
  copy(from: Uint8Array, start: number, end: number): void {
    const size = end - start;
    if (from !== this.source) this.appendCopy(from, start, size);
    else if (size > 0) {
      if (start < this.low) this.low = start;
      if (end > this.high) this.high = end;
      this.append(start, size);
    }
  }

  /** Appends ASCII text. */
  ascii(text: string): void {
    const size = text.length;
    this.reserve(size);
    for (let i = 0; i < size; i++) this.text[this.textLength + i] = text.charCodeAt(i);
    this.appendText(size);
  }

  /** Concatenates all pieces into a buffer from `allocate`. */
  join(allocate: Allocate): Buffer {
    const out = allocate(this.size);
    const arena = arenaOf(this.engine);
    arena.owner = undefined;
    if (arena.simd && this.high > this.low) this.joinInKernel(arena, out);
    else this.joinInJs(out, 0, 0, this.used);
    return out;
  }

  /** The index of a constant, adding it if necessary; -1 if the cache is full. */
  private constantIndex(bytes: Uint8Array): number {
    const { constants, constantOffsets, text } = this;
    const known = constants.indexOf(bytes);
    if (known >= 0) return known;
    const at = constantOffsets[constants.length]!;
    if (at + bytes.length > CONSTANTS_BYTES || constants.length >= MAX_CONSTANTS) return -1;
    text.set(bytes, at);
    constantOffsets.push(at + bytes.length);
    return constants.push(bytes) - 1;
  }

  private appendCopy(from: Uint8Array, start: number, size: number): void {
    this.reserve(size);
    const { text, textLength } = this;
    if (size > MAX_LOOP_COPY) text.set(from.subarray(start, start + size), textLength);
    else for (let i = 0; i < size; i++) text[textLength + i] = from[start + i]!;
    this.appendText(size);
  }

  private reserve(size: number): void {
    if (this.textLength + size <= this.text.length) return;
    const larger = Buffer.allocUnsafeSlow(Math.max(2 * this.text.length, this.textLength + size));
    this.text.copy(larger, 0, 0, this.textLength);
    this.text = larger;
  }

  /** Records inserted text, extending the last piece if it is text too. */
  private appendText(size: number): void {
    const { list, used, textLength } = this;
    this.textLength = textLength + size;
    const last = used > 0 ? list[used - 1]! : 0;
    if (last >= TEXT_PIECE_FLAG && list[used - 2]! + (last & SIZE_MASK) === textLength) {
      list[used - 1] = last + size;
      this.size += size;
    } else if (size > 0) this.append(textLength, size + TEXT_PIECE_FLAG, size);
  }

  private append(at: number, word: number, size = word): void {
    if (this.used === this.list.length) {
      const longer = new Uint32Array(2 * this.list.length);
      longer.set(this.list);
      this.list = longer;
    }
    this.list[this.used++] = at;
    this.list[this.used++] = word;
    this.size += size;
  }

  private joinInKernel(arena: Arena, out: Buffer): void {
    const { low, high, textLength, size, used } = this;
    const whole: Part = { from: 0, to: used, low, high, textLow: 0, textHigh: textLength, size };
    if (fits(arena, whole)) this.run(arena, whole, out, 0);
    else this.joinInParts(arena, out);
  }

  private joinInParts(arena: Arena, out: Buffer): void {
    const { used } = this;
    for (let from = 0, at = 0; from < used; ) {
      const part = this.partOf(arena, from);
      if (part.to > from) this.run(arena, part, out, at);
      else {
        part.to += 2;
        part.size = this.list[from + 1]! & SIZE_MASK;
        this.joinInJs(out, at, from, part.to);
      }
      from = part.to;
      at += part.size;
    }
  }

  /** The longest run of pieces that fits the arena; empty if the first is too large. */
  private partOf(arena: Arena, from: number): Part {
    const { list, used } = this;
    const none = Number.POSITIVE_INFINITY;
    const part: Part = { from, to: from, low: none, high: 0, textLow: none, textHigh: 0, size: 0 };
    const extended = { ...part };
    while (part.to < used) {
      const start = list[part.to]!;
      const word = list[part.to + 1]!;
      const end = start + (word & SIZE_MASK);
      extend(extended, start, end, word >= TEXT_PIECE_FLAG);
      if (!fits(arena, extended)) break;
      extend(part, start, end, word >= TEXT_PIECE_FLAG);
    }
    return part;
  }

  private run({ memory, words, layout, loops }: Arena, part: Part, out: Buffer, at: number): void {
    const { input, scratch, slots, output } = layout;
    const { from, to, low, high, textLow, textHigh, size } = part;
    if (high > low) memory.set(this.source.subarray(low, high), input);
    if (textHigh > textLow) memory.set(this.text.subarray(textLow, textHigh), scratch);
    words.set(this.list.subarray(from, to), slots / 4);
    // An unused buffer needs no address offset.
    const [source, text] = [high > low ? input - low : 0, textHigh > textLow ? scratch - textLow : 0];
    loops.pieces!((to - from) / 2, slots, source, text, output);
    memory.copy(out, at, output, output + size);
  }

  /** The JavaScript fallback. */
  private joinInJs(out: Buffer, at: number, from: number, to: number): void {
    const { list } = this;
    for (let i = from; i < to; i += 2) {
      const word = list[i + 1]!;
      const start = list[i]!;
      const size = word & SIZE_MASK;
      out.set((word === size ? this.source : this.text).subarray(start, start + size), at);
      at += size;
    }
  }
}

/** Adds the next piece to a part. */
function extend(part: Part, start: number, end: number, isText: boolean): void {
  part.to += 2;
  part.size += end - start;
  if (isText) {
    part.textLow = Math.min(part.textLow, start);
    part.textHigh = Math.max(part.textHigh, end);
  } else {
    part.low = Math.min(part.low, start);
    part.high = Math.max(part.high, end);
  }
}

function fits({ layout }: Arena, { from, to, low, high, textLow, textHigh, size }: Part): boolean {
  return (
    high - low <= layout.inputSize &&
    textHigh - textLow <= layout.scratchSize &&
    size <= layout.outputSize &&
    to - from <= 2 * MAX_PIECES
  );
}
