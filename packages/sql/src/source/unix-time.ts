import type { OpenContext, Page } from "@mqb/sdk";
import { type OpenPass, OverlappingCursor } from "@mqb/sdk/tables";

/** Seconds, milliseconds, microseconds and nanoseconds. */
const FRACTION_DIGITS = [0, 3, 6, 9];
/** September 2001. */
const MIN_EPOCH_SECS = 1e9;
/** The end of the year 9999. */
const MAX_EPOCH_SECS = 253_402_300_799;
const DAY_SECS = 86_400;
const YEAR_SECS = 365 * DAY_SECS;
/** These match the value of a position, which its detail may follow. */
const INTEGER = /^int:(\d+)/;
const TIME = /^str:([\d-]+T[\d:]+)(?:\.(\d+))?/;

/**
 * Returns the number of digits that follow the seconds, or `undefined` if the greatest value of a column is no Unix time.
 * @param isKey An id can be as large as a Unix time, so a primary key counts only if its time is recent.
 */
export function fractionDigitsOf(greatest: string, nowMs: number, isKey: boolean): number | undefined {
  const now = nowMs / 1000;
  const earliest = isKey ? now - YEAR_SECS : MIN_EPOCH_SECS;
  return FRACTION_DIGITS.find((digits) => {
    const seconds = Number(greatest) / 10 ** digits;
    return seconds >= earliest && seconds <= now + DAY_SECS;
  });
}

/** An `OverlappingCursor` over Unix times. That class sees ISO 8601, while queries and stored positions keep their integers. */
export class UnixTimeCursor {
  private readonly fractionDigits: number;
  private readonly unitsPerSecond: bigint;
  private readonly cursor: OverlappingCursor;

  constructor(fractionDigits: number, openPass: OpenPass, context: Pick<OpenContext, "clock" | "drain">) {
    this.fractionDigits = fractionDigits;
    this.unitsPerSecond = 10n ** BigInt(fractionDigits);
    this.cursor = new OverlappingCursor(async (start, signal) => {
      const pass = await openPass(start && { ...start, position: this.toInteger(start.position) }, signal);
      if (!pass) return undefined;

      return async (max, reading) => {
        const rows = await pass(max, reading);
        return rows && { ...rows, positionAt: (index) => this.toTime(rows.positionAt(index)) };
      };
    }, context);
  }

  async read(after: string | undefined, max: number, signal: AbortSignal): Promise<Page | undefined> {
    const page = await this.cursor.read(after && this.toTime(after), max, signal);
    if (!page) return undefined;

    const positionBefore = (index: number): string | undefined => {
      const position = page.positionBefore?.(index);
      return position && this.toInteger(position);
    };
    return { ...page, position: this.toInteger(page.position), positionBefore };
  }

  /** A value before 1970 or after 9999 stays as it is, and so gets no overlap. */
  private toTime(position: string): string {
    return position.replace(INTEGER, (value, digits: string) => {
      const units = BigInt(digits);
      const seconds = Number(units / this.unitsPerSecond);
      if (seconds > MAX_EPOCH_SECS) return value;

      const time = new Date(seconds * 1000).toISOString().replace(".000Z", "");
      const fraction = String(units % this.unitsPerSecond).padStart(this.fractionDigits, "0");
      return this.fractionDigits === 0 ? `str:${time}` : `str:${time}.${fraction}`;
    });
  }

  private toInteger(position: string): string {
    return position.replace(TIME, (_, time: string, fraction = "0") => {
      const seconds = BigInt(Date.parse(`${time}Z`) / 1000);
      return `int:${seconds * this.unitsPerSecond + BigInt(fraction)}`;
    });
  }
}
