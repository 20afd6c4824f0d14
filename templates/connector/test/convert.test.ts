import { Message } from "@mqb/sdk";
import { describe, expect, it } from "vitest";
import { toBytes, toMessage } from "../src/convert.ts";

describe("the file format", () => {
  it("preserves the id, the metadata and every payload byte", () => {
    const payload = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte));
    const metadata = new Map([
      ["line\nbreak", 'a "value"'],
      ["__proto__", "é 😀"],
    ]);
    const original = new Message(payload, metadata);
    const decoded = toMessage({ name: "a.msg", bytes: toBytes(original) });
    expect([decoded.id, decoded.metadata, decoded.payload]).toEqual([original.id, metadata, payload]);
  });

  it.each(["", "no newline", "text\npayload", "null\n", '{"id":"a","metadata":[["k"]]}\n'])(
    "names the file if its header is invalid: %j",
    (content) => {
      expect(() => toMessage({ name: "odd.msg", bytes: Buffer.from(content) })).toThrow(
        expect.objectContaining({ code: "MQB_PIGEONHOLE_INVALID_FILE", message: expect.stringContaining("odd.msg") }),
      );
    },
  );
});
