import type { OpenContext, Page } from "@mqb/sdk";
import {
  DateTime,
  type OpenPass,
  OverlappingCursor,
  readDateTime,
  readUnixTime,
  type UnixTimeUnit,
  unixTimeUnit,
} from "@mqb/sdk/tables";

const FRACTION_DIGITS: Readonly<Record<UnixTimeUnit, number>> = { s: 0, ms: 3, us: 6, ns: 9 };
/** September 2001. */
const MIN_EPOCH_MS = 1e12;
const DAY_MS = 86_400_000;
const YEAR_MS = 365 * DAY_MS;
/** These match the value of a position, which its detail may follow. */
const INTEGER = /^int:(\d+)/;
const TIME = /^str:([\d-]+T[\d:.]+)/;

/**
 * Returns the unit of a column, or `undefined` if its greatest value is no Unix time.
 * @param isKey An id can be as large as a Unix time, so a primary key counts only if its time is recent.
 */
export function cursorUnitOf(greatest: string, nowMs: number, isKey: boolean): UnixTimeUnit | undefined {
  const unit = unixTimeUnit(Number(greatest));
  const ms = readUnixTime(greatest, unit)?.epochMilliseconds;
  const earliest = isKey ? nowMs - YEAR_MS : MIN_EPOCH_MS;
  return ms !== undefined && ms >= earliest && ms <= nowMs + DAY_MS ? unit : undefined;
}

/** An `OverlappingCursor` over Unix times. That class sees ISO 8601, while queries and stored positions keep their integers. */
export class UnixTimeCursor {
  private readonly unit: UnixTimeUnit;
  private readonly cursor: OverlappingCursor;

  constructor(unit: UnixTimeUnit, openPass: OpenPass, context: Pick<OpenContext, "clock" | "drain">) {
    this.unit = unit;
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
      const time = readUnixTime(digits, this.unit);
      if (!time) return value;

      // Positions are compared as text, so all have the same number of digits.
      const fraction = time.fraction.padEnd(FRACTION_DIGITS[this.unit], "0");
      return `str:${new DateTime(time.days, time.seconds, fraction).toString()}`;
    });
  }

  private toInteger(position: string): string {
    return position.replace(TIME, (value, text: string) => {
      const time = readDateTime(text);
      return time ? `int:${time.epochUnits(FRACTION_DIGITS[this.unit])}` : value;
    });
  }
}
