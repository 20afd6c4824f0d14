import { codeOf, isMqbError, Message } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { packedMessage } from "../pack/setup.ts";
import { unpacked } from "./setup.ts";

const FORMATS = ["mqb", "benthos_binary"] as const;
const samples = [
  new Message(
    "one",
    new Map([
      ["key", "value"],
      ["ü", "ö"],
    ]),
  ),
  new Message(""),
  new Message("x".repeat(130), new Map([["k", ""]])),
];

/** The code of the error's cause, or undefined if the payload was accepted. */
async function causeCode(payload: Uint8Array, format: (typeof FORMATS)[number]): Promise<string | undefined> {
  try {
    await unpacked(payload, { format });
    return undefined;
  } catch (thrown) {
    const error = (thrown as Error).cause;
    if (!isMqbError(error) || error.code !== "MQB_STANDARD_UNPACK_FAILED") throw thrown;
    return codeOf(error.cause);
  }
}

const MALFORMED = "MQB_STANDARD_UNPACK_MALFORMED";
const mqb = (...rest: number[]) => Buffer.from([...Buffer.from("MQB1"), 1, 0, ...rest]);

describe.each(FORMATS)("a packed message of the format %s", (format) => {
  it("is rejected when truncated at any offset", async () => {
    const { payload } = await packedMessage(samples, { format });
    for (let length = 0; length < payload.length; length++)
      expect(await causeCode(payload.subarray(0, length), format), `truncated to ${length}`).toBe(MALFORMED);
  });

  it("is rejected when bytes follow", async () => {
    const { payload } = await packedMessage(samples, { format });
    expect(await causeCode(Buffer.concat([payload, Buffer.alloc(1)]), format)).toBe(MALFORMED);
  });

  it("gives messages within its bytes or a coded error, whatever byte is changed", async () => {
    const { payload } = await packedMessage(samples, { format });
    for (let at = 0; at < payload.length; at++) {
      for (const value of [0, 127, 255, payload[at]! ^ 1]) {
        const changed = Buffer.from(payload);
        changed[at] = value;
        const code = await causeCode(changed, format);
        if (code === undefined) {
          for (const message of await unpacked(changed, { format })) {
            expect(message.payload.length).toBeLessThanOrEqual(payload.length);
            for (const [key] of message.metadata) expect(typeof key).toBe("string");
          }
        } else expect(code).toMatch(/^MQB_STANDARD_UNPACK_(MALFORMED|VERSION)$/);
      }
    }
  });
});

describe("oversized counts and lengths", () => {
  it.each([
    ["a count of 2^32 - 1 in 4 bytes", "benthos_binary", Buffer.from("ffffffff", "hex")],
    ["a payload of 4 GiB", "benthos_binary", Buffer.from("00000001ffffffff", "hex")],
    ["a count of 2^63", "mqb", mqb(0, 0, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x01)],
    ["a count without end", "mqb", mqb(0, 0, ...new Array<number>(20).fill(0xff))],
    ["a payload of 2^35 bytes", "mqb", mqb(0, 0, 1, 0x80, 0x80, 0x80, 0x80, 0x80, 0x01)],
    ["2^28 metadata pairs", "mqb", mqb(1, 0, 1, 0, 0x80, 0x80, 0x80, 0x80, 0x01)],
    ["more messages than ids fit", "mqb", mqb(2, 0, 3, ...new Array<number>(40).fill(0))],
  ] as const)("are rejected before allocation: %s", async (_, format, bytes) => {
    expect(await causeCode(bytes, format)).toBe(MALFORMED);
  });

  it("accept non-minimal encodings", async () => {
    expect((await unpacked(mqb(0, 0, 0x81, 0x00, 0x81, 0x80, 0x00, 0x61))).map((one) => one.text())).toEqual(["a"]);
  });
});

it("metadata that is not UTF-8 is rejected, and keys like __proto__ are keys", async () => {
  expect(await causeCode(mqb(1, 0, 1, 0, 1, 1, 0xff, 0), "mqb")).toBe(MALFORMED);
  const evil = new Message(
    "a",
    new Map([
      ["__proto__", "x"],
      ["constructor", "y"],
    ]),
  );
  const [got] = await unpacked((await packedMessage([evil])).payload);
  expect([...got!.metadata]).toEqual([...evil.metadata]);
  expect(({} as { x?: unknown }).x).toBeUndefined();
});

it("delivers many empty messages in batches of the requested size", async () => {
  const count = 100_000;
  const frame = Buffer.alloc(4 + 4 * count);
  frame.writeUInt32BE(count);
  expect(await unpacked(frame, { format: "benthos_binary" })).toHaveLength(count);
});
