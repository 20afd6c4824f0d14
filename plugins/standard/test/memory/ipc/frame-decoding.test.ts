import { idFromText } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { encodeFrame, InvalidFrameError } from "../../../src/memory/ipc/frame.ts";
import { comparable, ID, read } from "./frames.ts";

const str = (text: string): Buffer => {
  const bytes = Buffer.from(text);
  return Buffer.concat([Buffer.from([0xd9, bytes.length]), bytes]);
};
const bin = (text: string): Buffer => Buffer.concat([Buffer.from([0xc4, Buffer.byteLength(text)]), Buffer.from(text)]);
const body = (...parts: (number | Buffer)[]): Buffer =>
  Buffer.concat(parts.map((part) => (typeof part === "number" ? Buffer.from([part]) : part)));
const hex = (text: string): Buffer => Buffer.from(text.replaceAll(" ", ""), "hex");

describe("a frame is read", () => {
  it("with messages as lists of two or three parts", () => {
    const frame = body(0x92, 0x92, str(ID), bin("a"), 0x93, str(ID), bin("b"), 0x81, str("k"), str("v"));
    expect(comparable(read(frame))).toEqual([
      { id: ID, payload: "a", metadata: [] },
      { id: ID, payload: "b", metadata: [["k", "v"]] },
    ]);
  });

  it("with messages as maps, in any order, and with unknown fields", () => {
    const values = ["c0", "c2", "cb 3ff0000000000000", "92 01 91 c3", "81 a161 01", "d1 0001", "e0", "c4 01 00"];
    for (const value of values) {
      const frame = body(
        0x91,
        0x84,
        str("more"),
        hex(value),
        str("payload"),
        bin("m"),
        str("message_id"),
        str(ID),
        str("metadata"),
        0x80,
      );
      expect(comparable(read(frame)), value).toEqual([{ id: ID, payload: "m", metadata: [] }]);
    }
  });

  it("with payloads as text and as lists of numbers", () => {
    const frame = body(
      0x94,
      0x92,
      str(ID),
      str("text"),
      0x92,
      str(ID),
      hex("94 00 7f cc80 ccff"),
      0x92,
      str(ID),
      hex("dc0002 01 02"),
      0x92,
      str(ID),
      0xa1,
      0x78,
    );
    expect(comparable(read(frame)).map(({ payload }) => payload)).toEqual([
      "text",
      "\x00\x7f\x80\xff",
      "\x01\x02",
      "x",
    ]);
  });

  it("with the long forms of every length", () => {
    const id = body(0xda, 0, 36, Buffer.from(ID));
    const payload = body(0xc6, 0, 0, 0, 1, 0x61);
    const map = body(0xdf, 0, 0, 0, 1, 0xdb, 0, 0, 0, 1, 0x6b, str("v"));
    expect(comparable(read(body(0xdd, 0, 0, 0, 1, 0xdc, 0, 3, id, payload, map)))).toEqual([
      { id: ID, payload: "a", metadata: [["k", "v"]] },
    ]);
  });

  it.each(["not a uuid", "42", ID.toUpperCase(), "", "0x1f"])("with the id %j, which becomes a stable one", (text) => {
    const batch = read(body(0x91, 0x92, str(text), bin("a")));
    expect(batch.id(0)).toBe(idFromText(text));
  });

  it("with different metadata per message", () => {
    const pair = (key: string, value: string) => body(0x81, str(key), str(value));
    const metadata = [pair("k", "v"), pair("k", "v"), pair("k", "vv"), pair("k", "v"), body(0x80), pair("k", "v")];
    const batch = read(body(0x96, ...metadata.flatMap((map) => [0x93, str(ID), bin("a"), map])));
    const values = [...batch].map((message) => message.metadata.get("k"));
    expect(values).toEqual(["v", "v", "vv", "v", undefined, "v"]);
  });

  it("without messages", () => {
    expect(read(hex("90")).length).toBe(0);
  });
});

