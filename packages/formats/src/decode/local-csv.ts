import { type CellProblem, LocalCells } from "@mqb/sdk/unstable";
import { textColumns } from "../cell-options.ts";
import { formatErrors } from "../errors.ts";
import { CsvDecoder } from "./csv.ts";
import type { DecodedBatch, DecoderOptions, LocalCsvOptions, RecordDecoder, Stamp } from "./decoder.ts";
import type { CsvLayout } from "./layout/find-layout.ts";
import { mapCells } from "./map-cells.ts";

/** The conventions of a file are chosen from the rows in at most this many of its first bytes. */
export const CONVENTION_SAMPLE_BYTES = 1024 * 1024;
const SAMPLE_BATCH_ROWS = 1024;
const SEPARATORS = new Map<number | undefined, "comma" | "semicolon">([
  [0x2c, "comma"],
  [0x3b, "semicolon"],
]);

/**
 * Decodes CSV, and converts local numbers and dates for the targets and steps that need their values.
 *
 * A second decoder reads the first chunk ahead, so that the choice does not depend on the batch size. Input is withheld only
 * while its rows allow two readings, so a pipe with certain rows is not delayed.
 *
 * It passes through these states:
 * 1. No row yet: `sampler` is set, and `cells` is not. Both decoders get the input.
 * 2. Undecided: both are set. Only `sampler` gets the input, and `withheld` keeps it for `rows`. If that is still so when
 *    `isSampleComplete`, `pendingError` is set, and no row is returned.
 * 3. Chosen: `sampler` is unset. `rows` gets all input, and `cells`, if it is still set, converts what `take` returns.
 */
export class LocalCsvDecoder implements RecordDecoder {
  readonly keepsChunks = false;
  private readonly options: DecoderOptions;
  private readonly local: LocalCsvOptions;
  private readonly rows: RecordDecoder;
  /** Set until the conventions are chosen. */
  private sampler: CsvDecoder | undefined;
  private sampledBytes = 0;
  private hasSampledRows = false;
  /** No further row can join the sample. */
  private isSampleComplete = false;
  /** The chunks that `rows` has not received yet. */
  private withheld: Buffer[] = [];
  /** `undefined` if no cell can change or be rejected. */
  private cells: LocalCells | undefined;
  /** An error to throw after the preceding rows have been returned. */
  private pendingError: unknown;

  constructor(options: DecoderOptions, local: LocalCsvOptions) {
    this.options = options;
    this.local = local;
    this.rows = new CsvDecoder(options);
    // The sampler gets no callbacks, which would log everything twice.
    const { format, delimiter, csv, source, maxMessageBytes, onOversize, renameColumns, offset, layout } = options;
    const silent = {
      format,
      delimiter,
      csv,
      source,
      maxMessageBytes,
      onOversize,
      ...(renameColumns && { renameColumns }),
    };
    const resumed = { ...silent, layout, offset };
    this.sampler = new CsvDecoder(local.head ? { ...silent, offset: 0 } : resumed);

    if (local.head) {
      this.sample(local.head);
      this.sampler?.flush?.();
      this.readSample();
      // A run that stopped after the header has chosen nothing, and the sampler must not get the same bytes again.
      if (this.hasSampledRows) this.isSampleComplete = true;
      else this.sampler = new CsvDecoder(resumed);
    }
  }

  get offset(): number {
    return this.rows.offset;
  }

  get pending(): number {
    return this.withheld.reduce((sum, { length }) => sum + length, this.rows.pending);
  }

  get layout(): CsvLayout | undefined {
    return this.rows.layout;
  }

  get holdsRecord(): boolean {
    return this.withheld.length > 0 || this.rows.holdsRecord === true;
  }

  feed(bytes: Buffer, start = 0, end = bytes.length): void {
    if (this.sampler && !this.cells && !this.local.isUsed()) this.sampler = undefined;
    if (this.sampler) this.sample(bytes.subarray(start, end));
    if (this.tryChoose() && this.withheld.length === 0) {
      this.rows.feed(bytes, start, end);
      return;
    }

    this.withheld.push(Buffer.from(bytes.subarray(start, end)));
    if (!this.sampler) this.release();
  }

