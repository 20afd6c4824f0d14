import { FieldKind } from "@mqb/json";
import type { ValueWriter } from "../../contract/statements.ts";
import type { Field } from "../values/values.ts";
import type { Mapping } from "./column-map.ts";
import { kindAt, type Members } from "./members.ts";

/** A value has the ordinal of its column, its start and its end. */
const VALUE_SIZE = 3;

/**
 * The checked values of the records of one batch, which are numbered consecutively. They share a typed array, because
 * objects for each record would outlive the write and so burden the garbage collector.
 */
export class BatchRecords {
  /** By batch index, the number of a record's first value, and the number after its last. */
  readonly firsts: Uint32Array;
  readonly limits: Uint32Array;
  private readonly buffers: Buffer[];
  private readonly verbatim: Uint8Array;
  /** The converted values, by their number. */
  private readonly replacements = new Map<number, Field>();
  private values = new Uint32Array(0);
  private count = 0;

  constructor(length: number) {
    this.firsts = new Uint32Array(length);
    this.limits = new Uint32Array(length);
    this.buffers = new Array<Buffer>(length);
    this.verbatim = new Uint8Array(length);
  }

  /** @param replacements The converted values, by index in `mapping.columns`. */
  add(
    position: number,
    { ordinals, members, isExact }: Mapping,
    bytes: Buffer,
    { starts, ends }: Members,
    replacements: ReadonlyMap<number, Field> | undefined,
  ): void {
    const first = this.count;
    const values = this.reserve(members.length, position);
    for (let i = 0, at = first * VALUE_SIZE; i < members.length; i++, at += VALUE_SIZE) {
      const member = members[i]!;
      values[at] = ordinals[i]!;
      if (member < 0) continue;
      values[at + 1] = starts[member]!;
      values[at + 2] = ends[member]!;
    }
    if (replacements) for (const [i, replacement] of replacements) this.replacements.set(first + i, replacement);

    this.firsts[position] = first;
    this.limits[position] = this.count += members.length;
    this.buffers[position] = bytes;
    this.verbatim[position] = isExact && !replacements ? 1 : 0;
  }

  /** Whether a record needs no renaming or conversion. */
  isVerbatim(position: number): boolean {
    return this.verbatim[position] === 1;
  }

  /** The ordinal of a value's column. */
  ordinalOf(value: number): number {
    return this.values[value * VALUE_SIZE]!;
  }

  /** The ordinals of a record's columns, in the order of its values. */
  ordinalsAt(position: number): number[] {
    const first = this.firsts[position]!;
    return Array.from({ length: this.limits[position]! - first }, (_, i) => this.ordinalOf(first + i));
  }

  /** Passes a value of the record at `position` to `writer`. */
  write(position: number, value: number, writer: ValueWriter, parameter: number): void {
    const { values } = this;
    const replacement = this.isVerbatim(position) ? undefined : this.replacements.get(value);
    const at = value * VALUE_SIZE;
    writeValue(writer, parameter, replacement, this.buffers[position]!, values[at + 1]!, values[at + 2]!);
  }

  /** Makes room for the values of the record at `position`. */
  private reserve(count: number, position: number): Uint32Array {
    const needed = (this.count + count) * VALUE_SIZE;
    if (needed <= this.values.length) return this.values;

    // Later records are usually like the earlier ones, but a wide first record must not reserve its width for all.
    const expected = Math.ceil((needed / (position + 1)) * this.firsts.length * 1.125);
    const grown = new Uint32Array(Math.min(expected, 32 * needed));
    grown.set(this.values);
    return (this.values = grown);
  }
}

/** Passes the JSON value in `bytes[start .. end)` to `writer`, or `replacement` in its place. */
export function writeValue(
  writer: ValueWriter,
  parameter: number,
  replacement: Field | undefined,
  bytes: Buffer,
  start: number,
  end: number,
): void {
  const kind = replacement ? replacement.kind : kindAt(bytes, start);
  if (kind === FieldKind.null) writer.bound(parameter, null);
  else if (!replacement) writer.field(parameter, kind, bytes, start, end);
  else if (replacement.isBlob) writer.bound(parameter, replacement.bytes);
  else writer.field(parameter, kind, replacement.bytes, 0, replacement.bytes.length);
}
