/** Decodes the values of a page into typed arrays, because an object for each value would take many times the page's memory. */
import { GrowingBuffer } from "@mqb/sdk/unstable";
import type { DataReader, Encoding, ParquetType } from "hyparquet";
import { decodeRuns, type Integers, unpackBits } from "./hybrid-runs.ts";
import type { PageMemory } from "./page-budget.ts";
import type { PageLibrary } from "./page-library.ts";

/** The values of a page, without its nulls. A boolean is 0 or 1. */
export type PageValues = Integers | Int32Array | BigInt64Array | Float32Array | Float64Array | ByteArrays;

/** What decoding needs besides the bytes of a page. */
export interface ValueContext {
  readonly library: PageLibrary;
  readonly type: ParquetType;
  /** The size of a `FIXED_LEN_BYTE_ARRAY`. */
  readonly typeLength: number | undefined;
  readonly memory: PageMemory;
}

/** The size of the length before a byte array, or before runs. */
export const LENGTH_BYTES = 4;
const INT96_BYTES = 12;
const NUMBER_ARRAYS = { INT32: Int32Array, INT64: BigInt64Array, FLOAT: Float32Array, DOUBLE: Float64Array };

/** Byte arrays that follow each other in one buffer. */
export class ByteArrays {
  readonly bytes: Uint8Array;
  readonly length: number;
  private readonly bounds: Uint32Array;
  private readonly gap: number;

  /** Value `index` is `bytes[bounds[index] + gap .. bounds[index + 1])`. */
  constructor(bytes: Uint8Array, bounds: Uint32Array, gap = 0) {
    this.bytes = bytes;
    this.length = bounds.length - 1;
    this.bounds = bounds;
    this.gap = gap;
  }

  start(index: number): number {
    return this.bounds[index]! + this.gap;
  }

  end(index: number): number {
    return this.bounds[index + 1]!;
  }
}

/** Decodes `count` values in any encoding that needs no dictionary. Throws if `bytes` has fewer. */
export function decodeValues(bytes: Uint8Array, encoding: Encoding, count: number, context: ValueContext): PageValues {
  const { type, library } = context;
  const reader = { view: viewOf(bytes), offset: 0 };

  if (encoding === "PLAIN") return decodePlain(bytes, count, context);
  if (encoding === "BYTE_STREAM_SPLIT") return decodePlain(joinStreams(bytes, count, widthOf(context)), count, context);
  if (encoding === "RLE" && type === "BOOLEAN") return decodeRuns(bytes.subarray(LENGTH_BYTES), 1, count);
  if (encoding === "ALP") return library.alpDecode(reader, count, type) as Float32Array | Float64Array;
  if (encoding === "DELTA_BINARY_PACKED" && (type === "INT32" || type === "INT64"))
    return decodeDeltas(reader, new NUMBER_ARRAYS[type](count), library);

  if (encoding === "DELTA_LENGTH_BYTE_ARRAY") return decodeDeltaLengths(bytes, reader, count, library);
  if (encoding === "DELTA_BYTE_ARRAY") {
    const prefixes = decodeDeltas(reader, new Int32Array(count), library);
    return addPrefixes(prefixes, decodeDeltaLengths(bytes, reader, count, library), context);
  }
  throw new RangeError(`${type} cannot have the encoding ${encoding}`);
}

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

function decodePlain(bytes: Uint8Array, count: number, context: ValueContext): PageValues {
  const { type } = context;
  if (type === "BOOLEAN") {
    const values = new Uint8Array(count);
    unpackBits(bytes, 0, 1, values, 0, count);
    return values;
  }

  if (type === "BYTE_ARRAY") {
    const view = viewOf(bytes);
    const bounds = boundsOf(count, bytes.length, (_, start) => LENGTH_BYTES + view.getUint32(start, true));
    return new ByteArrays(bytes, bounds, LENGTH_BYTES);
  }

  const width = widthOf(context);
  if (type === "INT96" || type === "FIXED_LEN_BYTE_ARRAY")
    return new ByteArrays(
      bytes,
      boundsOf(count, bytes.length, () => width),
    );

  // The copy is aligned, which the bytes in a page need not be.
  return new NUMBER_ARRAYS[type](new Uint8Array(firstBytes(bytes, count * width)).buffer);
}

