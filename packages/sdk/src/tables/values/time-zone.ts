import { DAY_MS } from "./calendar.ts";

/** Bounds the caches, because a payload can name the zone and choose the day. */
const MAX_ZONES = 1000;
const MAX_DAYS = 1000;
/** The range of `Date`, less the days that a lookup adds. Beyond it, a zone keeps its last offset. */
const MAX_DAY = 100_000_000 - 2;
const OFFSET = /GMT([+-])(\d\d):(\d\d)(?::(\d\d))?$/;

const zones = new Map<string, TimeZone>();

/** The rules of a time zone. Offsets are seconds east of UTC. */
export class TimeZone {
  /** The name as it was written. */
  readonly name: string;
  private readonly formatter: Intl.DateTimeFormat;
  /** The offset at the start of each day that was looked up, because a lookup takes microseconds. */
  private readonly midnights = new Map<number, number>();

  private constructor(name: string) {
    this.name = name;
    this.formatter = new Intl.DateTimeFormat("en", { timeZone: name, timeZoneName: "longOffset" });
  }

  /**
   * Returns `undefined` for an unknown name.
   * @param name An IANA name such as `Europe/Berlin`, or an offset such as `+02:00`.
   */
  static find(name: string): TimeZone | undefined {
    let zone = zones.get(name);
    if (zone) return zone;
    try {
      zone = new TimeZone(name);
    } catch {
      return undefined;
    }
    if (zones.size >= MAX_ZONES) zones.clear();
    zones.set(name, zone);
    return zone;
  }

  /** Returns the offset at an instant, which is given in milliseconds since 1970. */
  offsetAt(epochMs: number): number {
    const day = Math.max(-MAX_DAY, Math.min(MAX_DAY, Math.floor(epochMs / DAY_MS)));
    const offset = this.offsetAtMidnight(day);
    return offset === this.offsetAtMidnight(day + 1) ? offset : this.lookUp(epochMs);
  }

  /**
   * Returns the offset of a wall-clock time, which is given in milliseconds as if it were UTC. A time that occurs twice or is
   * skipped gets the offset from before the change of the clocks, as in Java, Python and Temporal.
   */
  offsetOfLocal(wallMs: number): number {
    const before = this.offsetAt(wallMs - DAY_MS);
    if (this.offsetAt(wallMs - before * 1000) === before) return before;
    const after = this.offsetAt(wallMs + DAY_MS);
    return this.offsetAt(wallMs - after * 1000) === after ? after : before;
  }

  private offsetAtMidnight(day: number): number {
    let offset = this.midnights.get(day);
    if (offset === undefined) {
      if (this.midnights.size >= MAX_DAYS) this.midnights.clear();
      offset = this.lookUp(day * DAY_MS);
      this.midnights.set(day, offset);
    }
    return offset;
  }

  private lookUp(epochMs: number): number {
    const [, sign, hours = 0, minutes = 0, seconds = 0] = OFFSET.exec(this.formatter.format(epochMs)) ?? [];
    const size = Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds);
    return sign === "-" ? -size : size;
  }
}
