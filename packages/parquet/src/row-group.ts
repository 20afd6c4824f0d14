import type { ColumnMetaData, RowGroup } from "hyparquet";
import { ChunkReader, type GroupContext } from "./chunk-reader.ts";
import { type ByteRange, openChunks, type ReadRange } from "./chunk-stream.ts";
import type { ColumnPlan } from "./to-json.ts";

/** The columns that load pages at the same time, which hides the latency of an object store. */
const CONCURRENT_COLUMNS = 16;

/** Supplies the cursors of all columns with the pages of one row group. */
export class RowGroupReader {
  private readonly chunks: readonly ChunkReader[];
  /** The number of rows that every column has completely. */
  private completeRows = 0;
  private readonly rows: number;

  constructor(group: RowGroup, columns: readonly ColumnPlan[], read: ReadRange, context: GroupContext) {
    const chunks = group.columns.map((column) => column.meta_data!);
    const streams = openChunks(chunks.map(rangeOf), read);
    for (const { cursor } of columns) cursor.clear();
    this.chunks = chunks.map((chunk, index) => new ChunkReader(columns[index]!, chunk, streams[index]!, context));
    this.rows = context.rows;
  }

  /** Loads `row`, which counts from the start of the group. Returns how many rows from it on the cursors have. */
  async load(row: number): Promise<number> {
    if (row < this.completeRows) return this.completeRows - row;

    const lacking = this.chunks.filter((chunk) => chunk.completeRows <= row);
    for (let first = 0; first < lacking.length; first += CONCURRENT_COLUMNS) {
      // No request outlives a failure, and the error does not depend on which one ends first.
      const loads = lacking.slice(first, first + CONCURRENT_COLUMNS).map((chunk) => chunk.load(row));
      for (const result of await Promise.allSettled(loads)) if (result.status === "rejected") throw result.reason;
    }

    this.completeRows = this.chunks.reduce((least, chunk) => Math.min(least, chunk.completeRows), this.rows);
    return this.completeRows - row;
  }
}

export function rangeOf(chunk: ColumnMetaData): ByteRange {
  const start = Number(chunk.dictionary_page_offset || chunk.data_page_offset);
  return { start, end: start + Number(chunk.total_compressed_size) };
}
