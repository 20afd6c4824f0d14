import { batchOf, type Metadata, type Slab } from "@mqb/core/plugin";
import { type SlabFields, slabBatch } from "@mqb/core/unstable";
import { RecordSplitter, type SplitSlab } from "@mqb/kernel";
import { toFormatError } from "../errors.ts";
import { ORIGINAL_FORMAT } from "../format.ts";
import type { DecodedBatch, DecoderOptions, RecordDecoder, Stamp } from "./decoder.ts";

export const RAW_METADATA: Metadata = new Map([[ORIGINAL_FORMAT, "raw"]]);
const EMPTY_BATCH = batchOf([]);

/** Splits records at a delimiter. Skips empty records by default, and drops a CR before an LF delimiter. */
export abstract class LineDecoder implements RecordDecoder {
  readonly keepsChunks = true;
  private readonly splitter: RecordSplitter;
  private readonly source: string;

  constructor(options: DecoderOptions, skipEmpty = true) {
    const lines = options.delimiter.length === 1 && options.delimiter[0] === 10;
    this.source = options.source;
    this.splitter = new RecordSplitter({
      delimiter: options.delimiter,
      dropCr: lines,
      skipEmpty,
      maxRecordBytes: options.maxMessageBytes,
      onOversize: options.onOversize === "skip" ? "report" : "throw",
      offset: options.offset,
    });
  }

  get offset(): number {
    return this.splitter.offset;
  }

  get pending(): number {
    return this.splitter.pending;
  }

  feed(bytes: Buffer, start = 0, end = bytes.length): void {
    this.splitter.feed(bytes, start, end);
  }

  end(): void {
    this.splitter.end();
  }

  take(max: number, stamp?: Stamp): DecodedBatch | undefined {
    let slab: SplitSlab | undefined;
    try {
      slab = this.splitter.take(max);
    } catch (error) {
      throw toFormatError(error, this.source);
    }
    if (slab === undefined) return undefined;
    const { oversize } = slab;
    if (oversize) return { batch: EMPTY_BATCH, offset: slab.offset, offsetAfter: () => slab.offset, oversize };
    return this.decode(slab, stamp);
  }

  protected abstract decode(slab: SplitSlab, stamp: Stamp | undefined): DecodedBatch;
}

/** `raw`: the record is the payload. */
export class RawDecoder extends LineDecoder {
  protected decode(slab: SplitSlab, stamp: Stamp | undefined): DecodedBatch {
    return decoded(slab, slabBatch(slabOf(slab), stampFields(slab, stamp), RAW_METADATA));
  }
}

export function decoded(slab: SplitSlab, batch: DecodedBatch["batch"]): DecodedBatch {
  return { batch, offset: slab.offset, offsetAfter: (index) => slab.offsetAfter(index) };
}

/** A slab of views into the chunk. */
export function slabOf(slab: {
  readonly bytes: Buffer;
  readonly starts: Uint32Array;
  readonly ends: Uint32Array;
  readonly terminator: Uint8Array;
  readonly contiguous: boolean;
}): Slab {
  const { bytes, starts, ends, terminator, contiguous } = slab;
  return contiguous ? { bytes, starts, ends, terminator } : { bytes, starts, ends };
}

/** Slab fields whose only metadata comes from the stamp. */
export function stampFields(
  slab: { offsetAfter(index: number): number },
  stamp: Stamp | undefined,
): SlabFields | undefined {
  if (!stamp) return undefined;
  return {
    metadata: (index) => {
      const pairs = new Map<string, string>();
      stamp(index, slab.offsetAfter(index), pairs);
      return pairs;
    },
  };
}
