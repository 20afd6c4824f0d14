/** Decodes Parquet's hybrid of run-length encoding and bit packing, which stores levels and dictionary indices. */

/** Unsigned integers, in the narrowest array that holds them. */
export type Integers = Uint8Array | Uint16Array | Uint32Array;

const MAX_WIDTH = 32;
const VALUES_PER_GROUP = 8;
const MAX_VARINT_BYTES = 5;

/**
 * Decodes `count` integers of `width` bits. The last run may state more, which are ignored.
 * @throws A `RangeError` if `bytes` has fewer.
 */
export function decodeRuns(bytes: Uint8Array, width: number, count: number): Integers {
  if (width > MAX_WIDTH) throw new RangeError("a bit width is too large");
  const values = allocate(width, count);
  if (width === 0) return values;

  const valueBytes = (width + 7) >>> 3;
  for (let at = 0, done = 0; done < count; ) {
    let header = 0;
    for (let index = 0, byte = 0x80; byte >= 0x80; index++) {
      if (at >= bytes.length || index === MAX_VARINT_BYTES) throw new RangeError("a run has no valid header");
      byte = bytes[at++]!;
      header |= (byte & 0x7f) << (7 * index);
    }

    const isPacked = (header & 1) === 1;
    const length = header >>> 1;
    const end = Math.min(count, done + (isPacked ? length * VALUES_PER_GROUP : length));
    if (isPacked) unpackBits(bytes, at, width, values, done, end);
    else if (end > done) {
      unpackBits(bytes, at, width, values, done, done + 1);
      values.fill(values[done]!, done, end);
    }
    at += isPacked ? length * width : valueBytes;
    done = end;
  }
  return values;
}

function allocate(width: number, count: number): Integers {
  if (width <= 8) return new Uint8Array(count);
  return width <= 16 ? new Uint16Array(count) : new Uint32Array(count);
}

/** Fills `values[start .. end)` with the integers of `width` bits at `bytes[offset]`, which start with the lowest bit. */
export function unpackBits(
  bytes: Uint8Array,
  offset: number,
  width: number,
  values: Integers,
  start: number,
  end: number,
): void {
  if (offset + Math.ceil(((end - start) * width) / 8) > bytes.length) throw new RangeError("a run is truncated");

  const mask = -1 >>> (MAX_WIDTH - width);
  let at = offset;
  // The bits of the last byte that no value has used.
  let rest = 0;
  let restBits = 0;
  for (let index = start; index < end; index++) {
    let value = rest;
    if (restBits >= width) rest >>>= width;
    for (; restBits < width; restBits += 8) {
      const byte = bytes[at++]!;
      value |= byte << restBits;
      rest = byte >>> (width - restBits);
    }
    restBits -= width;
    values[index] = value & mask;
  }
}
