import type { Payloads } from "@mqb/codecs";
import type { MessageBatch, Metadata } from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";
import { encodeBase64, escapeJsonStrings, joinRanges } from "@mqb/kernel";
import type { EnvelopeFormat } from "../envelope/parse.ts";
import { PAYLOAD_BYTES } from "../format.ts";
import { areBinary, encodeBinaryEnvelopes } from "./binary-envelopes.ts";
import { guardDelimiter } from "./delimiter-guard.ts";
import type { EncodedBatch, RecordEncoder, RejectedRecord } from "./encoder.ts";
import { metadataJson } from "./metadata.ts";
import { HEAD, Output } from "./output.ts";
import { OutputPool } from "./output-pool.ts";
import { payloadsOf } from "./payloads.ts";
import { byteArray, jsonValues, type SpecialValue, type Values } from "./values.ts";

const PAYLOAD = Buffer.from('","payload":');
const BASE64 = Buffer.from('","payload_base64":');
/** The number of bytes before the payload value, excluding the ID. */
const PREFIX_BYTES = HEAD.length + BASE64.length;
const ID_LENGTH = 36;
/** The record prefix up to the payload value. The ID is filled in later. */
const BEFORE_JSON = Buffer.concat([HEAD, Buffer.alloc(ID_LENGTH), PAYLOAD]);
const BEFORE_TEXT = Buffer.concat([BEFORE_JSON, Buffer.from('"')]);
const BEFORE_BASE64 = Buffer.concat([HEAD, Buffer.alloc(ID_LENGTH), BASE64, Buffer.from('"')]);

/** Encodes `normal`, `json` and `text`: one JSON object per message. All payloads of a batch are escaped at once. */
export class EnvelopeEncoder implements RecordEncoder {
  private readonly format: EnvelopeFormat;
  private readonly delimiter: Buffer;
  private readonly guarded: boolean;
  private readonly pool = new OutputPool();
  private lastMetadata: Metadata | undefined;
  private lastTail: Buffer = Buffer.alloc(0);

  constructor(format: EnvelopeFormat, delimiter: Uint8Array) {
    this.format = format;
    this.delimiter = Buffer.from(delimiter);
    // JSON strings contain no line breaks, so LF and CR LF need no guard.
    this.guarded = !(delimiter[delimiter.length - 1] === 10 && (delimiter.length === 1 || delimiter[0] === 13));
  }

  encode(batch: MessageBatch): EncodedBatch {
    const count = batch.length;
    const rejected: RejectedRecord[] = [];
    if (count === 0) return { chunks: [], rejected };
    const payloads = payloadsOf(batch);
    const binary = this.encodeBinary(batch, payloads);
    if (binary) return { chunks: [binary], rejected };
    const json = this.format === "json" ? jsonValues(payloads, batch.unsafeSlab?.terminator) : undefined;
    const uniform = this.encodeUniform(batch, json ?? payloads, json);
    if (uniform) return { chunks: [uniform], rejected };
    const values = json ?? this.stringValues(payloads);
    const out = new Output(values.bytes.length + count * (PREFIX_BYTES + 128), this.pool);
    for (let i = 0; i < count; i++) {
      const special = values.special.get(i);
      let tail: Buffer;
      try {
        tail = special?.marked ? this.markedTail(batch.metadata(i)) : this.tail(batch.metadata(i));
      } catch (error) {
        rejected.push({ index: i, error });
        continue;
      }
      const start = out.at;
      const id = batch.id(i);
      out.reserve(
        PREFIX_BYTES + 2 + id.length + (special?.value.length ?? values.ends[i]! - values.starts[i]!) + tail.length,
      );
      out.head(id, special?.base64 ? BASE64 : PAYLOAD);
      if (special) out.put(special.value);
      else if (values.quoted) out.quoted(values.bytes, values.starts[i]!, values.ends[i]!);
      else out.copy(values.bytes, values.starts[i]!, values.ends[i]!);
      out.put(tail);
      if (!this.guarded) continue;
      const end = out.at - this.delimiter.length;
      try {
        out.replace(start, guardDelimiter(out.written(start, end), this.delimiter), this.delimiter);
      } catch (error) {
        out.at = start;
        rejected.push({ index: i, error });
      }
    }
    return { chunks: out.at === 0 ? [] : [out.all()], rejected };
  }

