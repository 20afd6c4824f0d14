import type { Column, Contents, Value } from "../databases/database.ts";
import { JSON_TOKEN } from "../oracle.ts";
import { typeOf } from "../workload/column-types.ts";

/** A JSON object in which each number is `{ "#": digits }`. */
export type JsonDocument = Record<string, unknown>;

const RFC_3339 = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z$/;

/** Keeps all digits of numbers. */
export function parseExact<T>(text: string): T {
  return JSON.parse(text.replace(JSON_TOKEN, (token) => (token[0] === '"' ? token : `{"#":"${token}"}`))) as T;
}

export function printExact(value: unknown): string {
  return JSON.stringify(value).replace(/\{"#":"([^"]+)"\}/g, "$1");
}

/** Equals no value of the source. */
export const wrongType = (value: unknown): string => `wrong type: ${printExact(value)}`;

/**
 * Arranges documents as rows. A field that the source lacks becomes a column, and a missing field is a difference.
 * @param print Prints a value other than null as the source does.
 */
export function toContents<T>(
  columns: readonly Column[],
  documents: readonly ReadonlyMap<string, T | null>[],
  print: (value: T, column: Column) => Value,
): Contents {
  const names = new Set([...columns.map(({ name }) => name), ...documents.flatMap((fields) => [...fields.keys()])]);
  const rows = documents.map((fields) =>
    columns.map((column) => {
      const value = fields.get(column.name);
      if (value === undefined) return "missing field";
      return value === null ? null : print(value, column);
    }),
  );
  return { columns: [...names], rows };
}

/** Prints a value of a search index. A timestamp must be RFC 3339, and JSON must not be a string that contains it. */
export function printIndexed(value: unknown, column: Column, bytes: "hex" | "base64"): Value {
  const { kind } = typeOf(column);
  if (kind === "json") return printExact(value);
  if (kind === "boolean" && typeof value === "boolean") return value ? "1" : "0";
  if (typeof value !== "string") return kind === "text" ? wrongType(value) : printExact(value);
  if (kind === "bytes") return Buffer.from(value, bytes);
  return /^(?:timestamp|datetime)/.test(column.type) && !RFC_3339.test(value) ? wrongType(value) : value;
}
