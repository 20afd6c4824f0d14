import { FieldKind } from "@mqb/json";
import type { Bound, Encoder, ValueWriter } from "../../contract/statements.ts";
import type { Field } from "../values/values.ts";
import type { Mapping } from "./column-map.ts";
import { kindAt } from "./members.ts";
import { EncodedRow } from "./rows.ts";

/** The checked values of a JSON object, by index in `Mapping.columns`. */
export interface ParsedRecord {
  readonly mapping: Mapping;
  readonly bytes: Buffer;
  /** The start and the end of each value in `bytes`. */
  readonly offsets: readonly number[];
  /** The converted values, which replace those in `bytes`. */
  readonly replacements: ReadonlyMap<number, Field> | undefined;
}

/** Passes the value at `index` of a record to `writer`, as that of the parameter `parameter`. */
export function writeValue(record: ParsedRecord, index: number, writer: ValueWriter, parameter: number): void {
  const replacement = record.replacements?.get(index);
  if (replacement) {
    if (replacement.kind === FieldKind.null) writer.bound(parameter, null);
    else if (replacement.isBlob) writer.bound(parameter, replacement.bytes);
    else writer.field(parameter, replacement.kind, replacement.bytes, 0, replacement.bytes.length);
    return;
  }

  const { bytes, offsets } = record;
  const start = offsets[2 * index]!;
  const kind = kindAt(bytes, start);
  if (kind === FieldKind.null) writer.bound(parameter, null);
  else writer.field(parameter, kind, bytes, start, offsets[2 * index + 1]!);
}

/** Encodes the values of a record in their own order. Throws the error of the first invalid one. */
export function encodeValues(record: ParsedRecord, encoders: readonly Encoder[]): Bound[] {
  const encoded = new EncodedRow();
  const values = encoded.begin(encoders);
  for (let index = 0; index < encoders.length; index++) writeValue(record, index, encoded, index);
  return values;
}
