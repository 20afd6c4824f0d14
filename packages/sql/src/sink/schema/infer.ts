import { FieldKind } from "@mqb/json";
import type { MessageBatch } from "@mqb/sdk";
import { type ColumnType, INFERRED_TYPES, type StringRule } from "@mqb/sdk/tables";
import type { Kind } from "../../contract/statements.ts";
import type { ColumnInfo, TableInfo } from "../../contract/table.ts";
import { ColumnMap } from "../rows/column-map.ts";
import { kindAt, Members } from "../rows/members.ts";
import { payloadAt } from "../rows/rows.ts";

const { BOOLEAN, DATE, DOUBLE, INSTANT, INTEGER, JSON_VALUE, LOCAL_TIME, STRING, TIME } = INFERRED_TYPES;

const INFERRED_PRECISIONS = [15, 38, 65, undefined];

/**
 * Updates the types of inferred columns from their table. Another process may have widened one, or a transaction that did was
 * rolled back. A column that the user has given another type or NOT NULL is no longer inferred.
 * @returns The column of each field that is still inferred.
 */
export function refreshInferred(inferred: Map<string, ColumnType>, table: TableInfo): Map<string, ColumnInfo> {
  const map = new ColumnMap(table.columns, undefined);
  const columns = new Map<string, ColumnInfo>();

  for (const [field, known] of inferred) {
    const column = map.find(field);
    // A field whose column was just added may also match an older column that differs in case.
    if (!column || (column.name !== field && inferred.has(column.name))) continue;

    const isRequired = column.notNull && !table.primaryKey?.includes(column.name);
    const type = isRequired ? undefined : inferredTypeOf(column, isInstant(known));
    if (type) {
      inferred.set(field, type);
      columns.set(field, column);
    } else {
      inferred.delete(field);
    }
  }
  return columns;
}

/**
 * Returns the inferred type that a column has now, or `undefined` if the inference would not choose its type.
 * @param holdsInstants It was created for instants. Not every database has a separate type for them.
 */
export function inferredTypeOf({ neutral, type }: ColumnInfo, holdsInstants: boolean): ColumnType | undefined {
  switch (neutral?.kind) {
    case "decimal": {
      // SQLite reports the digits only in the declared type.
      const [, precision, scale] = /^decimal\((\d+),(\d+)\)/i.exec(type) ?? [];
      const decimal = precision ? { ...neutral, precision: Number(precision), scale: Number(scale) } : neutral;
      return INFERRED_PRECISIONS.includes(decimal.precision) ? decimal : undefined;
    }
    case "integer":
      // MySQL stores a boolean as tinyint.
      if (neutral.bits === 8) return BOOLEAN;
      return neutral.bits === 64 && !neutral.unsigned ? INTEGER : undefined;
    case "float":
      return neutral.bits === 64 ? DOUBLE : undefined;
    case "timestamp":
      return neutral.utc || holdsInstants ? INSTANT : LOCAL_TIME;
    default:
      return [BOOLEAN, DATE, TIME, STRING, JSON_VALUE].find(({ kind }) => kind === neutral?.kind);
  }
}

/** As numbers, the CSV cells `1.1` and `1.10` would be one key, and one row would replace the other. */
export function keyType(type: ColumnType, rule: StringRule): ColumnType {
  return rule === "cells" && (type.kind === "decimal" || type.kind === "float") ? STRING : type;
}

export function isInstant(type: ColumnType): boolean {
  return type.kind === "timestamp" && type.utc;
}

/** The messages of a batch that have the same field names. */
export interface RecordGroup {
  readonly fields: readonly string[];
  readonly indices: number[];
}

/**
 * Groups the messages that are JSON objects by their field names, in the order in which they appear.
 * @param isAbsentIfNull Selects the fields that count only in the messages that have a value for them.
 */
export function groupByFields(batch: MessageBatch, isAbsentIfNull?: (field: string) => boolean): RecordGroup[] {
  const members = new Members();
  const groups = new Map<string, RecordGroup>();

  for (let index = 0; index < batch.length; index++) {
    const { bytes, start, end } = payloadAt(batch, index);
    if (!members.read(bytes, start, end)) continue;

    const { shape, starts } = members;
    const isAbsent = (name: string, i: number) =>
      kindAt(bytes, starts[i]!) === FieldKind.null && isAbsentIfNull?.(name);
    const names = shape.names.filter((name, i) => !isAbsent(name, i));

    const id = JSON.stringify(names);
    let group = groups.get(id);
    if (!group) groups.set(id, (group = { fields: [...new Set(names)], indices: [] }));
    group.indices.push(index);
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
