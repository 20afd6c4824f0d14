/** The step from the bytes of a file to text. Decoders read UTF-8, which needs no conversion. */
import type { Decompressor } from "@mqb/codecs";
import { formatErrors } from "./errors.ts";

const UTF8_MARK = Buffer.from("\ufeff");
/** The legacy single-byte encodings of the WHATWG Encoding Standard. */
const SINGLE_BYTE = /^(?:ibm|iso-8859|koi8|macintosh|windows|x-mac|x-user)/;

/** Returns the standard name of an encoding, or `undefined` if `TextDecoder` does not know it. */
export function encodingOf(label: string): string | undefined {
  try {
    return new TextDecoder(label).encoding;
  } catch {
    return undefined;
  }
}

/** Whether each character takes one byte. `encoding` is a standard name. */
export function isSingleByte(encoding: string): boolean {
  return SINGLE_BYTE.test(encoding);
}

/** The length of the UTF-8 byte-order mark at the start of `head`: 3 or 0, or `undefined` if more bytes must tell. */
export function markLength(head: Buffer, isFinal: boolean): number | undefined {
  const start = head.subarray(0, UTF8_MARK.length);
  if (start.equals(UTF8_MARK)) return UTF8_MARK.length;
  return !isFinal && start.equals(UTF8_MARK.subarray(0, start.length)) ? undefined : 0;
}

/** Converts a stream in another encoding to UTF-8. Invalid bytes are a `permanent` error. */
export class Transcoder implements Decompressor {
  private readonly decoder: InstanceType<typeof TextDecoder>;
  private readonly source: string;
  private text = "";

  /** @param source Names the stream in errors. */
  constructor(encoding: string, source: string) {
    this.decoder = new TextDecoder(encoding, { fatal: true });
    this.source = source;
  }

  push(bytes: Buffer): void {
    this.decode(bytes);
  }

  /** Synchronous `pull`. */
  next(): Buffer | undefined {
    const { text } = this;
    this.text = "";
    return text === "" ? undefined : Buffer.from(text);
  }

  async pull(): Promise<Buffer | undefined> {
    return this.next();
  }

  finish(): void {
    this.decode(undefined);
  }

  close(): void {}

  private decode(bytes: Buffer | undefined): void {
    const { decoder, source } = this;
    try {
      this.text += decoder.decode(bytes, { stream: bytes !== undefined });
    } catch (cause) {
      throw formatErrors.WRONG_ENCODING({ source, encoding: decoder.encoding }, { cause });
    }
  }
}
