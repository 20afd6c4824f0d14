import type { CsvConfig } from "./config.ts";

/** The options of the `csv` block that change cells. */
export const CELL_OPTIONS = ["null_values", "decimal", "thousands", "date_format", "epoch", "text"] as const;
export type CellOptions = Pick<CsvConfig, (typeof CELL_OPTIONS)[number]>;

/** The columns that `csv.text` lists. A single name may itself contain commas. */
export function textColumns(text: CellOptions["text"], header: readonly string[]): readonly string[] {
  if (text == null) return [];
  return header.includes(text) ? [text] : text.split(",");
}

const DATE_TOKEN = /%-?[dembBYy]|yyyy|yy|m{1,4}|dd?/gi;
/** The time of day needs no format. */
const TIME_FORMAT = /(?:[ ,]+|'?T'?)(?:%-?[HIT]|hh?).*$/i;
const TIME =
  /(?:(?:,? +|T)(?<hour>\d\d?):(?<minute>\d\d)(?::(?<second>\d\d(?:[.,]\d+)?))? ?(?<half>[AP]M)? ?(?<zone>Z|[+-]\d\d(?::?\d\d)?)?)?/;

/** Returns `undefined` unless the format has one day, month and year. */
export function datePattern(format: string): RegExp | undefined {
  const date = format.replace(TIME_FORMAT, "");
  const literals = date.split(DATE_TOKEN);
  // Without separators, only the width tells the parts apart.
  const digits = literals.slice(1, -1).includes("") ? "\\d\\d" : "\\d\\d?";
  const parts = (date.match(DATE_TOKEN) ?? []).map((token) => {
    if (/y/i.test(token)) return `(?<year>\\d{${token === "%Y" || token.length === 4 ? 4 : 2}})`;
    if (/[de]/i.test(token)) return `(?<day>${digits})`;
    return `(?<month>${/b|mmm/i.test(token) ? "[a-z]{3,9}" : digits})`;
  });
  const isComplete = parts.length === 3 && new Set(parts.map((part) => part[3])).size === 3;
  if (!isComplete || /[a-z%]/i.test(literals.join(""))) return undefined;
  const source = literals.map((text, index) => text.replace(/[^\w\s]/g, "\\$&") + (parts[index] ?? "")).join("");
  return new RegExp(`^${source}${TIME.source}$`, "i");
}
