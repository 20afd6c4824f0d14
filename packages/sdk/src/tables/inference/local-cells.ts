/** Chooses how the numbers and dates of one CSV file are read, from its first rows. */
import {
  CONVENTIONS,
  type Convention,
  distinctReadings,
  type LocalKind,
  type LocalValue,
  readLocalValue,
} from "../values/local-values.ts";
import type { CellUse, StoredKind } from "./cell-uses.ts";
import { ColumnSample, isPlain, type Located, mayBeMisread, mayStartWithYear } from "./column-sample.ts";
import { addOptions, isNullMarker } from "./convention-hint.ts";
import type { InferredType } from "./inferred-type.ts";

/** A cell without one certain meaning. It does not contain the cell, which may be confidential. */
export interface CellProblem {
  readonly column: string;
  readonly reason: string;
  readonly hint: string;
}

/** What the earlier files of a source have shown. */
export interface EarlierFiles {
  readonly columns: Map<string, ColumnHistory>;
  /** A file had a decimal comma, or cells that may have one. */
  hasDecimalComma: boolean;
}

/** What the rows so far, in all files, have sent to the sink for one column. */
interface ColumnHistory {
  /** The type that the sink has inferred from them. */
  kind?: StoredKind | undefined;
  /** Repeats the sink's inference, to notice a cell that would turn converted values into text. */
  inferred?: InferredType | undefined;
  hasConverted?: boolean;
  /** A cell such as `1.234` was read as a fraction without evidence. */
  hasAssumedPoint?: boolean;
  /** The formats of its dates, as `Reading.options` has them. */
  readonly dateFormats: Set<string>;
}

export interface LocalCellsSetup {
  readonly names: readonly string[];
  readonly uses: readonly CellUse[];
  /** The columns that `csv.text` lists. */
  readonly textColumns: readonly string[];
  /** The kinds whose convention no option states. */
  readonly kinds: readonly LocalKind[];
  /** Semicolons suggest a decimal comma. Between commas, a cell such as `1,3` is often a list. */
  readonly separator: "comma" | "semicolon" | "other";
  readonly earlier: EarlierFiles;
}

interface Column {
  readonly name: string;
  readonly sample: ColumnSample;
  readonly isText: boolean;
  readonly isNewKey: boolean;
  readonly history: ColumnHistory;
  /** The converted dates by their cells, because dates repeat and are slow to read. */
  readonly dates: Map<string, string>;
  /** The sink had a number or date column before it got any file, and rejects what does not fit. */
  readonly exists: boolean;
  /** The kind of that column, or of the one that earlier files have led to. */
  readonly stored: LocalKind | undefined;
  action: CellUse["action"];
  /** `undefined` until a converted column has a value. */
  kind?: LocalKind | undefined;
  convention?: Convention | undefined;
  /** No cell requires the decimal point. It is assumed for `1.234`, but does not decide `1,234`. */
  isAssumed?: boolean;
  /** Whether it has a local spelling, so that its cells change. */
  isLocal?: boolean;
  /** Whether a date such as `26/01/15` is known to end with its year. */
  isYearLast?: boolean;
}

const SPELLINGS: Readonly<Record<Convention, string>> = {
  point: "a decimal point",
  comma: "a decimal comma",
  "day first": "the day before the month",
  "month first": "the month before the day",
};
const DOTTED_DAY_FIRST = "csv.date_format=DD.MM.YY";
/** The most common local number. It has one meaning. */
const SIMPLE_DECIMAL_COMMA = /^-?(?:0|[1-9]\d{0,14}),\d\d?$/;
const MAX_REMEMBERED_DATES = 4096;
const MAX_REMEMBERED_COLUMNS = 10_000;
const [MINUS, POINT, ZERO, NINE] = [0x2d, 0x2e, 0x30, 0x39];

