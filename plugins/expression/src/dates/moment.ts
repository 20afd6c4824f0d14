import { DateTime, type DateWriter, type TimeZone } from "@mqb/sdk/tables";
import { unreadableValue } from "../errors.ts";

/** The range of JavaScript's `Date`, in which the calendar functions work. */
export const MAX_EPOCH = 8.64e15;

/** What a date inherits from the one that it was computed from. */
export interface MomentStyle {
  /** Default: UTC. */
  readonly zone?: TimeZone | undefined;
  /** Its text has the fraction of the second, which mq-bridge omits. */
  readonly isExact?: boolean | undefined;
}

/**
 * The result of `d(…)`: an instant with a time zone. Three kinds have no position in the calendar:
 * - A missing date comes from null or an empty string. As in SQL, it compares as false, and its parts are null.
 * - An infinite date is PostgreSQL's `infinity` or `-infinity`. It can be compared and written.
 * - An unreadable date throws at every use except `isValid()`, because every use reads `epoch`.
 */
export class Moment {
  /** Nanoseconds within the millisecond. */
  readonly nanos: number;
  readonly style: MomentStyle;
  readonly #epoch: number;
  readonly #createError: (() => Error) | undefined;

  constructor(epoch: number, nanos = 0, style: MomentStyle = {}, createError?: () => Error) {
    this.#epoch = epoch;
    this.nanos = nanos;
    this.style = style;
    this.#createError = createError;
  }

  /** A local time is in the style's zone. */
  static of(time: DateTime, style: MomentStyle = {}): Moment {
    const instant = style.zone ? time.inZone(style.zone) : time;
    return new Moment(instant.epochMilliseconds, time.nanoseconds % 1e6, style);
  }

  static unreadable(createError: () => Error): Moment {
    return new Moment(Number.NaN, 0, {}, createError);
  }

  /** Unix milliseconds, or NaN for a missing date. */
  get epoch(): number {
    if (this.#createError) throw this.#createError();
    return this.#epoch;
  }

  get isValid(): boolean {
    return !Number.isNaN(this.#epoch);
  }

  get isMissing(): boolean {
    return Number.isNaN(this.epoch);
  }

  /** The name of its zone. That of UTC is the one that mq-bridge uses. */
  get zoneName(): string {
    return this.style.zone?.name ?? "Etc/UTC";
  }

  /** The wall-clock time in its zone, in milliseconds as if it were UTC. */
  get wall(): number {
    return this.finiteEpoch + this.offset * 1000;
  }

  /** Like `epoch`, but throws for an infinite date. */
  get finiteEpoch(): number {
    if (Math.abs(this.epoch) !== Number.POSITIVE_INFINITY) return this.epoch;
    throw unreadableValue("an infinite date can only be compared", "test for the text 'infinity' first");
  }

  /** In seconds. */
  private get offset(): number {
    return this.isMissing ? 0 : (this.style.zone?.offsetAt(this.epoch) ?? 0);
  }

  /** Returns a negative number, 0 or a positive one, or NaN if a date is missing. */
  compare(other: Moment): number {
    return this.epoch === other.epoch ? this.nanos - other.nanos : this.epoch - other.epoch;
  }

  inZone(zone: TimeZone): Moment {
    return new Moment(this.#epoch, this.nanos, { ...this.style, zone }, this.#createError);
  }

  /** Returns the date whose wall-clock time `compute` gives. A date that has none stays as it is. */
  change(compute: (wall: number) => number, startNanos = this.nanos): Moment {
    if (!Number.isFinite(this.#epoch)) return this;
    const computed = compute(this.wall);
    if (!(Math.abs(computed) <= MAX_EPOCH)) throw unreadableValue("the resulting date is out of range");

    // A duration can have microseconds.
    const allNanos = startNanos + Math.round((computed - Math.floor(computed)) * 1000) * 1000;
    const [wall, nanos] = [Math.floor(computed) + Math.floor(allNanos / 1e6), allNanos % 1e6];

    const { zone } = this.style;
    if (!zone) return new Moment(wall, nanos, this.style);
    // Keeping the offset where it still applies keeps a time in the repeated hour of autumn in the same one of the two.
    const { offset } = this;
    const keepsOffset = zone.offsetAt(wall - offset * 1000) === offset;
    return new Moment(wall - (keepsOffset ? offset : zone.offsetOfLocal(wall)) * 1000, nanos, this.style);
  }

  format(write: DateWriter): string | null {
    return this.isMissing ? null : write(this.toDateTime(true), this.zoneName);
  }

  /** Returns ISO 8601, or null for a missing date. */
  toJSON(): string | null {
    if (this.isMissing) return null;
    if (Number.isFinite(this.epoch)) return this.toDateTime(this.style.isExact === true).toString();
    return this.epoch > 0 ? "infinity" : "-infinity";
  }

  toString(): string {
    return String(this.toJSON());
  }

  private toDateTime(hasFraction: boolean): DateTime {
    const { wall } = this;
    const seconds = Math.floor(wall / 1000);
    const nanos = hasFraction ? (wall - seconds * 1000) * 1e6 + this.nanos : 0;
    const fraction = nanos === 0 ? "" : `${nanos}`.padStart(9, "0").replace(/(?:000)+$/, "");
    return new DateTime(0, seconds, fraction, this.offset);
  }
}
