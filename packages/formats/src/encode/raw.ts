import { isUtf8 } from "node:buffer";
import { asBuffer, batchOf, type MessageBatch, type Slab } from "@mqb/core/plugin";
import { BufferPool } from "@mqb/core/unstable";
import { joinRanges } from "@mqb/kernel";
import { describeDelimiter, splitsEarly } from "../delimiter.ts";
import { formatErrors } from "../errors.ts";
import {
  type EncodedBatch,
  NONE_REJECTED,
  type OnLoss,
  POOLED_OUTPUTS,
  type RecordEncoder,
  type RejectedRecord,
} from "./encoder.ts";

/** Beyond these limits, one copy is cheaper than writing many chunks. */
const MAX_RUNS = 256;
const MIN_RUN_BYTES = 4096;
const LF = 0x0a;

/** `raw`: writes payloads unchanged. A slab that already contains the delimiters is written without being scanned. */
export class RawEncoder implements RecordEncoder {
  private readonly delimiter: Buffer;
  private readonly pool = new BufferPool(POOLED_OUTPUTS);
  private readonly onLoss: OnLoss | undefined;
  private readonly singleLineJson: boolean;

  /** @param singleLineJson Remove the line breaks from payloads that are valid JSON. */
  constructor(delimiter: Uint8Array, onLoss?: OnLoss, singleLineJson = false) {
    this.singleLineJson = singleLineJson;
    this.onLoss = onLoss;
    this.delimiter = Buffer.from(delimiter);
  }

  encode(original: MessageBatch): EncodedBatch {
    if (original.length === 0) return { chunks: [], rejected: NONE_REJECTED };
    const batch = this.singleLineJson ? withSingleLineJson(original) : original;
    const { unsafeSlab: slab } = batch;
    const runs =
      slab?.terminator && this.delimiter.equals(slab.terminator) ? runsOf(slab, this.delimiter.length) : undefined;
    if (runs) return { chunks: runs, rejected: NONE_REJECTED };
    if (this.delimiter.length === 1) {
      const chunk = this.copy(batch);
      this.reportSplit(batch, chunk);
      return { chunks: [chunk], rejected: NONE_REJECTED };
    }
    const rejected = this.rejectAmbiguous(batch);
    if (rejected.length === 0) return { chunks: [this.copy(batch)], rejected };
    if (rejected.length === batch.length) return { chunks: [], rejected };
    const out = new Set(rejected.map(({ index }) => index));
    const included = Uint32Array.from({ length: batch.length }, (_, index) => index).filter((index) => !out.has(index));
    return { chunks: [this.copy(batch.select(included))], rejected };
  }

  /** mq-bridge writes a payload that contains a one-byte delimiter, and text output relies on that. */
  private reportSplit(batch: MessageBatch, chunk: Buffer): void {
    const { unsafeSlab: slab } = batch;
    if (!this.onLoss || (slab?.terminator && this.delimiter.equals(slab.terminator))) return;
    let count = 0;
    for (let index = 0, start = 0; index < batch.length; index++) {
      const end = start + (slab ? slab.ends[index]! - slab.starts[index]! : batch.payload(index).length);
      if (chunk.indexOf(this.delimiter[0]!, start) < end) count++;
      start = end + 1;
    }
    if (count === 0) return;
    const delimiter = describeDelimiter(this.delimiter);
    this.onLoss(
      "split_records",
      count,
      () =>
        `contain the delimiter ${delimiter} and will be read back as several records; use another delimiter or format: normal`,
    );
  }

  /** Rejects payloads that would be read back as different records. */
  private rejectAmbiguous(batch: MessageBatch): RejectedRecord[] {
    const rejected: RejectedRecord[] = [];
    for (let index = 0; index < batch.length; index++) {
      if (!splitsEarly(batch.payload(index), this.delimiter)) continue;
      rejected.push({
        index,
        error: formatErrors.DELIMITER_IN_PAYLOAD({ delimiter: describeDelimiter(this.delimiter) }),
      });
    }
    return rejected;
  }

  release(chunks: readonly Buffer[]): void {
    for (const chunk of chunks) this.pool.release(chunk);
  }

  private copy(batch: MessageBatch): Buffer {
    const { delimiter, pool } = this;
    const { unsafeSlab: slab, length: count } = batch;
    if (slab) return joinRanges({ ...slab, count }, { after: delimiter, allocate: pool.take, positions: false }).bytes;
    const out = pool.take(batch.byteLength + count * delimiter.length);
    let to = 0;
    for (let i = 0; i < count; i++) {
      const payload = batch.payload(i);
      out.set(payload, to);
      to += payload.length;
      for (let b = 0; b < delimiter.length; b++) out[to++] = delimiter[b]!;
    }
    return out;
  }
}

function withSingleLineJson(batch: MessageBatch): MessageBatch {
  if (!hasLineFeed(batch)) return batch;
  return batchOf(
    Array.from({ length: batch.length }, (_, index) => {
      const message = batch.at(index);
      const payload = asBuffer(message.payload);
      if (!payload.includes(LF) || !isJson(payload)) return message;
      // Valid JSON has line breaks only between tokens, so values remain byte for byte the same.
      return message.with({ payload: Buffer.from(payload.toString().replace(/[\r\n][\r\n\t ]*/g, "")) });
    }),
  );
}

function hasLineFeed(batch: MessageBatch): boolean {
  const { unsafeSlab: slab } = batch;
  if (slab?.terminator?.length === 1 && slab.terminator[0] === LF) return false;
  for (let index = 0; index < batch.length; index++) if (asBuffer(batch.payload(index)).includes(LF)) return true;
  return false;
}

function isJson(payload: Buffer): boolean {
  try {
    JSON.parse(payload.toString());
    return isUtf8(payload);
  } catch {
    return false;
  }
}

/** The delimited payloads as contiguous runs, or undefined if there would be too many. */
function runsOf(slab: Slab, gap: number): Buffer[] | undefined {
  const { bytes, starts, ends } = slab;
  const count = starts.length;
  const runs: Buffer[] = [];
  let from = starts[0]!;
  let total = 0;
  for (let i = 0; i < count; i++) {
    const end = ends[i]! + gap;
    if (i + 1 < count && starts[i + 1] === end) continue;
    runs.push(bytes.subarray(from, end));
    total += end - from;
    if (runs.length > MAX_RUNS || (runs.length > 8 && total < runs.length * MIN_RUN_BYTES)) return undefined;
    if (i + 1 < count) from = starts[i + 1]!;
  }
  return runs;
}
