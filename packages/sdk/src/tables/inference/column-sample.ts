import {
  CONVENTIONS,
  type Convention,
  distinctReadings,
  type LocalKind,
  type LocalValue,
} from "../values/local-values.ts";
import { isNullMarker } from "./convention-hint.ts";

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
  /** Whether a date has a time of day, for each of the two that occurs. */
  readonly hasTime = new Set<boolean>();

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
    if (kind === "time") this.hasTime.add(meanings.some(({ value }) => value.includes("T")));
    if (isPlain(text, cell.value)) return;

    this.local ??= cell;
    if (meanings.length > 1) this.ambiguousLocal ??= cell;
    if (!mayBeCode) this.certain ??= cell;
  }
}

/** Collects the first cells of one CSV column. */
export class ColumnSample {
  readonly number = new Evidence();
  readonly time = new Evidence();
  /** The first cell that `mayBeMisread`. */
  misreadable: Located | undefined;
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

  private get filled(): number {
    return this.number.count + this.time.count + this.others;
  }

  add(text: string, value: LocalValue | undefined, offset: number): void {
    if (value && mayBeMisread(text, value)) this.misreadable ??= { value, offset };

    if (value) this[value.kind].add(text, { value, offset });
    else if (isNullMarker(text)) this.markers += 1;
    else this.others += 1;
  }
}

/** Whether sinks read the text as a number or a date without any conversion. */
export function isPlain(text: string, { kind, readings }: LocalValue): boolean {
  return kind === "number" ? readings.point?.value === text : /^\d{4}-\d\d-\d\d/.test(text);
}

/** Whether the text is a plain number that has another meaning with a decimal comma, as `1.234` has. */
export function mayBeMisread(text: string, value: LocalValue): boolean {
  return value.kind === "number" && isPlain(text, value) && distinctReadings(value).length > 1;
}
