import { setImmediate } from "node:timers/promises";
import { type ColumnInfo, type CopyColumn, type CopyPage, copyColumnOf } from "@mqb/sql/unstable";
import { KIND, type ValueForm } from "./write.ts";

const LINE_FEED = 0x0a;
const COMMA = 0x2c;
/** The default batch size of a SQL sink. */
const PAGE_ROWS = 8192;
const PAGE_BYTES = 1024 * 1024;

/** Returns `undefined` if the text of these columns cannot be piped. */
export function copyColumns(columns: readonly ColumnInfo[], forms: readonly ValueForm[]): CopyColumn[] | undefined {
  // An array of a user-defined type counts as `text[]`, whose elements are separated by commas.
  const hasOtherDelimiter = forms.some(({ kind, delimiter }) => kind === KIND.array && delimiter !== COMMA);
  return hasOtherDelimiter || columns.length === 0 ? undefined : columns.map(copyColumnOf);
}

/** Splits the output of a COPY into pages of whole rows. COPY escapes the line feeds within values. */
export class CopyPages {
  private readonly columns: readonly CopyColumn[];
  private parts: Buffer[] = [];
  /** The total length of `parts`. */
  private size = 0;
  private ends: number[] = [];

  constructor(columns: readonly CopyColumn[]) {
    this.columns = columns;
  }

  /** Returns the pages that this chunk fills. */
  async add(chunk: Buffer): Promise<CopyPage[]> {
    // Otherwise a whole page is read at once, while the target's server waits for its next COPY.
    await setImmediate();
    const pages: CopyPage[] = [];
    let from = 0;
    for (let at = chunk.indexOf(LINE_FEED); at >= 0; at = chunk.indexOf(LINE_FEED, at + 1)) {
      const end = this.size + at - from;
      if (this.ends.push(end) < PAGE_ROWS && end < PAGE_BYTES) continue;
      this.parts.push(chunk.subarray(from, at + 1));
      pages.push(this.take());
      from = at + 1;
    }
    this.parts.push(chunk.subarray(from));
    this.size += chunk.length - from;
    return pages;
  }

  /** Returns the remaining rows. Call it only when the COPY has completed. */
  take(): CopyPage {
    const ends = Uint32Array.from(this.ends);
    const starts = ends.map((_, row) => (row === 0 ? 0 : ends[row - 1]! + 1));
    const bytes = Buffer.concat(this.parts);
    this.parts = [];
    this.ends = [];
    this.size = 0;
    return { columns: this.columns, bytes, starts, ends };
  }
}
