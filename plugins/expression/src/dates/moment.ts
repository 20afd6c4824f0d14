import { offsetText, strftime } from "./format.ts";
import { epochOf, offsetAt, UTC } from "./zone.ts";

/** What `d(…)` gives: a moment, seen in a time zone. */
export class Moment {
  /** Unix milliseconds; NaN for a text that is no time. */
  readonly epoch: number;
  readonly zone: string;
  /** Nanoseconds within the millisecond. They are only formatted, not compared. */
  readonly nanos: number;

  constructor(epoch: number, zone: string = UTC, nanos = 0) {
    this.nanos = nanos;
    this.epoch = epoch;
    this.zone = zone;
  }

  /** What the clocks of its zone show. */
  get wall(): number {
    return this.epoch + this.offset;
  }

  get offset(): number {
    return offsetAt(this.epoch, this.zone);
  }

  at(wall: number, nanos = this.nanos): Moment {
    return new Moment(epochOf(wall, this.zone), this.zone, nanos);
  }

  format(pattern: string): string {
    return Number.isNaN(this.epoch) ? "Invalid date" : strftime(pattern, this.wall, this.offset, this.zone, this.nanos);
  }

  toString(): string {
    if (Number.isNaN(this.epoch)) return "Invalid date";
    return this.format("%Y-%m-%dT%H:%M:%S") + (this.offset === 0 ? "Z" : offsetText(this.offset));
  }
}
