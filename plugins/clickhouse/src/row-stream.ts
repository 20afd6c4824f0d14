import type { Slab } from "@mqb/sdk/unstable";
import { exceptionIn, ServerError } from "./errors.ts";

const PAGE_BYTES = 1 << 20;
const NEWLINE = 0x0a;
const COMMA = 0x2c;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;

/**
 * Splits a streamed JSON array with one row per line into pages of about 1 MiB. The status is sent before the rows, so only
 * the closing bracket shows that the result is complete: a failing server appends its exception as text, and a proxy may end
 * a truncated response cleanly.
 *
 * @throws A `ServerError` for an exception or an incomplete result, or the error of the stream.
 */
export async function* splitPages(body: AsyncIterable<Buffer>): AsyncGenerator<Slab> {
  let pending: Buffer[] = [];
  let size = 0;
  /** The lines that are not rows. */
  let frame = "";
  let interruption: unknown;
  const takePage = (): Slab => {
    const bytes = Buffer.concat(pending);
    const [starts, ends]: [number[], number[]] = [[], []];
    let start = 0;
    for (let end = bytes.indexOf(NEWLINE); end >= 0; end = bytes.indexOf(NEWLINE, start)) {
      const rowEnd = bytes[end - 1] === COMMA ? end - 1 : end;
      if (frame === "[\n" && bytes[start] === OPEN_OBJECT && bytes[rowEnd - 1] === CLOSE_OBJECT) {
        starts.push(start);
        ends.push(rowEnd);
      } else frame += bytes.toString("utf8", start, end + 1);
      start = end + 1;
    }
    pending = [bytes.subarray(start)];
    size = bytes.length - start;
    return { bytes: bytes.subarray(0, start), starts: Uint32Array.from(starts), ends: Uint32Array.from(ends) };
  };
  try {
    for await (const chunk of body) {
      pending.push(chunk);
      size += chunk.length;
      if (size < PAGE_BYTES || !chunk.includes(NEWLINE)) continue;
      yield takePage();
      if (frame.length > PAGE_BYTES) break;
    }
  } catch (error) {
    interruption = error;
  }
  const last = takePage();
  frame += Buffer.concat(pending).toString();
  const exception = exceptionIn(frame);
  if (exception) throw new ServerError(200, exception);
  if (interruption) throw interruption;
  if (!/^\[\n\n?\]\n$/.test(frame))
    throw new ServerError(200, `the result is incomplete ${frame.replace(/^\[\n/, "")}`);
  yield last;
}
