import { isUtf8 } from "node:buffer";
import type { SplitSlab } from "@mqb/kernel";
import { formatErrors } from "../errors.ts";
import type { DecodedBatch, DecoderOptions, Stamp } from "./decoder.ts";
import { RawDecoder } from "./lines.ts";

/** The first line of an array or an indented object that spans several lines. */
const DOCUMENT_START = /^\s*(?:[[{]|\[\s*\{|\[.*,)\s*$/s;

/** `raw` with `single_line_json`: stops once at a file that is not JSON Lines, instead of yielding many invalid records. */
export class JsonLinesDecoder extends RawDecoder {
  private readonly options: DecoderOptions;
  private isAtStart: boolean;
  /** An error to throw after the preceding lines have been returned. */
  private pendingError: Error | undefined;

  constructor(options: DecoderOptions, isAtStart: boolean) {
    super(options);
    this.options = options;
    this.isAtStart = isAtStart;
  }

  override take(max: number, stamp?: Stamp): DecodedBatch | undefined {
    if (this.pendingError) throw this.pendingError;
    return super.take(max, stamp);
  }

  protected override decode(slab: SplitSlab, stamp: Stamp | undefined): DecodedBatch {
    const { bytes, starts, ends, count } = slab;
    const { source } = this.options;
    const decoded = super.decode(slab, stamp);
    if (count === 0) return decoded;

    if (this.isAtStart && DOCUMENT_START.test(bytes.toString("latin1", starts[0], ends[0]))) {
      this.pendingError = formatErrors.NOT_JSON_LINES({ source });
      throw this.pendingError;
    }
    this.isAtStart = false;
    if (isUtf8(bytes.subarray(starts[0], ends[count - 1]))) return decoded;

    const invalid = starts.findIndex((start, index) => !isUtf8(bytes.subarray(start, ends[index])));
    if (invalid < 0) return decoded;
    this.pendingError = formatErrors.JSON_NOT_UTF8({ source, offset: slab.offsetAfter(invalid) });
    if (invalid === 0) throw this.pendingError;

    const batch = decoded.batch.select(Uint32Array.from({ length: invalid }, (_, index) => index));
    return { ...decoded, batch, offset: slab.offsetAfter(invalid - 1) };
  }
}
