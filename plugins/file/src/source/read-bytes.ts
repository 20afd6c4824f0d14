import { readAt } from "../fs-calls.ts";
import { CHUNK_BYTES } from "./input.ts";
import { EMPTY_PREFIX, extended, MAX_PREFIX_BYTES, type PrefixChecksum } from "./prefix-checksum.ts";

/** Up to this size, a comparison costs no more than the read that it precedes. */
const SMALL_BYTES = 64 * 1024;
/** Limits the comparisons of a busy log to about 2 MiB a second on average. */
const BYTES_PER_MS = 2048;

/** A checksum of the bytes that were read from a followed file. It tells an append from a rewrite that changed only the middle. */
export class ReadBytes {
  private checksum: PrefixChecksum;
  private nextComparisonAt = 0;

  constructor(checksum = EMPTY_PREFIX) {
    this.checksum = checksum;
  }

  /** For a reader that starts at `position`. */
  static async before(fd: number, position: number): Promise<ReadBytes> {
    return new ReadBytes(await checksumOf(fd, Math.min(position, MAX_PREFIX_BYTES)));
  }

  /** Adds the bytes at `position`. After a reconnect, some of them may be covered already. */
  add(bytes: Buffer, position: number): void {
    const { length } = this.checksum;
    if (position > length) return;

    const added = bytes.subarray(length - position, MAX_PREFIX_BYTES - position);
    if (added.length > 0) this.checksum = extended(this.checksum, added);
  }

  /** @param now A monotonic time in milliseconds. */
  async compare(fd: number, now: number): Promise<"same" | "changed" | "postponed"> {
    if (now < this.nextComparisonAt) return "postponed";

    const { length, crc32: expected } = this.checksum;
    if ((await checksumOf(fd, length)).crc32 !== expected) return "changed";

    if (length > SMALL_BYTES) this.nextComparisonAt = now + length / BYTES_PER_MS;
    return "same";
  }
}

async function checksumOf(fd: number, length: number): Promise<PrefixChecksum> {
  let checksum = EMPTY_PREFIX;
  for (let at = 0; at < length; at += CHUNK_BYTES)
    checksum = extended(checksum, await readAt(fd, at, Math.min(CHUNK_BYTES, length - at)));
  return checksum;
}
