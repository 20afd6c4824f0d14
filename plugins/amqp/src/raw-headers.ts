// The only use of amqplib's private API. Its decoder rounds 64-bit integers, loses the type of every number and
// replaces bytes that are not UTF-8, so headers are read from the frame. The typed-header tests fail if this breaks.
import type { ChannelModel, MessageProperties } from "amqplib";

const BASIC_PROPERTIES = 60;
/** The frame header (7 bytes), class, weight and body size precede the property flags. */
const FLAGS_OFFSET = 19;
const [CONTENT_TYPE, CONTENT_ENCODING, HEADERS] = [0x8000, 0x4000, 0x2000];
const RAW_HEADERS = Symbol("raw headers");

interface RawProperties {
  [RAW_HEADERS]?: Buffer;
}

interface FrameReader {
  /** Received bytes, starting at the next frame. */
  readonly rest: Buffer;
  recvFrame(): false | { readonly id?: number; readonly fields: RawProperties };
}

/** Makes `rawHeaders` work for the messages of a connection. */
export function retainRawHeaders(model: ChannelModel): void {
  const reader = model.connection as unknown as FrameReader;
  const recvFrame = reader.recvFrame.bind(reader);
  // It calls itself after each socket read, so the innermost call sees the complete frame.
  reader.recvFrame = () => {
    const bytes = reader.rest;
    const frame = recvFrame();
    if (frame && frame.id === BASIC_PROPERTIES) frame.fields[RAW_HEADERS] ??= headerTable(bytes);
    return frame;
  };
}

/** Returns the entries of a received message's header table as they were on the wire. */
export function rawHeaders(properties: MessageProperties): Buffer {
  const bytes = (properties as RawProperties)[RAW_HEADERS];
  if (!bytes) throw new TypeError("this version of amqplib is not supported");
  return bytes;
}

const EMPTY = Buffer.alloc(0);

function headerTable(frame: Buffer): Buffer {
  const flags = frame.readUInt16BE(FLAGS_OFFSET);
  if (!(flags & HEADERS)) return EMPTY;
  let offset = FLAGS_OFFSET + 2;
  if (flags & CONTENT_TYPE) offset += 1 + frame.readUInt8(offset);
  if (flags & CONTENT_ENCODING) offset += 1 + frame.readUInt8(offset);
  return frame.subarray(offset + 4, offset + 4 + frame.readUInt32BE(offset));
}
