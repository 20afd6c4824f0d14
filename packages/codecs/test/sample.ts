/**
 * About `bytes` bytes of compressible lines. The files in `data/` were created from them with the lz4 and zstd tools.
 */
export function sample(bytes: number): Buffer {
  let text = "";
  for (let n = 0; text.length < bytes; n++) text += `{"n":${n % 997},"t":"line ${n % 61} of a sample"}\n`;
  return Buffer.from(text);
}
