import type { Payloads } from "@mqb/codecs";
import type { MessageBatch } from "@mqb/core/plugin";
import { BufferPool } from "@mqb/core/unstable";
import { keyCountError } from "@mqb/json";
import { type CsvRejection, type CsvRows, csvHeaderRow, JsonToCsv, jsonColumns } from "@mqb/kernel";
import { type CsvSettings, kernelDialect } from "../csv-dialect.ts";
import { formatErrors } from "../errors.ts";
import { escapeFormulas, escapeName } from "./csv-formulas.ts";
import { findSharedColumn, mayShareColumn, withJsonNulls } from "./csv-values.ts";
import {
  type EncodedBatch,
  NONE_REJECTED,
  POOLED_OUTPUTS,
  payloadAt,
  payloadsOf,
  type RejectedRecord,
} from "./encoder.ts";

const BOM = Buffer.from("\ufeff");

/** The current state of the target file or object. */
export interface CsvTarget {
  /** Undefined if the target has no columns yet. */
  readonly columns: readonly string[] | undefined;
  /** Whether the target is empty and needs a header. */
  readonly empty: boolean;
}

export interface EncodedRows extends EncodedBatch {
  /** The columns of the rows, or undefined if no message could be encoded. */
  readonly columns: readonly string[] | undefined;
}

export interface CsvEncoderOptions {
  readonly csv: CsvSettings;
  readonly delimiter: Uint8Array;
  /** Called for each batch of which `on_mismatch: warn` omits a field. */
  readonly onDroppedField?: (key: string) => void;
}

interface Rows {
  readonly chunk: Buffer | undefined;
  readonly rejected: readonly RejectedRecord[];
}

/** `csv`: a row per JSON object. The columns are those of the target, those configured, or those of the first batch. */
export class CsvEncoder {
  private readonly csv: CsvSettings;
  private readonly nested: "flatten" | "json";
  /** Fields without a column are not dropped unless the configuration says so. */
  private readonly preservesFields: boolean;
  private readonly dialect: {
    separator: number;
    quote: number | null;
    delimiter: Uint8Array;
    nullMarker?: string;
    backslashNull: boolean;
  };
  private readonly onDroppedField: CsvEncoderOptions["onDroppedField"];
  private readonly pool = new BufferPool(POOLED_OUTPUTS);
  private rows: JsonToCsv | undefined;

  constructor({ csv, delimiter, onDroppedField }: CsvEncoderOptions) {
    this.csv = csv;
    this.nested = csv.nested ?? "flatten";
    this.preservesFields = csv.onMismatch === undefined && csv.columns.length === 0;
    const { separator = 44, quote = 34 } = kernelDialect(csv, delimiter);
    this.dialect = { separator, quote, delimiter, backslashNull: csv.backslashNull };
    if (csv.nullMarker !== undefined) this.dialect.nullMarker = csv.nullMarker;
    this.onDroppedField = onDroppedField;
  }

  /** @throws A `config` error if the configured columns cannot be written. */
  encode(batch: MessageBatch, target: CsvTarget): EncodedRows {
    const payloads = withJsonNulls(batch);
    checkKeyCounts(payloads);
    let columns = target.columns ?? this.chooseColumns(payloads);
    if (columns === undefined) return { chunks: [], rejected: this.rejectAll(payloads), columns: undefined };
    let result = this.writer(columns).encode(payloads);
    if (this.preservesFields && target.columns === undefined && result.unknown > 0) {
      columns = widenColumns(columns, payloads, this.csv.nested, (names) => this.headerOf(names) !== undefined);
      result = this.writer(columns).encode(payloads);
    }
    const { chunk, rejected } = this.finishRows(payloads, columns, result);
    if (chunk === undefined) return { chunks: [], rejected, columns: undefined };
    const chunks = [this.csv.escapesFormulas ? this.withoutFormulas(chunk) : chunk];
    if (target.empty && this.csv.header) {
      const header = this.headerOf(columns);
      if (!header) throw formatErrors.CSV_COLUMN_NAME({});
      chunks.unshift(header);
    }
    // A reader drops a leading byte-order mark, so one that belongs to the first name or value needs another before it.
    if (target.empty && (this.csv.bom || chunks[0]!.indexOf(BOM) === 0)) chunks.unshift(BOM);
    return { chunks, rejected, columns };
  }

