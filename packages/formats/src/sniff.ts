/** The number of leading bytes that `sniffCodec` and `looksSealed` need. */
export const SNIFF_BYTES = 64;

/** Whether a file starts like an encrypted frame: a plausible 8-byte length, version, cipher and a printable key ID. */
export function looksSealed(head: Uint8Array, fileSize: number): boolean {
  if (head.length < 12) return false;
  const view = Buffer.from(head.buffer, head.byteOffset, head.length);
  if (view.readUInt32BE(0) !== 0) return false;
  const length = view.readUInt32BE(4);
  const [version, cipher, keyIdLength] = [view[8]!, view[9]!, view[10]!];
  if ((version !== 1 && version !== 2) || cipher > 1 || keyIdLength === 0) return false;
  const nonce = cipher === 0 ? 24 : 12;
  if (length < 3 + keyIdLength + nonce + 16 || length + 8 > fileSize) return false;
  return view.subarray(11, 11 + keyIdLength).every((byte) => byte >= 32 && byte < 127);
}
