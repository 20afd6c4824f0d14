import type { JsonIndex } from "@mqb/json";

interface Entry<T> {
  readonly value: T;
  /** The key as JSON, with its quotes. */
  readonly key: Uint8Array;
  /** The entry that was requested after this one the last time. */
  next: Entry<T> | undefined;
}

/**
 * A map whose keys are read from a row. Rows usually repeat the order of their keys, so it first compares the bytes with the key
 * that followed last time, which needs neither decoding nor hashing.
 */
export class KeyLookup<T> {
  private readonly entries = new Map<string, Entry<T>>();
  private last: Entry<T> | undefined;

  set(name: string, value: T): void {
    this.entries.set(name, { value, key: Buffer.from(JSON.stringify(name)), next: undefined });
  }

  /** Returns the value for the key of an object's member. */
  get(row: JsonIndex, member: number): T | undefined {
    const { last } = this;
    let entry = last?.next;
    if (!entry || !hasKey(row, member, entry.key)) {
      entry = this.entries.get(row.key(member));
      if (!entry) return undefined;
      if (last) last.next = entry;
    }
    this.last = entry;
    return entry.value;
  }
}

function hasKey(row: JsonIndex, member: number, key: Uint8Array): boolean {
  const { bytes } = row;
  const { length } = key;
  const start = row.keyStart(member);
  if (row.keyEnd(member) - start !== length) return false;

  for (let at = 1; at < length - 1; at++) if (bytes[start + at] !== key[at]) return false;
  return true;
}