  /**
   * Returns the start of a file with these columns.
   * @throws A `config` error if a name cannot be written.
   */
  header(columns: readonly string[]): Buffer {
    const header = this.headerOf(columns);
    if (!header) throw formatErrors.CSV_COLUMN_NAME({});
    return this.csv.bom || header.indexOf(BOM) === 0 ? Buffer.concat([BOM, header]) : header;
  }

  /** Returns the bytes that extend a row by `count` nulls. */
  nullCells(count: number): Buffer {
    const { separator, nullMarker = "" } = this.dialect;
    return Buffer.from((String.fromCharCode(separator) + nullMarker).repeat(count));
  }

  /** Returns the fields of the batch that have a value but no column. None if there are too many for one file. */
  newColumns(batch: MessageBatch, columns: readonly string[]): readonly string[] {
    const payloads = payloadsOf(batch);
    checkKeyCounts(payloads);
    const known = new Set(columns);
    for (let index = 0; index < payloads.count; index++)
      for (const name of jsonColumns(payloadAt(payloads, index), this.nested, known, "omit") ?? []) known.add(name);
    const added = [...known].slice(columns.length);
    return known.size <= MAX_WIDENED_COLUMNS && this.headerOf(added) ? added : [];
  }

  /** See `RecordEncoder.release`. */
  release(chunks: readonly Buffer[]): void {
    for (const chunk of chunks) this.pool.release(chunk);
  }

  /** Returns `undefined` if a name needs quotes and the dialect has none. */
  private headerOf(columns: readonly string[]): Buffer | undefined {
    const { escapesFormulas, separator } = this.csv;
    try {
      return csvHeaderRow(escapesFormulas ? columns.map((name) => escapeName(name, separator)) : columns, this.dialect);
    } catch {
      return undefined;
    }
  }

  private withoutFormulas(rows: Buffer): Buffer {
    const escaped = escapeFormulas(rows, this.dialect);
    if (escaped !== rows) this.pool.release(rows);
    return escaped;
  }

  /** Applies the mismatch policy to a first encoding of the batch. */
  private finishRows(payloads: Payloads, columns: readonly string[], first: CsvRows): Rows {
    const mismatched = this.excluded(payloads, columns, first);
    const out = new Set(mismatched.map((item) => item.index));
    const unreadable = this.unreadable(payloads, columns, first).filter(({ index }) => !out.has(index));
    for (const { index } of unreadable) out.add(index);

    const included =
      out.size > 0 ? payloads.starts.map((_, index) => index).filter((index) => !out.has(index)) : undefined;
    const written = included ? selectPayloads(payloads, included) : payloads;
    const result = included ? this.writer(columns).encode(written) : first;
    if (result.unknown > 0 && this.csv.columns.length === 0) this.reportDroppedField(written, columns);
    const others = result.rejected.map((item) =>
      rejection({ ...item, index: included?.[item.index] ?? item.index }, columns),
    );
    const rejected = [...mismatched, ...unreadable, ...others].sort((a, b) => a.index - b.index);
    return { chunk: result.count === 0 ? undefined : result.bytes, rejected };
  }

  /** The records that the kernel encoded but that must not be written. */
  private excluded(payloads: Payloads, columns: readonly string[], result: CsvRows): readonly RejectedRecord[] {
    if (this.preservesFields) return result.unknown > 0 ? this.rejectFromNewField(payloads, columns) : NONE_REJECTED;
    if (result.missing === 0) return NONE_REJECTED;
    if (this.csv.onMismatch === "fail") return this.withMissingKeys(payloads, columns);
    return this.hasEmptyRow(result.bytes, columns) ? this.withoutAnyColumn(payloads, columns) : NONE_REJECTED;
  }

  /** Fails the first record with a value that has no column, and all later ones, so that a retry keeps their order. */
  private rejectFromNewField(payloads: Payloads, columns: readonly string[]): readonly RejectedRecord[] {
    const known = new Set(columns);
    for (let index = 0; index < payloads.count; index++) {
      const key = jsonColumns(payloadAt(payloads, index), this.nested, known, "omit")?.find((name) => !known.has(name));
      if (key === undefined) continue;
      const error = formatErrors.CSV_NEW_COLUMN({ key, columns });
      return Array.from({ length: payloads.count - index }, (_, offset) => ({ index: index + offset, error }));
    }
    return NONE_REJECTED;
  }

