import { randomFillSync } from "node:crypto";

/**
 * A big-endian nonce counter with a random start. An instance never repeats a nonce, and two instances collide only if
 * their ranges overlap, which is no more likely than a collision of random nonces.
 */
export class Nonces {
  /** The next nonce. */
  readonly bytes: Buffer;

  constructor(size: number) {
    this.bytes = randomFillSync(Buffer.alloc(size));
  }

  advance(): void {
    for (let at = this.bytes.length - 1; at >= 0; at--) {
      this.bytes[at] = this.bytes[at]! + 1;
      if (this.bytes[at] !== 0) return;
    }
  }
}
