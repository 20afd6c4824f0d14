import {
  type DescMessage,
  fromBinary,
  fromJson,
  type JsonValue as PlainJson,
  type Registry,
  toBinary,
  toJson,
} from "@bufbuild/protobuf";
import { type ReflectMessage, reflect } from "@bufbuild/protobuf/reflect";
import { type Any, hasCustomJsonRepresentation } from "@bufbuild/protobuf/wkt";
import { JsonNumber, type JsonValue, parseJson, writeJson } from "@mqb/json";
import { readDateTime } from "@mqb/sdk/tables";
import { type Layout, type Part, packedType, scan } from "./scan.ts";

const DEFAULT_URL_PREFIX = /^type\.googleapis\.com\/[^/]*$/;

export interface JsonCodecOptions {
  /** Write the field names of the schema instead of lowerCamelCase. Both are always read. Default: false. */
  readonly useProtoFieldName?: boolean;
  /** Write fields without explicit presence even if they are 0, false or empty. Default: false. */
  readonly alwaysEmitImplicit?: boolean;
  /** Called for a message with a field that the schema does not define. JSON cannot represent such a field. */
  onUnknownField(typeName: string, fieldNumber: number): void;
}

/**
 * Converts one message type between the binary format and canonical JSON, in which 64-bit integers are strings.
 * Map entries keep their order in both directions.
 */
export class JsonCodec {
  readonly type: DescMessage;
  private readonly options: JsonCodecOptions & { readonly registry: Registry };

  /** @param registry Resolves the contents of `google.protobuf.Any`. */
  constructor(type: DescMessage, registry: Registry, options: JsonCodecOptions) {
    this.type = type;
    this.options = { ...options, registry };
  }

  /** @throws If the bytes are not a message of this type, or JSON cannot represent a value. */
  toJson(binary: Uint8Array): Buffer {
    const layout = scan(this.type, binary, this.options);
    const json = fromPlain(toJson(this.type, fromBinary(this.type, binary), this.options));
    visitMaps(layout, json, (map, entries) => {
      for (const { key } of entries) {
        const value = map.get(key);
        if (map.delete(key)) map.set(key, value);
      }
    });
    return writeJson(json);
  }

  /**
   * Reads 64-bit integers exactly, whether they are strings or numbers.
   * @throws If the JSON is invalid, has an unknown or duplicate field, or has a value that does not fit its field.
   */
  fromJson(json: Uint8Array): Uint8Array {
    return this.fromValue(parseJson(json, { duplicateKeys: "reject" }));
  }

  /** Like `fromJson`, for a parsed value. A bigint stands for a 64-bit integer. */
  fromValue(value: unknown): Uint8Array {
    const { registry } = this.options;
    const state = { registry, isReordered: false, hasCustomUrl: false };
    const message = fromJson(this.type, toPlain(value, this.type, state), { registry });
    if (state.hasCustomUrl) restoreTypeUrls(reflect(this.type, message), value, registry);
    const binary = toBinary(this.type, message);
    if (state.isReordered) visitMaps(scan(this.type, binary, { registry, onUnknownField() {} }), value, sortEntries);
    return binary;
  }
}

type Members = Map<string, unknown>;

/** Calls `visit` with each map of a message and its JSON object. A map follows the maps in its values. */
function visitMaps({ parts, packed }: Layout, value: unknown, visit: (map: Members, entries: Part[]) => void): void {
  const json = packed && hasCustomJsonRepresentation(packed) ? memberOf(value, "value") : value;
  for (let start = 0, end = 0; start < parts.length; start = end) {
    const { field } = parts[start]!;
    while (parts[end]?.field === field) end += 1;
    const run = parts.slice(start, end);
    const member = isDynamic(field.parent) ? json : (memberOf(json, field.name) ?? memberOf(json, field.jsonName));
    for (const [index, part] of run.entries()) {
      if (field.fieldKind === "message") visitMaps(part, member, visit);
      else visitMaps(part, Array.isArray(member) ? member[index] : memberOf(member, part.key), visit);
    }
    if (field.fieldKind === "map" && member instanceof Map) visit(member as Members, run);
  }
}

function memberOf(json: unknown, name: string): unknown {
  if (json instanceof Map) return json.get(name);
  return (json as Record<string, unknown> | null | undefined)?.[name];
}

/** The library replaces the prefix of every type URL with the default. */
function restoreTypeUrls(message: ReflectMessage, json: unknown, registry: Registry): void {
  const url = memberOf(json, "@type");
  if (message.desc.typeName === "google.protobuf.Any" && typeof url === "string") {
    const any = message.message as Any;
    const type = packedType(url, registry)!;
    const packed = fromBinary(type, any.value);
    restoreTypeUrls(
      reflect(type, packed),
      hasCustomJsonRepresentation(type) ? memberOf(json, "value") : json,
      registry,
    );
    any.typeUrl = url;
    any.value = toBinary(type, packed);
  }
  for (const field of message.fields) {
    if (!field.message || isDynamic(field.message) || !message.isSet(field)) continue;
    const member = memberOf(json, field.name) ?? memberOf(json, field.jsonName);
    if (field.fieldKind === "message") restoreTypeUrls(message.get(field), member, registry);
    else {
      for (const [key, item] of message.get(field).entries()) {
        restoreTypeUrls(item as ReflectMessage, memberOf(member, String(key)), registry);
      }
    }
  }
}

