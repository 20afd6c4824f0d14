/** Rows wait for their row group as JSON Lines, which need less memory than parsed values and can be written to disk. */
import type { MessageBatch } from "@mqb/sdk";
import { slabBatch } from "@mqb/sdk/unstable";

const NEWLINE = 0x0a;
const SPACE = 0x20;

/** Copies valid JSON documents into one buffer, each on a line. */
export function toLines(rows: readonly Uint8Array[]): Buffer {
  const lines = Buffer.allocUnsafe(rows.reduce((size, row) => size + row.length + 1, 0));
  let end = 0;
  for (const row of rows) {
    lines.set(row, end);
    end += row.length;
    lines[end++] = SPACE;
  }

  // In valid JSON, a line break is whitespace.
  for (let at = lines.indexOf(NEWLINE); at >= 0; at = lines.indexOf(NEWLINE, at)) lines[at] = SPACE;
  end = 0;
  for (const row of rows) {
    end += row.length;
    lines[end++] = NEWLINE;
  }
  return lines;
}

/** Yields the rows of complete lines as batches, without copying them. */
export function* splitLines(lines: Buffer, maxRows: number): Generator<MessageBatch> {
  for (let start = 0; start < lines.length; ) {
    const starts: number[] = [];
    const ends: number[] = [];
    while (start < lines.length && starts.length < maxRows) {
      const end = lines.indexOf(NEWLINE, start);
      starts.push(start);
      ends.push(end);
      start = end + 1;
    }
    yield slabBatch({ bytes: lines, starts: Uint32Array.from(starts), ends: Uint32Array.from(ends) });
  }
}

/** Regroups a stream into buffers of complete lines. All but the last have about `minBytes` or more. */
export async function* wholeLines(chunks: AsyncIterable<Buffer>, minBytes: number): AsyncGenerator<Buffer> {
  let held: Buffer[] = [];
  let heldBytes = 0;
  for await (const chunk of chunks) {
    const end = heldBytes + chunk.length < minBytes ? 0 : chunk.lastIndexOf(NEWLINE) + 1;
    if (end > 0) {
      const lines = Buffer.concat([...held, chunk.subarray(0, end)]);
      held = [];
      heldBytes = 0;
      yield lines;
    }
    held.push(chunk.subarray(end));
    heldBytes += chunk.length - end;
  }

  const rest = Buffer.concat(held);
  yield rest.subarray(0, rest.lastIndexOf(NEWLINE) + 1);
}
