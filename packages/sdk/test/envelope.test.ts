import { heapLimits, tryParseJson } from "@mqb/json";
import { describe, expect, it } from "vitest";
import { readEnvelope } from "../src/metadata/envelope.ts";

const read = (members: string) => readEnvelope(Buffer.from(` { "message_id" : "1" , ${members} } `));

describe("readEnvelope", () => {
  it.each([
    ['"payload":"h\\u00e9"', "hé"],
    ['"payload":[ 104, 105 ]', "hi"],
    ['"payload":[]', ""],
    ['"payload_base64":"aGk="', "hi"],
  ])("reads %s", (members, payload) => {
    expect(read(members)).toEqual({ id: "1", payload: Buffer.from(payload), metadata: {} });
  });

  it("reads a long payload with escapes", () => {
    const payload = '"é€\n'.repeat(100_000);

    expect(read(`"payload":${JSON.stringify(payload)}`)?.payload.toString()).toBe(payload);
  });

  it.each([
    '"payload":[256]',
    '"payload":[[1]]',
    '"payload":{}',
    '"payload":"a","payload_base64":"aGk="',
    '"payload_base64":"!"',
    '"payload":"a","metadata":{"a":1}',
    '"payload":"a","total":1',
    '"payload":"a",',
    '"metadata":{}',
  ])("does not unwrap %s", (members) => expect(read(members)).toBeUndefined());
});

describe("tryParseJson", () => {
  it("counts values, but not the commas in a string", () => {
    const { values } = heapLimits();
    const commas = ",".repeat(values / 4 + 1);

    expect(tryParseJson(`"${commas}"`)).toHaveLength(commas.length);
    expect(tryParseJson(`[${"0,".repeat(commas.length)}0]`) === undefined).toBe(true);
  });
});
