import { silentLogger } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { HeaderEncoder, type HeaderRules, PACKED_METADATA, unpackMetadata } from "../src/index.ts";

function encode(metadata: Record<string, string>, rules: Partial<HeaderRules>) {
  const warnings: string[] = [];
  const encoder = new HeaderEncoder({ log: { ...silentLogger, warn: (text) => void warnings.push(text) } });
  const run = () => encoder.encode(Object.entries(metadata), { fit: () => "exact", ...rules });
  run();
  return { headers: run(), warnings };
}

function unpack(headers: Iterable<readonly [string, string]>, isReserved?: (key: string) => boolean) {
  const metadata = new Map(headers);
  unpackMetadata(metadata, isReserved);
  return Object.fromEntries(metadata);
}

describe("packed metadata", () => {
  it("restores names that a transport lowercases, without repeating their values", () => {
    const metadata = { "X-Trace": "value", Tag: "1", tag: "2", "MQB.Packed_Metadata": "3" };
    const { headers } = encode(metadata, { lowercases: true });
    expect(unpack(headers.map(([name, value]) => [name.toLowerCase(), value]))).toEqual(metadata);
    expect(headers.at(-1)![1]).not.toContain("value");
  });

  it("treats metadata with its own name as data", () => {
    const metadata = { [PACKED_METADATA]: '[["injected","1"]]' };
    expect(unpack(encode(metadata, {}).headers)).toEqual(metadata);
  });

  it("does not let a sender set or remove reserved keys", () => {
    const packed = '[["mqb.src.offset","1"],["own","forged"],["OWN"],["a","b"]]';
    const headers = Object.entries({ own: "real", [PACKED_METADATA]: packed });
    expect(unpack(headers, (key) => key === "own")).toEqual({ own: "real", a: "b" });
  });

  it.each(["{", '{"a":"b"}', '[["a",1]]', "[[]]"])("keeps the malformed value %s", (text) => {
    expect(unpack([[PACKED_METADATA, text]])).toEqual({ [PACKED_METADATA]: text });
  });

  it("omits only the largest restoration metadata to meet a size limit, with one warning", () => {
    const kept = { user: "u".repeat(200), "mqb.kafka.key": "k" };
    const { headers, warnings } = encode({ ...kept, "mqb.kafka.headers": "h".repeat(100) }, { maxBytes: 300 });
    expect(Object.fromEntries(headers)).toEqual(kept);
    expect(warnings).toEqual([expect.stringContaining("mqb.kafka.headers")]);
  });

  it.each([
    ["x-note", [expect.stringMatching(/"x-note" .* mqb\.packed_metadata/)]],
    ["mqb.kafka.key", []],
    ["amqp_type", []],
  ])("reports once that %s is only packed, if other programs read it", (name, expected) => {
    const { headers, warnings } = encode({ [name]: "first\nsecond" }, { fit: () => "invalid" });
    expect(unpack(headers)).toEqual({ [name]: "first\nsecond" });
    expect(warnings).toEqual(expected);
    expect(warnings.join()).not.toContain("second");
  });

  it("packs the headers beyond a count limit", () => {
    const metadata = { amqp_type: "t", a: "1", b: "2", c: "3" };
    const { headers } = encode(metadata, { maxCount: 2 });
    expect(headers.map(([name]) => name)).toEqual(["a", PACKED_METADATA]);
    expect(unpack(headers)).toEqual(metadata);
  });
});
