import { jsonEquals, parseJson } from "@mqb/json";
import { randomFrom } from "@mqb/testkit";
import { expect, it } from "vitest";
import { avroCodec } from "../src/formats/avro.ts";
import type { Codec } from "../src/formats/codec.ts";
import { protobufCodec } from "../src/formats/protobuf.ts";
import { decodeWith, encodeWith } from "./codecs.ts";
import { generateAvro } from "./generate-avro.ts";
import { generateProtobuf } from "./generate-protobuf.ts";
import { concat, mutate, zigzag } from "./generate-values.ts";

const SCALE = process.env["MQB_TEST_NIGHTLY"] ? 20 : 1;
const references = new Map<string, string>();

/** Only the JSON and the type name reach the encoder, as they do through a broker. */
function roundTrip(codec: Codec, body: Uint8Array) {
  const { json, type } = decodeWith(codec, body);
  return { json, type, encoded: encodeWith(codec, json, { claimedType: type }) };
}

function expectSameBytes(codec: Codec, body: Buffer, label: string): void {
  expect(() => roundTrip(codec, body), label).not.toThrow();
  const { json, encoded } = roundTrip(codec, body);
  expect(encoded.toString("hex"), `${label} ${Buffer.from(json).toString()}`).toBe(body.toString("hex"));
}

function expectSameValueOrFailure(codec: Codec, body: Buffer, label: string): void {
  let first: ReturnType<typeof roundTrip>;
  try {
    first = roundTrip(codec, body);
  } catch {
    return;
  }
  const second = decodeWith(codec, first.encoded);
  expect(second.type, label).toBe(first.type);
  expect(jsonEquals(parseJson(second.json), parseJson(first.json)), `${label} ${body.toString("hex")}`).toBe(true);
}

it("encodes the JSON of generated Avro values to the same bytes", () => {
  for (let seed = 0; seed < 200 * SCALE; seed++) {
    const random = randomFrom(seed);
    const type = generateAvro(random);
    const codec = avroCodec({ type: "AVRO", text: JSON.stringify(type.schema), references });
    for (let count = 0; count < 5; count++) {
      const body = type.value();
      expectSameBytes(codec, body, `seed ${seed}`);
      expectSameValueOrFailure(codec, mutate(random, body), `seed ${seed}`);
    }
  }
});

it("encodes the JSON of generated Protobuf values to the same bytes", async () => {
  for (let seed = 0; seed < 50 * SCALE; seed++) {
    const random = randomFrom(seed);
    const { source, messages } = generateProtobuf(random, "generated");
    const codec = await protobufCodec({ type: "PROTOBUF", text: source, references }, { map_entries: "count" });
    for (const { name, path, value } of messages) {
      const indexes = path.join() === "0" ? [] : path;
      const body = concat(zigzag(indexes.length), indexes.map(zigzag), value());
      expectSameBytes(codec, body, `seed ${seed}, ${name}`);
      expect(decodeWith(codec, body).type).toBe(name);
      expectSameValueOrFailure(codec, mutate(random, body), `seed ${seed}, ${name}`);
    }
  }
});
