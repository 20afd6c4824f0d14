import { expect, it } from "vitest";
import { FrameReader } from "../src/frame-reader.ts";

const FRAMES: [wire: string, expected: unknown][] = [
  ["PING\r\n", "PING\r\n"],
  ["MSG a.b 1 5\r\nhello\r\n", ["a.b", 1, undefined, -1, "hello"]],
  ["MSG é\x01 23 inbox.1 0\r\n\r\n", ["é\x01", 23, "inbox.1", -1, ""]],
  ['INFO {"a":1}\r\n', 'INFO {"a":1}\r\n'],
  ["HMSG a  4\t12 14\r\nNATS/1.0\r\n\r\n\r\n\r\n", ["a", 4, undefined, 12, "NATS/1.0\r\n\r\n\r\n"]],
  ["HMSG a 4 r 12 23\r\nNATS/1.0\r\n\r\nMSG a 1 0\r\n\r\n", ["a", 4, "r", 12, "NATS/1.0\r\n\r\nMSG a 1 0\r\n"]],
  ["-ERR 'Stale Connection'\r\n", "-ERR 'Stale Connection'\r\n"],
];
const WIRE = Buffer.from(FRAMES.map(([wire]) => wire).join(""));

function read(chunks: readonly Buffer[]): unknown[] {
  const frames: unknown[] = [];
  const text = (bytes: Uint8Array | undefined) => bytes && Buffer.from(bytes).toString();
  const reader = new FrameReader({
    message: ({ subject, sid, reply, hdr }, data) => frames.push([text(subject), sid, text(reply), hdr, text(data)]),
    control: (line) => frames.push(text(line)),
  });
  for (const chunk of chunks) reader.parse(chunk);
  return frames;
}

it("reads the same frames wherever the chunks end", () => {
  const expected = FRAMES.map(([, frame]) => frame);
  for (let size = 1; size <= WIRE.length; size++) {
    const chunks = Array.from({ length: Math.ceil(WIRE.length / size) }, (_, i) =>
      WIRE.subarray(i * size, (i + 1) * size),
    );
    expect(read(chunks), `chunks of ${size}`).toEqual(expected);
    expect(read([WIRE.subarray(0, size), WIRE.subarray(size)]), `split at ${size}`).toEqual(expected);
  }
});

it.each(["MSG a 1", "MSG a x 1", "MSG a 1 -1", "MSG a 1 r 1 1", "HMSG a 1 5", "HMSG a 1 6 5", "HMSG a 1 r 1 1 1 1"])(
  "throws for the line %s",
  (line) => expect(() => read([Buffer.from(`${line}\r\n`)])).toThrow("malformed"),
);
