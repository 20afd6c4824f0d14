// Uses private APIs of nats.js. Its parser runs a state machine for each byte of a message's first line, which takes a fifth
// of a consumer's time. Every test that receives a message fails if an upgrade changes these APIs.
import { asBuffer } from "@mqb/sdk";
import type { NatsConnection } from "nats";

const TAB = 0x09;
const LINE_FEED = 0x0a;
const CARRIAGE_RETURN = 0x0d;
const SPACE = 0x20;
const ZERO = 0x30;
const LETTER_H = 0x48;
const LETTER_M = 0x4d;
const LINE_END_BYTES = 2;
/** The operation, subject, subscription, reply subject, size of the headers and total size. */
const MAX_TOKENS = 6;

/** The first line of a message, as nats.js represents it. `hdr` is the size of the headers, or -1. */
export interface MessageLine {
  readonly subject: Uint8Array;
  readonly sid: number;
  readonly reply: Uint8Array | undefined;
  readonly hdr: number;
  readonly size: number;
}

export interface FrameHandlers {
  /** @param data The headers and the payload. */
  message(line: MessageLine, data: Buffer): void;
  /** Any other line, such as `PING`, with its line break. */
  control(line: Buffer): void;
}

interface Protocol {
  parser: { parse(chunk: Uint8Array): void };
  processMsg: FrameHandlers["message"];
}

/** Makes a connection read its messages with a `FrameReader`. Call it before the first subscription. */
export function installFrameReader(connection: NatsConnection): void {
  const { protocol } = connection as unknown as { protocol: Protocol };
  const { parser } = protocol;
  protocol.parser = new FrameReader({
    message: (line, data) => protocol.processMsg(line, data),
    control: (line) => parser.parse(line),
  });
}

/** Splits the bytes from a server into messages and other lines. They are views of the chunks, unless they span several. */
export class FrameReader {
  private readonly handlers: FrameHandlers;
  /** The start and the end of each token of the current line. */
  private readonly bounds = new Int32Array(2 * MAX_TOKENS);
  /** The received parts of an incomplete frame. */
  private parts: Buffer[] = [];
  /** The bytes that this frame lacks, or 0 if its first line is incomplete. */
  private missing = 0;

  constructor(handlers: FrameHandlers) {
    this.handlers = handlers;
  }

  /** @throws If the first line of a message is malformed. */
  parse(received: Uint8Array): void {
    const chunk = asBuffer(received);
    let at = 0;
    while (this.parts.length > 0 && at < chunk.length) {
      const wanted = this.missing > 0 ? at + this.missing : chunk.indexOf(LINE_FEED, at) + 1 || chunk.length;
      const end = Math.min(wanted, chunk.length);
      this.parts.push(chunk.subarray(at, end));
      this.missing = wanted - end;
      at = end;
      if (this.missing === 0) this.readFrame(Buffer.concat(this.parts.splice(0)), 0);
    }
    while (at < chunk.length) at = this.readFrame(chunk, at);
  }

  /** Reports or keeps the frame at `start`, and returns its end, which may be beyond that of `bytes`. */
  private readFrame(bytes: Buffer, start: number): number {
    const lineEnd = bytes.indexOf(LINE_FEED, start) + 1;
    if (lineEnd === 0) {
      this.parts.push(bytes.subarray(start));
      return bytes.length;
    }

    const hasHeaders = bytes[start] === LETTER_H;
    if (!hasHeaders && bytes[start] !== LETTER_M) {
      this.handlers.control(bytes.subarray(start, lineEnd));
      return lineEnd;
    }

    const line = this.readLine(bytes, start, lineEnd, hasHeaders);
    const end = lineEnd + line.size + LINE_END_BYTES;
    if (end <= bytes.length) this.handlers.message(line, bytes.subarray(lineEnd, lineEnd + line.size));
    else {
      this.parts.push(bytes.subarray(start));
      this.missing = end - bytes.length;
    }
    return end;
  }

  /** Reads `MSG subject sid [reply] size` or `HMSG subject sid [reply] headers size`. */
  private readLine(bytes: Buffer, start: number, end: number, hasHeaders: boolean): MessageLine {
    const { bounds } = this;
    let count = 0;
    for (let at = start; at < end; at++) {
      if (isSeparator(bytes[at]!)) continue;
      bounds[2 * count] = at;
      while (!isSeparator(bytes[at]!)) at++;
      bounds[2 * count++ + 1] = at;
    }

    const replies = count - (hasHeaders ? 5 : 4);
    const sid = this.integer(bytes, 2);
    const size = this.integer(bytes, count - 1);
    const hdr = hasHeaders ? this.integer(bytes, count - 2) : -1;
    if ((replies !== 0 && replies !== 1) || !(sid >= 0 && hdr <= size))
      throw new Error("the server sent a malformed message");

    const reply = replies === 1 ? bytes.subarray(bounds[6], bounds[7]) : undefined;
    return { subject: bytes.subarray(bounds[2], bounds[3]), sid, reply, hdr, size };
  }

  /** Returns NaN unless the token has only digits. */
  private integer(bytes: Buffer, token: number): number {
    let value = 0;
    for (let at = this.bounds[2 * token]!; at < this.bounds[2 * token + 1]!; at++) {
      const digit = bytes[at]! - ZERO;
      if (digit < 0 || digit > 9) return Number.NaN;
      value = 10 * value + digit;
    }
    return value;
  }
}

/** A subject may contain the other control characters. */
function isSeparator(byte: number): boolean {
  return byte <= SPACE && (byte === SPACE || byte === LINE_FEED || byte === CARRIAGE_RETURN || byte === TAB);
}
