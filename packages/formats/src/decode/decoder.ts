import type { MessageBatch } from "@mqb/core/plugin";
import type { OversizeRecord } from "@mqb/kernel";
import type { CellUses, EarlierFiles, Pattern } from "@mqb/sdk/unstable";
import type { CsvSettings } from "../csv-dialect.ts";
import type { NonEnvelopeReason } from "../envelope/parse.ts";
import type { RecordFormat } from "../format.ts";
import type { CsvLayout } from "./layout/find-layout.ts";

export interface DecodedBatch {
  readonly batch: MessageBatch;
  /** The offset in the decoded stream at which to resume after this batch. */
  readonly offset: number;
  /** The offset at which to resume after message `index`. */
  offsetAfter(index: number): number;
  /** A record that was skipped because it is too long. If set, the batch is empty. */
  readonly oversize?: OversizeRecord;
  /** The number of titles and empty rows that were skipped. If set, the batch is empty. */
  readonly skipped?: number;
  /** Set if rows between the messages were skipped: for each message, the number of the batch's records before it. */
  readonly numbers?: Uint32Array | undefined;
  /** Recycles the batch's memory. Optional; call it at most once, when the batch is no longer referenced. */
  release?(): void;
}

/**
 * Provides source metadata for a record, given its `recordsBefore` and end offset. Called lazily when the metadata is read.
 */
export type Stamp = (index: number, offsetAfter: number, into: Map<string, string>) => void;

/**
 * Decodes the chunks of one stream into batches. After each `feed` and after `end`, call `take` until it returns
 * `undefined`. On invalid data, `take` first returns the preceding records and then throws a `permanent` error with the
 * source and offset. The decoder owns the chunks and may modify them.
 */
export interface RecordDecoder {
  /** Whether batches are views of the chunks. If not, a chunk can be reused once `take` returns `undefined`. */
  readonly keepsChunks: boolean;
  feed(bytes: Buffer, start?: number, end?: number): void;
  end(): void;
  take(max: number, stamp?: Stamp): DecodedBatch | undefined;
  /** The offset of the first byte not yet returned in a batch. */
  readonly offset: number;
  /** The number of bytes of an incomplete record that were fed so far. */
  readonly pending: number;
  /** For `csv`: the layout, once it is known. */
  readonly layout?: CsvLayout | undefined;
  /** Whether a record is withheld only because later input may still change it. Default: `false`. */
  readonly holdsRecord?: boolean;
  /** Lets `take` return the withheld record without ending the input. */
  flush?(): void;
}

export interface DecoderOptions {
  readonly format: RecordFormat;
  readonly delimiter: Uint8Array;
  readonly csv: CsvSettings;
  /** For `csv`: converts local numbers and dates. */
  readonly local?: LocalCsvOptions;
  /** For `raw`: matches the first line of a record. Other lines continue the record before them. */
  readonly recordStart?: Pattern | undefined;
  /** For `raw`: the stream is JSON Lines, and so must be UTF-8. */
  readonly isJsonLines?: boolean;
  /** Names the stream in errors. */
  readonly source: string;
  /** The offset of the first chunk. A byte-order mark and a CSV header are expected only at offset 0. */
  readonly offset: number;
  /** The layout of a CSV file. Required when resuming after its header. */
  readonly layout?: CsvLayout | undefined;
  /** Gives the columns of a CSV header the names that they have in the records. */
  readonly renameColumns?: (header: readonly string[]) => readonly string[];
  readonly maxMessageBytes: number;
  readonly onOversize: "fail" | "skip";
  /** Called once per kind if a record is not an envelope. The whole record becomes the payload. */
  readonly onNonEnvelope?: (kind: NonEnvelopeReason, offset: number) => void;
  /** Called once if the layout of a CSV file is not the plain one. */
  readonly onLayout?: (description: string, hasTitle: boolean) => void;
  /** Called with the number of empty CSV rows that were skipped since the last call. */
  readonly onEmptyRows?: (count: number) => void;
  /** Called per batch and kind for CSV rows that have too few or too many fields. */
  readonly onRagged?: (rows: RaggedReport) => void;
  /** Called once per CSV column in which some cells were converted to a number or date, and others are text. */
  readonly onMixedColumn?: (column: string) => void;
  /** Called once if only empty CSV cells are null, and a cell has the text that database exports use for null. */
  readonly onNullText?: (text: string) => void;
  /** With `csv.backslash_null`: called once if the input has such a cell, which other writers mean as text. */
  readonly onBackslashNull?: () => void;
}

export interface LocalCsvOptions {
  readonly uses: CellUses;
  /** Whether any cell may be needed. Asked at the first chunk, to spare other routes the sample. */
  readonly isUsed: () => boolean;
  readonly earlier: EarlierFiles;
  /** The first bytes of the file in UTF-8, if decoding starts at a later offset. */
  readonly head?: Buffer | undefined;
  /** Called with a sentence if a column has local spellings. */
  readonly onChosen: (summary: string) => void;
}

export interface RaggedReport {
  readonly kind: "short" | "long";
  readonly count: number;
  readonly columns: number;
  /** The end offset of the batch that contains the row. */
  readonly before: number;
}
