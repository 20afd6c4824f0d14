import {
  isJsonArray,
  isJsonObject,
  type JsonNumber,
  type JsonObject,
  type JsonValue,
  parseJson,
  ValueCounter,
  writeJson,
} from "@mqb/json";
import { asBuffer } from "@mqb/sdk";
import avro from "avsc";
import type { RegisteredSchema } from "../client.ts";
import { limitItems } from "./avro-limits.ts";
import { type Converter, STRING, scalarConverter } from "./avro-scalars.ts";
import { Mismatch, mismatchAt, union, write } from "./avro-union.ts";
import type { Codec } from "./codec.ts";

/** Items can be zero bytes long, so the size of a message does not bound their number. */
const MAX_EMPTY_ITEMS = 100_000;
const TOO_MANY_ITEMS = `an array or map has more items than the message can hold; the limit for empty items is ${MAX_EMPTY_ITEMS}`;
const NO_ATTRIBUTES: JsonObject = new Map();

const LONG = avro.types.LongType.__with({
  fromBuffer: (bytes: Buffer) => bytes.readBigInt64LE(),
  toBuffer(value: bigint) {
    const bytes = Buffer.alloc(8);
    bytes.writeBigInt64LE(value);
    return bytes;
  },
  fromJSON: BigInt,
  toJSON: Number,
  isValid: (value: unknown) => typeof value === "bigint",
  compare: (a: bigint, b: bigint) => Number(a > b) - Number(a < b),
});

const WIRE_TYPES: Readonly<Record<string, unknown>> = { long: LONG, string: "bytes" };

interface Node extends Converter {
  /** The full name of a named type, otherwise the name of the type, such as `long` or `map`. */
  readonly name: string;
  /** An avsc schema with the same binary encoding. */
  readonly wire: unknown;
}

type Wrapped = Readonly<Record<string, never>>;

export function avroCodec(schema: RegisteredSchema): Codec {
  const compiler = new Compiler();
  let remainingItems = 0;
  let values = new ValueCounter();
  const typeHook = limitItems((count, valuesPerItem) => {
    remainingItems -= count;
    // Negated, so that NaN fails too.
    if (!(remainingItems >= 0)) throw new Error(TOO_MANY_ITEMS);
    values.add(count * valuesPerItem);
  });
  const options = { registry: {}, wrapUnions: true, typeHook };
  const compile = (text: string) => {
    const node = compiler.compile(parseJson(Buffer.from(text)), "");
    return { node, type: avro.Type.forSchema(node.wire as avro.Schema, options) };
  };
  for (const text of schema.references.values()) compile(text);
  const { node, type } = compile(schema.text);
  // Confluent's serializers write a schema that is only `bytes` without a length.
  const isBare = node.name === "bytes";
  const recordName = node.kinds[0] === "object" && !["map", "union"].includes(node.name) ? node.name : undefined;
  return {
    decode(body) {
      remainingItems = body.length + MAX_EMPTY_ITEMS;
      values = new ValueCounter();
      const value: unknown = isBare ? asBuffer(body) : type.fromBuffer(asBuffer(body));
      return { json: writeJson(node.read(value as never)), type: recordName };
    },
    encode(json, hints) {
      if (hints?.original) return hints.original;
      try {
        const value = write(node, parseJson(json, { duplicateKeys: "reject" }), false);
        return isBare ? (value as Buffer) : type.toBuffer(value);
      } catch (error) {
        if (!(error instanceof Mismatch)) throw error;
        throw new Error(`${error.path.length > 0 ? `field ${error.path.join(".")}` : "the payload"} ${error.message}`);
      }
    },
  };
}

/**
 * Translates an Avro schema to JSON converters and an equivalent schema for avsc. That schema has generated names, and
 * lists of entries instead of maps, because avsc would lose keys such as `__proto__` and reorder numeric ones.
 */
class Compiler {
  private readonly named = new Map<string, Node>();
  private names = 0;

  compile(schema: JsonValue | undefined, namespace: string): Node {
    if (isJsonArray(schema)) return this.union(schema.map((branch) => this.compile(branch, namespace)));
    const attributes = isJsonObject(schema) ? schema : NO_ATTRIBUTES;
    const type = isJsonObject(schema) ? schema.get("type") : schema;
    if (type === undefined || (type === schema && typeof type !== "string")) throw new Error("a type is missing");
    if (typeof type !== "string") return this.compile(type, namespace);
    if (type === "array") return this.array(this.compile(attributes.get("items"), namespace));
    if (type === "map") return this.map(this.compile(attributes.get("values"), namespace));
    if (["record", "error", "enum", "fixed"].includes(type)) return this.define(type, attributes, namespace);
    const scalar = scalarConverter(type, attributes);
    if (scalar) return { ...scalar, name: type, wire: WIRE_TYPES[type] ?? type };
    const node = this.named.get(`${namespace}.${type}`) ?? this.named.get(type.replace(/^\./, ""));
    if (!node) throw new Error(`the type ${type} is not defined`);
    return node;
  }

