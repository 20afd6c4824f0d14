import { FieldKind } from "@mqb/json";
import type { MessageBatch } from "@mqb/sdk";
import { type ColumnType, INFERRED_TYPES } from "@mqb/sdk/tables";
import type { ColumnInfo, Kind } from "../../contract.ts";
import { kindAt, Members, type Shape } from "../members.ts";
import { payloadAt } from "../rows.ts";

const { BOOLEAN, DATE, DOUBLE, INSTANT, INTEGER, JSON_VALUE, LOCAL_TIME, STRING, TIME } = INFERRED_TYPES;

/**
 * Returns the inferred type that a column has now, or `undefined` if there is none.
 * @param holdsInstants It was created for instants. Not every database has a separate type for them.
 */
export function inferredTypeOf({ neutral, type }: ColumnInfo, holdsInstants: boolean): ColumnType | undefined {
  // SQLite reports the digits only in the declared type.
  const [, precision, scale] = /^decimal\((\d+),(\d+)\)/i.exec(type) ?? [];
  if (precision !== undefined) return { kind: "decimal", precision: Number(precision), scale: Number(scale) };
  if (neutral?.kind === "decimal") return neutral;
  // MySQL stores a boolean as tinyint.
  if (neutral?.kind === "integer") return neutral.bits === 8 ? BOOLEAN : INTEGER;
  if (neutral?.kind === "timestamp") return neutral.utc || holdsInstants ? INSTANT : LOCAL_TIME;
  return [BOOLEAN, DOUBLE, DATE, TIME, STRING, JSON_VALUE].find(({ kind }) => kind === neutral?.kind);
}

export function isInstant(type: ColumnType): boolean {
  return type.kind === "timestamp" && type.utc;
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

/** Calls `visit` for each field of the messages in these groups, with the range of its JSON text. */
export function forEachValue(
  batch: MessageBatch,
  groups: readonly RecordGroup[],
  visit: (field: string, kind: Kind, bytes: Buffer, start: number, end: number) => void,
): void {
  const members = new Members();
  for (const index of groups.flatMap(({ indices }) => indices)) {
    const { bytes, start, end } = payloadAt(batch, index);
    members.read(bytes, start, end);
    const { shape, starts, ends } = members;
    for (const [i, field] of shape.names.entries())
      visit(field, kindAt(bytes, starts[i]!), bytes, starts[i]!, ends[i]!);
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
