import { integer, pick, type Random } from "@mqb/testkit";
import { bytesOf, concat, floatOf, integerOf, sized, textOf, times, zigzag } from "./generate-values.ts";

/** An Avro schema, and a source of its values in the shortest binary encoding. */
export interface AvroType {
  readonly schema: unknown;
  /** Branches of a union must differ in it. */
  readonly name: string;
  value(): Buffer;
}

const MAX_DEPTH = 3;
/** Few names, so that records often have the same shape, and fields are named like the tags of unions. */
const FIELD_NAMES = ["id", "string", "long", "map", "__proto__"];
const LOGICAL_INTEGERS = [
  ["int", "date"],
  ["int", "time-millis"],
  ["long", "time-micros"],
  ["long", "timestamp-millis"],
  ["long", "timestamp-micros"],
  ["long", "timestamp-nanos"],
  ["long", "local-timestamp-micros"],
] as const;

export function generateAvro(random: Random): AvroType {
  let names = 0;
  const named: AvroType[] = [];
  const primitive = (name: string, value: () => Buffer, attributes?: object): AvroType => ({
    schema: attributes ? { type: name, ...attributes } : name,
    name,
    value,
  });
  const varint = (name: string) => () => zigzag(integerOf(random, name === "int" ? 32 : 64));
  const define = (type: string, attributes: object, value: () => Buffer): AvroType => {
    const name = `${pick(random, ["a.", "a.b."])}N${names++}`;
    named.push({ schema: name, name, value });
    return { schema: { type, name, ...attributes }, name, value };
  };
  const decimal = { logicalType: "decimal", precision: 18, scale: integer(random, 0, 18) };
  const unscaled = () => {
    const bytes = Buffer.alloc(8);
    bytes.writeBigInt64BE(integerOf(random, 60));
    return bytes;
  };
  const block = (items: Buffer[]) => concat(items.length > 0 ? [zigzag(items.length), ...items] : [], zigzag(0));
  const lengthPrefixed = (bytes: Buffer) => sized(bytes, zigzag);

  const scalars: (() => AvroType)[] = [
    () => primitive("null", () => Buffer.alloc(0)),
    () => primitive("boolean", () => Buffer.of(integer(random, 0, 1))),
    () => primitive("int", varint("int")),
    () => primitive("long", varint("long")),
    () => primitive("float", () => floatOf(random, 4)),
    () => primitive("double", () => floatOf(random, 8)),
    () => primitive("string", () => lengthPrefixed(textOf(random))),
    () => primitive("bytes", () => lengthPrefixed(bytesOf(random))),
    () => primitive("bytes", () => lengthPrefixed(shortest(unscaled())), decimal),
    () => {
      const [name, logicalType] = pick(random, LOGICAL_INTEGERS);
      return primitive(name, varint(name), { logicalType });
    },
    () => define("enum", { symbols: ["NaN", "AAAA", "long"] }, () => zigzag(integer(random, 0, 2))),
    () => define("fixed", { size: 3 }, () => bytesOf(random, 3)),
    () => define("fixed", { size: 8, ...decimal }, unscaled),
    () => define("fixed", { size: 16, logicalType: "uuid" }, () => bytesOf(random, 16)),
    () => (named.length > 0 ? pick(random, named) : primitive("int", varint("int"))),
  ];

  function record(depth: number): AvroType {
    const fields = FIELD_NAMES.filter(() => random() < 0.4).map((name) => ({ name, type: any(depth + 1) }));
    const schema = { fields: fields.map(({ name, type }) => ({ name, type: type.schema })) };
    return define("record", schema, () => concat(fields.map(({ type }) => type.value())));
  }

  function array(depth: number): AvroType {
    const items = any(depth + 1);
    return primitive("array", () => block(times(random, 3, () => items.value())), { items: items.schema });
  }

  function map(depth: number): AvroType {
    const values = any(depth + 1);
    const keys = () => new Set(times(random, 3, () => textOf(random).toString()));
    const entry = (key: string) => concat(lengthPrefixed(Buffer.from(key)), values.value());
    return primitive("map", () => block(Array.from(keys(), entry)), { values: values.schema });
  }

  function union(depth: number): AvroType {
    const branches: AvroType[] = [];
    for (let count = integer(random, 1, 5); count > 0; count--) {
      const defined = named.length;
      const branch = single(depth + 1);
      if (branches.some(({ name }) => name === branch.name)) named.length = defined;
      else branches.push(branch);
    }
    const value = () => {
      const index = integer(random, 0, branches.length - 1);
      return concat(zigzag(index), branches[index]!.value());
    };
    return { schema: branches.map(({ schema }) => schema), name: "union", value };
  }

  function single(depth: number): AvroType {
    if (depth >= MAX_DEPTH || random() < 0.55) return pick(random, scalars)();
    return pick(random, [record, record, array, map])(depth);
  }

  function any(depth: number): AvroType {
    return depth < MAX_DEPTH && random() < 0.5 ? union(depth - 1) : single(depth);
  }

  return pick(random, [record, record, record, union])(0);
}

/** Removes the leading bytes of a two's complement integer that only repeat its sign. */
function shortest(bytes: Buffer): Buffer {
  const isPadded = bytes.length > 1 && bytes.readInt8(0) === bytes.readInt8(1) >> 7;
  return isPadded ? shortest(bytes.subarray(1)) : bytes;
}
