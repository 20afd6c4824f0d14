import { FieldKind } from "@mqb/json";
import type { MessageBatch } from "@mqb/sdk";
import { type ColumnType, INFERRED_TYPES, type InferredType } from "@mqb/sdk/tables";
import type { ColumnInfo } from "../../contract.ts";
import { kindAt, Members, type Shape } from "../members.ts";
import { payloadAt } from "../rows.ts";

const { BOOLEAN, INTEGER, JSON_VALUE, STRING } = INFERRED_TYPES;
const WIDE_DECIMAL: ColumnType = { kind: "decimal", precision: 38, scale: 16 };

/** Returns the inferred type from which a column was created, or `undefined` if there is none. */
export function inferredTypeOf({ neutral, type }: ColumnInfo): ColumnType | undefined {
  // SQLite reports the digits only in the declared type.
  const [, precision, scale] = /^decimal\((\d+),(\d+)\)/i.exec(type) ?? [];
  if (precision !== undefined) return { kind: "decimal", precision: Number(precision), scale: Number(scale) };
  if (neutral?.kind === "decimal") return WIDE_DECIMAL;
  // MySQL stores a boolean as tinyint.
  if (neutral?.kind === "integer") return neutral.bits === 8 ? BOOLEAN : INTEGER;
  return [BOOLEAN, STRING, JSON_VALUE].find(({ kind }) => kind === neutral?.kind);
}

/** The messages of a batch that have the same field names. */
export interface RecordGroup {
  readonly fields: readonly string[];
  readonly indices: number[];
}

/** Groups the messages that are JSON objects by their field names, in the order in which they appear. */
export function groupByFields(batch: MessageBatch): RecordGroup[] {
  const members = new Members();
  const groups = new Map<Shape, RecordGroup>();
  for (let index = 0; index < batch.length; index++) {
    const { bytes, start, end } = payloadAt(batch, index);
    if (!members.read(bytes, start, end)) continue;
    const { shape } = members;
    if (!groups.has(shape)) groups.set(shape, { fields: [...new Set(shape.names)], indices: [] });
    groups.get(shape)!.indices.push(index);
  }
  return [...groups.values()];
}

/** Widens the types in `samples` for the values of these groups. Ignores other fields. */
export function sampleFields(
  batch: MessageBatch,
  groups: readonly RecordGroup[],
  samples: ReadonlyMap<string, InferredType>,
): void {
  const members = new Members();
  for (const index of groups.flatMap(({ indices }) => indices)) {
    const { bytes, start, end } = payloadAt(batch, index);
    members.read(bytes, start, end);
    const { shape, starts, ends } = members;
    for (let i = 0; i < shape.names.length; i++)
      samples.get(shape.names[i]!)?.add(kindAt(bytes, starts[i]!), bytes, starts[i]!, ends[i]!);
  }
}

/** Whether a value of `field` may have more than `length` characters. It counts the bytes of the JSON text. */
export function hasLongerValue(batch: MessageBatch, field: string, length: number): boolean {
  const members = new Members();
  for (let index = 0; index < batch.length; index++) {
    const { bytes, start, end } = payloadAt(batch, index);
    const i = members.read(bytes, start, end) ? members.shape.names.lastIndexOf(field) : -1;
    if (i < 0) continue;

    const quotes = kindAt(bytes, members.starts[i]!) === FieldKind.string ? 2 : 0;
    if (members.ends[i]! - members.starts[i]! - quotes > length) return true;
  }
  return false;
}
