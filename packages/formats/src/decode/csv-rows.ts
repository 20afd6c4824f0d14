import { BufferPool, slabBatch } from "@mqb/core/unstable";
import { type CsvSlab, CsvToJson, type RaggedRow } from "@mqb/kernel";
import { kernelDialect } from "../csv-dialect.ts";
import { formatErrors, toFormatError } from "../errors.ts";
import { NullHints } from "./csv-null-hints.ts";
import type { DecodedBatch, DecoderOptions, Stamp } from "./decoder.ts";
import type { CsvLayout } from "./layout/find-layout.ts";
import { TotalsFinder } from "./layout/totals.ts";
import { slabOf, stampFields } from "./lines.ts";
import { skippedRecords, withoutEmpty } from "./skipping.ts";

/** Covers the batches in flight in a route with four workers, plus those being decoded. */
const POOLED_SLABS = 6;

/** Converts the rows of a CSV file whose layout is known. It follows the protocol of `RecordDecoder`. */
export class CsvRows {
  readonly columns: readonly string[];
  private readonly layout: CsvLayout;
  private readonly options: DecoderOptions;
  private readonly pool = new BufferPool(POOLED_SLABS);
  private readonly reader: CsvToJson;
  private readonly nullHints: NullHints;
  private readonly totals: TotalsFinder | undefined;
  /** Skipped records that the next `take` returns. */
  private skipped: DecodedBatch | undefined;
  /** An error to throw after the preceding rows have been returned. */
  private pendingError: unknown;
  private isAtFirstRow: boolean;
  private hasEnded = false;
  private unreportedEmptyRows = 0;

  /** @param skipped The number of records before `start` that the first batch reports. */
  constructor(layout: CsvLayout, options: DecoderOptions, { offset, line }: CsvLayout["start"], skipped: number) {
    const { csv, maxMessageBytes } = options;
    const { separator, skipLeadingSpaces, trimTrailingSpaces, trailingFields } = layout;
    this.columns =
      (csv.header && csv.columns.length === 0 && options.renameColumns?.(layout.columns)) || layout.columns;
    this.layout = layout;
    this.options = options;
    this.nullHints = new NullHints(options);
    this.totals = csv.skip === "auto" ? new TotalsFinder(this.columns, layout.sample) : undefined;
    this.isAtFirstRow = offset === layout.start.offset;
    if (skipped > 0) this.skipped = skippedRecords(skipped, offset);
    this.reader = new CsvToJson({
      ...kernelDialect(csv, layout.delimiter),
      ...(csv.nullMarker === undefined ? {} : { nullMarker: csv.nullMarker, keepStrayQuotes: true }),
      columns: this.columns,
      separator,
      skipLeadingSpaces,
      trimTrailingSpaces,
      trailingFields,
      backslashNull: csv.backslashNull,
      markEmptyRows: csv.skipsEmptyRows,
      rejectBackslashQuotes: csv.escape === undefined,
      listRagged: csv.onRagged === "fail",
      maxFieldBytes: Math.min(csv.maxFieldBytes, maxMessageBytes),
      maxRecordBytes: maxMessageBytes,
      offset,
      ...(line === undefined ? {} : { line }),
      allocate: this.pool.take,
    });
  }

  get offset(): number {
    return this.reader.offset;
  }

  get pending(): number {
    return this.reader.pending;
  }

  feed(chunk: Buffer): void {
    this.nullHints.checkInput(chunk);
    this.reader.feed(chunk);
  }

  end(): void {
    this.hasEnded = true;
    this.reader.end();
  }

  take(max: number, stamp: Stamp | undefined): DecodedBatch | undefined {
    const { skipped } = this;
    this.skipped = undefined;
    if (skipped) return skipped;
    if (this.pendingError) throw this.pendingError;

    const slab = this.takeSlab(max);
    if (!slab) return this.reportEmptyRows();

    const fatal = earlier(this.firstRaggedRow(slab), this.firstTotalsRow(slab));
    this.isAtFirstRow = false;
    this.pendingError = fatal?.error;
    if (fatal?.index === 0) throw fatal.error;

    if (!fatal) this.reportOddRows(slab);
    return this.batchOf(slab, fatal?.index ?? slab.count, stamp);
  }

  private takeSlab(max: number): CsvSlab | undefined {
    try {
      return this.reader.take(max);
    } catch (error) {
      throw toFormatError(error, this.options.source);
    }
  }

  /** Returns the first `count` records of the slab. */
  private batchOf(slab: CsvSlab, count: number, stamp: Stamp | undefined): DecodedBatch {
    const { bytes, starts, ends } = slab;
    const all: DecodedBatch = {
      batch: slabBatch(slabOf(slab), stampFields(slab, stamp)),
      offset: slab.offset,
      offsetAfter: (index) => slab.offsetAfter(index),
      release: () => this.pool.release(bytes),
    };
    if (count === slab.count && !hasEmptyRow(slab)) return all;

    const [decoded, skipped] = withoutEmpty(all, count, (index) => starts[index] === ends[index]);
    this.skipped = skipped;
    this.unreportedEmptyRows += count - decoded.batch.length;
    return decoded;
  }

  private firstRaggedRow({ ragged: [ragged] }: CsvSlab): FatalRow | undefined {
    if (!ragged) return undefined;
    const { index, offset, line, fields } = ragged;
    const details = { source: this.options.source, offset, line, fields, columns: this.columns.length };
    return { index, error: formatErrors.RAGGED_ROW({ ...details, cause: this.likelyCause(ragged) }) };
  }

  private likelyCause({ index, fields, raw }: RaggedRow): "escape" | "unnamed" | "layout" | "row" {
    const surplus = fields - this.columns.length;
    if (this.options.csv.escape === undefined && raw.includes('\\"')) return "escape";
    if (surplus > 0 && surplus <= this.layout.trailingFields) return "unnamed";
    return this.isAtFirstRow && index === 0 ? "layout" : "row";
  }

  private firstTotalsRow(slab: CsvSlab): FatalRow | undefined {
    const index = this.totals?.find(slab) ?? -1;
    if (index < 0) return undefined;
    const where = `the row before byte ${slab.offsetAfter(index)}`;
    const { source } = this.options;
    return { index, error: formatErrors.NOT_A_RECORD({ source, where, what: "totals", skip: this.layout.linesAbove }) };
  }

  private reportOddRows(slab: CsvSlab): void {
    for (const kind of ["short", "long"] as const) {
      if (slab[kind] > 0)
        this.options.onRagged?.({ kind, count: slab[kind], columns: this.columns.length, before: slab.offset });
    }
    this.nullHints.checkRows(slab.bytes.subarray(slab.starts[0], slab.ends[slab.count - 1]));
  }

  /** Reports once no more rows are in sight, which is usually at the end of the file. */
  private reportEmptyRows(): undefined {
    if (this.unreportedEmptyRows === 0 || (!this.hasEnded && this.pending > 0)) return;
    this.options.onEmptyRows?.(this.unreportedEmptyRows);
    this.unreportedEmptyRows = 0;
  }
}

interface FatalRow {
  readonly index: number;
  readonly error: Error;
}

function hasEmptyRow({ starts, ends, count }: CsvSlab): boolean {
  for (let index = 0; index < count; index++) if (starts[index] === ends[index]) return true;
  return false;
}

function earlier(a: FatalRow | undefined, b: FatalRow | undefined): FatalRow | undefined {
  return a && b && b.index < a.index ? b : (a ?? b);
}
