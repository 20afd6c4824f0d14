/** The one converter from ClickHouse's JSON to payloads, for scans, cursors, lookups and comparisons. */
import { isUtf8 } from "node:buffer";
import { writeJson } from "@mqb/json";
import { errors } from "@mqb/sdk";
import type { ColumnDescription } from "@mqb/sdk/tables";
import type { Client, Settings } from "./client.ts";
import { type DescribedColumn, describeColumn, hasMark } from "./column-types.ts";
import { bytesOf, isText, parseRow } from "./row.ts";
import { type Converter, compileLeaves, hasLeaf, holdsBytes, isDateTime, localZone, parseType } from "./types.ts";

const NOT_FINITE = new Map([
  ["nan", "NaN"],
  ["-nan", "NaN"],
  ["inf", "Infinity"],
  ["-inf", "-Infinity"],
]);

const toFloat: Converter = (value) => NOT_FINITE.get(value as string) ?? value;
const toHex: Converter = (value) => bytesOf(value as string).toString("hex");
const withoutZone: Converter = (value) => (value as string).replace("T", " ").replace("Z", "");

/**
 * Converts the rows of one result. The form of a value depends only on its column:
 * - A DateTime column in UTC is `2024-01-02 03:04:05`, as in mq-bridge. Any other time, such as one in an array, is converted
 *   to UTC and is `2024-01-02T03:04:05Z`, because a local time repeats when daylight saving time ends.
 * - NaN and infinity are the strings `NaN`, `Infinity` and `-Infinity`.
 * - The strings of a binary column are hex digits. Any other string must be UTF-8.
 */
export class RowConverter {
  /** The query must run with these. */
  readonly settings: Settings;
  readonly columns: readonly ColumnDescription[];
  private readonly converters = new Map<string, Converter>();
  private readonly target: string;
  private readonly changesEveryRow: boolean;
  private readonly hasFloats: boolean;

  /** @param binary The columns to read as hex digits, in addition to those that `isAlwaysBinary`. */
  constructor(client: Client, columns: readonly DescribedColumn[], binary: readonly string[]) {
    const { timezone } = client.server;
    const isBinary = (column: DescribedColumn) =>
      hasLeaf(column.type, holdsBytes) && (binary.includes(column.name) || isAlwaysBinary(column));
    const isUtcColumn = ({ type }: DescribedColumn) =>
      isDateTime(parseType(type)) && localZone(parseType(type), timezone) === undefined;
    const isIsoRequested = client.settings["date_time_output_format"] === "iso";
    const isIso = isIsoRequested || columns.some((column) => !isUtcColumn(column) && mayHoldTimes(column.type));
    let changesEveryRow = false;
    for (const column of columns) {
      const dropsZone = isIso && !isIsoRequested && isUtcColumn(column);
      const isHex = isBinary(column);
      const convert = compileLeaves(column.type, (leaf) => {
        if (dropsZone) return withoutZone;
        if (holdsBytes(leaf)) return isHex ? toHex : undefined;
        return leaf.name.includes("Float") ? toFloat : undefined;
      });
      if (convert) this.converters.set(column.name, convert);
      changesEveryRow ||= dropsZone || isHex;
    }
    this.changesEveryRow = changesEveryRow;
    this.hasFloats = columns.some(({ type }) => type.includes("Float"));
    this.settings = { date_time_output_format: isIso ? "iso" : "simple" };
    this.columns = columns.map((column) => describeColumn(column, isBinary(column)));
    this.target = client.target;
  }

  /** Whether one row, or a buffer of several, is a payload as it is. */
  keeps(bytes: Buffer): boolean {
    if (this.changesEveryRow || !isUtf8(bytes)) return false;
    return !this.hasFloats || !(bytes.includes('nan"') || bytes.includes('inf"'));
  }

  /** @throws `MQB_INVALID_RESPONSE` if a column that is read as text has other bytes. */
  convert(bytes: Buffer): Buffer {
    if (this.keeps(bytes)) return bytes;
    const { target } = this;
    const row = new Map(parseRow(bytes, target));
    for (const [name, convert] of this.converters) if (row.has(name)) row.set(name, convert(row.get(name)!));
    const invalid = isUtf8(bytes) ? undefined : [...row].find(([, value]) => !isText(value))?.[0];
    if (invalid === undefined) return writeJson(row);
    const reason = `the column "${invalid}" has bytes that are not UTF-8; list it in binary_columns to read it as hex digits`;
    throw errors.INVALID_RESPONSE({ target, reason });
  }
}

/** Whether the column's comment or type says that it holds bytes. */
export function isAlwaysBinary(column: DescribedColumn): boolean {
  return hasMark(column, "binary") || hasLeaf(column.type, ({ name }) => name === "AggregateFunction");
}

function mayHoldTimes(type: string): boolean {
  return hasLeaf(type, (leaf) => isDateTime(leaf) || /^(?:JSON|Dynamic|Variant)$/.test(leaf.name));
}
