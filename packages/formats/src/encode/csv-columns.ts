import type { Payloads } from "@mqb/codecs";
import { jsonColumns } from "@mqb/kernel";
import { payloadAt } from "./payloads.ts";

/** Bounds the size of the rows when every record has different keys. */
const MAX_ADDED_COLUMNS = 1000;

/**
 * Extends the columns of the first record so that they cover the whole first batch. If `nested` is not configured, an
 * object whose keys vary, such as a `jsonb` value, gets one JSON column instead of one column per leaf.
 */
export function widenColumns(
  first: readonly string[],
  payloads: Payloads,
  nested: "flatten" | "json" | undefined,
  isWritable: (names: readonly string[]) => boolean,
): readonly string[] {
  let columns = new Set(first);
  const topLevel = new Set<string>();
  for (let index = 0; index < payloads.count; index++) {
    const record = payloadAt(payloads, index);
    const keys = jsonColumns(record, "json") ?? [];
    for (const key of keys) topLevel.add(key);
    const extra = (jsonColumns(record, nested ?? "flatten", columns) ?? []).filter((name) => !columns.has(name));
    if (extra.length === 0 || columns.size + extra.length > first.length + MAX_ADDED_COLUMNS) continue;
    if (!isWritable(extra)) continue;
    for (const name of extra) {
      const key = nested || keys.includes(name) ? name : keys.find((item) => name.startsWith(`${item}.`))!;
      const isLeaf = (column: string): boolean => !nested && column.startsWith(`${key}.`) && !topLevel.has(column);
      columns = new Set([...columns].map((column) => (isLeaf(column) ? key : column))).add(key);
    }
  }
  return [...columns];
}
