/** Chooses how the numbers and dates of one CSV file are read, from its first rows. */
import {
  type Convention,
  distinctReadings,
  type LocalKind,
  type LocalValue,
  readLocalValue,
} from "../values/local-values.ts";
import type { CellUse } from "./cell-uses.ts";
import { ColumnSample, isPlain, type Located, mayBeMisread } from "./column-sample.ts";
import { addOptions, isNullMarker } from "./convention-hint.ts";

/** A cell without one certain meaning. It does not contain the cell, which may be confidential. */
export interface CellProblem {
  readonly column: string;
  readonly reason: string;
  readonly hint: string;
}

/** What the earlier files of a source have shown. */
export interface EarlierFiles {
  /** The sink has given these columns a type. */
  readonly kinds: Map<string, LocalKind>;
  hasDecimalComma: boolean;
}

export interface LocalCellsSetup {
  readonly names: readonly string[];
  readonly uses: readonly CellUse[];
  /** The columns that `csv.text` lists. */
  readonly textColumns: readonly string[];
  /** The kinds whose convention no option states. */
  readonly kinds: readonly LocalKind[];
  /** Spreadsheets separate by semicolons where the comma is the decimal separator. */
  readonly hasSemicolons: boolean;
  readonly earlier: EarlierFiles;
}

interface Column {
  readonly name: string;
  readonly sample: ColumnSample;
  readonly isText: boolean;
  readonly stored: LocalKind | undefined;
  action: CellUse["action"];
  /** `undefined` until a converted column has a value. */
  kind?: LocalKind | undefined;
  convention?: Convention | undefined;
  /** No cell requires the decimal point. It is assumed for `1.234`, but does not decide `1,234`. */
  isAssumed?: boolean;
  /** Whether it has a local spelling, so that its cells change. */
  isLocal?: boolean;
}

const SPELLINGS: Readonly<Record<Convention, string>> = {
  point: "a decimal point",
  comma: "a decimal comma",
  "day first": "the day before the month",
  "month first": "the month before the day",
};
const MAX_REMEMBERED_COLUMNS = 10_000;
const [MINUS, POINT, ZERO, NINE] = [0x2d, 0x2e, 0x30, 0x39];

/**
 * Call `add` for the cells of the first rows, then `choose`, and then `convert` for every cell.
 *
 * A column follows the convention that its own cells require, or else the one that the other columns agree on. Later cells
 * never change the choice, so a resumed run reads as the first one did.
 */
export class LocalCells {
  private readonly setup: LocalCellsSetup;
  private readonly columns: readonly Column[];
  private conventions: Partial<Record<LocalKind, Convention | undefined>> = {};
  private assumesPoint = false;

  constructor(setup: LocalCellsSetup) {
    this.setup = setup;
    this.columns = setup.names.map((name, index) => {
      const { action, stored = setup.earlier.kinds.get(name) } = setup.uses[index] as CellUse;
      const isText = setup.textColumns.includes(name);
      return { name, sample: new ColumnSample(), isText, stored, action: isText ? "keep" : action };
    });
  }

  /** Whether `convert` can change or reject a cell. */
  get isNeeded(): boolean {
    return this.columns.some(({ action }) => action !== "keep");
  }

  /** Says what `choose` has found, such as `"price" has a decimal comma`. Empty if all cells are plain. */
  get summary(): string[] {
    const groups = Map.groupBy(
      this.columns.filter(({ isLocal }) => isLocal),
      ({ kind, convention, sample }) => {
        const dependsOnConvention = kind === "number" || sample.time.required.size > 0 || sample.time.ambiguous;
        const spelling = convention && dependsOnConvention ? ` with ${SPELLINGS[convention]}` : "";
        return `${kind === "number" ? "numbers" : "dates"}${spelling}`;
      },
    );
    return Array.from(groups, ([what, columns]) => `${columns.map(({ name }) => `"${name}"`).join(", ")} as ${what}`);
  }

  /** @param offset Where the cell's row ends. */
  add(index: number, cell: string, offset: number): void {
    const { sample, isText } = this.columns[index] as Column;
    const text = cell.trim();
    if (!isText && text !== "") sample.add(text, this.read(text), offset);
  }

