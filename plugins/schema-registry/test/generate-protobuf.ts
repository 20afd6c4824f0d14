import { integer, pick, type Random } from "@mqb/testkit";
import { bytesOf, concat, floatOf, integerOf, sized, textOf, times, varint, zigzag } from "./generate-values.ts";

export interface ProtobufMessage {
  /** The full name. */
  readonly name: string;
  /** The message indexes, with map entries counted. */
  readonly path: readonly number[];
  /** Returns a value as protoc's generated code serializes it. */
  value(): Buffer;
}

interface FieldType {
  readonly name: string;
  readonly wireType: number;
  readonly isMessage?: boolean;
  value(): Buffer;
}

const [VARINT, BIT64, LENGTH_DELIMITED, BIT32] = [0, 1, 2, 5];
const MAX_NESTING = 2;
const IMPORTS = {
  any: /\.Any/,
  duration: /\.Duration/,
  struct: /\.(Any|Struct|ListValue|Value)/,
  timestamp: /\.Timestamp/,
  wrappers: /\.Int64Value/,
};

/** Generates a proto2 or proto3 file with nested types, maps, oneofs and well-known types. */
export function generateProtobuf(random: Random, packageName: string) {
  const isProto3 = random() < 0.7;
  const messages: ProtobufMessage[] = [];
  const scalars = scalarTypes(random, isProto3);
  const keyTypes = scalars.filter(({ name }) => !/^(float|double|bytes|E)$/.test(name));
  const wellKnown = wellKnownTypes(random, () => messages[0]);
  const singular = isProto3 ? "" : "optional ";

  function anyType(): FieldType {
    if (random() < 0.6) return pick(random, scalars);
    if (random() < 0.6 || messages.length === 0) return pick(random, wellKnown);
    const { name, value } = pick(random, messages);
    return messageType(`.${name}`, value);
  }

  function generateField(number: number): { source: string; isMap?: boolean; value(): Buffer[] } {
    const type = anyType();
    const one = () => field(number, type.wireType, type.value());
    const declaration = `${type.name} f_${number} = ${number};`;
    const kind = pick(random, ["plain", "plain", "optional", "repeated", "map", "map", "oneof"]);
    if (kind === "map") {
      const key = pick(random, keyTypes);
      const keys = () => new Set(times(random, 4, () => field(1, key.wireType, key.value()).toString("hex")));
      const entry = (hex: string) => concat(Buffer.from(hex, "hex"), field(2, type.wireType, type.value()));
      const value = () => Array.from(keys(), (hex) => field(number, LENGTH_DELIMITED, entry(hex)));
      return { source: `map<${key.name}, ${type.name}> f_${number} = ${number};`, isMap: true, value };
    }
    if (kind === "oneof") {
      const other = anyType();
      const source = `oneof o_${number} { ${declaration} ${other.name} f_${number + 1} = ${number + 1}; }`;
      const second = () => field(number + 1, other.wireType, other.value());
      return { source, value: () => times(random, 1, pick(random, [one, second])) };
    }
    if (kind === "repeated") {
      const isPacked = isProto3 && type.wireType !== LENGTH_DELIMITED;
      const packed = () => times(random, 1, () => field(number, LENGTH_DELIMITED, concat(type.value(), type.value())));
      return { source: `repeated ${declaration}`, value: isPacked ? packed : () => times(random, 3, one) };
    }
    if (kind === "optional" || !isProto3 || type.isMessage) {
      return {
        source: `${kind === "optional" ? "optional " : singular}${declaration}`,
        value: () => times(random, 1, one),
      };
    }
    const isZero = (bytes: Buffer) => (type.wireType === LENGTH_DELIMITED ? bytes.length === 0 : !bytes.some(Boolean));
    const value = () =>
      [type.value()].filter((bytes) => !isZero(bytes)).map((bytes) => field(number, type.wireType, bytes));
    return { source: declaration, value };
  }

  function generateMessage(scope: string, path: number[]): string {
    const name = `M${path.join("_")}`;
    const lines: string[] = [];
    const fields: (() => Buffer[])[] = [];
    let nestedTypes = 0;
    for (let count = integer(random, 1, 6); count > 0; count--) {
      if (path.length <= MAX_NESTING && random() < 0.3) {
        lines.push(generateMessage(`${scope}.${name}`, [...path, nestedTypes++]));
        continue;
      }
      const { source, isMap, value } = generateField(1 + fields.length * 6);
      if (isMap) nestedTypes += 1;
      lines.push(source);
      fields.push(value);
    }
    messages.push({ name: `${scope}.${name}`, path, value: () => concat(fields.flatMap((value) => value())) });
    return `message ${name} {\n${lines.join("\n")}\n}`;
  }

  const body = Array.from({ length: integer(random, 1, 3) }, (_, index) => generateMessage(packageName, [index]));
  const imports = Object.entries(IMPORTS).filter(([, types]) => types.test(body.join()));
  const source = [
    `syntax = "${isProto3 ? "proto3" : "proto2"}"; package ${packageName};`,
    ...imports.map(([name]) => `import "google/protobuf/${name}.proto";`),
    "enum E { ZERO = 0; ONE = 1; NEGATIVE = -1; }",
    ...body,
  ].join("\n");
  return { source, messages };
}