describe("an invalid frame is rejected", () => {
  const message = body(0x92, str(ID), bin("a"));
  it.each([
    ["nothing", hex("")],
    ["a number", hex("01")],
    ["a string", str("hello")],
    ["a count without messages", hex("dd ffffffff")],
    ["a count that is truncated", hex("dc 00")],
    ["a message that is a number", hex("91 01 000000")],
    ["a message of one part", body(0x91, 0x91, str(ID))],
    ["a message of four parts", body(0x91, 0x94, str(ID), bin("a"), 0x80, 0xc0)],
    ["an id that is a number", body(0x91, 0x92, 7, bin("abc"))],
    ["an id that is truncated", body(0x91, 0x92, str(ID).subarray(0, 20))],
    ["a payload that is nil", body(0x91, 0x92, str(ID), 0xc0, 0xc0)],
    ["a payload longer than the frame", body(0x91, 0x92, str(ID), hex("c6 ffffffff 00"))],
    ["a payload whose length is truncated", body(0x91, 0x92, str(ID), hex("c6 00"))],
    ["a payload of large numbers", body(0x91, 0x92, str(ID), hex("91 cd0100"))],
    ["a list of numbers longer than the frame", body(0x91, 0x92, str(ID), hex("dd ffffffff 01"))],
    ["metadata that is a list", body(0x91, 0x93, str(ID), bin("a"), 0x90)],
    ["a number in the metadata", body(0x91, 0x93, str(ID), bin("a"), 0x81, str("k"), 1)],
    ["metadata longer than the frame", body(0x91, 0x93, str(ID), bin("a"), hex("df ffffffff"))],
    ["invalid UTF-8 in the metadata", body(0x91, 0x93, str(ID), bin("a"), 0x81, str("k"), hex("a2 4dfc"))],
    ["invalid UTF-8 in a string payload", body(0x91, 0x92, str(ID), hex("a4 4dfc6c6c"))],
    ["a map without an id", body(0x91, 0x81, str("payload"), bin("abc"))],
    ["a map without a payload", body(0x91, 0x81, str("message_id"), str(ID))],
    ["a map with a name that is a number", body(0x91, 0x81, 1, bin("abc"))],
    ["a value of no type", body(0x91, 0x83, str("x"), 0xc1, str("message_id"), str(ID))],
    ["trailing bytes", body(0x91, message, 0)],
  ])("%s", (_, frame) => {
    expect(() => read(frame)).toThrow(InvalidFrameError);
  });

  it("a frame truncated at any offset", () => {
    const whole = body(
      0x92,
      0x93,
      str(ID),
      bin("abc"),
      0x81,
      str("k"),
      str("v"),
      0x82,
      str("message_id"),
      str(ID),
      str("payload"),
      hex("92 01 cc80"),
    );
    expect(read(whole).length).toBe(2);
    for (let length = 0; length < whole.length; length++) {
      expect(() => read(whole.subarray(0, length)), `${length} bytes`).toThrow(InvalidFrameError);
    }
  });

  it("deep nesting", () => {
    const deep = body(0x91, 0x81, str("x"), Buffer.alloc(1_000_000, 0x91), 0xc0);
    expect(() => read(deep)).toThrow(InvalidFrameError);
  });

  it("random bytes and random changes are read or rejected, and nothing else happens", () => {
    const random = seeded(7);
    const good = body(
      0x93,
      0x93,
      str(ID),
      bin("abc"),
      0x81,
      str("k"),
      str("v"),
      message,
      0x82,
      str("message_id"),
      str(ID),
      str("payload"),
      hex("92 01 cc80"),
    );
    let accepted = 0;
    for (let round = 0; round < 4000; round++) {
      const bytes =
        round % 2 === 0 ? Buffer.from(good) : Buffer.from(Array.from({ length: random(40) }, () => random(256)));
      for (let changes = random(3); changes > 0 && bytes.length > 0; changes--)
        bytes[random(bytes.length)] = random(256);
      try {
        const batch = read(bytes);
        comparable(batch);
        encodeFrame(batch, 0, batch.length);
        accepted++;
      } catch (error) {
        if (!(error instanceof InvalidFrameError)) throw error;
      }
    }
    expect(accepted).toBeGreaterThan(500);
  });
});

/** Seeded pseudorandom integers below a bound. */
function seeded(seed: number): (bound: number) => number {
  let state = seed;
  return (bound) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((state / 2 ** 32) * bound);
  };
}
