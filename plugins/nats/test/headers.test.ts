import { fakeContext } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { deliveryInfo, HeaderCodec, messageSize } from "../src/convert.ts";
import { toRawHeaders } from "../src/raw-headers.ts";

function setup() {
  const context = fakeContext();
  const codec = new HeaderCodec(context);
  const encode = (metadata: Record<string, string>) => ({ ...codec.encode(new Map(Object.entries(metadata))) });
  const decode = (...lines: string[]) => {
    const block = Buffer.from(`NATS/1.0\r\n${lines.join("\r\n")}\r\n\r\n`, "latin1");
    return Object.fromEntries(codec.decode({ bytes: block, headerBytes: block.length }));
  };
  return { encode, decode, warnings: () => context.log.at("warn") };
}

describe("encoding headers", () => {
  it("omits source metadata and a second id", () => {
    expect(setup().encode({ "mqb.src.x": "s", "mq_bridge.message_id": "x", sp: " a " })).toEqual({
      sp: [" a "],
      "mqb.packed_metadata": ['[["sp"," a "]]'],
    });
  });

  it.each([
    ["a b", "1"],
    ["a:b", "1"],
    ["", "1"],
    ["größe", "1"],
    ["v", "a\r\nX-Admin: 1"],
    ["Nats-Rollup", "all"],
    ["Nats-Msg-Id", "1"],
    ["KV-Operation", "DEL"],
  ])("packs %j: %j", (name, value) => {
    const { encode, decode } = setup();
    const headers = encode({ [name]: value });
    expect(Object.keys(headers)).toEqual(["mqb.packed_metadata"]);
    expect(decode(`mqb.packed_metadata: ${headers["mqb.packed_metadata"]![0]}`)).toEqual({ [name]: value });
  });

  it("restores exact headers unless their metadata was changed or removed", () => {
    const exact = '[["a",["1","2"]],["b",["1","2"]],["c",["1","2"]]]';
    expect(setup().encode({ a: "1,2", b: "new", "mqb.nats.headers": exact })).toEqual({ a: ["1", "2"], b: ["new"] });
  });

  it("validates exact headers", () => {
    const { encode } = setup();
    const onlyPacked = { "mqb.packed_metadata": [expect.stringMatching(/^[ -~]+$/)] };
    expect(encode({ "mqb.nats.headers": '[["Nats-Rollup",[""]],["b\\r\\nc",[""]]]' })).toEqual(onlyPacked);
    expect(encode({ a: "\r\n", "mqb.nats.headers": '[["a",["\u010d\u010a"]]]' })).toEqual(onlyPacked);
    expect(encode({ a: "1", "mqb.nats.headers": '{"a":2}' })).toEqual({ a: ["1"] });
  });

  it("computes the size that the client sends", () => {
    const headers = setup().encode({ a: "grüße", bb: "2" });
    const block = (toRawHeaders(headers) as unknown as { encode(): Buffer }).encode();
    expect(block.toString()).toBe("NATS/1.0\r\na: grüße\r\nbb: 2\r\n\r\n");
    expect(messageSize(new Uint8Array(3), headers)).toBe(3 + block.length);
  });
});

describe("decoding headers", () => {
  it("joins repeated headers, omits empty ones and ignores reserved names", () => {
    expect(setup().decode("r: 1", "r: 2", "R: 3", "empty: ", "mqb.src.nats_subject: forged")).toEqual({
      r: "1,2",
      R: "3",
      "mqb.nats.headers": '[["r",["1","2"]],["empty",[""]]]',
    });
  });

  it("restores values that are not UTF-8", () => {
    const { decode, encode } = setup();
    const metadata = decode("b: \xff", "t: \xc3\xa0");
    expect(metadata).toMatchObject({ b: "\ufffd", t: "à" });
    expect(encode(metadata)).toEqual({ b: ["\xff"], t: ["\xc3\xa0"] });
  });

  it("reads invalid names, and warns if it changes one", () => {
    const { decode, warnings } = setup();
    expect(decode("bad name: 1", "\xff: 2", "a: 3")).toEqual({ "bad name": "1", "\ufffd": "2", a: "3" });
    expect(warnings()).toEqual([expect.stringContaining("invalid UTF-8")]);
  });
});

it.each([
  "$JS.ACK.s.c.2.7.9.1700000000123456789.5",
  "$JS.ACK.hub.hash.1.2.2.7.9.1700000000123456789.5",
  "$JS.ACK._.hash.s.c.2.7.9.1700000000123456789.5.token",
])("parses the ack subject %s", (subject) => {
  expect(deliveryInfo(subject)).toEqual({
    deliveries: 2,
    sequence: 7,
    consumerSequence: 9,
    storedAt: 1700000000123456789n,
    pending: 5,
  });
});
