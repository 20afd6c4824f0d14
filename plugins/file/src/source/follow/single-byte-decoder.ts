import { isAscii } from "node:buffer";
import { type CsvLayout, type DecodedBatch, type RecordDecoder, type Stamp, Transcoder } from "@mqb/formats";

/** The number of characters in UTF-8, which is their size in a single-byte encoding. */
function countCharacters(utf8: Buffer, start: number, end: number): number {
  let count = 0;
  for (let at = start; at < end; at++) if ((utf8[at]! & 0xc0) !== 0x80) count++;
  return count;
}

/**
 * Decodes a file in a single-byte encoding, and reports offsets in the file instead of in its UTF-8 form. So a followed file
 * continues at its offset, without being read again from its start.
 */
export class SingleByteDecoder implements RecordDecoder {
  readonly keepsChunks = false;
  offset: number;
  layout: CsvLayout | undefined;
  private readonly decoder: RecordDecoder;
  private readonly transcoder: Transcoder;
  /** The text from `offset` on, and the offset that `decoder` has for its first byte. */
  private readonly texts: { readonly bytes: Buffer; readonly isAscii: boolean; at: number }[] = [];
  private textOffset: number;

  constructor(decoder: RecordDecoder, encoding: string, source: string) {
    this.decoder = decoder;
    this.transcoder = new Transcoder(encoding, source);
    this.offset = this.textOffset = decoder.offset;
    this.layout = decoder.layout;
  }

  get pending(): number {
    return this.decoder.pending;
  }

  get holdsRecord(): boolean {
    return this.decoder.holdsRecord === true;
  }

  flush(): void {
    this.decoder.flush?.();
  }

  feed(bytes: Buffer, start = 0, end = bytes.length): void {
    this.transcoder.push(bytes.subarray(start, end));
    const text = this.transcoder.next();
    if (!text) return;
    this.texts.push({ bytes: text, isAscii: isAscii(text), at: 0 });
    this.decoder.feed(text);
  }

  end(): void {
    this.decoder.end();
  }

  take(max: number, stamp?: Stamp): DecodedBatch | undefined {
    const inFile = new Map<number, number>();
    const decoded = this.decoder.take(max, stamp && ((record, end, into) => stamp(record, inFile.get(end)!, into)));
    const { layout } = this.decoder;
    if (layout && !this.layout)
      this.layout = { ...layout, start: { ...layout.start, offset: this.advanceTo(layout.start.offset) } };
    if (!decoded) return undefined;

    const ends = new Float64Array(decoded.batch.length);
    for (let index = 0; index < ends.length; index++) {
      ends[index] = this.advanceTo(decoded.offsetAfter(index));
      if (stamp) inFile.set(this.textOffset, this.offset);
    }
    return { ...decoded, offset: this.advanceTo(decoded.offset), offsetAfter: (index) => ends[index]! };
  }

  /** Drops the text before an offset of the decoder, and returns that offset in the file. */
  private advanceTo(textOffset: number): number {
    while (this.textOffset < textOffset) {
      const text = this.texts[0]!;
      const length = Math.min(text.bytes.length - text.at, textOffset - this.textOffset);
      this.offset += text.isAscii ? length : countCharacters(text.bytes, text.at, text.at + length);
      this.textOffset += length;
      text.at += length;
      if (text.at === text.bytes.length) this.texts.shift();
    }
    return this.offset;
  }
}
