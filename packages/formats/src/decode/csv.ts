import { CellConverter } from "./csv-cells.ts";
import { CsvRows } from "./csv-rows.ts";
import type { DecodedBatch, DecoderOptions, RecordDecoder, Stamp } from "./decoder.ts";
import { type CsvLayout, describeLayout, type Head } from "./layout/find-layout.ts";
import { CsvHead } from "./layout/head.ts";

/** `csv`: one JSON object of strings per row. It collects the `head` until that shows the layout, and then reads `rows`. */
export class CsvDecoder implements RecordDecoder {
  readonly keepsChunks = false;
  layout: CsvLayout | undefined;
  private readonly options: DecoderOptions;
  private readonly cells: CellConverter | undefined;
  private head: CsvHead | undefined;
  private rows: CsvRows | undefined;
  private state: Head["state"] = "open";
  /** An error to throw after the preceding rows have been returned. */
  private pendingError: unknown;

  constructor(options: DecoderOptions) {
    const { csv, layout, offset } = options;
    this.options = options;
    this.cells = csv.cells && new CellConverter(csv.cells, options);
    this.layout = layout;
    if (layout) this.rows = new CsvRows(layout, options, { offset, line: undefined }, 0);
    else this.head = new CsvHead(options);
  }

  /** The names that the rows have, once the layout is known. */
  get columns(): readonly string[] | undefined {
    return this.rows?.columns;
  }

  get offset(): number {
    return this.rows?.offset ?? 0;
  }

  get pending(): number {
    return (this.rows ?? this.head!).pending;
  }

  get holdsRecord(): boolean {
    return !this.rows && this.state === "open";
  }

  flush(): void {
    if (this.state === "open") this.state = "paused";
  }

  feed(bytes: Buffer, start = 0, end = bytes.length): void {
    this.state = "open";
    (this.rows ?? this.head!).feed(bytes.subarray(start, end));
  }

  end(): void {
    this.state = "ended";
    this.rows?.end();
  }

  take(max: number, stamp?: Stamp): DecodedBatch | undefined {
    if (this.pendingError) throw this.pendingError;
    const rows = this.rows ?? this.startRows();
    const decoded = rows?.take(max, stamp);
    if (!decoded || !this.cells || decoded.batch.length === 0) return decoded;

    const { converted, error } = this.cells.convert(decoded, rows!.columns);
    if (error) this.pendingError = error;
    if (error && converted.batch.length === 0) throw error;
    return converted;
  }

  private startRows(): CsvRows | undefined {
    const { head, options, state } = this;
    const layout = head!.layout(state);
    if (!layout) return undefined;

    const clauses = describeLayout(layout, options.csv);
    if (clauses.length > 0) options.onLayout?.(clauses.join("; "), layout.title !== undefined);
    this.layout = layout;
    this.head = undefined;
    this.rows = new CsvRows(layout, options, layout.start, layout.recordsAbove);
    this.rows.feed(head!.rowsOf(layout));
    if (state === "ended") this.rows.end();
    return this.rows;
  }
}
