import type { Slab } from "@mqb/core/plugin";
import { type SlabFields, slabBatch } from "@mqb/core/unstable";
import { compileFields, type FieldFinder, FieldKind, numberText, readString } from "@mqb/json";
import type { MessageBatch, Metadata, Page } from "@mqb/sdk";
import { JSON_NULLS, type PassRows, type PassStart } from "@mqb/sdk/tables";
import { NO_POSITIONS } from "@mqb/sdk/unstable";
import type { PreparedPages } from "../contract/pages.ts";
import type { RowPage } from "../contract/scan.ts";
import { errors } from "../errors.ts";
import { CURSOR_KEY, TABLE_KEY } from "../metadata.ts";
import type { Warnings } from "../sink/warnings.ts";
import type { CursorOffsets } from "./cursor-offsets.ts";
import type { Horizon } from "./horizon.ts";
import { positionOf, positionValues } from "./keyset.ts";

export interface PageReaderOptions {
  readonly pages: PreparedPages;
  readonly column: string;
  readonly table: string;
  readonly target: string;
  /** Limits reads to values that no open transaction can precede. */
  readonly horizon?: Horizon | undefined;
  /** Limits the reader to one pass over these cursor values. */
  readonly range?: { readonly start: PassStart | undefined; readonly upTo: string };
  /** The `tieBreakers` that `pages` was prepared with. */
  readonly tieBreakers?: readonly string[] | undefined;
  /** Adds `mqb.src.*` metadata. */
  readonly addPositions: boolean;
  readonly warnings?: Warnings;
  /** Set if a sink stores positions. */
  readonly offsets?: CursorOffsets | undefined;
  readonly isProvisional?: () => boolean;
}

/** The result of one query, which is delivered in one or more batches. */
interface Rows {
  readonly slab: RowPage;
  /** The first row that has not been delivered. */
  next: number;
  /** The end of the deliverable rows. A full result omits its last value, whose rows may continue in the next one. */
  readonly end: number;
  readonly isFull: boolean;
  /** Batches that still reference `slab`. */
  references: number;
}

/** The target size of a query result, which bounds the prefetch. */
const QUERY_BYTES = 2 * 1024 * 1024;
const MAX_QUERY_ROWS = 20_000;
const MAX_POOLED_ID_BUFFERS = 4;
const EMPTY: Slab = { bytes: Buffer.alloc(0), starts: new Uint32Array(0), ends: new Uint32Array(0) };

/**
 * Reads a table in the order of a column and prefetches one query. Rows that have no order among each other stay in one
 * batch.
 *
 * `after` is the value of the last delivered row, `rows` is the result that is being delivered, and `prefetched` follows
 * it and exists only if it was full. A read after any other value is a rewind, which discards both results. The memory
 * of a result is recycled when all of its rows were delivered and no batch references it.
 */
export class PageReader {
  private readonly options: PageReaderOptions;
  private readonly cursorValues: CursorValues;
  /** The cursor values followed by the tie-breakers. */
  private readonly values: CursorValues;
  private readonly idBuffers: Uint8Array[] = [];
  private rows: Rows | undefined;
  /** The value of the last delivered row. */
  private after: string | undefined;
  private prefetched: Promise<Rows> | undefined;
  private averageRowBytes = 0;
  private rewinds = 0;

  constructor(options: PageReaderOptions) {
    this.options = options;
    const columns = options.pages.columns ?? [options.column];
    this.cursorValues = new CursorValues(columns, options.pages.kind);
    const { tieBreakers = [] } = options;
    this.values = tieBreakers.length > 0 ? new CursorValues([...columns, ...tieBreakers], "str") : this.cursorValues;
  }

  /** Returns the next batch after a cursor value. The page's position is `int:VALUE` or `str:VALUE`. */
  async read(after: string | undefined, max: number, signal: AbortSignal): Promise<Page | undefined> {
    if (after !== this.after) this.rewind(after);
    return await this.next(max, signal);
  }