  flush(): void {
    this.sampler?.flush?.();
    this.finishSample();
    this.rows.flush?.();
  }

  end(): void {
    if (!this.isSampleComplete) this.sampler?.end();
    this.finishSample();
    this.rows.end();
  }

  take(max: number, stamp?: Stamp): DecodedBatch | undefined {
    if (this.pendingError) throw this.pendingError;
    if (this.withheld.length > 0) return undefined;

    const { cells } = this;
    const decoded = this.rows.take(max, stamp);
    if (!decoded || !cells) return decoded;

    const { converted, error } = mapCells(decoded, (column, bytes, start, end, row) => {
      if (cells.skips(column, bytes, start, end)) return undefined;
      const result = cells.convert(column, bytes.toString("utf8", start, end));
      if (typeof result === "object") throw this.errorFor(result, decoded.offsetAfter(row));
      return result;
    });
    this.pendingError = error;
    if (error && converted.batch.length === 0) throw error;
    return converted;
  }

  private sample(chunk: Buffer): void {
    if (this.isSampleComplete) return;
    // A row that is longer than the sample must still arrive, or there would be no columns to choose for.
    const room = this.hasSampledRows || this.sampledBytes < CONVENTION_SAMPLE_BYTES;
    const part = room ? chunk.subarray(0, CONVENTION_SAMPLE_BYTES - this.sampledBytes) : chunk;
    this.sampledBytes += part.length;

    // A decoder may modify its input.
    this.sampler?.feed(Buffer.from(part));
    this.readSample();
    if (this.hasSampledRows) this.isSampleComplete ||= this.sampledBytes >= CONVENTION_SAMPLE_BYTES;
    else if (part.length < chunk.length) this.sample(chunk.subarray(part.length));
  }

  private readSample(): void {
    for (let decoded = this.nextSampled(); decoded; decoded = this.nextSampled()) {
      const { batch, offsetAfter } = decoded;
      if (batch.length === 0) continue;
      this.hasSampledRows = true;

      const cells = (this.cells ??= this.createCells());
      if (!cells.isNeeded) {
        this.isSampleComplete = true;
        return;
      }
      mapCells(decoded, (column, bytes, start, end, row) => {
        cells.add(column, bytes.toString("utf8", start, end), offsetAfter(row));
        return undefined;
      });
    }
  }

  private nextSampled(): DecodedBatch | undefined {
    try {
      return this.isSampleComplete ? undefined : this.sampler?.take(SAMPLE_BATCH_ROWS);
    } catch {
      // `rows` reports the invalid row when it gets there.
      this.isSampleComplete = true;
      return undefined;
    }
  }

  private createCells(): LocalCells {
    const names = this.sampler?.columns ?? [];
    const { decimal, thousands, date_format: dateFormat, text } = this.options.csv.cells ?? {};
    return new LocalCells({
      names,
      uses: this.local.uses(names),
      textColumns: textColumns(text, names),
      kinds: [...(decimal || thousands ? [] : (["number"] as const)), ...(dateFormat ? [] : (["time"] as const))],
      separator: SEPARATORS.get(this.sampler?.layout?.separator) ?? "other",
      earlier: this.local.earlier,
    });
  }

  /** Returns whether `rows` may receive the input: the conventions are chosen, or it has no row yet. */
  private tryChoose(): boolean {
    const { cells } = this;
    if (!this.sampler || !cells) return true;

    const problem = cells.choose();
    if (problem) {
      if (this.isSampleComplete) this.pendingError ??= this.errorFor(problem, problem.offset);
      return false;
    }

    this.sampler = undefined;
    if (!cells.isNeeded) this.cells = undefined;
    const { summary } = cells;
    if (summary.length > 0) this.local.onChosen(`reading ${summary.join(" and ")}`);
    return true;
  }

  private finishSample(): void {
    this.readSample();
    this.isSampleComplete ||= this.hasSampledRows;
    if (this.tryChoose()) this.release();
  }

  private release(): void {
    if (this.withheld.length > 0) this.rows.feed(Buffer.concat(this.withheld));
    this.withheld = [];
  }

  private errorFor({ column, reason, hint }: CellProblem, offset: number): Error {
    return formatErrors.INVALID_CELL({ source: this.options.source, offset, column, reason, hint });
  }
}