  private define(type: string, attributes: JsonObject, enclosing: string): Node {
    const [name, declared] = [
      attributes.get("name") as string,
      attributes.get("namespace") as string | null | undefined,
    ];
    const prefix = name.includes(".") ? "" : (declared ?? enclosing);
    const fullName = prefix ? `${prefix}.${name}` : name;
    const wireName = this.nextName();
    if (type === "enum") {
      const node = enumeration(fullName, attributes.get("symbols") as string[]);
      this.named.set(fullName, node);
      return node;
    }
    if (type === "fixed") {
      const node = { ...scalarConverter(type, attributes)!, name: fullName, wire: wireName };
      this.named.set(fullName, node);
      return { ...node, wire: { type, name: wireName, size: (attributes.get("size") as JsonNumber).toNumber() } };
    }
    // Registered before its fields are compiled, because they may refer to it.
    const fields = new Map<string, Field>();
    const node = { ...record(fullName, fields), name: fullName, wire: wireName };
    this.named.set(fullName, node);
    const namespace = fullName.slice(0, Math.max(0, fullName.lastIndexOf(".")));
    for (const field of attributes.get("fields") as JsonObject[]) {
      const compiled = this.compile(field.get("type"), namespace);
      fields.set(field.get("name") as string, {
        key: `f${fields.size}`,
        node: compiled,
        fallback: field.get("default"),
      });
    }
    const wireFields = [...fields.values()].map(({ key, node: { wire } }) => ({ name: key, type: wire }));
    return { ...node, wire: { type: "record", name: wireName, fields: wireFields } };
  }

  private array(items: Node): Node {
    return {
      name: "array",
      kinds: ["array"],
      wire: { type: "array", items: this.wrap({ value: items.wire }) },
      expected: "an array",
      read: (list: Wrapped[]) => list.map((item) => items.read(item["value"]!)),
      write: (json, isDefault) =>
        isJsonArray(json) ? json.map((item, i) => ({ value: write(items, item, isDefault, String(i)) })) : undefined,
    };
  }

  private map(values: Node): Node {
    return {
      name: "map",
      kinds: ["object"],
      wire: { type: "array", items: this.wrap({ key: "bytes", value: values.wire }) },
      expected: "an object",
      read(list: Wrapped[]) {
        const map = new Map(list.map((one) => [STRING.read(one["key"]!) as string, values.read(one["value"]!)]));
        if (map.size < list.length) throw new Error("a map has a duplicate key");
        return map;
      },
      write(json, isDefault) {
        if (!isJsonObject(json)) return undefined;
        return Array.from(json, ([key, value]) => ({
          key: write(STRING, key, false),
          value: write(values, value, isDefault, key),
        }));
      },
    };
  }

  private union(nodes: readonly Node[]): Node {
    const wires = nodes.map((node) => this.wrap({ value: node.wire }));
    const branches = nodes.map((node, index) => ({ ...node, key: wires[index]!.name }));
    return { ...union(branches), name: "union", wire: wires };
  }

  /** A record adds no bytes to its fields. */
  private wrap(fields: Record<string, unknown>) {
    return {
      type: "record",
      name: this.nextName(),
      fields: Object.entries(fields).map(([name, type]) => ({ name, type })),
    };
  }

  private nextName(): string {
    return `T${this.names++}`;
  }
}

interface Field {
  readonly key: string;
  readonly node: Node;
  readonly fallback: JsonValue | undefined;
}

function record(fullName: string, fields: ReadonlyMap<string, Field>): Converter<Wrapped> {
  return {
    expected: `an object (${fullName})`,
    kinds: ["object"],
    read: (value) => new Map(Array.from(fields, ([name, { key, node }]) => [name, node.read(value[key]!)])),
    write(json, isDefault) {
      if (!isJsonObject(json)) return undefined;
      for (const name of json.keys()) if (!fields.has(name)) throw mismatchAt(name, `is not defined in ${fullName}`);
      const result: Record<string, unknown> = {};
      for (const [name, { key, node, fallback }] of fields) {
        const given = json.get(name);
        if (given !== undefined) result[key] = write(node, given, isDefault, name);
        else result[key] = fallback === undefined ? node.write(null, false) : write(node, fallback, true, name);
        if (result[key] === undefined) throw mismatchAt(name, "is missing and has no default");
      }
      return result;
    },
  };
}

function enumeration(name: string, symbols: readonly JsonValue[]): Node {
  return {
    name,
    kinds: ["string"],
    wire: "int",
    expected: `one of ${(symbols as string[]).join(", ")}`,
    read(index: number) {
      if (symbols[index] === undefined) throw new Error(`an enum has no symbol ${index}`);
      return symbols[index];
    },
    write: (json) => (symbols.includes(json) ? symbols.indexOf(json) : undefined),
  };
}