  /** Returns the batch after the previous one. */
  async next(max: number, signal: AbortSignal): Promise<(Page & PassRows) | undefined> {
    const { after } = this;
    if (!this.rows || this.rows.next === this.rows.end) {
      if (this.options.range && this.rows?.isFull === false) return undefined;
      const { prefetched } = this;
      this.prefetched = undefined;
      const rows = (this.rows = await (prefetched ?? this.query(after, max, signal)));
      if (rows.isFull) this.prefetch(this.valueAt(rows.slab, rows.end - 1), max, signal);
    }
    const { rows } = this;
    const { slab, next: start } = rows;
    const end = start + max >= rows.end ? rows.end : this.startOfRun(slab, start, start + max, max);
    if (end === start) return undefined;
    rows.next = end;
    this.after = this.valueAt(slab, end - 1);
    const page = this.page(rows, start, end);
    page.batch.positions =
      this.options.offsets?.positionsOf({
        batch: page.batch,
        valuesAt: (index) => this.cursorValues.read(slab, start + index) as string[],
        before: this.valuesBefore(after),
        isProvisional: this.options.isProvisional?.() ?? false,
      }) ?? NO_POSITIONS;
    return page;
  }

  async close(): Promise<void> {
    await this.prefetched?.catch(() => {});
  }

  /** The values of the row that precedes a page, if it is known. */
  private valuesBefore(after: string | undefined): readonly string[] | undefined {
    if (after !== undefined) return positionValues(after, this.values.columns.length);
    const start = this.options.range?.start;
    return start && positionValues(start.position, this.cursorValues.columns.length);
  }

  private rewind(after: string | undefined): void {
    this.rewinds += 1;
    this.after = after;
    this.rows = this.prefetched = undefined;
    this.options.horizon?.reopen();
  }

  /** Returns the first row after `from` that has the value of `row`. */
  private startOfRun(slab: Slab, from: number, row: number, max: number): number {
    const value = this.valueAt(slab, row);
    let start = row;
    while (start > from && this.valueAt(slab, start - 1) === value) start--;
    if (start === from)
      throw errors.CURSOR_DUPLICATES({ column: this.options.column, target: this.options.target, max });
    return start;
  }

  private prefetch(after: string, max: number, signal: AbortSignal): void {
    this.prefetched = this.query(after, max, signal);
    // The next read reports the error.
    this.prefetched.catch(() => {});
  }

  private async query(after: string | undefined, max: number, signal: AbortSignal): Promise<Rows> {
    const { rewinds } = this;
    const { pages, horizon, range } = this.options;
    const fitting = this.averageRowBytes > 0 ? Math.floor(QUERY_BYTES / this.averageRowBytes) : 0;
    // One row more than a batch shows whether the batch's last value continues.
    const limit = Math.max(max + 1, Math.min(fitting, MAX_QUERY_ROWS));
    const upTo = range?.upTo ?? (await horizon?.next(signal));
    if (horizon && upTo === undefined) return { slab: EMPTY, next: 0, end: 0, isFull: false, references: 0 };
    const slab = await pages.read(after, limit, signal, upTo, after === undefined ? range?.start : undefined);
    const count = slab.starts.length;
    if (count > 0) this.averageRowBytes = Math.max(1, (slab.ends[count - 1]! - slab.starts[0]!) / count);
    const isFull = count >= limit;
    // After a rewind there are unread rows before the horizon again.
    if (!isFull && this.rewinds === rewinds) horizon?.markRead();
    return { slab, next: 0, end: isFull ? this.startOfRun(slab, 0, count - 1, max) : count, isFull, references: 0 };
  }

