import { describeError } from "@mqb/sdk";
import type { TableDescription } from "@mqb/sdk/tables";
import type { TableInfo } from "../../contract/table.ts";
import { errors } from "../../errors.ts";
import { ColumnMap } from "../rows/column-map.ts";
import type { Change, Row, Write } from "./change-reader.ts";

/**
 * A write that a unique index of the target has rejected, with the evidence that the other row is outdated. That happens when
 * changes are replayed over newer rows, as after a snapshot. Without such evidence, deleting the other row would lose it.
 */
export interface Conflict {
  readonly write: Write;
  /** The target's unique indexes that the source enforces too, so it never had both rows at once. */
  readonly enforcedKeys: readonly (readonly string[])[];
  /** The keys of the rows that a later change of the batch replaces or deletes anyway. */
  readonly supersededKeys: readonly Row[];
}

export function enforcedKeys({ columns, uniqueKeys }: TableInfo, source: TableDescription): Conflict["enforcedKeys"] {
  const map = new ColumnMap(columns, undefined);
  const sourceKeys = [source.primaryKey, ...(source.uniqueKeys ?? [])]
    .filter((fields) => fields.length > 0)
    .map((fields) => fields.map((field) => map.find(field)?.name));
  return uniqueKeys.filter((key) => sourceKeys.some((names) => names.every((name) => name && key.includes(name))));
}

export function supersededKeys(later: readonly Change[]): Row[] {
  const keys: Row[] = [];
  for (const change of later) {
    // Such a change needs the values of a stored row, which may be the conflicting one.
    if (change.type === "write" && change.isPartial) break;
    if (change.type === "delete") keys.push(change.key);
    else if (change.type === "write") keys.push(change.previous ?? change.key);
  }
  return keys;
}

export function conflictError({ isInsert, isOrdered }: Write, cause: unknown): Error {
  const operation = isInsert ? "insert" : "update";
  const conflict = "another row has its value in a unique index";
  if (isOrdered)
    return errors.CHANGE({
      operation,
      reason: `${conflict} of the target, and the source may have both rows (${describeError(cause)})`,
      hint: "make that index of the target non-unique",
    });

  return errors.CHANGE({
    operation,
    reason: `${conflict}, and the table's changes are divided among several partitions, so either row may be the newer one (${describeError(cause)})`,
    hint: "make that index of the target non-unique, because the source enforces it, or capture the table again into one partition",
  });
}