  private reportDroppedField(payloads: Payloads, columns: readonly string[]): void {
    if (this.csv.onMismatch !== "warn") return;

    const known = new Set(columns);
    for (let index = 0; index < payloads.count; index++) {
      const key = jsonColumns(payloadAt(payloads, index), this.nested, known)?.find((name) => !known.has(name));
      if (key === undefined) continue;

      this.onDroppedField?.(key);
      return;
    }
  }

  /** The records whose row would be read back with another value, or without one of theirs. */
  private unreadable(payloads: Payloads, columns: readonly string[], result: CsvRows): RejectedRecord[] {
    // Null in the only column is written as `""`, because readers skip an empty line. That reads back as an empty string.
    const hidesNull = columns.length === 1 && this.dialect.nullMarker === "" && this.hasEmptyRow(result.bytes, columns);
    const mayShare = this.nested === "flatten" && mayShareColumn(payloads, columns);
    const rejected: RejectedRecord[] = [];
    if (!hidesNull && !mayShare) return rejected;

    const known = new Set(columns);
    const invalid = new Set(result.rejected.map(({ index }) => index));
    for (let index = 0; index < payloads.count; index++) {
      if (invalid.has(index)) continue;

      const record = payloadAt(payloads, index);
      const shared = mayShare ? findSharedColumn(record, known) : undefined;
      if (shared !== undefined) rejected.push({ index, error: formatErrors.CSV_SAME_COLUMN({ column: shared }) });
      else if (hidesNull && !jsonColumns(record, this.nested, known, "omit")?.includes(columns[0]!))
        rejected.push({ index, error: formatErrors.CSV_ONLY_NULL({ column: columns[0]! }) });
    }
    return rejected;
  }

  /** With configured columns and `on_mismatch: fail`, extra keys are dropped but a missing key rejects the record. */
  private withMissingKeys(payloads: Payloads, columns: readonly string[]): RejectedRecord[] {
    const rejected: RejectedRecord[] = [];
    const known = new Set(columns);
    for (let index = 0; index < payloads.count; index++) {
      const keys = jsonColumns(payloadAt(payloads, index), this.nested, known);
      if (keys === undefined) continue;
      // The keys are unique.
      const supplied = keys.filter((key) => known.has(key)).length;
      if (supplied < columns.length)
        rejected.push({ index, error: formatErrors.CSV_MISSING_KEYS({ supplied, columns: columns.length }) });
    }
    return rejected;
  }

  /** Whether any row may be empty, which would drop all data of its record. */
  private hasEmptyRow(rows: Buffer, columns: readonly string[]): boolean {
    const { separator, quote, delimiter, nullMarker = "" } = this.dialect;
    const cells = columns.map(() => nullMarker).join(String.fromCharCode(separator));
    const row = Buffer.concat([
      cells === "" && quote !== null ? Buffer.of(quote, quote) : Buffer.from(cells),
      delimiter,
    ]);
    return rows.indexOf(row) === 0 || rows.indexOf(Buffer.concat([delimiter, row])) >= 0;
  }

  /** Records that have none of the columns. They are rejected regardless of `on_mismatch`. */
  private withoutAnyColumn(payloads: Payloads, columns: readonly string[]): RejectedRecord[] {
    const rejected: RejectedRecord[] = [];
    const known = new Set(columns);
    for (let index = 0; index < payloads.count; index++) {
      const keys = jsonColumns(payloadAt(payloads, index), this.nested, known);
      if (keys === undefined || keys.some((key) => known.has(key))) continue;
      rejected.push({ index, error: formatErrors.CSV_NO_COLUMN({ keys, columns }) });
    }
    return rejected;
  }

  private writer(columns: readonly string[]): JsonToCsv {
    if (this.rows?.columns !== columns) {
      this.rows = new JsonToCsv({
        ...this.dialect,
        columns,
        allocate: this.pool.take,
        positions: false,
        nested: this.nested,
        mismatch: this.csv.onMismatch === "fail" && this.csv.columns.length === 0 ? "reject" : "write",
      });
    }
    return this.rows;
  }

