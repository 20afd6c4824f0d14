import { BACKSLASH, FieldKind, type JsonIndex, writeCompact } from "@mqb/json";
import { readFloat } from "@mqb/sdk/tables";
import { GrowingBuffer } from "@mqb/sdk/unstable";
import type { ScalarType } from "./field-type.ts";
import { type Leaf, leafOf, type PhysicalValue } from "./leaf.ts";
import { LevelRuns, type Levels, type Usage } from "./level-runs.ts";
import { readPlain } from "./nodes.ts";

/** The length that precedes each value of variable width. */
export const LENGTH_BYTES = 4;

const WIDTHS: Readonly<Record<string, number>> = { BOOLEAN: 1, INT32: 4, FLOAT: 4, INT64: 8, DOUBLE: 8 };

/** Where a field is in the schema. */
export interface Position {
  readonly path: readonly string[];
  /** The greatest levels. */
  readonly definition: number;
  readonly repetition: number;
}

/** The values of a column in Parquet's plain encoding, except that a boolean takes a byte. */
export interface PlainValues {
  readonly bytes: Buffer;
  readonly view: DataView;
  readonly count: number;
  /** The bytes of each value, or 0 if each begins with its length. */
  readonly width: number;
}

/** One column of a row group. */
export interface Chunk extends Position, Levels {
  readonly element: Leaf["element"];
  readonly values: PlainValues;
}

/** Returns the offset after the value at `start`. */
export function valueEnd({ view, width }: PlainValues, start: number): number {
  return start + (width > 0 ? width : LENGTH_BYTES + view.getUint32(start, true));
}

/** Collects the levels and values of one scalar field for a row group. */
export class Column {
  readonly definition: number;
  readonly takesEmptyString: boolean;
  private readonly position: Position;
  private readonly element: Leaf["element"];
  private readonly levels: LevelRuns;
  private count = 0;
  private readonly kind: ScalarType["kind"];
  private readonly width: number;
  private readonly read: Leaf["read"];
  private readonly convert: Leaf["convert"];
  private readonly usage: Usage;
  private readonly out = new GrowingBuffer();
  /** The view of `viewed`, which `out` replaces when it grows. */
  private view: DataView = viewOf(this.out.bytes);
  private viewed = this.out.bytes;

  constructor(type: ScalarType, position: Position, usage: Usage) {
    const { element, read, convert } = leafOf(type);
    this.position = position;
    this.definition = position.definition;
    this.levels = new LevelRuns(usage);
    this.element = element;
    this.takesEmptyString = element.type === "BYTE_ARRAY";
    this.kind = type.kind;
    this.width = element.type_length ?? WIDTHS[element.type!] ?? 0;
    this.read = read;
    // The schema has compared the digits already.
    this.convert = element.type === "DOUBLE" ? readFloat : convert;
    this.usage = usage;
  }

  add(row: JsonIndex, node: number, repetition: number): void {
    const { out } = this;
    const start = out.length;
    if (this.width > 0) this.addFixed(readPlain(row, node, this.read) ?? this.convert(row.value(node)));
    else {
      out.reserve(LENGTH_BYTES);
      out.length += LENGTH_BYTES;
      this.addBytes(row, node);
      this.currentView().setUint32(start, out.length - start - LENGTH_BYTES, true);
    }

    this.count++;
    this.usage.bytes += out.length - start;
    this.levels.add(this.definition, repetition, 1);
  }

  addNulls(definition: number, repetition: number, count: number): void {
    this.levels.add(definition, repetition, count);
  }

  /** Empties the column. The result is valid until the next `add`. */
  take(): Chunk {
    const { position, element, count, width } = this;
    const bytes = this.out.written();
    this.count = 0;
    this.out.length = 0;

    const values = { bytes, view: viewOf(bytes), count, width };
    return { ...position, ...this.levels.take(position.repetition > 0), element, values };
  }

  private addBytes(row: JsonIndex, node: number): void {
    const { out } = this;
    if (this.kind === "json") writeCompact(row, node, out);
    else if (this.kind === "binary") out.put(this.convert(row.value(node)) as Uint8Array);
    else if (row.kind(node) !== FieldKind.string) out.copy(row.bytes, row.start(node), row.end(node));
    else if (hasEscape(row, node)) out.text(row.string(node));
    else out.copy(row.bytes, row.start(node) + 1, row.end(node) - 1);
  }

  private addFixed(value: PhysicalValue): void {
    const { out } = this;
    const bytes = out.reserve(this.width);
    const view = this.currentView();
    const at = out.length;
    out.length = at + this.width;

    const { type } = this.element;
    if (typeof value === "number") {
      if (type === "INT64") {
        view.setInt32(at, value | 0, true);
        view.setInt32(at + 4, Math.floor(value / 2 ** 32), true);
      } else if (type === "DOUBLE") view.setFloat64(at, value, true);
      else if (type === "FLOAT") view.setFloat32(at, value, true);
      else view.setInt32(at, value, true);
    } else if (typeof value === "boolean") bytes[at] = value ? 1 : 0;
    else if (typeof value !== "bigint") bytes.set(value as Uint8Array, at);
    else if (type === "INT64") view.setBigInt64(at, value, true);
    else {
      // A decimal is big-endian.
      view.setBigInt64(at, value >> 64n);
      view.setBigInt64(at + 8, value);
    }
  }

  private currentView(): DataView {
    if (this.viewed !== this.out.bytes) {
      this.viewed = this.out.bytes;
      this.view = viewOf(this.viewed);
    }
    return this.view;
  }
}

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

function hasEscape(row: JsonIndex, string: number): boolean {
  if (row.isPlain(string)) return false;

  const { bytes } = row;
  const end = row.end(string);
  for (let at = row.start(string); at < end; at++) if (bytes[at] === BACKSLASH) return true;
  return false;
}
