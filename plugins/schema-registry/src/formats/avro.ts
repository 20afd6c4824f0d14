import {
  isJsonArray,
  isJsonObject,
  type JsonNumber,
  type JsonObject,
  type JsonValue,
  parseJson,
  writeJson,
} from "@mqb/json";
import { asBuffer } from "@mqb/sdk";
import avro from "avsc";
import type { RegisteredSchema } from "../client.ts";
import { limitItems } from "./avro-limits.ts";
import { type Converter, STRING, scalarConverter } from "./avro-scalars.ts";
import type { Codec } from "./codec.ts";

/** Items can be zero bytes long, so the size of a message does not bound their number. */
const MAX_EMPTY_ITEMS = 100_000;
const NO_ATTRIBUTES: JsonObject = new Map();

/** The order in which a union tries its branches, so that a value takes the most exact one. Other types rank 2. */
const UNION_RANKS: Readonly<Record<string, number>> = { enum: 0, string: 1, map: 3, double: 3, float: 4 };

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

interface Node extends Converter {
  readonly type: string;
  /** An avsc schema with the same binary encoding. */
  readonly wire: unknown;
}

type Wrapped = Readonly<Record<string, never>>;

/** A value that does not fit its type. The path is completed while the error propagates. */
class Mismatch extends Error {
  readonly path: string[] = [];
}

export function avroCodec(schema: RegisteredSchema): Codec {
  const compiler = new Compiler();
  let remainingItems = 0;
  const typeHook = limitItems((count) => {
    remainingItems -= count;
    // Negated, so that NaN fails too.
    if (!(remainingItems >= 0)) throw new Error("an array or map has more items than the message can hold");
  });
  const options = { registry: {}, wrapUnions: true, typeHook };
  const compile = (text: string) => {
    const node = compiler.compile(parseJson(Buffer.from(text)), "");
    return { node, type: avro.Type.forSchema(node.wire as avro.Schema, options) };
  };
  for (const text of schema.references.values()) compile(text);
  const { node, type } = compile(schema.text);
  return {
    decode(body) {
      remainingItems = body.length + MAX_EMPTY_ITEMS;
      return writeJson(node.read(type.fromBuffer(asBuffer(body)) as never));
    },
    encode(json) {
      try {
        return type.toBuffer(write(node, parseJson(json), false));
      } catch (error) {
        if (!(error instanceof Mismatch)) throw error;
        throw new Error(`${error.path.length > 0 ? `field ${error.path.join(".")}` : "the payload"} ${error.message}`);
      }
    },
  };
}

function write(node: Converter, json: JsonValue, isDefault: boolean, key?: string): unknown {
  try {
    const value = node.write(json, isDefault);
    if (value === undefined) throw new Mismatch(`must be ${node.expected}`);
    return value;
  } catch (error) {
    if (error instanceof Mismatch && key !== undefined) error.path.unshift(key);
    throw error;
  }
}

function mismatchAt(key: string, message: string): Mismatch {
  const error = new Mismatch(message);
  error.path.push(key);
  return error;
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
    if (scalar) return { ...scalar, type, wire: type === "long" ? LONG : type === "string" ? "bytes" : type };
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
      const node = enumeration(attributes.get("symbols") as string[]);
      this.named.set(fullName, node);
      return node;
    }
    if (type === "fixed") {
      const node = { ...scalarConverter(type, attributes)!, type, wire: wireName };
      this.named.set(fullName, node);
      return { ...node, wire: { type, name: wireName, size: (attributes.get("size") as JsonNumber).toNumber() } };
    }
    // Registered before its fields are compiled, because they may refer to it.
    const fields = new Map<string, Field>();
    const node = { ...record(fullName, fields), type: "record", wire: wireName };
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
      type: "array",
      wire: { type: "array", items: this.wrap({ value: items.wire }) },
      expected: "an array",
      read: (list: Wrapped[]) => list.map((item) => items.read(item["value"]!)),
      write: (json, isDefault) =>
        isJsonArray(json) ? json.map((item, i) => ({ value: write(items, item, isDefault, String(i)) })) : undefined,
    };
  }

  private map(values: Node): Node {
    return {
      type: "map",
      wire: { type: "array", items: this.wrap({ key: "bytes", value: values.wire }) },
      expected: "an object",
      read: (list: Wrapped[]) =>
        new Map(list.map((one) => [STRING.read(one["key"]!) as string, values.read(one["value"]!)])),
      write(json, isDefault) {
        if (!isJsonObject(json)) return undefined;
        return Array.from(json, ([key, value]) => ({
          key: write(STRING, key, false),
          value: write(values, value, isDefault, key),
        }));
      },
    };
  }

  /** In JSON, a union is the value of its branch. */
  private union(nodes: readonly Node[]): Node {
    const branches = nodes.map((node) => ({ node, wire: this.wrap({ value: node.wire }) }));
    const byName = new Map(branches.map(({ node, wire }) => [wire.name, node]));
    const ranked = branches.toSorted((a, b) => (UNION_RANKS[a.node.type] ?? 2) - (UNION_RANKS[b.node.type] ?? 2));
    return {
      type: "union",
      wire: branches.map(({ wire }) => wire),
      expected: nodes.map(({ expected }) => expected).join(" or "),
      read(wrapped: Record<string, Wrapped>) {
        const [name, branch] = Object.entries(wrapped)[0]!;
        return byName.get(name)!.read(branch["value"]!);
      },
      write(json, isDefault) {
        let nested: Mismatch | undefined;
        for (const { node, wire } of isDefault ? branches : ranked) {
          try {
            const value = node.write(json, isDefault);
            if (value !== undefined) return { [wire.name]: { value } };
          } catch (error) {
            if (!(error instanceof Mismatch)) throw error;
            nested ??= error;
          }
        }
        if (nested) throw nested;
        return undefined;
      },
    };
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

function enumeration(symbols: readonly JsonValue[]): Node {
  return {
    type: "enum",
    wire: "int",
    expected: `one of ${(symbols as string[]).join(", ")}`,
    read(index: number) {
      if (symbols[index] === undefined) throw new Error(`an enum has no symbol ${index}`);
      return symbols[index];
    },
    write: (json) => (symbols.includes(json) ? symbols.indexOf(json) : undefined),
  };
}
