import { describe, expect, it } from "vitest";
import { decodeBase64, encodeBase64 } from "../src/json-strings.ts";
import { ENGINES } from "./support.ts";

/** Every byte value at each of the three alignments. */
const bytes = Buffer.from(Array.from({ length: 1024 }, (_, i) => (i * 7 + (i >> 8) * 3) & 255));

describe.each(ENGINES)("base64 (%s)", (engine) => {
  it("matches Buffer at every length and offset", () => {
    const starts: number[] = [];
    const ends: number[] = [];
    for (let length = 0; length < 200; length++) {
      starts.push(length * 3);
      ends.push(length * 4);
    }
    const ranges = { bytes, starts: Uint32Array.from(starts), ends: Uint32Array.from(ends), count: starts.length };
    const result = encodeBase64(ranges, { engine });
    expect(result.rejected).toEqual([]);
    expect(Array.from(result.starts, (start, i) => result.bytes.toString("latin1", start, result.ends[i]))).toEqual(
      starts.map((start, i) => bytes.toString("base64", start, ends[i])),
    );
  });

  it("covers every digit", () => {
    const all = Buffer.from(
      Array.from({ length: 64 }, (_, i) => i).flatMap((i) => [i << 2, i >> 4, (i << 4) & 255, i]),
    );
    const ranges = { bytes: all, starts: Uint32Array.of(0), ends: Uint32Array.of(all.length), count: 1 };
    expect(encodeBase64(ranges, { engine }).bytes.toString()).toBe(all.toString("base64"));
    expect(new Set(all.toString("base64")).size).toBeGreaterThanOrEqual(64);
  });

  it("adds the prefix and suffix, also for ranges larger than kernel memory", () => {
    const large = Buffer.alloc(5_000_000, "binary \xff", "latin1");
    const ranges = {
      bytes: large,
      starts: Uint32Array.of(0, 0, 7),
      ends: Uint32Array.of(3, large.length, 8),
      count: 3,
    };
    const before = Buffer.from("<");
    const after = Buffer.from(">");
    const actual = encodeBase64(ranges, { engine, before, after }).bytes.toString();
    expect(actual === `<Ymlu><${large.toString("base64")}></w==>`).toBe(true);
  });
});

/** Decodes one string; undefined if it is rejected. */
function decoded(text: string | Buffer, engine: (typeof ENGINES)[number]): Buffer | undefined {
  const inner = Buffer.from(text as string);
  // The surrounding bytes must be ignored.
  const ranges = {
    bytes: Buffer.concat([Buffer.from("QUJD"), inner, Buffer.from("QUJD====")]),
    starts: Uint32Array.of(4),
    ends: Uint32Array.of(4 + inner.length),
    count: 1,
  };
  const { bytes: found, rejected, starts, ends } = decodeBase64(ranges, { engine });
  return rejected.length > 0 ? undefined : Buffer.from(found.subarray(starts[0], ends[0]));
}

describe.each(ENGINES)("base64 decoding (%s)", (engine) => {
  it("matches Buffer at every length and offset", () => {
    for (let length = 0; length < 200; length++) {
      const item = bytes.subarray(length * 3, length * 4);
      expect(decoded(item.toString("base64"), engine)?.equals(item), `${length} bytes`).toBe(true);
    }
  });

  it("rejects an invalid character at any offset", () => {
    for (const size of [3, 9, 12, 15, 24, 25, 26, 48]) {
      const text = bytes.subarray(0, size).toString("base64");
      for (let position = 0; position < text.length; position++) {
        for (let byte = 0; byte < 256; byte++) {
          const changed = Buffer.from(text);
          changed[position] = byte;
          const expected = Buffer.from(changed.toString("latin1"), "base64");
          const isCanonical = expected.toString("base64") === changed.toString("latin1");
          const actual = decoded(changed, engine);
          if (isCanonical !== (actual !== undefined) || (actual && !actual.equals(expected)))
            expect.fail(`byte ${byte} at offset ${position} of ${size}: ${actual?.toString("hex")}`);
        }
      }
    }
  });

  it.each(["A", "AA", "AAA", "=", "==", "====", "A===", "AB==", "AAB=", "AA==AAAA", "AAA=AAAA", "AAAA====", "AA=A"])(
    "rejects a non-canonical encoding: %s",
    (text) => expect(decoded(text, engine)).toBeUndefined(),
  );

  it("continues after a rejected range, also for ranges larger than kernel memory", () => {
    const large = bytes.toString("base64").repeat(6000).replaceAll("=", "A");
    const texts = ["YQ==", "Y", "", large, "Yg=="];
    const all = Buffer.from(texts.join(""));
    const ends = Uint32Array.from(texts.map((_, i) => texts.slice(0, i + 1).join("").length));
    const starts = Uint32Array.from([0, ...ends.subarray(0, -1)]);
    const result = decodeBase64({ bytes: all, starts, ends, count: texts.length }, { engine });
    expect(result.rejected).toEqual([1]);
    const expected = Buffer.concat([Buffer.from("a"), Buffer.from(large, "base64"), Buffer.from("b")]);
    expect(result.bytes.equals(expected)).toBe(true);
    expect([result.starts[4], result.ends[4]]).toEqual([expected.length - 1, expected.length]);
  });
});