  release(chunks: readonly Buffer[]): void {
    this.pool.release(chunks);
  }

  /**
   * Fast path for batches with shared metadata and one kind of payload: the kernel writes everything but the IDs in one
   * pass. Returns undefined for other batches.
   */
  private encodeUniform(
    batch: MessageBatch,
    values: Payloads,
    json: Values | undefined,
    binary = false,
  ): Buffer | undefined {
    if (this.guarded || (json && json.special.size > 0)) return undefined;
    const metadata = batch.metadata(0);
    for (let i = 1; i < batch.length; i++) if (batch.metadata(i) !== metadata) return undefined;
    const after = this.tailAfterQuote(metadata, json ? "" : '"');
    if (after === undefined) return undefined;
    const before = json ? BEFORE_JSON : binary ? BEFORE_BASE64 : BEFORE_TEXT;
    const write = json ? joinRanges : binary ? encodeBase64 : escapeJsonStrings;
    const idBytes = batch.idBytes?.();
    const ids = idBytes && { bytes: idBytes, at: HEAD.length };
    const options = { before, after, allocate: this.pool.take, ...(ids ? { ids, positions: false } : {}) };
    const { bytes, starts, rejected } = write(values, options);
    if (rejected.length > 0) {
      this.pool.release([bytes]);
      return undefined;
    }
    if (ids) return bytes;
    const idBefore = before.length - HEAD.length;
    for (let i = 0; i < batch.length; i++) {
      const at = starts[i]! - idBefore;
      if (batch.writeId) batch.writeId(i, bytes, at);
      else bytes.write(batch.id(i), at, ID_LENGTH, "latin1");
    }
    return bytes;
  }

  /** Fast path for batches of binary payloads. Returns undefined for other batches. */
  private encodeBinary(batch: MessageBatch, payloads: Payloads): Buffer | undefined {
    if (this.guarded || this.format !== "normal" || !areBinary(payloads)) return undefined;
    const uniform = this.encodeUniform(batch, payloads, undefined, true);
    if (uniform) return uniform;
    try {
      return encodeBinaryEnvelopes(batch, payloads, this.pool, (index) => this.tail(batch.metadata(index)));
    } catch {
      // The general path reports the messages with invalid metadata.
      return undefined;
    }
  }

  /** The bytes after the value's closing quote, or undefined if they are invalid or too long. */
  private tailAfterQuote(metadata: Metadata, quote: string): Buffer | undefined {
    try {
      const tail = Buffer.concat([Buffer.from(quote), this.tail(metadata)]);
      return tail.length <= 32 * 1024 ? tail : undefined;
    } catch {
      // The general path reports the affected messages.
      return undefined;
    }
  }

  /** Escapes all payloads at once. Invalid UTF-8 becomes base64, or an array of bytes in the `text` format. */
  private stringValues(payloads: Payloads): Values {
    const escaped = escapeJsonStrings(payloads);
    const special = new Map<number, SpecialValue>();
    for (const index of escaped.rejected) {
      const bytes = payloads.bytes.subarray(payloads.starts[index]!, payloads.ends[index]!);
      special.set(
        index,
        this.format === "normal"
          ? { value: Buffer.from(`"${bytes.toString("base64")}"`), base64: true }
          : byteArray(bytes),
      );
    }
    return { ...escaped, quoted: true, special };
  }

  /** The bytes after the payload value, including the delimiter. */
  private tail(metadata: Metadata): Buffer {
    if (metadata !== this.lastMetadata) {
      this.lastTail = this.buildTail(metadataJson(metadata));
      this.lastMetadata = metadata;
    }
    return this.lastTail;
  }

  private markedTail(metadata: Metadata): Buffer {
    return this.buildTail(metadataJson(metadata, [PAYLOAD_BYTES, "1"]));
  }

  private buildTail(json: string | undefined): Buffer {
    const object = json ?? (this.format === "normal" ? undefined : "{}");
    return Buffer.concat([Buffer.from(object === undefined ? "}" : `,"metadata":${object}}`), this.delimiter]);
  }
}
