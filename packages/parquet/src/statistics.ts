/** The least and greatest value of a column chunk, by which readers skip row groups. */
import { type Chunk, LENGTH_BYTES, type PlainValues, valueEnd } from "./column.ts";
import type { ChunkMetadata } from "./written-metadata.ts";

type Statistics = NonNullable<ChunkMetadata["statistics"]> & { readonly nan_count?: bigint };
type Bound = NonNullable<Statistics["min_value"]>;

/** How the values of a type are sorted. It refers to each by its offset. */
interface Order {
  readonly isLess: (values: PlainValues, first: number, second: number) => boolean;
  /** The result does not refer to the column's memory. */
  readonly read: (values: PlainValues, at: number) => Bound;
}

const BOOLEAN: Order = {
  isLess: ({ bytes }, first, second) => bytes[first]! < bytes[second]!,
  read: ({ bytes }, at) => bytes[at] === 1,
};
const INT32: Order = {
  isLess: ({ view }, first, second) => view.getInt32(first, true) < view.getInt32(second, true),
  read: ({ view }, at) => view.getInt32(at, true),
};
const UINT32: Order = {
  isLess: ({ view }, first, second) => view.getUint32(first, true) < view.getUint32(second, true),
  read: ({ view }, at) => view.getUint32(at, true),
};
const INT64: Order = {
  isLess: ({ view }, first, second) => view.getBigInt64(first, true) < view.getBigInt64(second, true),
  read: ({ view }, at) => view.getBigInt64(at, true),
};
const UINT64: Order = {
  isLess: ({ view }, first, second) => view.getBigUint64(first, true) < view.getBigUint64(second, true),
  read: ({ view }, at) => view.getBigUint64(at, true),
};
const DECIMAL: Order = {
  isLess: (values, first, second) => readDecimal(values, first) < readDecimal(values, second),
  read: readDecimal,
};
const BYTES: Order = {
  isLess(values, first, second) {
    const { bytes } = values;
    const prefix = values.width > 0 ? 0 : LENGTH_BYTES;
    const firstSize = valueEnd(values, first) - first;
    const secondSize = valueEnd(values, second) - second;
    for (let at = prefix; at < firstSize && at < secondSize; at++)
      if (bytes[first + at] !== bytes[second + at]) return bytes[first + at]! < bytes[second + at]!;
    return firstSize < secondSize;
  },
  read: (values, at) =>
    new Uint8Array(values.bytes.subarray(values.width > 0 ? at : at + LENGTH_BYTES, valueEnd(values, at))),
};

/** @param distinct Has each of the column's values at least once. */
export function statisticsOf({ element, definitions, values }: Chunk, distinct: PlainValues): Statistics {
  const nulls = { null_count: BigInt(definitions.length - values.count) };
  if (element.type === "FLOAT" || element.type === "DOUBLE") return { ...nulls, ...floatStatistics(values) };
  if (distinct.count === 0) return nulls;

  const { isLess, read } = orderOf(element);
  const { length } = distinct.bytes;
  let least = 0;
  let greatest = 0;
  for (let at = 0; at < length; at = valueEnd(distinct, at)) {
    if (isLess(distinct, greatest, at)) greatest = at;
    else if (isLess(distinct, at, least)) least = at;
  }
  return { ...nulls, min_value: read(distinct, least), max_value: read(distinct, greatest) };
}

function orderOf({ type, converted_type: annotation }: Chunk["element"]): Order {
  const isUnsigned = annotation?.startsWith("UINT") === true;
  if (type === "BOOLEAN") return BOOLEAN;
  if (type === "INT32") return isUnsigned ? UINT32 : INT32;
  if (type === "INT64") return isUnsigned ? UINT64 : INT64;
  return annotation === "DECIMAL" ? DECIMAL : BYTES;
}

/** As Parquet requires, the bounds ignore NaN, and include both zeros if one of them is zero. */
function floatStatistics({ view, count, width }: PlainValues): Statistics {
  let least = Infinity;
  let greatest = -Infinity;
  let nans = 0;
  for (let at = 0; at < count * width; at += width) {
    const value = width === 8 ? view.getFloat64(at, true) : view.getFloat32(at, true);
    if (value < least) least = value;
    if (value > greatest) greatest = value;
    if (Number.isNaN(value)) nans++;
  }

  const bounds = { min_value: least === 0 ? -0 : least, max_value: greatest === 0 ? 0 : greatest };
  return { nan_count: BigInt(nans), ...(nans < count && bounds) };
}

function readDecimal({ view }: PlainValues, at: number): bigint {
  return (view.getBigInt64(at) << 64n) | view.getBigUint64(at + 8);
}
