import { isUtf8 } from "node:buffer";

const CONTINUATION = String.raw`\\x[89ab][\da-f]`;
/** The `\xHH` escapes of one character in UTF-8, or of one other byte. */
export const BYTE_ESCAPES = String.raw`\\x(?:[cd][\da-f]${CONTINUATION}|e[\da-f](?:${CONTINUATION}){2}|f[0-4](?:${CONTINUATION}){3}|[\da-f]{2})`;

/** Returns the character that a match of `BYTE_ESCAPES` encodes, or the match itself if its bytes are not UTF-8. */
export function decodeByteEscapes(escapes: string): string {
  const bytes = Buffer.from(escapes.replace(/\\x/gi, ""), "hex");
  return isUtf8(bytes) ? bytes.toString() : escapes;
}
