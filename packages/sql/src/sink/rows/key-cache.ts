import { readString } from "@mqb/json";

/** Payloads control the keys, so the cache is bounded. */
const MAX_KEYS = 10_000;
const MAX_CACHED_BYTES = 256;
/** Keeps a hash within V8's small integers. */
const HASH_MASK = 0x3fffffff;

/** The key of a member of a JSON object. */
export interface Key {
  readonly name: string;
  /** The name as JSON, including its quotes. */
  readonly json: Buffer;
}

/** Decodes each key once, however the objects that have it combine and order their members. */
export class KeyCache {
  private readonly byHash = new Map<number, Key>();

  /** Returns the key for the valid JSON string in `bytes[start .. end)`. */
  get(bytes: Buffer, start: number, end: number): Key {
    let hash = 0;
    for (let at = start; at < end; at++) hash = (Math.imul(hash, 131) + bytes[at]!) & HASH_MASK;

    const cached = this.byHash.get(hash);
    if (cached && isKeyAt(cached, bytes, start, end)) return cached;

    const key = { name: readString(bytes, start, end), json: Buffer.from(bytes.subarray(start, end)) };
    if (this.byHash.size >= MAX_KEYS) this.byHash.clear();
    if (end - start <= MAX_CACHED_BYTES) this.byHash.set(hash, key);
    return key;
  }
}

/** Whether `bytes[start .. end)` starts with this key. */
export function isKeyAt({ json }: Key, bytes: Buffer, start: number, end: number): boolean {
  if (start + json.length > end) return false;
  for (let i = 0; i < json.length; i++) if (bytes[start + i] !== json[i]) return false;
  return true;
}
