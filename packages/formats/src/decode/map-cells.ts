/** Visits and replaces the cells of decoded CSV rows, which are JSON objects of strings and nulls without spaces. */
import { asBuffer } from "@mqb/core/plugin";
import { fieldsFrom, GrowingBuffer, slabBatch } from "@mqb/core/unstable";
import type { DecodedBatch } from "./decoder.ts";

const QUOTE = 0x22;
const BACKSLASH = 0x5c;

/**
 * Receives a cell that is not null, as it appears inside its JSON string.
 * @returns The new value, which must not need escapes, or `undefined` to keep the cell.
 */
export type CellMapper = (
  column: number,
  bytes: Buffer,
  start: number,
  end: number,
  row: number,
) => string | null | undefined;

/** If `map` throws, the result has that `error`, and `converted` has the rows before the invalid one. */
export function mapCells(decoded: DecodedBatch, map: CellMapper): { converted: DecodedBatch; error: unknown } {
  const { batch, offsetAfter } = decoded;
  const changed = new Map<number, Buffer>();
  let count = 0;
  let error: unknown;
  try {
    for (; count < batch.length; count++) {
      const row = mapRow(asBuffer(batch.payload(count)), count, map);
      if (row) changed.set(count, row);
    }
  } catch (cause) {
    error = cause;
  }
  if (changed.size === 0 && error === undefined) return { converted: decoded, error };

  const out = new GrowingBuffer(batch.byteLength);
  const edges = new Uint32Array(count + 1);
  for (let index = 0; index < count; index++) {
    out.put(changed.get(index) ?? asBuffer(batch.payload(index)));
    edges[index + 1] = out.length;
  }
  const slab = { bytes: out.bytes, starts: edges.subarray(0, -1), ends: edges.subarray(1) };
  const offset = error && count > 0 ? offsetAfter(count - 1) : decoded.offset;
  return { converted: { ...decoded, batch: slabBatch(slab, fieldsFrom(batch)), offset }, error };
}

/** Returns `undefined` if no cell changes. */
function mapRow(bytes: Buffer, row: number, map: CellMapper): Buffer | undefined {
  let text = "";
  let copied = 0;
  // `at` is the brace or the comma before a member.
  for (let at = 0, column = 0; bytes[at + 1] === QUOTE; column++) {
    const open = closingQuote(bytes, at + 2) + 2;
    if (bytes[open] !== QUOTE) {
      at = open + "null".length;
      continue;
    }

    at = closingQuote(bytes, open + 1) + 1;
    const value = map(column, bytes, open + 1, at - 1, row);
    if (value === undefined) continue;
    text += bytes.toString("utf8", copied, open) + (value === null ? "null" : `"${value}"`);
    copied = at;
  }
  return copied === 0 ? undefined : Buffer.from(text + bytes.toString("utf8", copied));
}

function closingQuote(bytes: Buffer, start: number): number {
  let at = start;
  while (at < bytes.length && bytes[at] !== QUOTE) at += bytes[at] === BACKSLASH ? 2 : 1;
  return at;
}
