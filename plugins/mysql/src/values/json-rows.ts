import { labelOf } from "@mqb/cdc";
import { GrowingBuffer, type Slab } from "@mqb/sdk/unstable";
import type { ValueOptions } from "@mqb/sql/unstable";
import type { RowSink } from "../client/raw-rows.ts";
import type { Cell } from "../client/session.ts";
import { formOf, MAX_EXPANSION, MAX_OVERHEAD, type ValueForm, writeValue } from "./write.ts";

const NULL = Buffer.from("null");
const NEWLINE = Buffer.from("\n");
const [LINE_FEED, CLOSE_OBJECT] = [0x0a, 0x7d];
/** The first byte of a value in the text protocol. A smaller one is its length. */
const [IS_NULL, TWO_BYTES, THREE_BYTES, EIGHT_BYTES] = [0xfb, 0xfc, 0xfd, 0xfe];

/** Collects rows of the text protocol as JSON lines in one buffer, without creating strings. */
export class JsonRows implements RowSink {
  private readonly labels: readonly Buffer[];
  private readonly forms: readonly ValueForm[];
  /** The maximum size of a row without its values. */
  private readonly overhead: number;
  private readonly out: GrowingBuffer;
  private readonly starts: number[] = [];
  private readonly ends: number[] = [];

  constructor(
    columns: readonly { readonly name: string; readonly base: string }[],
    options: ValueOptions,
    out = new GrowingBuffer(),
  ) {
    this.out = out;
    this.labels = columns.map(({ name }, i) => (i === 0 ? labelOf(name).fill("{", 0, 1) : labelOf(name)));
    this.forms = columns.map(({ base }) => formOf(base, options));
    this.overhead = this.labels.reduce((sum, label) => sum + label.length + MAX_OVERHEAD, 2);
  }

  /** The size of the page in bytes. */
  get size(): number {
    return this.out.length;
  }

  row(bytes: Buffer, at: number, end: number): void {
    const out = this.startRow(end - at);
    let { length } = this.out;
    let from = at;
    for (let i = 0; i < this.labels.length; i++) {
      const first = bytes[from++]!;
      let size = first === IS_NULL ? 0 : first;
      if (first === TWO_BYTES) {
        size = bytes.readUInt16LE(from);
        from += 2;
      } else if (first === THREE_BYTES) {
        size = bytes.readUIntLE(from, 3);
        from += 3;
      } else if (first === EIGHT_BYTES) {
        size = Number(bytes.readBigUInt64LE(from));
        from += 8;
      }
      length = this.member(i, first === IS_NULL ? null : bytes, from, (from += size), out, length);
    }
    if (from > end) throw new Error("a row is longer than its packet");
    this.endRow(length);
  }

  /** Adds a row that the driver has already split, and returns its JSON. */
  addCells(cells: readonly Cell[]): Buffer {
    const values = cells.map((cell) => (typeof cell === "string" ? Buffer.from(cell) : cell));
    const out = this.startRow(values.reduce((sum, value) => sum + (value?.length ?? 0), 0));
    const start = this.out.length;
    const end = values.reduce((at, value, i) => this.member(i, value, 0, value?.length ?? 0, out, at), start);
    this.endRow(end);
    return out.subarray(start, end + 1);
  }

  slab(): Slab {
    return {
      bytes: this.out.written(),
      starts: new Uint32Array(this.starts),
      ends: new Uint32Array(this.ends),
      terminator: NEWLINE,
    };
  }

  /** Returns a buffer with capacity for a row whose values have `size` bytes. */
  private startRow(size: number): Buffer {
    this.starts.push(this.out.length);
    return this.out.reserve(MAX_EXPANSION * size + this.overhead);
  }

  private member(column: number, bytes: Buffer | null, from: number, to: number, out: Buffer, at: number): number {
    const label = this.labels[column]!;
    for (let i = 0; i < label.length; i++) out[at++] = label[i]!;
    if (bytes !== null) return writeValue(this.forms[column]!, bytes, from, to, out, at);
    for (let i = 0; i < NULL.length; i++) out[at++] = NULL[i]!;
    return at;
  }

  private endRow(at: number): void {
    const { out } = this;
    out.bytes[at++] = CLOSE_OBJECT;
    this.ends.push(at);
    out.bytes[at++] = LINE_FEED;
    out.length = at;
  }
}