function field(number: number, wireType: number, value: Buffer): Buffer {
  return concat(varint(number * 8 + wireType), wireType === LENGTH_DELIMITED ? sized(value) : value);
}

function messageType(name: string, value: () => Buffer): FieldType {
  return { name, wireType: LENGTH_DELIMITED, isMessage: true, value };
}

function scalarTypes(random: Random, hasOpenEnums: boolean): FieldType[] {
  const type = (name: string, wireType: number, value: () => Buffer) => ({ name, wireType, value });
  return [
    ...[32, 64].flatMap((bits) => [
      type(`int${bits}`, VARINT, () => varint(integerOf(random, bits))),
      type(`uint${bits}`, VARINT, () => varint(BigInt.asUintN(bits, integerOf(random, bits)))),
      type(`sint${bits}`, VARINT, () => zigzag(integerOf(random, bits))),
      type(`fixed${bits}`, bits === 32 ? BIT32 : BIT64, () => bytesOf(random, bits / 8)),
      type(`sfixed${bits}`, bits === 32 ? BIT32 : BIT64, () => bytesOf(random, bits / 8)),
    ]),
    type("bool", VARINT, () => varint(integer(random, 0, 1))),
    type("float", BIT32, () => floatOf(random, 4)),
    type("double", BIT64, () => floatOf(random, 8)),
    type("string", LENGTH_DELIMITED, () => textOf(random)),
    type("bytes", LENGTH_DELIMITED, () => bytesOf(random)),
    type("E", VARINT, () => varint(integer(random, -1, hasOpenEnums ? 3 : 1))),
  ];
}

/** @param packable Returns the type for the contents of `Any`. */
function wellKnownTypes(random: Random, packable: () => ProtobufMessage | undefined): FieldType[] {
  const nonZero = (number: number, value: number | bigint) => (value ? [field(number, VARINT, varint(value))] : []);
  const nanos = () => pick(random, [0, 1, 1000, 120_000_000, 999_999_999]);
  const timestamp = () => concat(nonZero(1, integerOf(random, 36)), nonZero(2, nanos()));
  const duration = () => {
    const sign = pick(random, [1, -1]);
    return concat(nonZero(1, sign * pick(random, [0, 1, 315_576_000_000])), nonZero(2, sign * nanos()));
  };
  const struct = (depth: number): Buffer => {
    const keys = new Set(times(random, 3, () => textOf(random).toString()));
    const entry = (key: string) =>
      concat(field(1, LENGTH_DELIMITED, Buffer.from(key)), field(2, LENGTH_DELIMITED, value(depth + 1)));
    return concat(Array.from(keys, (key) => field(1, LENGTH_DELIMITED, entry(key))));
  };
  const list = (depth: number) => concat(times(random, 2, () => field(1, LENGTH_DELIMITED, value(depth + 1))));
  const value = (depth: number): Buffer => {
    const kinds = [
      () => field(1, VARINT, varint(0)),
      () => field(2, BIT64, floatOf(random, 8, true)),
      () => field(3, LENGTH_DELIMITED, textOf(random)),
      () => field(4, VARINT, varint(integer(random, 0, 1))),
      () => field(5, LENGTH_DELIMITED, struct(depth)),
      () => field(6, LENGTH_DELIMITED, list(depth)),
    ];
    return pick(random, depth > 1 ? kinds.slice(0, 4) : kinds)();
  };
  let isPacking = false;
  const any = () => {
    const message = isPacking ? undefined : packable();
    const useMessage = message && random() < 0.6;
    isPacking ||= Boolean(useMessage);
    const bytes = useMessage ? message.value() : struct(0);
    if (useMessage) isPacking = false;
    const url = Buffer.from(
      `${pick(random, ["type.googleapis.com", "example.com"])}/${useMessage ? message.name : "google.protobuf.Struct"}`,
    );
    return concat(field(1, LENGTH_DELIMITED, url), bytes.length > 0 ? field(2, LENGTH_DELIMITED, bytes) : []);
  };
  return Object.entries({
    Any: any,
    Duration: duration,
    Int64Value: () => concat(nonZero(1, integerOf(random, 64))),
    ListValue: () => list(0),
    Struct: () => struct(0),
    Timestamp: timestamp,
    Value: () => value(0),
  }).map(([name, create]) => messageType(`google.protobuf.${name}`, create));
}
