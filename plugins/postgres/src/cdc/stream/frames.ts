import { DecodeError } from "@mqb/cdc";

const HEADER_BYTES = 5;
/** The server's limit on message size. */
const MAX_MESSAGE_BYTES = 0x4000_0000 + 1024;

/** Splits the server's bytes into messages. A message is copied only if it spans chunks. */
export class Frames {
  /** The current message: its type and `bytes[start .. end)`. */
  kind = 0;
  bytes: Buffer = EMPTY;
  start = 0;
  end = 0;
  private at = 0;
  private limit = 0;
  /** The chunks of an incomplete message after `bytes`. */
  private pieces: Buffer[] = [];
  private pendingBytes = 0;

  push(chunk: Buffer): void {
    if (this.at === this.limit && this.pieces.length === 0) {
      this.bytes = chunk;
      this.at = 0;
      this.limit = chunk.length;
      return;
    }
    this.pieces.push(chunk);
    this.pendingBytes += chunk.length;
  }

  /** Advances to the next message. Returns `false` if it is incomplete. */
  next(): boolean {
    for (;;) {
      const available = this.limit - this.at;
      const size = available >= HEADER_BYTES ? this.bytes.readUInt32BE(this.at + 1) + 1 : HEADER_BYTES;
      if (size < HEADER_BYTES || size > MAX_MESSAGE_BYTES) throw new DecodeError(`a message of ${size} bytes`);
      if (available >= HEADER_BYTES && available >= size) {
        this.kind = this.bytes[this.at]!;
        this.start = this.at + HEADER_BYTES;
        this.end = this.at + size;
        this.at = this.end;
        return true;
      }
      // Concatenate only once the message is complete, to avoid quadratic copying.
      if (this.pendingBytes === 0 || available + this.pendingBytes < size) return false;
      this.bytes = Buffer.concat([this.bytes.subarray(this.at, this.limit), ...this.pieces]);
      this.at = 0;
      this.limit = this.bytes.length;
      this.pieces = [];
      this.pendingBytes = 0;
    }
  }
}

const EMPTY = Buffer.alloc(0);
