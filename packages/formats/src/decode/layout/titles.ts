/** Tells a title from the first lines of a table in which only one column is filled. */
import type { CsvRecord } from "@mqb/kernel";
import { filledCells, fitsHeader, isSpaced, rowOf } from "./cells.ts";
import { looksLikeRecord, namesTypedColumn } from "./plausibility.ts";

const COMMA = 44;

/** Lines with one filled cell, the first wider record below them, and the rows below that. */
export interface TitleCandidate {
  readonly titles: readonly CsvRecord[];
  readonly header: CsvRecord;
  readonly rows: readonly CsvRecord[];
  readonly separator: number;
  /** Whether no more rows can join the sample. */
  readonly isComplete: boolean;
  /** Whether the user has written `csv.header`, so that only clear evidence makes the first line a title. */
  readonly trustsFirstLine: boolean;
}

/** A record with one filled cell may be a title, but not `,value`, the header that R and pandas write. */
export function mayBeTitle(record: CsvRecord): boolean {
  const filled = filledCells(record);
  return filled.filter(Boolean).length === 1 && !(filled.length === 2 && filled[1]);
}

/** Returns `table` if the first of the lines is the header, and the others are its records. */
export function judgeTitles(candidate: TitleCandidate): "title" | "table" | "unclear" {
  const { titles, header, rows, isComplete, trustsFirstLine } = candidate;
  if (titles.every(isComment) && !isComment(header)) return "title";
  if (rows.length === 0 && !isComplete) return "unclear";

  const [names, table] = [rowOf(header), rows.map(rowOf)];
  const isPadded = titles.every(({ cells }) => cells.length > 1);
  const isTable = isPadded || fitsHeader(header, rows);
  // As in a list of names with a column for notes.
  const isSparse = rows.length > 0 && 2 * rows.filter(mayBeTitle).length >= rows.length;
  if (isTable && !isSparse && namesTypedColumn(names, table)) return "title";

  const isList = !isTable || isSparse || (titles.length > 1 && titles.length > rows.length);
  const hasGap = titles.at(-1)!.end < header.start;
  if (hasGap && !isList) return "title";
  if (trustsFirstLine || (!hasGap && (isList || looksLikeRecord(names, table)))) return "table";

  const isOneLine = !hasGap && titles.length === 1 && rows.length > 0;
  return isOneLine && (isPadded || isHardlyOneColumn(candidate)) ? "title" : "unclear";
}

function isComment({ cells }: CsvRecord): boolean {
  return cells[0]!.value.startsWith("#");
}

/** A single column may have unquoted values such as `a;b;c`, `Berg,Ada` or `Main St, Leeds, UK`, but hardly `a,b,c`. */
function isHardlyOneColumn({ header, separator }: TitleCandidate): boolean {
  return separator === COMMA && header.cells.length > 2 && !isSpaced(header);
}