  /** Returns the problem if the rows so far allow two readings. It can then be called again after more rows. */
  choose(): (CellProblem & { readonly offset: number }) | undefined {
    const { earlier, hasSemicolons } = this.setup;
    const [numbers, times] = [this.requiredFor("number"), this.requiredFor("time")];
    this.assumesPoint = numbers.length === 0 && !hasSemicolons && !earlier.hasDecimalComma;
    this.conventions = { number: this.assumesPoint ? "point" : onlyOne(numbers), time: onlyOne(times) };

    const planned = this.columns.map((column) => this.plan(column));
    for (const column of planned) {
      const problem = problemInSample(column);
      if (problem) return problem;
    }

    earlier.hasDecimalComma ||= this.conventions.number === "comma";
    for (const [index, column] of planned.entries()) {
      Object.assign(this.columns[index] as Column, column);
      if (column.action === "convert" && column.kind && earlier.kinds.size < MAX_REMEMBERED_COLUMNS)
        earlier.kinds.set(column.name, column.kind);
    }
    return undefined;
  }

  /** Whether a cell needs no `convert`. It spares most cells from being decoded. */
  skips(index: number, bytes: Uint8Array, start: number, end: number): boolean {
    const { action, kind, convention } = this.columns[index] as Column;
    if (action === "keep" || start === end) return true;
    if (kind === "time") return bytes[start + 4] === MINUS && bytes[start + 7] === MINUS;
    if (kind === undefined) return false;

    let points = 0;
    for (let at = bytes[start] === MINUS ? start + 1 : start; at < end; at++) {
      const byte = bytes[at] as number;
      if (byte === POINT) points += 1;
      else if (byte < ZERO || byte > NINE) return false;
    }
    return points === 0 || (points === 1 && convention === "point");
  }

  /** Returns the cell's plain spelling, or `undefined` if it stays as it is written. */
  convert(index: number, cell: string): string | CellProblem | undefined {
    const column = this.columns[index] as Column;
    const text = cell.trim();
    if (text === "") return undefined;

    const value = this.read(text);
    if (column.action === "check") return value && mayBeMisread(text, value) ? misread(column, value) : undefined;

    if (column.kind === undefined && value && !value.mayBeCode) {
      column.kind = value.kind;
      column.convention = this.conventions[value.kind];
      column.isAssumed = value.kind === "number" && this.assumesPoint;
    }
    const isCode = value?.mayBeCode === true && !column.isLocal && !column.stored;
    if (value && value.kind === column.kind && !isCode) return convertValue(column, text, value);

    // The sink rejects the cell if its column exists, and otherwise widens that column to text.
    if (column.stored) return undefined;
    if (column.isLocal) return textAfterValues(column, text);
    Object.assign(column, asChecked(column, column.kind === "number"));
    return undefined;
  }

  private read(text: string): LocalValue | undefined {
    const value = readLocalValue(text);
    return value && this.setup.kinds.includes(value.kind) ? value : undefined;
  }

  /** The conventions that the columns of this kind require. */
  private requiredFor(kind: LocalKind): Convention[] {
    const columns = this.columns.filter(({ sample, stored }) => (stored ?? sample.kind) === kind);
    return [...new Set(columns.flatMap(({ sample }) => [...sample[kind].required.keys()]))];
  }

  /** Returns the column with its kind, its convention, and the action that its sample leaves. */
  private plan(column: Column): Column {
    const { sample, stored, action } = column;
    if (action === "keep" || (action === "convert" && sample.isEmpty && !stored)) return column;

    const kind = stored ?? sample.kind ?? "number";
    if (!this.setup.kinds.includes(kind)) return { ...column, action: "keep" };
    const evidence = sample[kind];
    const convention = evidence.required.size > 0 ? evidence.convention : this.conventions[kind];
    const planned = { ...column, kind, convention, isAssumed: kind === "number" && this.assumesPoint };

    // A sink makes a new column text if it has words, or dates both with and without a time.
    const staysText = !stored && (!sample.kind || sample.hasMarkers || evidence.hasTime.size > 1);
    // The sink rejects single rows of an existing column, which a route can set aside.
    const hasBadRows = stored !== undefined && evidence.required.size > 1;
    if (action === "check" || staysText || hasBadRows)
      return asChecked(
        planned,
        kind === "number" && (stored !== undefined || sample.isEmpty || sample.isMostlyNumbers),
      );

    // Beside decimal points, `1,2` is as likely to be a list.
    const mayBeList = convention === "comma" && !stored && !this.setup.hasSemicolons && !this.conventions.number;
    const isLocal = evidence.local !== undefined || (evidence.ambiguous !== undefined && convention !== "point");
    return { ...planned, convention: mayBeList ? undefined : convention, isLocal };
  }
}

