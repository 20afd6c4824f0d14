import { gzipSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import { csvConfig, openUnpacker, type Packing, recordCount } from "../src/index.ts";
import { decodeAll, decoder, payloads } from "./support.ts";

/** Unpacks one byte at a time, so that every character is split. */
async function unpacked(bytes: Buffer, packing: Partial<Packing>): Promise<string> {
  const unpacker = (await openUnpacker({ compression: undefined, cipher: undefined, ...packing }, "in.csv"))!;
  const chunks: Buffer[] = [];
  for (let at = 0; at <= bytes.length; at++) {
    if (at < bytes.length) unpacker.push(bytes.subarray(at, at + 1));
    else unpacker.finish();
    for (let chunk = await unpacker.pull(); chunk; chunk = await unpacker.pull()) chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString();
}

describe("another encoding", () => {
  it.each([
    ["utf-16le", "fffefc003dd880de", "ü🚀"],
    ["utf-16be", "feff00fc", "ü"],
    ["Shift_JIS", "938c8b9e955c", "東京表"],
    ["gbk", "b1b1bea9", "北京"],
    ["cp1252", "80fc", "€ü"],
  ])("%s becomes UTF-8, also after decompression", async (encoding, hex, text) => {
    const bytes = Buffer.from(hex, "hex");
    expect(csvConfig.safeParse({ encoding }).success).toBe(true);
    expect(await unpacked(bytes, { encoding })).toBe(text);
    expect(await unpacked(gzipSync(bytes), { encoding, compression: "gzip" })).toBe(text);
  });

  it.each([
    ["shift_jis", "938c93"],
    ["utf-16le", "3dd84100"],
  ])("%s with invalid bytes is an error that names the file and the option", async (encoding, hex) => {
    await expect(unpacked(gzipSync(Buffer.from(hex, "hex")), { encoding, compression: "gzip" })).rejects.toMatchObject({
      message: `in.csv is not valid ${encoding}`,
      hint: expect.stringContaining("csv.encoding"),
    });
  });

  it("must be one that TextDecoder knows", () => {
    expect(csvConfig.safeParse({ encoding: "ansi" }).success).toBe(false);
  });
});

it.each([
  ["raw", "{}\n{}\n"],
  ["json_array", "[{},{}]"],
] as const)("a byte-order mark before %s is skipped, and counts in offsets", (format, text) => {
  for (const size of [1, 2, 100]) {
    const batches = decodeAll(`\ufeff${text}`, { format }, size);
    expect([payloads(batches), batches.at(-1)!.offset]).toEqual([["{}", "{}"], 9]);
  }
});

it("a JSON array that is not UTF-8 says so", () => {
  expect(() => decodeAll(Buffer.from('["\xff"]', "latin1"), { format: "json_array" })).toThrow(
    "in.dat is not UTF-8, which JSON requires: the record before byte 4",
  );
});

describe("JSON Lines", () => {
  const latin1 = Buffer.from('{"a":1}\n{"a":"\xfc"}\n{"a":"\xe4"}\n', "latin1");

  it("that are not UTF-8 stop once, after the lines before", () => {
    const reader = decoder({ isJsonLines: true });
    reader.feed(latin1);
    expect(reader.take(10)).toMatchObject({ batch: { length: 1 }, offset: 8 });
    expect(() => reader.take(10)).toThrow("in.dat is not UTF-8, which JSON requires: the record before byte 18");
    expect(payloads(decodeAll(latin1, {}))).toHaveLength(3);
  });

  it.each(['[\n{"a":1}\n]\n', '{\r\n  "a": 1\r\n}\r\n', '[{"a":1},\n{"a":2}]\n', "{}\r{}\r"])(
    "are not the document %j",
    (text) => {
      expect(() => decodeAll(text, { isJsonLines: true })).toThrow("in.dat is not JSON Lines");
    },
  );

  it("skip lines of spaces, which keep their numbers", () => {
    const batches = decodeAll("{}\n \t\n {}\n  \n", { isJsonLines: true }, 100, 100);
    expect([payloads(batches), batches.map(recordCount)]).toEqual([
      ["{}", " {}"],
      [3, 1],
    ]);
  });

  it("may be arrays, or start with a damaged line", () => {
    for (const text of ['[{"a":1}]\n[2]\n', '{"a":1,\n{}\n'])
      expect(payloads(decodeAll(text, { isJsonLines: true }))).toHaveLength(2);
  });
});
