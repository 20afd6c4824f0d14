import { type DescMessage, decodeFileDescriptor, JsonCodec, linkFiles, loadFiles, parseProto } from "@mqb/protobuf";
import { asBuffer } from "@mqb/sdk";
import avro from "avsc";
import type { RegisteredSchema } from "../client.ts";
import type { Codec } from "./codec.ts";

const MAIN_FILE = "<registered schema>";
const MAX_NESTING = 100;

/** Imports that Confluent's clients provide themselves, so that schemas do not list them as references. */
const BUILT_IN = new Map([
  [
    "confluent/type/decimal.proto",
    "package confluent.type; message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }",
  ],
  ["google/type/date.proto", "package google.type; message Date { int32 year = 1; int32 month = 2; int32 day = 3; }"],
  ["google/type/latlng.proto", "package google.type; message LatLng { double latitude = 1; double longitude = 2; }"],
  [
    "google/type/money.proto",
    "package google.type; message Money { string currency_code = 1; int64 units = 2; int32 nanos = 3; }",
  ],
  [
    "google/type/timeofday.proto",
    "package google.type; message TimeOfDay { int32 hours = 1; int32 minutes = 2; int32 seconds = 3; int32 nanos = 4; }",
  ],
]);

/** Message indexes are zigzag varints, like Avro's int. */
const varint = avro.Type.forSchema("int");

const JSON_OPTIONS = {
  // Filters and SQL sinks must see a zero as 0 rather than as a missing field, under the name that the schema declares.
  alwaysEmitImplicit: true,
  useProtoFieldName: true,
  onUnknownField(type: string, number: number): never {
    throw new Error(`${type} has no field number ${number}`);
  },
};

export async function protobufCodec(schema: RegisteredSchema, messageName: string | undefined): Promise<Codec> {
  const files = await loadFiles([parse(MAIN_FILE, schema.text)], async (name) => {
    const text =
      schema.references.get(name) ?? (BUILT_IN.has(name) ? `syntax = "proto3"; ${BUILT_IN.get(name)}` : undefined);
    return text === undefined ? undefined : parse(name, text);
  });
  const registry = linkFiles(files);
  /** By the path of indexes from the file to the message type. */
  const codecs = new Map<string, JsonCodec>();
  const add = (types: readonly DescMessage[], parent: readonly number[]): void => {
    for (const [index, type] of types.entries()) {
      codecs.set([...parent, index].join(), new JsonCodec(type, registry, JSON_OPTIONS));
      add(type.nestedMessages, [...parent, index]);
    }
  };
  add(registry.getFile(MAIN_FILE)!.messages, []);

  const selected = [...codecs].find(([, { type }]) => messageName === undefined || type.typeName === messageName);
  if (!selected) {
    const names = [...codecs.values()].map(({ type }) => type.typeName);
    throw new Error(`it does not define ${messageName ?? "a message"}; it defines ${names.join(", ") || "nothing"}`);
  }
  const [path, encoder] = selected;
  // An empty list is the short form for the first message type.
  const indexes = path === "0" ? [] : path.split(",").map(Number);
  const prefix = Buffer.concat([indexes.length, ...indexes].map((value) => varint.toBuffer(value)));

  return {
    encode: (json) => Buffer.concat([prefix, encoder.fromJson(json)]),
    decode(body) {
      let offset = 0;
      const next = (): number => {
        const result = varint.decode(asBuffer(body), offset) as { value: number; offset: number };
        if (result.offset < 0) throw new Error("the message indexes are truncated");
        offset = result.offset;
        return result.value;
      };
      const count = next();
      const key = count < 0 || count > MAX_NESTING ? "" : Array.from({ length: count }, next).join() || "0";
      const codec = codecs.get(key);
      if (!codec) throw new Error(`the message indexes [${key}] do not identify a message type`);
      return codec.toJson(body.subarray(offset));
    },
  };
}

/** Some clients register a Base64-encoded descriptor instead of the source, and some registries return it unchanged. */
function parse(name: string, text: string) {
  if (!/^[A-Za-z0-9+/]+=*$/.test(text)) return parseProto(name, text);
  return Object.assign(decodeFileDescriptor(Buffer.from(text, "base64")), { name });
}