  private page(rows: Rows, start: number, end: number): Page & PassRows {
    const { pages, addPositions, table } = this.options;
    const { jsonNulls, ambiguous, ...slab } = rows.slab;
    const part = { ...slab, starts: slab.starts.subarray(start, end), ends: slab.ends.subarray(start, end) };
    const positions = addPositions ? this.positions(part) : undefined;
    const metadata = (index: number): Metadata | undefined => {
      const names = jsonNulls?.get(start + index);
      const position = positions?.metadata?.(index);
      return names ? new Map(position).set(JSON_NULLS, JSON.stringify(names)) : position;
    };
    const idBytes = 16 * part.starts.length;
    const pooled = this.idBuffers.pop();
    const idMemory = pooled && pooled.length >= idBytes ? pooled : new Uint8Array(idBytes);
    rows.references += 1;
    const locate = (index: number): string => `row ${this.values.describe(part, index)} of ${table}`;
    const batch = slabBatch({ ...part, idMemory }, { ...(jsonNulls ? { metadata } : positions), locate });
    if (ambiguous && this.options.warnings) reportAmbiguous(this.options.warnings, ambiguous, batch, start);
    return {
      batch,
      position: `${pages.kind}:${this.after}`,
      positionAt: (index) => `${pages.kind}:${this.valueAt(part, index, this.cursorValues)}`,
      positionBefore: (index) => {
        const value = this.valueAt(part, index);
        let last = index - 1;
        // Rows with equal values have no position between them.
        while (last >= 0 && this.valueAt(part, last) === value) last--;
        return last < 0 ? undefined : `${pages.kind}:${this.valueAt(part, last)}`;
      },
      unsafeRecycle: () => {
        if (this.idBuffers.length < MAX_POOLED_ID_BUFFERS) this.idBuffers.push(idMemory);
        rows.references -= 1;
        if (rows.references === 0 && rows.next === rows.end) pages.recycle?.(rows.slab);
      },
    };
  }

  private positions(slab: Slab): SlabFields {
    const { column, target, table } = this.options;
    const values = Array.from(slab.starts, (_, row) => this.valueAt(slab, row));
    if (values.some((value, i) => !/^\d+$/.test(value) || value === values[i - 1]))
      throw errors.CURSOR_POSITION({ column, target });
    return {
      metadata: (index) =>
        new Map([
          [TABLE_KEY, table],
          [CURSOR_KEY, values[index]!],
        ]),
    };
  }

  private valueAt(slab: Slab, row: number, values = this.values): string {
    const { column, target } = this.options;
    const value = values.of(slab, row);
    if (value !== undefined) return value;
    throw errors.ROW({ target, reason: `its ${column} is not a valid cursor value` });
  }
}

/** @param start The row of the page that is the first message of `batch`. */
export function reportAmbiguous(
  warnings: Warnings,
  rows: NonNullable<RowPage["ambiguous"]>,
  batch: MessageBatch,
  start: number,
): void {
  for (let index = 0; index < batch.length; index++)
    for (const name of rows.get(start + index) ?? []) {
      const message = `column ${name} holds a blob but is not declared BLOB, or hexadecimal text but is declared BLOB; both are emitted as hexadecimal, so a copy confuses text and bytes; correct the declared type`;
      warnings.report("ambiguous_values", message, batch, index);
    }
}

/** Reads the position of a row from its cursor columns. */
export class CursorValues {
  private readonly finder: FieldFinder;
  readonly columns: readonly string[];
  private readonly kind: PreparedPages["kind"];

  constructor(columns: readonly string[], kind: PreparedPages["kind"]) {
    this.finder = compileFields(columns.map((column) => [column]));
    this.columns = columns;
    this.kind = kind;
  }

  /** Returns `undefined` unless every value is a number or a string, and the position is of its kind. */
  of(slab: Slab, row: number): string | undefined {
    const values = this.read(slab, row);
    if (!values.every((value) => value !== undefined)) return undefined;
    const position = positionOf(values);
    return this.kind === "str" || /^-?\d+$/.test(position) ? position : undefined;
  }

  /** Formats the values as `tenant=a, id=5`. */
  describe(slab: Slab, row: number): string {
    return this.read(slab, row)
      .map((value, i) => `${this.columns[i]}=${value ?? "NULL"}`)
      .join(", ");
  }

  read({ bytes, starts, ends }: Slab, row: number): (string | undefined)[] {
    const { finder } = this;
    if (!finder.find(bytes, starts[row]!, ends[row]!)) return [undefined];
    return this.columns.map((_, i) => {
      const [start, end] = [finder.starts[i]!, finder.ends[i]!];
      if (finder.kinds[i] === FieldKind.number) return numberText(bytes, start, end);
      return finder.kinds[i] === FieldKind.string ? readString(bytes, start, end) : undefined;
    });
  }
}
