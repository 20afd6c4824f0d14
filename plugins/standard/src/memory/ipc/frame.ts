import { acceptMetadata, batchOf, idFromText, Message, type MessageBatch } from "@mqb/sdk";
import { savedKey } from "@mqb/sdk/unstable";
// This entry has no native addon. The build copies it into the package: see `bundled` in package.json.
import { Packr } from "msgpackr/pack";

/** A frame is a length in 4 bytes, big-endian, and that many bytes of MessagePack. */
const HEADER_BYTES = 4;

/** Maximum body size of a received frame. */
const MAX_READ_BYTES = 100 * 1024 * 1024;

/** Maximum size of a sent frame. 100 MB is safe whether a reader's limit is 100 MB or 100 MiB. */
export const MAX_WRITTEN_BYTES = 100_000_000;

/** Read-ahead limit, but at least one frame. Buffered data is lost if the process is killed. */
export const READ_AHEAD_BYTES = 1024 * 1024;

/** Produces the same bytes as `rmp_serde` in mq-bridge. Maps stay `Map`s, which keep key order and allow `__proto__`. */
const packr = new Packr({ useRecords: false, mapsAsObjects: false });

/** The received bytes are not a frame of messages. */
export class InvalidFrameError extends Error {
  override readonly name = "InvalidFrameError";
}

/**
 * Encodes `batch[from..to)` as a length-prefixed MessagePack array of `[id, payload, metadata?]` arrays.
 *
 * @returns The frame, or undefined if its body would exceed `limit` bytes.
 */
export function encodeFrame(
  batch: MessageBatch,
  from = 0,
  to = batch.length,
  limit = MAX_WRITTEN_BYTES,
): Buffer | undefined {
  const messages: unknown[] = [];
  let payloadBytes = 0;
  for (let i = from; i < to; i++) {
    const [id, payload, metadata] = [batch.id(i), batch.payload(i), batch.metadata(i)];
    payloadBytes += payload.length;
    if (payloadBytes > limit) return undefined;
    // The reader discards the marks that tell which addresses a sender chose.
    const saved = Array.from(metadata, ([key, value]) => [savedKey(metadata, key), value] as const);
    messages.push(metadata.size === 0 ? [id, payload] : [id, payload, new Map(saved)]);
  }
  const body = packr.pack(messages);
  if (body.length > limit) return undefined;
  const frame = Buffer.allocUnsafe(HEADER_BYTES + body.length);
  frame.writeUInt32BE(body.length);
  frame.set(body, HEADER_BYTES);
  return frame;
}

/**
 * Decodes the body of a frame. Like mq-bridge, it also accepts messages as maps, and payloads as strings or arrays of
 * bytes. Payloads reference `body`.
 *
 * @throws {InvalidFrameError} If the body is not MessagePack or has another shape.
 */
export function decodeFrame(body: Buffer): Message[] {
  let items: unknown;
  try {
    items = packr.unpack(body);
  } catch (cause) {
    // The library's message can quote payloads.
    throw new InvalidFrameError("it is not valid MessagePack", { cause });
  }
  if (!Array.isArray(items)) throw new InvalidFrameError("it is not an array of messages");
  const isIntact = utf8Check(body);
  return items.map((item: unknown, index) => {
    const invalid = (reason: string): Error => new InvalidFrameError(`message ${index + 1}: ${reason}`);
    const fields = item instanceof Map ? [item.get("message_id"), item.get("payload"), item.get("metadata")] : item;
    if (!Array.isArray(fields) || fields.length > 3) throw invalid("expected [id, payload, metadata]");
    const [id, payload, metadata = new Map()] = fields as unknown[];
    if (typeof id !== "string") throw invalid("the id is not a string");
    const bytes = isByteArray(payload) ? Uint8Array.from(payload) : payload;
    if (!(bytes instanceof Uint8Array || isIntact(bytes))) throw invalid("the payload is neither bytes nor UTF-8");
    if (!(metadata instanceof Map)) throw invalid("the metadata is not a map");
    for (const [key, value] of metadata) {
      if (!isIntact(key) || !isIntact(value)) throw invalid("the metadata is not a map of UTF-8 strings");
    }
    return new Message(bytes, acceptMetadata(metadata as Map<string, string>, true), idFromText(id));
  });
}

function isByteArray(value: unknown): value is number[] {
  return Array.isArray(value) && value.every((item) => Number.isInteger(item) && item >= 0 && item <= 255);
}

/** msgpackr decodes invalid UTF-8 without an error. Such a string encodes to bytes that do not occur in the frame. */
function utf8Check(body: Buffer): (value: unknown) => value is string {
  let position = 0;
  return (value): value is string => {
    if (typeof value !== "string") return false;
    if (Buffer.byteLength(value) === value.length) return true;
    const found = body.indexOf(value, position);
    position = Math.max(position, found);
    return found >= 0 || body.includes(value);
  };
}

/** Splits the bytes of one connection into frames. */
export class FrameStream {
  /** Bytes received of an incomplete frame. */
  pending = 0;
  private readonly limit: number;
  private chunks: Buffer[] = [];
  /** Bytes required to make progress: a header, or the whole frame once its header is known. */
  private required = HEADER_BYTES;

  constructor(limit: number = MAX_READ_BYTES) {
    this.limit = limit;
  }

  /**
   * Emits the messages of all frames that `chunk` completes as one batch.
   *
   * @throws {InvalidFrameError} After emitting the frames that precede the invalid one.
   */
  push(chunk: Buffer, emit: (batch: MessageBatch) => void): void {
    this.chunks.push(chunk);
    this.pending += chunk.length;
    if (this.pending < this.required) return;
    let bytes = this.chunks.length === 1 ? chunk : Buffer.concat(this.chunks);
    const frames: Message[][] = [];
    try {
      for (;;) {
        this.required = bytes.length < HEADER_BYTES ? HEADER_BYTES : this.frameLength(bytes);
        if (bytes.length < this.required) break;
        frames.push(decodeFrame(bytes.subarray(HEADER_BYTES, this.required)));
        bytes = bytes.subarray(this.required);
      }
    } finally {
      const messages = frames.flat();
      if (messages.length > 0) emit(batchOf(messages));
    }
    this.chunks = bytes.length > 0 ? [bytes] : [];
    this.pending = bytes.length;
  }

  /** Length of the frame at the start of `bytes`, including its header. */
  private frameLength(bytes: Buffer): number {
    const length = bytes.readUInt32BE(0);
    if (length === 0) throw new InvalidFrameError("it is empty");
    if (length > this.limit) throw new InvalidFrameError(`it declares ${length} bytes, and ${this.limit} are allowed`);
    return HEADER_BYTES + length;
  }
}
