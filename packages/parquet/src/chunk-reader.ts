import { crc32 } from "node:zlib";
import { BufferPool } from "@mqb/sdk/unstable";
import type { ColumnMetaData, PageHeader } from "hyparquet";
import type { ChunkStream } from "./chunk-stream.ts";
import type { DecodedPage } from "./column-cursor.ts";
import { Damage } from "./damage.ts";
import { decodeRuns, type Integers } from "./hybrid-runs.ts";
import type { Writer } from "./json-scalars.ts";
import { type PageBudget, PageMemory } from "./page-budget.ts";
import type { PageLibrary } from "./page-library.ts";
import { decodeValues, type ValueContext, viewOf } from "./page-values.ts";
import { countLevel, type DataPage, entriesOf, isDictionaryEncoding, splitPage } from "./pages.ts";
import type { ColumnPlan } from "./to-json.ts";

/** What the chunks of a row group have in common. */
export interface GroupContext {
  readonly library: PageLibrary;
  readonly budget: PageBudget;
  readonly rows: number;
  /** The number of rows to skip. */
  readonly firstRow: number;
}

interface Dictionary {
  readonly length: number;
  readonly write: Writer<number>;
  readonly memory: PageMemory;
}

/** Statistics can make a header large. Arrow has the same limit. */
const MAX_HEADER_BYTES = 16 * 1024 * 1024;
/** The memory of a decoded entry, however well it was encoded. */
const BYTES_PER_ENTRY = 8;
/** The memory of the objects of a page, which matters if a row spans very many. */
const BYTES_PER_PAGE = 1024;
const WRONG_COUNT = "a column has the wrong number of values";

/** Decodes the pages of one column chunk on demand, and appends them to the column's cursor. */
export class ChunkReader {
  /** The number of rows of the group that were loaded to their end, or skipped. */
  completeRows = 0;
  private readonly column: ColumnPlan;
  private readonly metadata: ColumnMetaData;
  private readonly stream: ChunkStream;
  private readonly group: GroupContext;
  private readonly pool = new BufferPool(1);
  private startedRows = 0;
  private dictionary: Dictionary | undefined;
  /** How many more pages use the dictionary, according to the footer. */
  private dictionaryUses: number;

  constructor(column: ColumnPlan, metadata: ColumnMetaData, stream: ChunkStream, group: GroupContext) {
    this.column = column;
    this.metadata = metadata;
    this.stream = stream;
    this.group = group;
    this.dictionaryUses = countDictionaryUses(metadata);
  }

  /** Loads pages until the cursor has all entries of `row`, which counts from the start of the group. */
  async load(row: number): Promise<void> {
    const isRepeated = this.column.depth.repetition > 0;
    // Some chunks end with a stray byte.
    const hasPages = (): boolean => this.stream.remaining > 1;

    while (this.completeRows <= row) {
      if (!hasPages()) throw new Damage(WRONG_COUNT);
      await this.loadPage();
      if (this.startedRows > this.group.rows) throw new Damage(WRONG_COUNT);

      // The last list of a page can continue on the next one.
      this.completeRows = this.startedRows - (isRepeated && hasPages() ? 1 : 0);
    }
  }

  private async loadPage(): Promise<void> {
    const { column, stream, metadata } = this;
    const { library, budget, firstRow } = this.group;
    const header = await this.readHeader();
    const { compressed_page_size: storedSize, uncompressed_page_size: size } = header;
    const entries = entriesOf(header);
    if (!isCount(entries) || !isCount(size) || !isCount(storedSize) || storedSize > stream.remaining)
      throw new RangeError("a page header is invalid");

    if (isDictionaryEncoding((header.data_page_header ?? header.data_page_header_v2)?.encoding)) this.dictionaryUses--;

    // Outside lists, the header tells the number of rows.
    const isDictionary = header.type === "DICTIONARY_PAGE";
    if (!isDictionary && column.depth.repetition === 0 && this.startedRows + entries <= firstRow) {
      this.startedRows += entries;
      stream.skip(storedSize);
      return;
    }

    // The buffer of a dictionary is not reused: it is larger than a page needs, and the cursor may still refer to it.
    const memory = new PageMemory(budget, isDictionary ? undefined : this.pool);
    memory.reserve(Math.max(storedSize, size, entries * BYTES_PER_ENTRY, BYTES_PER_PAGE));

    const body = await stream.take(storedSize);
    if (header.crc !== undefined && crc32(body) !== header.crc >>> 0) {
      const name = JSON.stringify(metadata.path_in_schema.join("."));
      throw new Damage(`a page of the column ${name} does not match its checksum`);
    }

    const context = { library, type: metadata.type, typeLength: column.typeLength, memory };
    if (isDictionary) this.loadDictionary(library.decompress(body, size, metadata.codec), entries, context);
    else this.appendPage(splitPage(header, body, column.depth, metadata.codec, library), context);
  }