function onlyOne(conventions: readonly Convention[]): Convention | undefined {
  return conventions.length === 1 ? conventions[0] : undefined;
}

/** Keeps the cells of a column as they are written. With a decimal point, none of them can be misread. */
function asChecked(column: Column, hasNumbers: boolean): Column {
  return { ...column, action: hasNumbers && column.convention !== "point" ? "check" : "keep" };
}

function problemInSample(column: Column): (CellProblem & { offset: number }) | undefined {
  const { action, kind, convention, sample, stored } = column;
  if (action === "keep" || kind === undefined) return undefined;
  const { ambiguous, ambiguousLocal, required, local, certain, withoutCentury } = sample[kind];
  const at = (cell: Located, describe: typeof twoMeanings) => ({
    ...describe(column, cell.value),
    offset: cell.offset,
  });

  if (action === "check") return sample.misreadable && at(sample.misreadable, misread);

  const [first, second] = required.values();
  if (second) return at(second, contradiction);
  if (ambiguous && !convention) return at(ambiguous, twoMeanings);
  if (ambiguousLocal && column.isAssumed) return at(ambiguousLocal, twoMeanings);
  if (first && !convention) return at(first, valueOrCode);
  if (local && !certain && !stored) return at(local, valueOrCode);
  return withoutCentury && at(withoutCentury, noCentury);
}

function convertValue(column: Column, text: string, value: LocalValue): string | CellProblem | undefined {
  const { convention, stored } = column;
  if (value.lacksCentury) return noCentury(column, value);

  const [only, other] = distinctReadings(value);
  const isDecided = convention !== undefined && (!column.isAssumed || isPlain(text, value));
  if (other && !isDecided) return twoMeanings(column, value);

  const reading = convention ? value.readings[convention] : only;
  // An existing column rejects the row itself, unless the cell is a plain number.
  if (!reading) return stored && !column.isLocal ? undefined : contradiction(column, value);
  if (reading.value === text || (value.kind === "time" && isPlain(text, value))) return undefined;

  column.isLocal = true;
  return reading.value;
}

function problem({ name }: Column, reason: string, remedy: string): CellProblem {
  return { column: name, reason, hint: `${remedy}; ?csv.text=${name} keeps the column as written` };
}

function optionsOf(value: LocalValue): string {
  return addOptions(distinctReadings(value).map(({ options }) => options));
}

function twoMeanings(column: Column, value: LocalValue): CellProblem {
  const reason =
    value.kind === "time"
      ? "has a date that can start with its day or its month, and the first rows do not tell which"
      : "has a number whose separator can mark decimals or thousands, and the first rows do not tell which";
  return problem(column, reason, optionsOf(value));
}

function misread(column: Column, value: LocalValue): CellProblem {
  if (column.convention === undefined) return twoMeanings(column, value);

  const reason = 'has a "." that separates thousands, but would be read as a decimal point';
  return problem(column, reason, addOptions(["csv.thousands=."]));
}

function contradiction(column: Column, value: LocalValue): CellProblem {
  const [convention] = Object.keys(value.readings) as [Convention];
  const reason = `has a value with ${SPELLINGS[convention]}, unlike the rows before it`;
  return problem(column, reason, `if the whole file is written that way, ${optionsOf(value)}`);
}

function valueOrCode(column: Column, value: LocalValue): CellProblem {
  const [what, other] = value.kind === "time" ? ["dates", "versions or codes"] : ["numbers", "lists"];
  return problem(column, `has values that can be ${what} or ${other}`, `if they are ${what}, ${optionsOf(value)}`);
}

function noCentury(column: Column, value: LocalValue): CellProblem {
  const reason = "has a two-digit year that can be in this century or the last";
  return problem(column, reason, `to read such years as 1969 to 2068, ${optionsOf(value)}`);
}

function textAfterValues(column: Column, text: string): CellProblem {
  const what = column.kind === "time" ? "date" : "number";
  const remedy = isNullMarker(text)
    ? `if it means null, ${addOptions([`csv.null_values=${text}`])}`
    : "correct the cell";
  return problem(column, `has a value that is not a ${what}, unlike the rows before it`, remedy);
}
