import { isUtf8 } from "node:buffer";
import type { SplitSlab } from "@mqb/kernel";
import { formatErrors } from "../errors.ts";
import { skipSpace } from "../json/scan.ts";
import type { DecodedBatch, DecoderOptions, Stamp } from "./decoder.ts";
import { RawDecoder } from "./lines.ts";
import { withoutEmpty } from "./skipping.ts";

const SPACE = 32;

/**
 * `raw` with `single_line_json`: skips lines of spaces, and stops once at a file that is not JSON Lines, instead of yielding
 * many invalid records.
 */
export class JsonLinesDecoder extends RawDecoder {
  private readonly options: DecoderOptions;
  private isAtStart: boolean;
  /** Skipped lines that the next `take` returns. */
  private skipped: DecodedBatch | undefined;
  /** An error to throw after the preceding lines have been returned. */
  private pendingError: Error | undefined;

  constructor(options: DecoderOptions, isAtStart: boolean) {
    super(options);
    this.options = options;
    this.isAtStart = isAtStart;
  }

  override take(max: number, stamp?: Stamp): DecodedBatch | undefined {
    const { skipped } = this;
    this.skipped = undefined;
    if (skipped) return skipped;
    if (this.pendingError) throw this.pendingError;
    return super.take(max, stamp);
  }

  protected override decode(slab: SplitSlab, stamp: Stamp | undefined): DecodedBatch {
    const { bytes, starts, ends } = slab;
    const count = this.countValid(slab);
    if (count === 0 && this.pendingError) throw this.pendingError;

    const isBlank = (index: number): boolean =>
      bytes[starts[index]!]! <= SPACE && skipSpace(bytes, starts[index]!, ends[index]!) === ends[index];
    const [decoded, skipped] = withoutEmpty(super.decode(slab, stamp), count, isBlank);
    this.skipped = skipped;
    return decoded;
  }

  /** Returns the number of lines before the first one that sets `pendingError`. */
  private countValid(slab: SplitSlab): number {
    const { bytes, starts, ends, count } = slab;
    const { source, delimiter } = this.options;
    if (count === 0) return 0;

    const cause = this.isAtStart && delimiter[0] === 10 && whyNotALine(bytes.toString("latin1", starts[0], ends[0]));
    this.isAtStart = false;
    if (cause) {
      this.pendingError = formatErrors.NOT_JSON_LINES({ source, cause });
      return 0;
    }

    if (isUtf8(bytes.subarray(starts[0], ends[count - 1]))) return count;
    const invalid = starts.findIndex((start, index) => !isUtf8(bytes.subarray(start, ends[index])));
    if (invalid < 0) return count;
    this.pendingError = formatErrors.JSON_NOT_UTF8({ source, offset: slab.offsetAfter(invalid) });
    return invalid;
  }
}

/** Whether a first line is only the start of a value, or has several values. A damaged line is neither. */
function whyNotALine(line: string): "document" | "carriage_returns" | undefined {
  const text = line.trim();
  if (/^(?:[[{]|\[\s*\{)$/.test(text) || (text.startsWith("[") && text.endsWith(","))) return "document";
  return text.includes("}\r{") ? "carriage_returns" : undefined;
}
