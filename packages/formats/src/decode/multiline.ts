import { asBuffer } from "@mqb/core/plugin";
import { GrowingBuffer, slabBatch } from "@mqb/core/unstable";
import type { Pattern } from "@mqb/sdk/unstable";
import type { DecodedBatch, DecoderOptions, RecordDecoder, Stamp } from "./decoder.ts";
import { RAW_METADATA, RawDecoder, stampFields } from "./lines.ts";

const LINES_PER_TAKE = 1024;

interface JoinedRecord {
  readonly bytes: Buffer;
  /** The offset after its last line. */
  readonly offset: number;
}

/**
 * Joins lines into records, such as a log entry and its stack trace. A record ends before the next line that matches
 * `recordStart`, before a line that would make it longer than `maxMessageBytes`, and at `flush` or `end`.
 * Empty lines are kept within a record, and skipped between records.
 */
export class MultilineDecoder implements RecordDecoder {
  readonly keepsChunks = false;
  offset: number;
  private readonly options: DecoderOptions;
  private readonly recordStart: Pattern;
  private readonly lines: RawDecoder;
  /** The lines of the record that may still continue, and the offset after them. */
  private readonly held = new GrowingBuffer();
  private heldOffset = 0;
  /** The number of empty lines after `held`. */
  private emptyLines = 0;
  /** Complete records that `take` has not returned. */
  private readonly complete: JoinedRecord[] = [];
  /** A skipped line, which follows the complete records. */
  private oversize: DecodedBatch | undefined;
  private isFlushing = false;

  constructor(options: DecoderOptions, recordStart: Pattern) {
    this.options = options;
    this.recordStart = recordStart;
    this.offset = options.offset;
    this.lines = new RawDecoder(options, false);
  }

  get pending(): number {
    return this.lines.pending;
  }

  /** False while a line is incomplete, because that line may belong to the held record. */
  get holdsRecord(): boolean {
    return this.held.length > 0 && this.pending === 0;
  }

  feed(bytes: Buffer, start?: number, end?: number): void {
    this.isFlushing = false;
    this.lines.feed(bytes, start, end);
  }

  flush(): void {
    this.isFlushing = true;
  }

  end(): void {
    this.lines.end();
    this.flush();
  }

  take(max: number, stamp?: Stamp): DecodedBatch | undefined {
    try {
      this.joinLines(max);
    } catch (error) {
      // The line decoder throws the error again once the records before it are taken.
      if (this.complete.length === 0) throw error;
    }

    let decoded = this.oversize;
    if (this.complete.length > 0) decoded = toBatch(this.complete.splice(0, max), stamp);
    else this.oversize = undefined;

    if (decoded) this.offset = decoded.offset;
    return decoded;
  }

  /** Takes lines until `count` records are complete or the input is used up. */
  private joinLines(count: number): void {
    while (this.complete.length < count && !this.oversize) {
      const lines = this.lines.take(LINES_PER_TAKE);
      if (!lines) {
        if (this.isFlushing) this.completeRecord();
        return;
      }

      if (lines.oversize) {
        this.completeRecord();
        this.oversize = lines;
      }
      for (let index = 0; index < lines.batch.length; index++)
        this.addLine(asBuffer(lines.batch.payload(index)), lines.offsetAfter(index));
    }
  }

  private addLine(line: Buffer, offsetAfter: number): void {
    const { held } = this;
    const { delimiter, maxMessageBytes } = this.options;
    if (line.length === 0) {
      this.emptyLines += 1;
      return;
    }

    const delimiters = this.emptyLines + 1;
    const joinedLength = held.length + delimiters * delimiter.length + line.length;
    if (joinedLength > maxMessageBytes || this.recordStart.test(line.toString())) this.completeRecord();

    if (held.length > 0) for (let count = 0; count < delimiters; count++) held.put(delimiter);
    held.put(line);
    this.heldOffset = offsetAfter;
    this.emptyLines = 0;
  }

  private completeRecord(): void {
    if (this.held.length === 0) return;

    this.complete.push({ bytes: Buffer.from(this.held.written()), offset: this.heldOffset });
    this.held.length = 0;
  }
}

function toBatch(records: readonly JoinedRecord[], stamp: Stamp | undefined): DecodedBatch {
  const edges = new Uint32Array(records.length + 1);
  for (const [index, { bytes }] of records.entries()) edges[index + 1] = edges[index]! + bytes.length;

  const bytes = Buffer.concat(records.map((record) => record.bytes));
  const offsets = records.map(({ offset }) => offset);
  const offsetAfter = (index: number): number => offsets[index]!;
  const slab = { bytes, starts: edges.subarray(0, -1), ends: edges.subarray(1) };
  const batch = slabBatch(slab, stampFields({ offsetAfter }, stamp), RAW_METADATA);
  return { batch, offset: offsetAfter(records.length - 1), offsetAfter };
}
