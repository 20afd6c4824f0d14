import { randomInt } from "node:crypto";

const INITIAL_SLOTS = 1024;
const MAX_LOAD = 0.75;

/**
 * Finds the latest record of each key in a log. It is a hash table with linear probing that holds neither keys nor values,
 * so a slot takes 16 bytes. The caller compares the key in the file.
 */
export class RecordIndex {
  /** The number of records, and their total length in bytes. */
  size = 0;
  bytes = 0;
  private hashes = new Uint32Array(INITIAL_SLOTS);
  /** 0 marks a free slot. No record has that position, because the file starts with its header. */
  private positions = new Float64Array(INITIAL_SLOTS);
  private lengths = new Uint32Array(INITIAL_SLOTS);
  /** Keys come from messages, so a sender must not be able to predict their slots. */
  private readonly seed = randomInt(2 ** 32);

  hash(key: Uint8Array): number {
    let hash = this.seed;
    for (let i = 0; i < key.length; i++) {
      hash = Math.imul(hash ^ key[i]!, 0x9e3779b1);
      hash ^= hash >>> 15;
    }
    hash = Math.imul(hash, 0x85ebca6b);
    return (hash ^ (hash >>> 16)) >>> 0;
  }

  /** Returns the slot of the first record with this hash that `isMatch` accepts, or -1. Any change invalidates a slot. */
  find(hash: number, isMatch: (position: number, length: number) => boolean): number {
    const { hashes, positions, lengths } = this;
    const mask = hashes.length - 1;
    for (let slot = hash & mask; positions[slot] !== 0; slot = (slot + 1) & mask)
      if (hashes[slot] === hash && isMatch(positions[slot]!, lengths[slot]!)) return slot;
    return -1;
  }

  add(hash: number, position: number, length: number): void {
    if (this.size >= this.hashes.length * MAX_LOAD) this.grow();
    this.place(hash, position, length);
    this.size += 1;
    this.bytes += length;
  }

  remove(slot: number): void {
    const { hashes, positions, lengths } = this;
    const mask = hashes.length - 1;
    this.size -= 1;
    this.bytes -= lengths[slot]!;

    // Move later records into the gap, because a search stops at the first free slot.
    let gap = slot;
    for (let next = (gap + 1) & mask; positions[next] !== 0; next = (next + 1) & mask) {
      const distanceFromHome = (next - hashes[next]!) & mask;
      if (distanceFromHome < ((next - gap) & mask)) continue;

      hashes[gap] = hashes[next]!;
      positions[gap] = positions[next]!;
      lengths[gap] = lengths[next]!;
      gap = next;
    }
    positions[gap] = 0;
  }

  private place(hash: number, position: number, length: number): void {
    const mask = this.hashes.length - 1;
    let slot = hash & mask;
    while (this.positions[slot] !== 0) slot = (slot + 1) & mask;
    this.hashes[slot] = hash;
    this.positions[slot] = position;
    this.lengths[slot] = length;
  }

  private grow(): void {
    const { hashes, positions, lengths } = this;
    this.hashes = new Uint32Array(2 * hashes.length);
    this.positions = new Float64Array(2 * hashes.length);
    this.lengths = new Uint32Array(2 * hashes.length);
    for (let slot = 0; slot < hashes.length; slot++)
      if (positions[slot] !== 0) this.place(hashes[slot]!, positions[slot]!, lengths[slot]!);
  }
}
