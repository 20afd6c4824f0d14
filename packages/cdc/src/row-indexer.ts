import { type ChangeChunk, type ChangedTable, type RowExtras, TRUNCATE } from "./chunk.ts";
import type { ChangeLog } from "./log.ts";

const [OPEN_BRACKET, CLOSE_BRACKET, COMMA, NEWLINE] = [91, 93, 44, 10];

/** Indexes the rows whose payloads were written at the front of a chunk. */
export class RowIndexer {
  /** The start and end of each key value in the last payload; -1 for an absent value. */
  readonly keyRanges: number[] = [];
  private readonly log: ChangeLog;

  constructor(log: ChangeLog) {
    this.log = log;
  }

  /** @param keys The number of entries of `keyRanges` that belong to this row. */
  finish(chunk: ChangeChunk, table: ChangedTable, operation: number, end: number, ordinal: number, keys: number): void {
    const row = chunk.rows;
    const { bytes: out } = chunk;
    chunk.starts[row] = chunk.front;
    chunk.ends[row] = end;
    out[end] = NEWLINE;
    const size = end + 1 - chunk.front;
    chunk.front = end + 1;
    chunk.operations[row] = operation;
    chunk.relationOf[row] = chunk.relationIndex(table);
    chunk.ordinals[row] = ordinal;
    chunk.keyEnds[row] = chunk.back;
    if (keys > 0) chunk.back = this.writeKey(out, chunk.back, keys);
    chunk.keyStarts[row] = chunk.back;
    chunk.rows = row + 1;
    this.log.added(size);
  }

  truncate(table: ChangedTable, ordinal: number): void {
    const chunk = this.log.reserve(16);
    this.finish(chunk, table, TRUNCATE, chunk.front + chunk.bytes.write("{}", chunk.front), ordinal, 0);
  }

  /** Writes a key such as `[1,"a"]` backward from `back`, and returns its start. */
  private writeKey(out: Buffer, back: number, count: number): number {
    const { keyRanges } = this;
    let at = back - 1;
    out[at] = CLOSE_BRACKET;
    for (let k = count - 2; k >= 0; k -= 2) {
      const from = keyRanges[k]!;
      if (from < 0) {
        at -= 4;
        out.write("null", at, "latin1");
      } else {
        const to = keyRanges[k + 1]!;
        at -= to - from;
        if (to - from < 64) for (let i = from, j = at; i < to; i++, j++) out[j] = out[i]!;
        else out.copyWithin(at, from, to);
      }
      if (k > 0) out[--at] = COMMA;
    }
    out[--at] = OPEN_BRACKET;
    return at;
  }
}

/** The extras of the last row. */
export function extrasOf(chunk: ChangeChunk): RowExtras {
  const extras = (chunk.extras ??= new Map());
  const row = chunk.rows - 1;
  let found = extras.get(row);
  if (!found) extras.set(row, (found = {}));
  return found;
}
