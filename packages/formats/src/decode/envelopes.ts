import { isUtf8 } from "node:buffer";
import { idFromText, type MessageId, type Metadata, NO_METADATA } from "@mqb/core/plugin";
import { type SlabFields, slabBatch } from "@mqb/core/unstable";
import { decodeBase64, type SplitSlab, unescapeJsonStrings } from "@mqb/kernel";
import { BASE64_AT, CanonicalReader, canonicalId, copyId, isUuid, VALUE_AT } from "../envelope/canonical.ts";
import { MetadataReader } from "../envelope/metadata.ts";
import { type EnvelopeFormat, type NonEnvelopeReason, type ParsedEnvelope, parseEnvelope } from "../envelope/parse.ts";
import { isJson, jsonStack } from "../json/scan.ts";
import type { DecodedBatch, DecoderOptions, Stamp } from "./decoder.ts";
import { decoded, LineDecoder, RAW_METADATA } from "./lines.ts";

const EMPTY = Buffer.alloc(0);

/**
 * Decodes `normal`, `json` and `text`. Records in the canonical layout take a fast path that unescapes all payloads at
 * once. Other records are parsed; a record that is not an envelope becomes the payload.
 */
export class EnvelopeDecoder extends LineDecoder {
  private readonly format: EnvelopeFormat;
  private readonly metadataReader = new MetadataReader();
  private readonly canonical = new CanonicalReader(this.metadataReader);
  private readonly onNonEnvelope: DecoderOptions["onNonEnvelope"];
  private readonly reported = new Set<NonEnvelopeReason>();

  constructor(options: DecoderOptions) {
    super(options);
    this.format = options.format as EnvelopeFormat;
    this.onNonEnvelope = options.onNonEnvelope;
  }

  protected decode(lines: SplitSlab, stamp: Stamp | undefined): DecodedBatch {
    const { bytes, count } = lines;
    const starts = new Uint32Array(count);
    const ends = new Uint32Array(count);
    const metadata = new Array<Metadata>(count);
    const binary: number[] = [];
    const slow =
      this.format === "json"
        ? this.jsonValues(lines, starts, ends, metadata)
        : this.strings(lines, starts, ends, metadata, binary);
    let payloads = bytes;
    if (binary.length > 0 && binary.length / 3 + slow.length === count) payloads = EMPTY;
    else if (this.format !== "json") {
      const unescaped = unescapeJsonStrings({ bytes, starts, ends, count });
      for (const index of unescaped.rejected) slow.push(index);
      payloads = unescaped.bytes;
      starts.set(unescaped.starts);
      ends.set(unescaped.ends);
    }
    if (binary.length > 0) payloads = decodeBinary(bytes, binary, slow, payloads, starts, ends);
    const parsed = slow.length > 0 ? new Map<number, ParsedEnvelope | undefined>() : undefined;
    if (parsed) payloads = this.parseSlow(lines, slow, parsed, payloads, starts, ends, metadata);
    const shared = sharedMetadata(metadata);
    const fields = new EnvelopeFields(lines, parsed, shared ? undefined : metadata, stamp);
    return decoded(
      lines,
      slabBatch({ bytes: payloads, starts, ends }, fields, shared === NO_METADATA ? undefined : shared),
    );
  }

  /** Finds the payload string ranges and returns the non-canonical records. Base64 payloads are added to `binary`. */
  private strings(
    lines: SplitSlab,
    starts: Uint32Array,
    ends: Uint32Array,
    metadata: Metadata[],
    binary: number[],
  ): number[] {
    const { bytes, count } = lines;
    const slow: number[] = [];
    for (let i = 0; i < count; i++) {
      const start = lines.starts[i]!;
      const value = start + VALUE_AT;
      if (this.canonical.match(bytes, start, lines.ends[i]!)) {
        const end = this.canonical.valueEnd;
        if (end - value >= 2 && bytes[value] === 34 && bytes[end - 1] === 34) {
          starts[i] = value + 1;
          ends[i] = end - 1;
          metadata[i] = this.canonical.metadataOfLast();
          continue;
        }
      }
      // An empty range that keeps the offsets ascending.
      starts[i] = ends[i] = start;
      if (this.canonical.matchBase64(bytes, start, lines.ends[i]!)) {
        metadata[i] = this.canonical.metadataOfLast();
        binary.push(i, start + BASE64_AT, this.canonical.valueEnd);
        continue;
      }
      metadata[i] = NO_METADATA;
      slow.push(i);
    }
    return slow;
  }

  /** Finds the ranges of JSON payloads. */
  private jsonValues(lines: SplitSlab, starts: Uint32Array, ends: Uint32Array, metadata: Metadata[]): number[] {
    const { bytes, count } = lines;
    const slow: number[] = [];
    const stack = jsonStack();
    const wellFormed = count > 0 && isUtf8(bytes.subarray(lines.starts[0], lines.ends[count - 1]));
    for (let i = 0; i < count; i++) {
      const start = lines.starts[i]!;
      const value = start + VALUE_AT;
      metadata[i] = NO_METADATA;
      if (wellFormed && this.canonical.match(bytes, start, lines.ends[i]!)) {
        const end = this.canonical.valueEnd;
        // An array may encode bytes. The slow path checks for the marker.
        if (bytes[value] !== 91 && isJson(bytes, value, end, stack)) {
          starts[i] = value;
          ends[i] = end;
          metadata[i] = this.canonical.metadataOfLast();
          continue;
        }
      }
      starts[i] = ends[i] = start;
      slow.push(i);
    }
    return slow;
  }

