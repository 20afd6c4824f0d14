import type { Clock } from "@mqb/sdk";
import { compileDateReader, type DateTime, readDateTime, TimeZone } from "@mqb/sdk/tables";
import { InvalidLine } from "../line-format.ts";
import type { ParseSettings } from "../options.ts";

/** How far a sender's clock may be ahead, so that a line of 1 January that is read on 31 December is in the next year. */
const MAX_AHEAD_MS = 7 * 86_400_000;
/** The longest gap between two leap days. */
const MAX_YEARS_BACK = 8;

/** Converts the timestamps of syslog to UTC. */
export class SyslogTimes {
  private readonly reader = compileDateReader("%Y %b %e %T%.f");
  private readonly settings: ParseSettings;
  private readonly clock: Clock;
  private zone: TimeZone | undefined;

  constructor(settings: ParseSettings, clock: Clock) {
    this.settings = settings;
    this.clock = clock;
  }

  /** @param text As in RFC 3339, or `Jan 31 13:55:36` as in RFC 3164. */
  read(text: string): string {
    const time = /^\d/.test(text) ? readDateTime(text) : this.withYear(text);
    if (!time) {
      const hint = "the time must exist, and be like Jan 31 13:55:36 or 2026-01-31T13:55:36+01:00";
      throw new InvalidLine("has an invalid time", hint);
    }
    return (time.offset === undefined ? time.inZone(this.localZone()) : time).toUtc().toString();
  }

  private withYear(text: string): DateTime | undefined {
    if (this.settings.year !== undefined) return this.reader.read(`${this.settings.year} ${text}`);

    const limit = this.clock.now() + MAX_AHEAD_MS;
    const latest = new Date(limit).getUTCFullYear();
    for (let year = latest; year >= latest - MAX_YEARS_BACK; year--) {
      const time = this.reader.read(`${year} ${text}`);
      if (time && time.epochMilliseconds <= limit) return time;
    }
    return undefined;
  }

  /** Looks the zone up on first use, because loading its rules is slow and most times have an offset. */
  private localZone(): TimeZone {
    this.zone ??= TimeZone.find(this.settings.timezone ?? `${new Intl.DateTimeFormat().resolvedOptions().timeZone}`);
    if (this.zone) return this.zone;
    throw new InvalidLine("has a local time, and the machine's time zone is unknown", "set timezone in the step");
  }
}
