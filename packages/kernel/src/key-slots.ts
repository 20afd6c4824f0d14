/** A hash table of object keys that is searched by their bytes, so that finding a key does not depend on their number. */

export interface KeySlot<T> {
  readonly key: Buffer;
  readonly value: T;
}

/** FNV-1a, folded so that the low bits depend on all bits. assembly/fields.ts computes the same. */
export function hashBytes(bytes: Uint8Array, start: number, end: number): number {
  let hash = 0x811c9dc5 | 0;
  for (let at = start; at < end; at++) hash = Math.imul(hash ^ bytes[at]!, 0x01000193);
  return (hash ^ (hash >>> 16)) & 0x3fff_ffff;
}

/**
 * Returns a table with linear probing: a key is at its `hashBytes` modulo the length, or after it and before the next empty
 * slot. The length is a power of two, or 0 without entries.
 */
export function keySlots<T>(entries: ReadonlyMap<string, T>): (KeySlot<T> | undefined)[] {
  const length = entries.size === 0 ? 0 : 2 ** Math.ceil(Math.log2(2 * entries.size));
  const slots = Array.from<KeySlot<T> | undefined>({ length });
  for (const [name, value] of entries) {
    const key = Buffer.from(name);
    let probe = hashBytes(key, 0, key.length);
    while (slots[probe % length]) probe++;
    slots[probe % length] = { key, value };
  }
  return slots;
}
