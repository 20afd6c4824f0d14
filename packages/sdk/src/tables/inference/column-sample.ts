import {
  CONVENTIONS,
  type Convention,
  distinctReadings,
  type LocalKind,
  type LocalValue,
  readAmount,
} from "../values/local-values.ts";
import { isNullMarker } from "./convention-hint.ts";
import { InferredType } from "./inferred-type.ts";

/** Two whole numbers, neither of which has a leading zero. */
const PAIR = /^(0|-?[1-9]\d*),(0|[1-9]\d*)$/;

/** A cell, and the offset at which its row ends. */
export interface Located {
  readonly value: LocalValue;
  readonly offset: number;
}

/** What the numbers, or the dates, of one column show. */
export class Evidence {
  count = 0;
  /** The conventions that a cell requires. */
  readonly required = new Map<Convention, Located>();
  /** The first cell with two meanings. */
  ambiguous: Located | undefined;
  /** The first of those that is not plain, such as `1,234`. */
  ambiguousLocal: Located | undefined;
  /** The first cell that is not plain, and the first such cell that cannot be a code. */
  local: Located | undefined;
  certain: Located | undefined;
  withoutCentury: Located | undefined;
  /** The first date that has another meaning if it starts with its year. */
  yearFirst: Located | undefined;
  /** Whether a date can only end with its year. */
  isYearLast = false;
  /** The type that a sink infers from the converted cells, for each convention. */
  readonly types = new Map<Convention, InferredType>();
  /** The conventions in which that type was text at some row. A sink may see only the rows up to that one. */
  readonly givesText = new Set<Convention>();

  /** The convention of the cells, unless they require none or both. */
  get convention(): Convention | undefined {
    return this.required.size === 1 ? this.required.keys().next().value : undefined;
  }

  add(text: string, cell: Located): void {
    const { kind, readings, mayBeCode, lacksCentury } = cell.value;
    const meanings = distinctReadings(cell.value);
    const [first, second] = CONVENTIONS[kind].filter((convention) => readings[convention]);
    this.count += 1;

    if (first && !second && !this.required.has(first)) this.required.set(first, cell);
    if (meanings.length > 1) this.ambiguous ??= cell;
    if (lacksCentury) this.withoutCentury ??= cell;
    if (mayStartWithYear(cell.value)) this.yearFirst ??= cell;
    this.isYearLast ||= cell.value.yearFirst === false;
    for (const convention of CONVENTIONS[kind]) {
      const reading = readings[convention];
      if (reading) this.infer(convention, kind === "time" && isPlain(text, cell.value) ? text : reading.value);
    }
    if (isPlain(text, cell.value)) return;

    this.local ??= cell;
    if (meanings.length > 1) this.ambiguousLocal ??= cell;
    if (!mayBeCode) this.certain ??= cell;
  }

  private infer(convention: Convention, converted: string): void {
    const inferred = this.types.get(convention) ?? new InferredType("cells");
    this.types.set(convention, inferred);
    inferred.addValue(converted);
    if (inferred.type.kind === "string") this.givesText.add(convention);
  }
}

/** Tells numbers with a decimal comma from lists such as `1,3` and `38,40`. */
class ListEvidence {
  private readonly decimals = new Set<number>();
  private isAscending = true;
  /** A cell such as `9,05` or `1.234,5` is no list. */
  private hasNumber = false;

  get mayBeLists(): boolean {
    return !this.hasNumber && (this.isAscending || this.decimals.size > 1);
  }

  add(text: string, { readings }: LocalValue): void {
    const [, first, second] = PAIR.exec(text) ?? [];
    if (second === undefined) {
      this.hasNumber ||= readings.point === undefined;
      return;
    }
    this.decimals.add(second.length);
    this.isAscending &&= Number(first) < Number(second);
  }
}

/** Collects the first cells of one CSV column. */
export class ColumnSample {
  readonly number = new Evidence();
  readonly time = new Evidence();
  /** The first cell that `mayBeMisread`. */
  misreadable: Located | undefined;
  /** The numbers in cells such as `9,50 €`, which stay text. */
  readonly amounts = new Evidence();
  private readonly lists = new ListEvidence();
  /** The kind of each plain cell so far, by its `shapeOf`. */
  private readonly plainShapes = new Map<string, LocalKind>();
  private markers = 0;
  private others = 0;

  get isEmpty(): boolean {
    return this.filled + this.markers === 0;
  }

  /** Whether a cell is a word for null, such as `n/a`. A new column is then text. */
  get hasMarkers(): boolean {
    return this.markers > 0;
  }

  /** The kind that all cells have, apart from the words for null. */
  get kind(): LocalKind | undefined {
    if (this.filled === 0) return undefined;
    if (this.time.count === this.filled) return "time";

    const hasOnlyCodes = this.number.local !== undefined && this.number.certain === undefined;
    return this.number.count === this.filled && !hasOnlyCodes ? "number" : undefined;
  }

  /** Whether a filter that drops a few rows could leave only numbers. */
  get isMostlyNumbers(): boolean {
    return this.number.count * 2 > this.filled;
  }

  /** Whether the cells that require a decimal comma could as well be lists. */
  get mayBeLists(): boolean {
    return this.number.convention === "comma" && this.lists.mayBeLists;
  }

  /** Whether the column has amounts, rather than notes of which a few look like one. */
  get isMostlyAmounts(): boolean {
    return this.amounts.count * 2 > this.filled;
  }

  private get filled(): number {
    return this.number.count + this.time.count + this.others;
  }

  /** @param read Is not called for a plain cell that has the shape of an earlier one, because it shows nothing new. */
  add(text: string, read: (text: string) => LocalValue | undefined, offset: number): void {
    const shape = shapeOf(text);
    const known = this.plainShapes.get(shape);
    if (known) {
      this[known].count += 1;
      return;
    }

    const value = read(text);
    if (value && isPlain(text, value)) this.plainShapes.set(shape, value.kind);
    if (value && mayBeMisread(text, value)) this.misreadable ??= { value, offset };

    if (value?.kind === "number") this.lists.add(text, value);

    if (value) this[value.kind].add(text, { value, offset });
    else if (isNullMarker(text)) this.markers += 1;
    else this.others += 1;

    const amount = value ? undefined : readAmount(text);
    if (amount) this.amounts.add(text, { value: amount, offset });
  }
}

/** Keeps a zero at the start or the end of a group of digits, which decides between a number, a code and a version. */
function shapeOf(text: string): string {
  return text.replace(/[1-9]|(?<=\d)0(?=\d)/g, "1");
}

/** Whether sinks read the text as a number or a date without any conversion. */
export function isPlain(text: string, { kind, readings }: LocalValue): boolean {
  return kind === "number" ? readings.point?.value === text : /^\d{4}-\d\d-\d\d/.test(text);
}

/** Whether a date has another meaning if it starts with its year, as `26/01/15` has. */
export function mayStartWithYear({ yearFirst, readings }: LocalValue): boolean {
  return yearFirst ? Object.values(readings).some(({ value }) => value !== yearFirst.value) : false;
}

/** Whether the text is a plain number that has another meaning with a decimal comma, as `1.234` has. */
export function mayBeMisread(text: string, value: LocalValue): boolean {
  return value.kind === "number" && isPlain(text, value) && distinctReadings(value).length > 1;
}
