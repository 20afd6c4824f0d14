import { isUtf8 } from "node:buffer";
import { type Ranges, rangeAt } from "./ranges.ts";

const NONE: ReadonlySet<number> = new Set();

/** Finds the ranges that are not valid UTF-8. In the common case, one check covers the whole span. */
export function findInvalidUtf8(ranges: Ranges): ReadonlySet<number> {
  const { bytes, starts, ends, count } = ranges;
  if (count === 0) return NONE;
  if (
    (areContiguous(ranges) || areOnCharacterBoundaries(ranges)) &&
    isUtf8(bytes.subarray(starts[0]!, ends[count - 1]!))
  )
    return NONE;
  const invalid = new Set<number>();
  for (let i = 0; i < count; i++) if (!isUtf8(rangeAt(ranges, i))) invalid.add(i);
  return invalid;
}

/** Whether only an ASCII terminator separates the ranges, so that no character spans two of them. */
function areContiguous({ starts, ends, count, terminator }: Ranges): boolean {
  if (!terminator?.every((byte) => byte < 0x80)) return false;
  for (let i = 1; i < count; i++) if (starts[i] !== ends[i - 1]! + terminator.length) return false;
  return terminator.length > 0;
}

/** Whether the ranges ascend and lie on character boundaries, so that a valid span implies valid ranges. */
function areOnCharacterBoundaries({ bytes, starts, ends, count }: Ranges): boolean {
  let previousEnd = 0;
  for (let i = 0; i < count; i++) {
    const start = starts[i]!;
    const end = ends[i]!;
    if (start < previousEnd || end < start) return false;
    if ((bytes[start]! & 0xc0) === 0x80 || (bytes[end]! & 0xc0) === 0x80) return false;
    previousEnd = end;
  }
  return true;
}
