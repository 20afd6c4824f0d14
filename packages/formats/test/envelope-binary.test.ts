import { batchOf, Message, type MessageBatch } from "@mqb/core/plugin";
import { slabBatch } from "@mqb/core/unstable";
import { describe, expect, it } from "vitest";
import { createEncoder } from "../src/index.ts";
import { decodeAll } from "./support.ts";

const LF = Buffer.from("\n");
const allBytes = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte));
const BINARY = { "all byte values": allBytes, empty: Buffer.alloc(0), "1 MiB": Buffer.alloc(1 << 20, allBytes) };

describe.each(["normal", "json", "text"] as const)("bytes in envelopes of %s", (format) => {
  const roundTrip = (payload: Uint8Array | string): Buffer => {
    const bytes = Buffer.concat(createEncoder(format, LF).encode(batchOf([new Message(payload)])).chunks);
    const [decoded] = decodeAll(bytes, { format, maxMessageBytes: 1 << 24 });
    return Buffer.from(decoded!.batch.payload(0));
  };

  it.each(Object.entries(BINARY))("round-trip: %s", (_, bytes) => {
    expect(roundTrip(bytes).equals(bytes)).toBe(true);
  });

  it("that look like base64 are text and are left alone", () => {
    const text = allBytes.toString("base64");
    expect(roundTrip(text).toString()).toBe(text);
  });
});

/** The messages in one slab. */
function slabOf(messages: readonly Message[]): MessageBatch {
  const starts = new Uint32Array(messages.length);
  const ends = new Uint32Array(messages.length);
  let at = 0;
  for (const [i, { payload }] of messages.entries()) {
    starts[i] = at;
    ends[i] = at += payload.length;
  }
  const bytes = Buffer.concat(messages.map(({ payload }) => payload));
  return slabBatch({ bytes, starts, ends }, { id: (i) => messages[i]!.id, metadata: (i) => messages[i]!.metadata });
}

describe("a batch of binary payloads", () => {
  const lines = (batch: MessageBatch): string[] =>
    Buffer.concat(createEncoder("normal", LF).encode(batch).chunks).toString().trimEnd().split("\n");
  const payloads = Array.from({ length: 80 }, (_, length) =>
    Buffer.from([0x28, 0xb5, ...allBytes.subarray(0, length)]),
  );
  payloads.push(
    Buffer.of(0xff),
    Buffer.from([0xc3, 0x28, 0x41]),
    Buffer.concat([Buffer.from("text, then "), allBytes]),
  );

  it.each([
    ["messages", batchOf],
    ["a slab", slabOf],
  ])("is encoded as in a mixed batch: %s", (_, createBatch) => {
    const messages = payloads.map(
      (payload, n) => new Message(payload, n % 3 === 0 ? undefined : new Map([["n", `ä${n}`]])),
    );
    const mixed = lines(createBatch([...messages, new Message("text")]));
    expect(lines(createBatch(messages))).toEqual(mixed.slice(0, -1));
  });

  it("supports binary IDs", () => {
    const batch = slabOf(payloads.map((payload) => new Message(payload)));
    const fresh = slabBatch(batch.unsafeSlab!);
    const ids = lines(fresh).map((line) => (JSON.parse(line) as { message_id: string }).message_id);
    expect(ids).toEqual(payloads.map((_, n) => fresh.id(n)));
  });

  it("reports the message with invalid metadata", () => {
    const broken = new Message(Buffer.of(0xff), new Map([["k", "\ud800"]]));
    const { rejected, chunks } = createEncoder("normal", LF).encode(batchOf([new Message(Buffer.of(0xfe)), broken]));
    expect(rejected.map(({ index }) => index)).toEqual([1]);
    expect(Buffer.concat(chunks).toString()).toContain('"payload_base64":"/g=="');
  });
});
