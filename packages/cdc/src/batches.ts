import { batchOf, type MessageBatch, type Metadata } from "@mqb/sdk";
import { writeChangeEvent } from "@mqb/sdk/tables";
import { slabBatch } from "@mqb/sdk/unstable";
import { CopyBatch, linesOf } from "@mqb/sql/unstable";
import type { ChangeChunk, ChangedTable, RowRange } from "./chunk.ts";
import { ChangeFields, type FieldOptions } from "./fields.ts";
import { ChangeLog } from "./log.ts";

const LINE_BREAK = Buffer.from("\n");

/** Returns the rows as a batch, without copying them. */
export function batchOfRows(range: RowRange, fields: FieldOptions): MessageBatch {
  const { chunk, from, to } = range;
  if (chunk.piped) return pipedBatch(range, fields);
  const slab = {
    bytes: chunk.bytes,
    starts: chunk.starts.subarray(from, to),
    ends: chunk.ends.subarray(from, to),
    terminator: LINE_BREAK,
  };
  return slabBatch(slab, new ChangeFields(chunk, from, fields));
}

/** Returns the JSON of one row. */
export function payloadOf(chunk: ChangeChunk, row: number): Buffer {
  if (!chunk.piped) return chunk.bytes.subarray(chunk.starts[row], chunk.ends[row]);
  const [decoded] = decode({ chunk, from: row, to: row + 1 });
  return payloadOf(decoded!.chunk, decoded!.from);
}

function pipedBatch(range: RowRange, fields: FieldOptions): MessageBatch {
  const { chunk, from, to } = range;
  const lines = linesOf({ ...chunk, columns: chunk.piped!.columns }, from, to);
  const locate = (index: number): string => {
    const [row] = decode({ chunk, from: from + index, to: from + index + 1 });
    return batchOfRows(row!, fields).locate!(0);
  };
  const convert = (): MessageBatch =>
    Object.assign(batchOf(decode(range).flatMap((part) => [...batchOfRows(part, fields)])), { locate });
  return Object.assign(new CopyBatch(lines, to - from, insertInto(chunk.relations[0]!), convert), { locate });
}

function insertInto({ schema, table }: ChangedTable): Metadata {
  const metadata = new Map<string, string>();
  writeChangeEvent(metadata, { operation: "insert", table: `${schema}.${table}` });
  return metadata;
}

/** Converts piped rows to the changes that the reader would have appended without the pipe. */
function decode({ chunk, from, to }: RowRange): RowRange[] {
  const lines = chunk.bytes.subarray(chunk.starts[from], chunk.ends[to - 1]! + 1);
  return chunk.piped!.decode(lines, chunk.ordinals[from]!, chunk.lsns[from]!);
}

/** Returns the rows that `append` adds to a new log, as one transaction that commits at `lsn`. */
export function collectRows(lsn: bigint, append: (log: ChangeLog) => void): RowRange[] {
  const log = new ChangeLog(0n);
  log.begin();
  append(log);
  log.commit(lsn);
  const ranges: RowRange[] = [];
  while (log.hasReady) ranges.push(log.take(Number.POSITIVE_INFINITY)!);
  return ranges;
}
