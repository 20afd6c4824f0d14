// The only use of private APIs of nats.js. Its header class replaces invalid UTF-8, and throws for the whole block if one
// name is invalid. "preserves header bytes" in copy.integration.test.ts fails if an upgrade changes these APIs.
import { asBuffer } from "@mqb/sdk";
import type { Msg, MsgHdrs } from "nats";

/** Header values by name, with one character per byte, in an object without a prototype. */
export type HeaderRecord = Record<string, string[]>;

/** Returns the names and values of a received message, with one character per byte. */
export function readRawHeaders(msg: Msg): [name: string, value: string][] {
  const { _msg, _rdata } = msg as unknown as { _msg: { hdr: number }; _rdata: Uint8Array };
  if (_msg.hdr <= 0) return [];
  const headers: [string, string][] = [];
  const block = asBuffer(_rdata).toString("latin1", 0, _msg.hdr);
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

/** Creates a message from the header block and payload that a stream stores. Only its content can be read. */
export function storedMsg(subject: string, headers: Buffer, data: Buffer): Msg {
  return { subject, data, _msg: { hdr: headers.length }, _rdata: headers } as unknown as Msg;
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
