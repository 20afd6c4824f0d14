import { isUtf8 } from "node:buffer";
import { asBuffer, batchOf, type MessageBatch, type Metadata, type Slab } from "@mqb/core/plugin";
import { BufferPool } from "@mqb/core/unstable";
import { isValidJson } from "@mqb/json";
import { joinRanges } from "@mqb/kernel";
import { describeDelimiter } from "../delimiter.ts";
import { formatErrors } from "../errors.ts";
import {
  type EncodedBatch,
  NONE_REJECTED,
  POOLED_OUTPUTS,
  type RecordEncoder,
  type RejectedRecord,
} from "./encoder.ts";

/** Beyond these limits, one copy is cheaper than writing many chunks. */
const MAX_RUNS = 256;
const MIN_RUN_BYTES = 4096;
const LF = 0x0a;
const CR = 0x0d;
const JSON_LINES_TYPE = /^application\/(x-)?(ndjson|jsonl|json-?lines)\b/i;

/** `raw`: writes payloads unchanged. A slab that already contains the delimiters is written without being scanned. */
export class RawEncoder implements RecordEncoder {
  private readonly delimiter: Buffer;
  private readonly pool = new BufferPool(POOLED_OUTPUTS);
  private readonly singleLineJson: boolean;

  /** @param singleLineJson Remove the line breaks from JSON, and reject what would still not be read back as one record. */
  constructor(delimiter: Uint8Array, singleLineJson = false) {
    this.singleLineJson = singleLineJson;
    this.delimiter = Buffer.from(delimiter);
  }

  encode(original: MessageBatch): EncodedBatch {
    if (original.length === 0) return { chunks: [], rejected: NONE_REJECTED };

    const { delimiter, singleLineJson } = this;
    const batch = singleLineJson ? withSingleLineJson(original) : original;
    const { unsafeSlab: slab } = batch;
    const isDelimited = slab?.terminator !== undefined && delimiter.equals(slab.terminator);
    const runs = isDelimited ? runsOf(slab, delimiter.length) : undefined;
    if (runs) return { chunks: runs, rejected: NONE_REJECTED };

    const chunk = this.copy(batch);
    // Plain text, such as a stack trace, is written as it is.
    const isVerbatim = delimiter.length === 1 && (isDelimited || !singleLineJson);
    const rejected = isVerbatim ? NONE_REJECTED : this.rejectUnreadable(batch, chunk);
    if (rejected.length === 0) return { chunks: [chunk], rejected };

    this.pool.release(chunk);
    if (rejected.length === batch.length) return { chunks: [], rejected };
    const out = new Set(rejected.map(({ index }) => index));
    const included = Uint32Array.from({ length: batch.length }, (_, index) => index).filter((index) => !out.has(index));
    return { chunks: [this.copy(batch.select(included))], rejected };
  }

  /** Rejects the payloads that a reader of `chunk` would split, shorten or skip. */
  private rejectUnreadable(batch: MessageBatch, chunk: Buffer): RejectedRecord[] {
    const { delimiter, singleLineJson } = this;
    const { unsafeSlab: slab } = batch;
    const needle = delimiter.length === 1 ? delimiter[0]! : delimiter;
    const rejected: RejectedRecord[] = [];

    for (let index = 0, start = 0; index < batch.length; index++) {
      const end = start + (slab ? slab.ends[index]! - slab.starts[index]! : batch.payload(index).length);
      const isSplit = chunk.indexOf(needle, start) < end;
      if (isSplit && !(needle === LF && isJsonLines(batch.metadata(index))))
        rejected.push({ index, error: formatErrors.DELIMITER_IN_PAYLOAD({ delimiter: describeDelimiter(delimiter) }) });
      else if (singleLineJson && end === start)
        rejected.push({ index, error: formatErrors.NOT_A_LINE({ reason: "is empty" }) });
      else if (singleLineJson && needle === LF && chunk[end - 1] === CR)
        rejected.push({ index, error: formatErrors.NOT_A_LINE({ reason: "ends with a carriage return" }) });
      start = end + delimiter.length;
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
  if (!hasLineBreaks(batch)) return batch;
  return batchOf(
    Array.from({ length: batch.length }, (_, index) => {
      const message = batch.at(index);
      const payload = asBuffer(message.payload);
      if (!hasLineBreak(payload)) return message;
      if (isJsonLines(message.metadata) && isUtf8(payload))
        return message.with({ payload: Buffer.from(payload.toString().trimEnd()) });
      if (!isValidJson(payload)) return message;
      // Valid JSON has line breaks only between tokens, so values remain byte for byte the same.
      return message.with({ payload: Buffer.from(payload.toString().replace(/[\r\n][\r\n\t ]*/g, "")) });
    }),
  );
}

/** Whether the sender declares that each line of the payload is a record. */
function isJsonLines(metadata: Metadata): boolean {
  return JSON_LINES_TYPE.test(metadata.get("content-type") ?? "");
}

function hasLineBreaks(batch: MessageBatch): boolean {
  const { unsafeSlab: slab } = batch;
  if (slab?.terminator?.length === 1 && slab.terminator[0] === LF) return false;
  for (let index = 0; index < batch.length; index++) if (hasLineBreak(asBuffer(batch.payload(index)))) return true;
  return false;
}

function hasLineBreak(payload: Buffer): boolean {
  return payload.includes(LF) || payload[payload.length - 1] === CR;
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
