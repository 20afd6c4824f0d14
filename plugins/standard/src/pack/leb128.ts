/** Returns the LEB128 size of a number below 2^32. */
export function lebBytes(value: number): number {
  let count = 1;
  for (let rest = value >>> 7; rest > 0; rest >>>= 7) count++;
  return count;
}

/** Writes a number below 2^32 and returns the end offset. */
export function writeLeb(value: number, into: Uint8Array, start: number): number {
  let at = start;
  let rest = value;
  while (rest > 127) {
    into[at++] = (rest & 127) | 128;
    rest >>>= 7;
  }
  into[at++] = rest;
  return at;
}
