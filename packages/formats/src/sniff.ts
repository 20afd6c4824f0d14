/** How many bytes of a stream `sniffCodec` and `looksSealed` want to see. */
export const SNIFF_BYTES = 64;

/**
 * Whether a file looks like one of encrypted frames: an 8-byte length that fits the file, then version, cipher and the
 * length of a printable key id.
 */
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
