/**
 * The flexible request encoding (KIP-482): lengths are unsigned varints plus one, and structures end with tagged
 * fields.
 */

export const NO_TAGS = Buffer.from([0]);

export function uvarint(value: number): Buffer {
  const bytes: number[] = [];
  let left = value;
  for (; left > 127; left = Math.floor(left / 128)) bytes.push((left & 127) | 128);
  bytes.push(left);
  return Buffer.from(bytes);
}

export function compactString(text: string): Buffer {
  const bytes = Buffer.from(text);
  return Buffer.concat([uvarint(bytes.length + 1), bytes]);
}

export class CompactReader {
  at: number;
  private readonly bytes: Buffer;

  constructor(bytes: Buffer, at: number) {
    this.bytes = bytes;
    this.at = at;
  }

  uvarint(): number {
    let value = 0;
    for (let factor = 1; ; factor *= 128) {
      const byte = this.bytes.readUInt8(this.at++);
      value += (byte & 127) * factor;
      if (byte < 128) return value;
    }
  }

  int16(): number {
    this.at += 2;
    return this.bytes.readInt16BE(this.at - 2);
  }

  int32(): number {
    this.at += 4;
    return this.bytes.readInt32BE(this.at - 4);
  }

  int64(): bigint {
    this.at += 8;
    return this.bytes.readBigInt64BE(this.at - 8);
  }

  /** In base64url, as Kafka's tools print it. All zeros mean that there is none. */
  uuid(): string | undefined {
    const id = this.bytes.subarray(this.at, this.at + 16);
    this.at += 16;
    return id.some((byte) => byte !== 0) ? id.toString("base64url") : undefined;
  }

  /** A null array is empty. */
  array<T>(read: () => T): T[] {
    const items: T[] = [];
    for (let left = this.uvarint() - 1; left > 0; left--) items.push(read());
    return items;
  }

  /** An array whose items end with tagged fields. */
  structs<T>(read: () => T): T[] {
    return this.array(() => {
      const item = read();
      this.tags();
      return item;
    });
  }

  text(): string | undefined {
    const size = this.uvarint() - 1;
    if (size < 0) return undefined;
    this.at += size;
    return this.bytes.toString("utf8", this.at - size, this.at);
  }

  tags(): void {
    for (let left = this.uvarint(); left > 0; left--) {
      this.uvarint();
      const size = this.uvarint();
      this.at += size;
    }
  }
}