  private parseSlow(
    lines: SplitSlab,
    slow: number[],
    parsed: Map<number, ParsedEnvelope | undefined>,
    payloads: Buffer,
    starts: Uint32Array,
    ends: Uint32Array,
    metadata: Metadata[],
  ): Buffer {
    const pieces = slow.length === lines.count ? [] : [payloads];
    let at = pieces.length === 0 ? 0 : payloads.length;
    for (const index of slow.sort((a, b) => a - b)) {
      const record = lines.bytes.subarray(lines.starts[index]!, lines.ends[index]!);
      const envelope = parseEnvelope(record, this.format, this.metadataReader);
      const isNonEnvelope = typeof envelope === "string";
      if (isNonEnvelope) this.report(envelope, lines.offsetAfter(index));
      const payload = isNonEnvelope ? record : envelope.payload;
      parsed.set(index, isNonEnvelope ? undefined : envelope);
      metadata[index] = isNonEnvelope ? RAW_METADATA : envelope.metadata;
      pieces.push(payload);
      starts[index] = at;
      at += payload.length;
      ends[index] = at;
    }
    return Buffer.concat(pieces, at);
  }

  private report(kind: NonEnvelopeReason, offset: number): void {
    if (this.reported.has(kind)) return;
    this.reported.add(kind);
    this.onNonEnvelope?.(kind, offset);
  }
}

/**
 * Decodes base64 payloads and appends them to the others. `binary` holds the index and quoted value range of each.
 * Non-canonical base64 is added to `slow`.
 */
function decodeBinary(
  bytes: Buffer,
  binary: readonly number[],
  slow: number[],
  payloads: Buffer,
  starts: Uint32Array,
  ends: Uint32Array,
): Buffer {
  const maxCount = binary.length / 3;
  const indices = new Uint32Array(maxCount);
  const from = new Uint32Array(maxCount);
  const to = new Uint32Array(maxCount);
  let count = 0;
  for (let i = 0; i < binary.length; i += 3) {
    const [index, start, end] = [binary[i]!, binary[i + 1]!, binary[i + 2]!];
    if (end - start < 2 || bytes[start] !== 34 || bytes[end - 1] !== 34) slow.push(index);
    else {
      indices[count] = index;
      from[count] = start + 1;
      to[count++] = end - 1;
    }
  }
  const found = decodeBase64({ bytes, starts: from.subarray(0, count), ends: to.subarray(0, count), count });
  for (let i = 0; i < count; i++) {
    starts[indices[i]!] = payloads.length + found.starts[i]!;
    ends[indices[i]!] = payloads.length + found.ends[i]!;
  }
  for (const i of found.rejected) slow.push(indices[i]!);
  return payloads.length === 0 ? found.bytes : Buffer.concat([payloads, found.bytes]);
}

/** Extracts IDs and metadata from the records lazily. */
class EnvelopeFields implements SlabFields {
  readonly metadata?: (index: number) => Metadata | undefined;
  private readonly lines: SplitSlab;
  private readonly parsed: ReadonlyMap<number, ParsedEnvelope | undefined> | undefined;

  constructor(
    lines: SplitSlab,
    parsed: ReadonlyMap<number, ParsedEnvelope | undefined> | undefined,
    metadata: readonly Metadata[] | undefined,
    stamp: Stamp | undefined,
  ) {
    this.lines = lines;
    this.parsed = parsed;
    if (stamp) {
      this.metadata = (index) => {
        const pairs = new Map(metadata?.[index]);
        stamp(index, lines.offsetAfter(index), pairs);
        return pairs;
      };
    } else if (metadata) this.metadata = (index) => metadata[index];
  }

  id(index: number): MessageId | undefined {
    if (this.parsed?.has(index)) return this.parsed.get(index)?.id;
    const { bytes, starts } = this.lines;
    const start = starts[index]!;
    const text = canonicalId(bytes, start);
    return isUuid(bytes, start) ? text : idFromText(text);
  }

  writeId(index: number, into: Uint8Array, at: number): boolean {
    const { bytes, starts } = this.lines;
    const start = starts[index]!;
    if (this.parsed?.has(index) || !isUuid(bytes, start)) return false;
    copyId(bytes, start, into, at);
    return true;
  }
}

/** The metadata object shared by all records, if any. */
function sharedMetadata(metadata: readonly Metadata[]): Metadata | undefined {
  const first = metadata[0];
  for (let i = 1; i < metadata.length; i++) if (metadata[i] !== first) return undefined;
  return first;
}
