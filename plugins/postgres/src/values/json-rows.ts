import { labelOf, NULL_VALUE, PRESENT, type Tuple } from "@mqb/cdc";
import { GrowingBuffer } from "@mqb/sdk/unstable";
import type { RowPage } from "@mqb/sql/unstable";
import { CopyText } from "./copy-text.ts";
import { MAX_EXPANSION, MAX_OVERHEAD, type ValueForm, writeValue, writeWord } from "./write.ts";

export interface ResultColumn {
  readonly name: string;
  readonly form: ValueForm;
}

const NEWLINE = Buffer.from("\n");
const NULL = Buffer.from("null");
const [LINE_FEED, LETTER_N, OPEN_OBJECT, CLOSE_OBJECT] = [0x0a, 0x6e, 0x7b, 0x7d];

/** Collects the rows of a COPY or a query result as JSON lines in one buffer. */
export class JsonRows {
  private readonly columns: readonly ResultColumn[];
  private readonly labels: readonly Buffer[];
  /** The maximum size of a row without its values. */
  private readonly overhead: number;
  private readonly copy: CopyText;
  private out: GrowingBuffer;
  private starts: number[] = [];
  private ends: number[] = [];
  private jsonNulls = new Map<number, string[]>();

  /** @param out Holds the first page. */
  constructor(columns: readonly ResultColumn[], out = new GrowingBuffer()) {
    this.columns = columns;
    this.labels = columns.map(({ name }, i) => labelOf(name).subarray(i === 0 ? 1 : 0));
    this.overhead = this.labels.reduce((sum, label) => sum + label.length + MAX_OVERHEAD, 3);
    this.copy = new CopyText(columns.length);
    this.out = out;
  }

  /** The size of the current page in bytes. */
  get size(): number {
    return this.out.length;
  }

  /** Adds every row that this chunk of a COPY completes. */
  addChunk(chunk: Buffer): void {
    const { copy } = this;
    copy.push(chunk);
    while (copy.next()) this.add(copy.bytes, copy.tuple, copy.end - (copy.tuple[1] ?? copy.end));
  }

  /** Adds a row of a query result. */
  addRow(values: readonly (string | null)[]): void {
    const bytes = Buffer.from(values.join(""));
    const tuple: number[] = [];
    let at = 0;
    for (const value of values)
      tuple.push(value === null ? NULL_VALUE : PRESENT, at, (at += Buffer.byteLength(value ?? "")));
    this.add(bytes, tuple, bytes.length);
  }

  /** Returns the complete rows, and starts a new page with a buffer of `capacity` bytes. */
  take(capacity = 0): RowPage {
    const { out, starts, ends, jsonNulls } = this;
    this.out = new GrowingBuffer(capacity);
    this.starts = [];
    this.ends = [];
    this.jsonNulls = new Map();
    return {
      bytes: out.written(),
      starts: new Uint32Array(starts),
      ends: new Uint32Array(ends),
      terminator: NEWLINE,
      ...(jsonNulls.size > 0 && { jsonNulls }),
    };
  }

  private add(bytes: Buffer, tuple: Tuple, size: number): void {
    const { columns, labels } = this;
    const out = this.out.reserve(MAX_EXPANSION * size + this.overhead);
    let at = this.out.length;
    const row = this.starts.push(at) - 1;
    out[at++] = OPEN_OBJECT;
    for (let i = 0, k = 0; i < columns.length; i++, k += 3) {
      const start = writeWord(labels[i]!, out, at);
      if (tuple[k] === NULL_VALUE) {
        at = writeWord(NULL, out, start);
        continue;
      }
      at = writeValue(columns[i]!.form, bytes, tuple[k + 1]!, tuple[k + 2]!, out, start);
      if (out[start] === LETTER_N) this.jsonNulls.set(row, [...(this.jsonNulls.get(row) ?? []), columns[i]!.name]);
    }
    out[at++] = CLOSE_OBJECT;
    this.ends.push(at);
    out[at++] = LINE_FEED;
    this.out.length = at;
  }
}
