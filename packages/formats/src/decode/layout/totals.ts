import type { CsvSlab } from "@mqb/kernel";
import { isTyped, kindOf, kindOfColumn, type Row } from "./cells.ts";

const LABELS = [
  "total",
  "totals",
  "grand total",
  "subtotal",
  "sum",
  "summe",
  "gesamt",
  "gesamtsumme",
  "gesamtergebnis",
];
const LABEL = new RegExp(`^(?:${LABELS.join("|")}):?$`, "i");
/** Marks the `hashAt` of each label, as it stands in a JSON string. */
const HASHES = new Uint8Array(4096);
for (const label of LABELS) for (const end of '":') HASHES[hashAt(Buffer.from(label + end), 0)] = 1;
const [LETTER_A, LETTER_N] = [65, 110];
/** What a spreadsheet's formats add to a number, as in `($1,250.00)`, `1 250,00 EUR`, `1'250.00` and `5%`. */
const NUMBER_FORMAT = /^[A-Z]{3}\s|\s[A-Z]{3}$|[\p{Sc}%()'’\s]/gu;
/** Fewer records do not show what a column holds. */
const MIN_RECORDS = 2;

/**
 * Finds the rows of totals that reports have below their records. It sees every row, as the JSON that the kernel wrote, so it
 * steps over `"name":null` by the known sizes of the keys and hashes four bytes before it parses anything.
 */
export class TotalsFinder {
  private readonly columns: readonly string[];
  private readonly sample: readonly Row[];
  /** The size of `,"name":` for each column. */
  private readonly keySizes: readonly number[];

  constructor(columns: readonly string[], sample: readonly Row[]) {
    this.columns = columns;
    this.sample = sample;
    this.keySizes = columns.map((name) => Buffer.byteLength(`,${JSON.stringify(name)}:`));
  }

  /** Returns the index of the first such row, or -1. */
  find({ bytes, starts, ends, count }: CsvSlab): number {
    const firstKey = this.keySizes[0]!;
    for (let index = 0; index < count; index++) {
      const end = ends[index]!;
      let at = starts[index]! + firstKey;
      if (bytes[at] === LETTER_N) at = this.skipNulls(bytes, at);
      // Most rows start with a digit.
      if (at + 4 >= end || bytes[at + 1]! < LETTER_A || HASHES[hashAt(bytes, at + 1)] === 0) continue;
      if (!LABEL.test(bytes.toString("latin1", at + 1, bytes.indexOf('"', at + 1)))) continue;

      const cells = JSON.parse(bytes.toString("utf8", starts[index], end)) as Record<string, string | null>;
      if (this.isTotals(this.columns.map((name) => cells[name]?.trim() ?? ""))) return index;
    }
    return -1;
  }

  /** Returns the offset of the row's first value that is not null, or else of its last. */
  private skipNulls(bytes: Buffer, firstValue: number): number {
    const { keySizes } = this;
    let at = firstValue;
    for (let column = 1; column < keySizes.length && bytes[at] === LETTER_N; column++)
      at += "null".length + keySizes[column]!;
    return at;
  }

  /** Whether `row` has a label and numbers, but lacks something that every record of the sample has. */
  private isTotals(row: Row): boolean {
    const label = row.findIndex((cell) => cell !== "");
    if (!LABEL.test(row[label] ?? "")) return false;

    const records = this.sample.filter((other) => !LABEL.test(other[label] ?? ""));
    const values = unformatted(row);
    const recordValues = records.map(unformatted);
    const sums = [...row.keys()].filter((column) => column > label && kindOf(values[column]) !== "blank");
    const isSum = (column: number): boolean =>
      kindOf(values[column]) === "number" && kindOfColumn(recordValues, column) === "number";
    if (sums.length === 0 || !sums.every(isSum)) return false;

    const lacksCell = row.some((cell, column) => cell === "" && records.every((other) => other[column]));
    return records.length >= MIN_RECORDS && (lacksCell || isTyped(kindOfColumn(records, label)));
  }
}

function unformatted(row: Row): Row {
  return row.map((cell) => cell.replace(NUMBER_FORMAT, ""));
}

/** Hashes four bytes to twelve bits, whatever the case of their letters. */
function hashAt(bytes: Buffer, at: number): number {
  const word = bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
  return Math.imul(word | 0x20202020, 0x9e3779b1) >>> 20;
}