/**
 * Call `add` for the cells of the first rows, then `choose`, and then `convert` for every cell.
 *
 * A column follows the convention that its own cells require, or else the one that the other columns agree on. Later cells
 * never change the choice, so a resumed run reads as the first one did.
 *
 * `choose` leaves each column in one of these states:
 *
 * | State | Fields | A local value | A word |
 * | --- | --- | --- | --- |
 * | kept | `action` is `keep` | stays | stays |
 * | checked | `action` is `check` | stays, but a misreadable `1.234` stops | stays |
 * | empty | `convert`, no `kind` | sets `kind` and `convention`, then as plain | makes it kept |
 * | plain | `convert`, `kind` | is converted, and makes it local | makes it kept or checked |
 * | local | `convert`, `isLocal` | is converted | stops |
 *
 * A column that `exists` leaves words to the sink. `isAssumed` and `isYearLast` say which cells have two readings, and so stop.
 */
export class LocalCells {
  private readonly setup: LocalCellsSetup;
  private readonly columns: readonly Column[];
  private conventions: Partial<Record<LocalKind, Convention | undefined>> = {};
  private assumesPoint = false;
  /** The file has semicolons or decimal commas. Where those are usual, a date with dots starts with its day. */
  private hasDottedDayFirst = false;

  constructor(setup: LocalCellsSetup) {
    this.setup = setup;
    this.columns = setup.names.map((name, index) => {
      const use = setup.uses[index] as CellUse;
      const history = historyOf(name, setup.earlier);
      const isText = setup.textColumns.includes(name);
      const isNewKey = use.isNewKey === true;
      const exists = use.stored !== undefined;
      const kind = use.stored ?? history.kind;
      const action = kind === "text" && use.action === "convert" ? "check" : use.action;
      const stored = kind === "text" ? undefined : kind;
      return {
        name,
        sample: new ColumnSample(),
        isText,
        isNewKey,
        history,
        dates: new Map(),
        exists,
        stored,
        action: isText ? "keep" : action,
      };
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
        const { required, ambiguous } = sample[kind ?? "number"];
        const dependsOnConvention = required.size > 0 || ambiguous;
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
    if (!isText && text !== "") sample.add(text, this.read, offset);
  }

  /** Returns the problem if the rows so far allow two readings. It can then be called again after more rows. */
  choose(): (CellProblem & { readonly offset: number }) | undefined {
    const { earlier, separator } = this.setup;
    const numbers = this.requiredForNumbers();
    const mayHaveComma = this.columns.some(
      (column) => this.mayBeLists(column) || column.sample.amounts.required.has("comma"),
    );
    this.assumesPoint = numbers.length === 0 && separator !== "semicolon" && !mayHaveComma && !earlier.hasDecimalComma;
    const number = this.assumesPoint ? "point" : onlyOne(numbers);
    const orders = this.requiredForDates();
    this.hasDottedDayFirst = (separator === "semicolon" || number === "comma") && !orders.includes("month first");
    this.conventions = { number, time: onlyOne(orders) };

    const planned = this.columns.map((column) => this.plan(column));
    for (const column of planned) {
      const problem = this.listsAfterNumbers(column) ?? problemInSample(column);
      if (problem) return problem;
    }

    earlier.hasDecimalComma ||= number === "comma" || (mayHaveComma && number === undefined);
    for (const [index, column] of this.columns.entries()) {
      const isTyped = column.action === "convert";
      Object.assign(column, planned[index]);
      if (isTyped) remember(column);
    }
    return undefined;
  }

  /** Whether a cell needs no `convert`. It spares most cells from being decoded. */
  skips(index: number, bytes: Uint8Array, start: number, end: number): boolean {
    const { action, kind, convention, isAssumed, isLocal, history } = this.columns[index] as Column;
    if (action === "keep" || start === end) return true;
    if (kind === "time") return !isLocal && bytes[start + 4] === MINUS && bytes[start + 7] === MINUS;
    if (kind === undefined) return false;

    let points = 0;
    for (let at = bytes[start] === MINUS ? start + 1 : start; at < end; at++) {
      const byte = bytes[at] as number;
      if (byte === POINT) points += 1;
      else if (byte < ZERO || byte > NINE) return false;
    }
    // `convert` must see the first cell like `1.234` to record the assumption.
    if (isAssumed && !history.hasAssumedPoint && bytes[end - 4] === POINT) return false;
    return points === 0 || (points === 1 && convention === "point");
  }

  /** Returns the cell's plain spelling, or `undefined` if it stays as it is written. */
  convert(index: number, cell: string): string | CellProblem | undefined {
    const column = this.columns[index] as Column;
    const { isLocal, convention, dates } = column;
    if (isLocal && convention === "comma" && SIMPLE_DECIMAL_COMMA.test(cell)) {
      const plain = cell.replace(",", ".");
      return staysTyped(column, plain, cell) ? plain : widensToText(column);
    }

    const result = dates.get(cell) ?? this.convertAny(column, cell);
    if (column.kind === "time" && typeof result === "string" && dates.size < MAX_REMEMBERED_DATES)
      dates.set(cell, result);
    return result;
  }

  private convertAny(column: Column, cell: string): string | CellProblem | undefined {
    const text = cell.trim();
    // Spaces would make a sink store the converted cells as text.
    if (text === "") return column.isLocal ? "" : undefined;

    const value = this.read(text);
    if (column.action === "check") return value && mayBeMisread(text, value) ? misread(column, value) : undefined;

    if (column.kind === undefined && value && !value.mayBeCode) {
      column.kind = value.kind;
      column.convention = this.conventionFor(column, value.kind, value);
      column.isAssumed = value.kind === "number" && this.assumesPoint;
    }
    const isCode = value?.mayBeCode === true && !column.isLocal && !column.stored;
    if (value && value.kind === column.kind && !isCode) {
      column.isYearLast ||= this.showsYearLast(column, value);
      const result = convertValue(column, text, value) ?? (column.isLocal && text !== cell ? text : undefined);
      if (typeof result === "object") return result;
      return staysTyped(column, result, text) ? result : widensToText(column);
    }

    // The sink rejects the cell if its column exists, and otherwise widens that column to text.
    if (column.exists) return undefined;
    if (column.isLocal || column.history.hasConverted) return textAfterValues(column, text);
    Object.assign(column, asChecked(column, column.kind === "number"));
    column.history.kind = "text";
    return undefined;
  }

  private readonly read = (text: string): LocalValue | undefined => {
    const value = readLocalValue(text);
    return value && this.setup.kinds.includes(value.kind) ? value : undefined;
  };

  private columnsOf(kind: LocalKind): Column[] {
    return this.columns.filter(({ sample, stored }) => (stored ?? sample.kind) === kind);
  }

  private requiredForNumbers(): Convention[] {
    const numbers = this.columnsOf("number").filter((column) => !this.mayBeLists(column));
    const amounts = this.columns.filter(({ sample }) => sample.isMostlyAmounts);
    const evidence = [...numbers.map(({ sample }) => sample.number), ...amounts.map(({ sample }) => sample.amounts)];
    return [...new Set(evidence.flatMap(({ required }) => [...required.keys()]))];
  }

  /** Dates that may start with their year do not show the order of other columns. */
  private requiredForDates(): Convention[] {
    const evidence = this.columnsOf("time").map(({ sample }) => sample.time);
    const certain = evidence.filter(({ yearFirst, isYearLast }) => isYearLast || !yearFirst);
    return [...new Set(certain.flatMap(({ required }) => [...required.keys()]))];
  }

  private mayBeLists({ sample, exists, stored, history }: Column): boolean {
    const isKnownAsNumbers = exists || (history.hasConverted === true && this.setup.earlier.hasDecimalComma);
    const hasNumbers = (stored ?? sample.kind) === "number";
    return this.setup.separator === "comma" && hasNumbers && !isKnownAsNumbers && sample.mayBeLists;
  }

  /** Stops at possible lists in a column that earlier files have filled with numbers, because it cannot start as text. */
  private listsAfterNumbers(column: Column): (CellProblem & { offset: number }) | undefined {
    const cell = column.sample.number.required.get("comma");
    if (!cell || column.action !== "convert" || !this.mayBeLists(column)) return undefined;
    return { ...valueOrCode(column, cell.value), offset: cell.offset };
  }

  /**
   * Returns the convention for a column whose own cells require none.
   * @param value A cell of the column. A date gets the order that its format had in earlier files.
   */
  private conventionFor({ history }: Column, kind: LocalKind, value: LocalValue | undefined): Convention | undefined {
    const ofFile = this.conventions[kind];
    if (ofFile || kind === "number" || !value || distinctReadings(value).length === 1) return ofFile;

    const known = CONVENTIONS.time.filter((order) => history.dateFormats.has(value.readings[order]?.options ?? ""));
    if (known.length > 0) return onlyOne(known);
    const hasDotsAndFullYear = value.readings["day first"]?.options === `${DOTTED_DAY_FIRST}YY`;
    return this.hasDottedDayFirst && hasDotsAndFullYear ? "day first" : undefined;
  }

  private showsYearLast({ history }: Column, { yearFirst, readings }: LocalValue): boolean {
    if (!yearFirst) return yearFirst === false;
    return Object.values(readings).some(
      ({ options }) => history.dateFormats.has(options) || (this.hasDottedDayFirst && options === DOTTED_DAY_FIRST),
    );
  }

  /** Returns the column with its kind, its convention, and the action that its sample leaves. */
  private plan(column: Column): Column {
    const { sample, stored, action, exists, history } = column;
    if (action === "keep" || (action === "convert" && sample.isEmpty && !stored)) return column;

    const kind = stored ?? sample.kind ?? "number";
    if (!this.setup.kinds.includes(kind)) return { ...column, action: "keep" };
    const evidence = sample[kind];
    const convention =
      evidence.required.size > 0 ? evidence.convention : this.conventionFor(column, kind, evidence.ambiguous?.value);
    const { yearFirst } = evidence;
    const isYearLast = evidence.isYearLast || (yearFirst !== undefined && this.showsYearLast(column, yearFirst.value));
    const planned = { ...column, kind, convention, isYearLast, isAssumed: kind === "number" && this.assumesPoint };

    const isText = givesText(column, kind, convention) || (!stored && this.mayBeLists(column));
    const staysText = isText && !exists && !history.hasConverted;
    // The sink rejects single rows of an existing column, which a route can set aside.
    const hasBadRows = exists && evidence.required.size > 1;
    if (action === "check" || staysText || hasBadRows)
      return asChecked(
        planned,
        kind === "number" && (stored !== undefined || sample.isEmpty || sample.isMostlyNumbers),
      );

    // Beside decimal points, `1,2` is as likely to be a list.
    const mayBeList =
      convention === "comma" && !stored && this.setup.separator !== "semicolon" && !this.conventions.number;
    const isLocal = evidence.local !== undefined || (evidence.ambiguous !== undefined && convention !== "point");
    return { ...planned, convention: mayBeList ? undefined : convention, isLocal };
  }
}

function historyOf(name: string, { columns }: EarlierFiles): ColumnHistory {
  const history = columns.get(name) ?? { dateFormats: new Set() };
  if (columns.size < MAX_REMEMBERED_COLUMNS) columns.set(name, history);
  return history;
}

/** Records the choice for a column that the sink types, so that later files agree with it. */
function remember({ action, kind, convention, sample, history, exists }: Column): void {
  if (kind === undefined) return;
  if (action !== "convert") {
    if (!exists) history.kind = "text";
    return;
  }

  history.kind = kind;
  history.inferred ??= sample[kind].types.get(convention ?? CONVENTIONS[kind][0]);
  if (kind !== "time" || !convention) return;
  const { required, ambiguous } = sample.time;
  const format = (required.get(convention) ?? ambiguous)?.value.readings[convention]?.options;
  if (format) history.dateFormats.add(format);
}

/** Adds a cell to the column's history. Returns `false` if the sink would then store converted cells as text. */
function staysTyped({ exists, isNewKey, history }: Column, converted: string | undefined, text: string): boolean {
  history.hasConverted ||= converted !== undefined;
  if (exists || !history.hasConverted) return true;

  history.inferred?.addValue(converted ?? text);
  return history.inferred?.type.kind !== "string" && !(isNewKey && hasFractions(history.inferred));
}

/** Whether a sink infers text from the converted sample: for words, for `1.1` beside `1.10`, or for a key with fractions. */
function givesText({ sample, isNewKey }: Column, kind: LocalKind, chosen: Convention | undefined): boolean {
  const convention = chosen ?? CONVENTIONS[kind][0];
  const hasWords = !sample.isEmpty && (sample.kind !== kind || sample.hasMarkers);
  const isTextKey = isNewKey && hasFractions(sample[kind].types.get(convention));
  return hasWords || isTextKey || sample[kind].givesText.has(convention);
}

function hasFractions(inferred: InferredType | undefined): boolean {
  const kind = inferred?.type.kind;
  return kind === "decimal" || kind === "float";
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
  const { ambiguous, ambiguousLocal, required, local, certain, withoutCentury, yearFirst } = sample[kind];
  const at = (cell: Located, describe: typeof twoMeanings) => ({
    ...describe(column, cell.value),
    offset: cell.offset,
  });

  if (action === "check") return sample.misreadable && at(sample.misreadable, misread);

  const [first, second] = required.values();
  if (second) return at(second, contradiction);
  if (yearFirst && !column.isYearLast) return at(yearFirst, yearFirstOrLast);
  const withComma = convention === "comma" ? (first ?? ambiguous) : undefined;
  if (withComma && column.history.hasAssumedPoint) return at(withComma, commaAfterAssumedPoint);
  if (ambiguous && !convention) return at(ambiguous, twoMeanings);
  if (ambiguousLocal && column.isAssumed) return at(ambiguousLocal, twoMeanings);
  if (first && !convention) return at(first, valueOrCode);
  if (local && !certain && !stored) return at(local, valueOrCode);
  return withoutCentury && at(withoutCentury, noCentury);
}

function convertValue(column: Column, text: string, value: LocalValue): string | CellProblem | undefined {
  const { convention, exists, history } = column;
  if (!column.isYearLast && mayStartWithYear(value)) return yearFirstOrLast(column, value);
  if (value.lacksCentury) return noCentury(column, value);

  const [only, other] = distinctReadings(value);
  const isDecided = convention !== undefined && (!column.isAssumed || isPlain(text, value));
  if (other && !isDecided) return twoMeanings(column, value);
  if (other && convention === "comma" && history.hasAssumedPoint) return commaAfterAssumedPoint(column);
  if (other && column.isAssumed) history.hasAssumedPoint = true;

  const reading = convention ? value.readings[convention] : only;
  // An existing column rejects the row itself, unless the cell is a plain number.
  if (!reading) return exists && !column.isLocal ? undefined : contradiction(column, value);
  if (reading.value === text || (value.kind === "time" && isPlain(text, value))) return undefined;

  column.isLocal = true;
  return reading.value;
}

function problem({ name }: Column, reason: string, remedy: string): CellProblem {
  return {
    column: name,
    reason,
    hint: `${remedy}; ?csv.text=${name} keeps the column as written, but needs a new table`,
  };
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

function yearFirstOrLast(column: Column, value: LocalValue): CellProblem {
  const readings = [...(value.yearFirst ? [value.yearFirst] : []), ...distinctReadings(value)];
  const reason = "has a date that can start or end with its year, and the first rows do not tell which";
  return problem(column, reason, addOptions(readings.map(({ options }) => options)));
}

function commaAfterAssumedPoint(column: Column): CellProblem {
  const reason = 'has a decimal comma in this file, but its "." was read as a decimal point in an earlier file';
  const options = addOptions(["csv.decimal=,&csv.thousands=."]);
  return problem(column, reason, `if all files have decimal commas, ${options} and replace the copied rows`);
}

function widensToText(column: Column): CellProblem {
  const reason = "has a value that would turn the converted values before it into text";
  return problem(column, reason, "create the table with a type that holds all values");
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
    : `if it means null, ${addOptions(["csv.null_values=TEXT"])}, with the cell as TEXT`;
  return problem(column, `has a value that is not a ${what}, unlike the rows before it`, remedy);
}
