import { expect, it } from "vitest";
import { FrameReader } from "../src/client/frame-reader.ts";

function frameOf(size: number): Buffer {
  const frame = Buffer.alloc(4 + size, `${size},`);
  frame.writeUInt32BE(size);
  return frame;
}

/** Acts as a socket whose reads return at most `readSize` bytes. */
function receive(bytes: Buffer, readSize: number) {
  const frames: Buffer[] = [];
  const reader = new FrameReader((frame) => frames.push(frame));
  for (let at = 0; at < bytes.length; ) {
    const buffer = reader.buffer();
    const length = bytes.copy(buffer, 0, at, Math.min(bytes.length, at + readSize));
    at += length;
    reader.callback(length, buffer);
  }
  return { frames, reader };
}

it.each([3, 1000, 16_384, 65_536, Infinity])("returns each frame whole from reads of %d bytes", (readSize) => {
  const sent = [0, 1, 5, 16_376, 16_380, 16_384, 0, 100_000, 7].map(frameOf);
  const { frames } = receive(Buffer.concat(sent), readSize);
  expect(frames.map((frame) => frame.toString("latin1"))).toEqual(sent.map((frame) => frame.toString("latin1")));
});

it("grows a very large frame as it arrives", () => {
  const sent = frameOf(33 * 2 ** 20);
  const { frames } = receive(sent, 2 ** 20);
  expect(frames.map((frame) => frame.equals(sent))).toEqual([true]);
});

it("does not allocate the gigabyte that the first bytes of an HTTP response would announce", () => {
  const { frames, reader } = receive(Buffer.from("HTTP/1.1 400 Bad Request\r\n\r\n"), Infinity);
  expect(frames).toEqual([]);
  expect(reader.buffer().length).toBeLessThan(33 * 2 ** 20);
});
