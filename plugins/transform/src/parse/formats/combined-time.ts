import { compileDateReader } from "@mqb/sdk/tables";
import type { GrowingBuffer } from "@mqb/sdk/unstable";
import { InvalidLine } from "../line-format.ts";

export const TIME_LENGTH: number = "31/Jan/2026:13:55:36 +0100".length;
/** The offset of the two digits of the second. */
const SECOND = "31/Jan/2026:13:55:".length;
const LAYOUT = /^.{17}:[0-5]\d [+-]\d{4}$/;
const ZERO = 0x30;

/** Converts the times of an access log to UTC. Consecutive lines mostly share their minute, so that is read only once. */
export class CombinedTimes {
  private readonly reader = compileDateReader("%d/%b/%Y:%T %z");
  private lastText = "";
  /** The start of the last result, up to its second. */
  private minute = "";

  /** Appends the time at `start` as a JSON string. */
  write(bytes: Buffer, start: number, out: GrowingBuffer): void {
    if (!this.isInLastMinute(bytes, start)) this.read(bytes.toString("latin1", start, start + TIME_LENGTH));

    out.ascii(this.minute);
    out.copy(bytes, start + SECOND, start + SECOND + 2);
    out.ascii('Z"');
  }

  private isInLastMinute(bytes: Buffer, start: number): boolean {
    for (let i = 0; i < TIME_LENGTH; i++) {
      if (i !== SECOND && i !== SECOND + 1 && bytes[start + i] !== this.lastText.charCodeAt(i)) return false;
    }
    const tens = (bytes[start + SECOND] ?? 0) - ZERO;
    const ones = (bytes[start + SECOND + 1] ?? 0) - ZERO;
    return tens >= 0 && tens <= 5 && ones >= 0 && ones <= 9;
  }

  private read(text: string): void {
    const time = LAYOUT.test(text) ? this.reader.read(text) : undefined;
    if (!time) throw new InvalidLine("has an invalid time", "the time must be like [31/Jan/2026:13:55:36 +0100]");

    this.lastText = text;
    this.minute = `"${time.toUtc().toString().slice(0, -"36Z".length)}`;
  }
}
