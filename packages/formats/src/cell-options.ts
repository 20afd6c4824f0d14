import { compileDateReader, InvalidValue } from "@mqb/sdk/tables";
import type { CsvConfig } from "./config.ts";

/** The options of the `csv` block that change cells. */
export const CELL_OPTIONS = ["null_values", "decimal", "thousands", "date_format", "epoch", "text"] as const;
export type CellOptions = Pick<CsvConfig, (typeof CELL_OPTIONS)[number]>;

/** The columns that `csv.text` lists. A single name may itself contain commas. */
export function textColumns(text: CellOptions["text"], header: readonly string[]): readonly string[] {
  if (text == null) return [];
  return header.includes(text) ? [text] : text.split(",");
}

/** Returns a clause that says why `csv.date_format` is invalid, if it is. */
export function dateFormatProblem(format: string): string | undefined {
  try {
    compileDateReader(format, { anyTime: true });
    return undefined;
  } catch (error) {
    if (error instanceof InvalidValue) return error.message;
    throw error;
  }
}