function widthOf({ type, typeLength = 0 }: ValueContext): number {
  if (type === "INT96") return INT96_BYTES;
  if (type === "FIXED_LEN_BYTE_ARRAY" && typeLength > 0) return typeLength;
  if (type in NUMBER_ARRAYS) return NUMBER_ARRAYS[type as keyof typeof NUMBER_ARRAYS].BYTES_PER_ELEMENT;
  throw new RangeError(`${type} has no fixed size`);
}

function firstBytes(bytes: Uint8Array, size: number): Uint8Array {
  if (size > bytes.length) throw new RangeError("the values exceed their page");
  return bytes.subarray(0, size);
}

/** Returns the offsets of `count` consecutive values, which must fit into `available` bytes. */
function boundsOf(count: number, available: number, sizeOf: (index: number, start: number) => number): Uint32Array {
  const bounds = new Uint32Array(count + 1);
  for (let index = 0, end = 0; index < count; index++) {
    const size = sizeOf(index, end);
    end += size;
    if (size < 0 || end > available) throw new RangeError("a value exceeds its page");
    bounds[index + 1] = end;
  }
  return bounds;
}

/** Reverses `BYTE_STREAM_SPLIT`, which stores the first bytes of all values, then the second bytes, and so on. */
function joinStreams(bytes: Uint8Array, count: number, width: number): Uint8Array {
  const streams = firstBytes(bytes, count * width);
  const plain = new Uint8Array(streams.length);
  for (let stream = 0, at = 0; stream < width; stream++)
    for (let index = 0; index < count; index++) plain[index * width + stream] = streams[at++]!;
  return plain;
}

function decodeDeltas<T extends Int32Array | BigInt64Array>(reader: DataReader, values: T, library: PageLibrary): T {
  // With a negative size, the library would read backwards and never end.
  const header = { ...reader };
  const [blockSize, miniblocks] = [library.readVarInt(header), library.readVarInt(header)];
  if (blockSize < 0 || miniblocks < 0) throw new RangeError("a block of deltas has a negative size");

  library.deltaBinaryUnpack(reader, values.length, values);
  return values;
}

function decodeDeltaLengths(bytes: Uint8Array, reader: DataReader, count: number, library: PageLibrary): ByteArrays {
  const lengths = decodeDeltas(reader, new Int32Array(count), library);
  const data = bytes.subarray(reader.offset);
  const bounds = boundsOf(count, data.length, (index) => lengths[index]!);
  return new ByteArrays(data, bounds);
}

/** Starts each value with the first `prefixes[index]` bytes of the previous one. */
function addPrefixes(prefixes: Int32Array, suffixes: ByteArrays, context: ValueContext): ByteArrays {
  let sharedBytes = 0;
  let previousSize = 0;
  const bounds = boundsOf(prefixes.length, Infinity, (index) => {
    const prefix = prefixes[index]!;
    if (prefix < 0 || prefix > previousSize) throw new RangeError("a prefix exceeds the previous value");
    sharedBytes += prefix;
    previousSize = prefix + suffixes.end(index) - suffixes.start(index);
    return previousSize;
  });
  context.memory.reserve(sharedBytes);

  const out = new GrowingBuffer(sharedBytes + suffixes.bytes.length);
  const view = viewOf(out.bytes);
  for (let index = 0; index < prefixes.length; index++) {
    const previous = bounds[Math.max(index - 1, 0)]!;
    out.copy(out.bytes, previous, previous + prefixes[index]!, view);
    out.copy(suffixes.bytes, suffixes.start(index), suffixes.end(index));
  }
  return new ByteArrays(out.written(), bounds);
}
