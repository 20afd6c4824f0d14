import { offsetText, strftime } from "./format.ts";
import { epochOf, offsetAt, UTC } from "./zone.ts";

/** The result of `d(…)`: an instant with a time zone. */
export class Moment {
  /** Unix milliseconds; NaN for an invalid date. */
  readonly epoch: number;
  readonly zone: string;
  /** Nanoseconds within the millisecond. They are only formatted, not compared. */
  readonly nanos: number;

  constructor(epoch: number, zone: string = UTC, nanos = 0) {
    this.nanos = nanos;
    this.epoch = epoch;
    this.zone = zone;
  }

  /** The wall-clock time in its zone. */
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

  /** ISO 8601 in whole seconds, as in mq-bridge. */
  toString(): string {
    return this.withOffset("%Y-%m-%dT%H:%M:%S");
  }

  /** ISO 8601 with the fraction of the second, if there is one. */
  toExactString(): string {
    return this.withOffset("%Y-%m-%dT%H:%M:%S%.f");
  }

  private withOffset(pattern: string): string {
    if (Number.isNaN(this.epoch)) return "Invalid date";
    return this.format(pattern) + (this.offset === 0 ? "Z" : offsetText(this.offset));
  }
}