  /** A header does not state its size, so one that fails to parse may only be incomplete. */
  private async readHeader(): Promise<PageHeader> {
    const { stream } = this;
    if (stream.buffered.length === 0) await stream.extend();

    for (;;) {
      const reader = { view: viewOf(stream.buffered), offset: 0 };
      try {
        const header = this.group.library.parquetHeader(reader);
        stream.skip(reader.offset);
        return header;
      } catch (error) {
        if (stream.buffered.length >= Math.min(stream.remaining, MAX_HEADER_BYTES)) throw error;
      }
      await stream.extend();
    }
  }

  private loadDictionary(bytes: Uint8Array, length: number, context: ValueContext): void {
    if (length === 0) return;
    const values = decodeValues(bytes, "PLAIN", length, context);
    this.dictionary = { length, write: this.column.bind(values, context.memory), memory: context.memory };
  }

  /** Frees the dictionary if no later page uses it, as when a writer has filled it. */
  private dropUnusedDictionary(): void {
    if (this.dictionaryUses > 0) return;
    this.dictionary?.memory.release();
    this.dictionary = undefined;
  }

  private appendPage(page: DataPage, context: ValueContext): void {
    const { cursor, depth } = this.column;
    const { entries, repetitions, definitions } = page;
    const { firstRow } = this.group;

    if (this.startedRows === 0 && repetitions?.[0]) throw new Damage("a column starts within a list");

    const rowsToSkip = firstRow - this.startedRows;
    this.startedRows += countLevel(repetitions, 0, entries);
    if (entries === 0 || this.startedRows <= firstRow) {
      context.memory.release();
      return;
    }

    const firstEntry = rowsToSkip >= 0 ? startOfRow(repetitions, rowsToSkip) : 0;
    const count = countLevel(definitions, depth.definition, entries);
    const { indices, write } = this.decodeValues(page, count, context);
    cursor.append({
      entries,
      repetitions,
      definitions: count < entries ? definitions : undefined,
      firstEntry,
      firstValue: countLevel(definitions, depth.definition, firstEntry),
      indices,
      write,
      memory: context.memory,
    });
  }

  private decodeValues(page: DataPage, count: number, context: ValueContext): Pick<DecodedPage, "indices" | "write"> {
    if (count === 0) return { indices: undefined, write: writeNothing };

    const bytes = page.valueBytes();
    if (!isDictionaryEncoding(page.encoding)) {
      this.dropUnusedDictionary();
      const values = decodeValues(bytes, page.encoding, count, context);
      return { indices: undefined, write: this.column.bind(values, context.memory) };
    }

    const { dictionary } = this;
    if (!dictionary || bytes.length === 0) throw new RangeError("a dictionary or its indices are missing");
    const indices = decodeRuns(bytes.subarray(1), bytes[0]!, count);
    for (let index = 0; index < count; index++)
      if (indices[index]! >= dictionary.length) throw new RangeError("an index exceeds its dictionary");
    return { indices, write: dictionary.write };
  }
}

/** Returns the number of data pages that use the dictionary, or `Infinity` if the footer does not tell. */
function countDictionaryUses({ encoding_stats: statistics }: ColumnMetaData): number {
  const uses = statistics?.filter(
    (pages) => pages.page_type !== "DICTIONARY_PAGE" && isDictionaryEncoding(pages.encoding),
  );
  return uses?.length ? uses.reduce((sum, { count }) => sum + count, 0) : Infinity;
}

function writeNothing(): void {}

function isCount(value: unknown): value is number {
  return typeof value === "number" && value >= 0 && Number.isInteger(value);
}

/** Returns the first entry of a row, which counts from the first one that starts in the page. */
function startOfRow(repetitions: Integers | undefined, row: number): number {
  if (!repetitions) return row;

  let entry = -1;
  for (let passed = 0; passed <= row; passed++) entry = repetitions.indexOf(0, entry + 1);
  return entry;
}