/** Rearranges adjacent map entries in place, into the order of their keys in JSON. */
function sortEntries(map: Members, entries: Part[]): void {
  const ranks = new Map(Array.from(map.keys(), (key, rank) => [key, rank]));
  const sorted = entries.toSorted((a, b) => (ranks.get(a.key) ?? 0) - (ranks.get(b.key) ?? 0));
  const bytes = Buffer.concat(sorted.map((entry) => entry.bytes));
  const { buffer, byteOffset } = entries[0]!.bytes;
  new Uint8Array(buffer, byteOffset, bytes.length).set(bytes);
}

/** Whether the type is `Struct`, `Value` or `ListValue`, whose JSON form is arbitrary JSON. */
function isDynamic(type: DescMessage | undefined): boolean {
  return type?.file.proto.name === "google/protobuf/struct.proto";
}

/** `JSON.stringify` would write -0 as 0. It needs a fraction, or Python reads it as the integer 0. */
function fromPlain(value: PlainJson): JsonValue {
  if (typeof value === "number") return new JsonNumber(Object.is(value, -0) ? "-0.0" : String(value));
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map(fromPlain);
  return new Map(Object.entries(value).map(([key, member]) => [key, fromPlain(member)]));
}

interface PlainState {
  readonly registry: Registry;
  /** An object has an integer key, which JavaScript moves to the front. */
  isReordered: boolean;
  /** The type URL of an `Any` does not have the default prefix. */
  hasCustomUrl: boolean;
}

/** @param type The message type of the value or of its items. For a map, `isMap` is set, and it is that of the values. */
function toPlain(value: unknown, type: DescMessage | undefined, state: PlainState, isMap = false): PlainJson {
  if (typeof value === "bigint") return toPlain(JsonNumber.of(value), type, state);
  if (value instanceof JsonNumber) return isDynamic(type) ? toDouble(value) : toScalar(value);
  if (typeof value === "string" && type?.typeName === "google.protobuf.Timestamp") return toTimestamp(value);
  if (typeof value !== "object" || value === null) return value as PlainJson;
  if (Array.isArray(value)) return value.map((item) => toPlain(item, type, state));
  const members = value instanceof Map ? (value as Members) : new Map<string, unknown>(Object.entries(value));
  const url = !isMap && type?.typeName === "google.protobuf.Any" ? members.get("@type") : undefined;
  const owner = typeof url === "string" ? packedType(url, state.registry) : type;
  state.hasCustomUrl ||= typeof url === "string" && !DEFAULT_URL_PREFIX.test(url);
  const isUniform = isMap || (owner !== undefined && hasCustomJsonRepresentation(owner));
  const plain = Array.from(members, ([key, member]): [string, PlainJson] => {
    state.isReordered ||= isUniform && /^\d/.test(key);
    if (key === "@type" && url !== undefined) return [key, toPlain(member, undefined, state)];
    if (isUniform) return [key, toPlain(member, owner, state)];
    const field = owner?.fields.find(({ name, jsonName }) => name === key || jsonName === key);
    return [key, toPlain(member, field?.message, state, field?.fieldKind === "map")];
  });
  return Object.fromEntries(plain);
}

/** Spells an instant in RFC 3339, the only form that the library reads. It would also move February 30 into March. */
function toTimestamp(text: string): string {
  const time = readDateTime(text);
  if (time?.offset === undefined || !time.hasTime)
    throw new Error("a google.protobuf.Timestamp needs a time with an offset, such as 2026-01-31T12:00:00Z");
  return time.toUtc().toString();
}

/** Integers that a double would round become strings, which every numeric field accepts. */
function toScalar(value: JsonNumber): PlainJson {
  const number = value.toNumber();
  if (Math.abs(number) <= Number.MAX_SAFE_INTEGER) return number;
  if (isIntegerLiteral(value) || Math.abs(number) <= 2 ** 64) return String(value.toBigInt() ?? value.text);
  return Number.isFinite(number) ? number : value.text;
}

/** Fractions are approximate by nature, but an integer is probably an identifier. */
function toDouble(value: JsonNumber): number {
  const number = value.toNumber();
  if (Number.isFinite(number)) {
    if (!isIntegerLiteral(value) || value.equals(JsonNumber.of(number))) return number;
    if (value.toBigInt() === BigInt(number)) return number;
  }
  throw new Error("a number in a google.protobuf.Struct does not fit a double; write it as a string");
}

function isIntegerLiteral({ text }: JsonNumber): boolean {
  return /^-?\d+$/.test(text);
}