  private chooseColumns(payloads: Payloads): readonly string[] | undefined {
    if (this.csv.columns.length > 0) return this.csv.columns;
    for (let i = 0; i < payloads.count; i++) {
      const columns = jsonColumns(payloadAt(payloads, i), this.nested);
      if (columns !== undefined && (!this.csv.header || this.headerOf(columns))) return columns;
    }
    return undefined;
  }

  private rejectAll(payloads: Payloads): readonly RejectedRecord[] {
    const columns = ["_"];
    const rejected = new JsonToCsv({ ...this.dialect, columns }).encode(payloads).rejected;
    const reasons = new Map(rejected.map((item) => [item.index, rejectionError(item, columns)]));
    return Array.from({ length: payloads.count }, (_, index) => ({
      index,
      error: reasons.get(index) ?? keyError(payloadAt(payloads, index)),
    }));
  }
}

/** The names of a record's keys are collected on the heap, so their number is checked first. */
function checkKeyCounts({ bytes, starts, ends, count }: Payloads): void {
  for (let index = 0; index < count; index++) {
    const error = keyCountError(bytes, starts[index], ends[index]);
    if (error) throw error;
  }
}

/** Why the keys of a valid JSON object cannot become a header. */
function keyError(object: Buffer): Error {
  return jsonColumns(object, "flatten")
    ? formatErrors.CSV_NEEDS_QUOTE({ what: "a column name" })
    : formatErrors.LONE_SURROGATE({ what: "a key of the payload" });
}

function selectPayloads({ bytes, starts, ends }: Payloads, indices: Uint32Array): Payloads {
  const pick = (from: Uint32Array): Uint32Array => indices.map((index) => from[index]!);
  return { bytes, starts: pick(starts), ends: pick(ends), count: indices.length };
}

function rejection(item: CsvRejection, columns: readonly string[]): RejectedRecord {
  return { index: item.index, error: rejectionError(item, columns) };
}

function rejectionError(item: CsvRejection, columns: readonly string[]): Error {
  switch (item.reason) {
    case "lone_surrogate":
      return formatErrors.LONE_SURROGATE({ what: "the payload" });
    case "unknown_key":
      return formatErrors.CSV_EXTRA_KEY({ key: item.key ?? "" });
    case "missing_column":
      return formatErrors.CSV_MISSING_KEYS({ supplied: item.present ?? 0, columns: columns.length });
    case "unquotable":
      return formatErrors.CSV_NEEDS_QUOTE({ what: "a value" });
    case "too_deep":
      return formatErrors.CSV_TOO_DEEP({});
    default:
      return formatErrors.CSV_NOT_OBJECT({ what: DESCRIPTIONS[item.reason] });
  }
}

const DESCRIPTIONS = {
  not_json: "not JSON",
  not_object: "not a JSON object",
  empty_object: "an empty object",
  ill_formed_utf8: "not UTF-8",
} as const;

/** Bounds the size of the rows when every record has different keys. */
const MAX_ADDED_COLUMNS = 1000;
/** Bounds how often a file is rewritten for new columns. */
const MAX_WIDENED_COLUMNS = 2000;

/**
 * Extends the columns of the first record so that they cover the whole first batch. If `nested` is not configured, an
 * object whose keys vary, such as a `jsonb` value, gets one JSON column instead of one column per leaf.
 */
function widenColumns(
  first: readonly string[],
  payloads: Payloads,
  nested: "flatten" | "json" | undefined,
  isWritable: (names: readonly string[]) => boolean,
): readonly string[] {
  let columns = new Set(first);
  const topLevel = new Set<string>();
  for (let index = 0; index < payloads.count; index++) {
    const record = payloadAt(payloads, index);
    const keys = jsonColumns(record, "json") ?? [];
    for (const key of keys) topLevel.add(key);
    const extra = (jsonColumns(record, nested ?? "flatten", columns) ?? []).filter((name) => !columns.has(name));
    if (extra.length === 0 || columns.size + extra.length > first.length + MAX_ADDED_COLUMNS) continue;
    if (!isWritable(extra)) continue;
    for (const name of extra) {
      const key = nested || keys.includes(name) ? name : keys.find((item) => name.startsWith(`${item}.`))!;
      const isLeaf = (column: string): boolean => !nested && column.startsWith(`${key}.`) && !topLevel.has(column);
      columns = new Set([...columns].map((column) => (isLeaf(column) ? key : column))).add(key);
    }
  }
  return [...columns];
}
