import {
  type DescMessage,
  fromBinary,
  fromJson,
  type Message,
  type JsonValue as PlainJson,
  type Registry,
  toBinary,
  toJsonString,
} from "@bufbuild/protobuf";
import { JsonNumber, parseJson } from "@mqb/json";

export interface JsonCodecOptions {
  /** Write the field names of the schema instead of lowerCamelCase. Both are always read. Default: false. */
  readonly useProtoFieldName?: boolean;
  /** Write fields without explicit presence even if they are 0, false or empty. Default: false. */
  readonly alwaysEmitImplicit?: boolean;
  /** Called for a message with a field that the schema does not define. JSON cannot represent such a field. */
  onUnknownField(typeName: string, fieldNumber: number): void;
}

/** Converts one message type between the binary format and canonical JSON, in which 64-bit integers are strings. */
export class JsonCodec {
  readonly type: DescMessage;
  private readonly options: JsonCodecOptions & { readonly registry: Registry };

  /** @param registry Resolves the contents of `google.protobuf.Any`. */
  constructor(type: DescMessage, registry: Registry, options: JsonCodecOptions) {
    this.type = type;
    this.options = { ...options, registry };
  }

  /** @throws If the bytes are not a message of this type. */
  toJson(binary: Uint8Array): Buffer {
    const message = fromBinary(this.type, binary);
    this.reportUnknownFields(message);
    return Buffer.from(toJsonString(this.type, message, this.options));
  }

  /**
   * Reads 64-bit integers exactly, whether they are strings or numbers.
   * @throws If the JSON is invalid, has an unknown field, or has a value that does not fit its field.
   */
  fromJson(json: Uint8Array): Uint8Array {
    return this.fromValue(parseJson(json));
  }

  /** Like `fromJson`, for a parsed value. A bigint stands for a 64-bit integer. */
  fromValue(value: unknown): Uint8Array {
    return toBinary(this.type, fromJson(this.type, toPlain(value), { registry: this.options.registry }));
  }

  private reportUnknownFields(value: unknown): void {
    if (typeof value !== "object" || value === null || value instanceof Uint8Array) return;
    const { $typeName, $unknown } = value as Partial<Message>;
    if ($typeName && $unknown?.[0]?.data instanceof Uint8Array) this.options.onUnknownField($typeName, $unknown[0].no);
    for (const member of Object.values(value)) this.reportUnknownFields(member);
  }
}

/** Integers that a double would round become strings, which every numeric field accepts. */
function toPlain(value: unknown): PlainJson {
  if (typeof value === "bigint") return String(value);
  if (value instanceof JsonNumber) {
    const number = value.toNumber();
    if (Math.abs(number) <= Number.MAX_SAFE_INTEGER) return number;
    const isLong = /^-?\d+$/.test(value.text) || Math.abs(number) <= 2 ** 64;
    return isLong ? String(value.toBigInt() ?? value.text) : Number.isFinite(number) ? number : value.text;
  }
  if (typeof value !== "object" || value === null) return value as PlainJson;
  if (Array.isArray(value)) return value.map(toPlain);
  const members: [string, unknown][] = value instanceof Map ? [...value] : Object.entries(value);
  return Object.fromEntries(members.map(([key, member]) => [key, toPlain(member)]));
}
