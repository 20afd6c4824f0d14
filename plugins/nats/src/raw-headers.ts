// Uses private APIs of nats.js. Its header class replaces invalid UTF-8, and throws for the whole block if one
// name is invalid. "preserves header bytes" in copy.integration.test.ts fails if an upgrade changes these APIs.
import { asBuffer } from "@mqb/sdk";
import type { Msg, MsgHdrs } from "nats";

/** Header values by name, with one character per byte, in an object without a prototype. */
export type HeaderRecord = Record<string, string[]>;

/** The bytes of a received message. They take much less memory than a `Msg`. */
export interface RawMessage {
  /** The header block, followed by the payload. */
  readonly bytes: Uint8Array;
  readonly headerBytes: number;
}

export function rawOf(msg: Msg): RawMessage {
  const { _msg, _rdata } = msg as unknown as { _msg: { hdr: number }; _rdata: Uint8Array };
  return { bytes: _rdata, headerBytes: Math.max(_msg.hdr, 0) };
}

/** Returns the names and values of a received message, with one character per byte. */
export function readRawHeaders({ bytes, headerBytes }: RawMessage): [name: string, value: string][] {
  if (headerBytes === 0) return [];
  const headers: [string, string][] = [];
  const block = asBuffer(bytes).toString("latin1", 0, headerBytes);
  // The first line has the version and the status.
  for (let end = block.indexOf("\r\n"); end >= 0; ) {
    const start = end + 2;
    end = block.indexOf("\r\n", start);
    const line = block.slice(start, end < 0 ? block.length : end);
    const colon = line.indexOf(":");
    if (colon > 0) headers.push([line.slice(0, colon), trimBlanks(line.slice(colon + 1))]);
  }
  return headers;
}

/** Returns the `headers` option of `publish`, which calls only `encode`. */
export function toRawHeaders(headers: HeaderRecord): MsgHdrs {
  let block = "NATS/1.0\r\n";
  for (const name in headers) for (const value of headers[name]!) block += `${name}: ${value}\r\n`;
  return { encode: () => Buffer.from(`${block}\r\n`, "latin1") } as unknown as MsgHdrs;
}

/** `trim` would also remove the byte 0xA0, which ends some UTF-8 sequences. */
function trimBlanks(bytes: string): string {
  let start = 0;
  let end = bytes.length;
  while (bytes[start] === " " || bytes[start] === "\t") start++;
  while (end > start && (bytes[end - 1] === " " || bytes[end - 1] === "\t")) end--;
  return bytes.slice(start, end);
}
