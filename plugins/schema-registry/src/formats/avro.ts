import {
  isJsonArray,
  isJsonObject,
  JsonIndex,
  type JsonObject,
  type JsonValue,
  type ParseOptions,
  parseJson,
  ROOT_NODE,
} from "@mqb/json";
import { asBuffer } from "@mqb/sdk";
import type { RegisteredSchema } from "../client.ts";
import { arrayType, mapType, RecordType } from "./avro-containers.ts";
import { Decoding } from "./avro-decoding.ts";
import { enumType, scalarType } from "./avro-scalars.ts";
import { type AvroType, encodeAs, Mismatch } from "./avro-type.ts";
import { UnionType } from "./avro-union.ts";
import type { Codec } from "./codec.ts";

const NO_ATTRIBUTES: JsonObject = new Map();
const UNIQUE_KEYS: ParseOptions = { duplicateKeys: "reject" };

const index = new JsonIndex();

export function avroCodec(schema: RegisteredSchema): Codec {
  const compiler = new Compiler();
  const compile = (text: string): AvroType => compiler.compile(parseJson(Buffer.from(text)), "");
  for (const text of schema.references.values()) compile(text);

  const compiled = compile(schema.text);
  // Confluent's serializers write a schema that is only `bytes` without a length.
  const type = compiled.bare ?? compiled;
  const recordName = type instanceof RecordType ? type.name : undefined;

  return {
    decode(body, out) {
      const decoding = new Decoding(asBuffer(body), out);
      type.decode(decoding);
      decoding.finish();
      return recordName;
    },
    encode(json, out, hints) {
      if (hints?.original) return out.put(hints.original);
      try {
        index.read(json, 0, json.length, UNIQUE_KEYS);
        encodeAs(type, { index, isDefault: false }, ROOT_NODE, out);
      } catch (error) {
        if (!(error instanceof Mismatch)) throw error;
        throw new Error(`${error.path.length > 0 ? `field ${error.path.join(".")}` : "the payload"} ${error.message}`);
      } finally {
        index.clear();
      }
    },
  };
}

/** Compiles schemas, each of which may use the named types of the earlier ones. */
class Compiler {
  private readonly named = new Map<string, AvroType>();

  compile(schema: JsonValue | undefined, namespace: string): AvroType {
    if (isJsonArray(schema)) return new UnionType(schema.map((branch) => this.compile(branch, namespace)));
    const attributes = isJsonObject(schema) ? schema : NO_ATTRIBUTES;
    const type = isJsonObject(schema) ? schema.get("type") : schema;
    if (type === undefined || (type === schema && typeof type !== "string")) throw new Error("a type is missing");
    if (typeof type !== "string") return this.compile(type, namespace);
    if (type === "array") return arrayType(this.compile(attributes.get("items"), namespace));
    if (type === "map") return mapType(this.compile(attributes.get("values"), namespace));
    if (["record", "error", "enum", "fixed"].includes(type)) return this.define(type, attributes, namespace);

    const known =
      scalarType(type, attributes) ?? this.named.get(`${namespace}.${type}`) ?? this.named.get(type.replace(/^\./, ""));
    if (!known) throw new Error(`the type ${type} is not defined`);
    return known;
  }

  private define(type: string, attributes: JsonObject, enclosing: string): AvroType {
    const [name, declared] = [
      attributes.get("name") as string,
      attributes.get("namespace") as string | null | undefined,
    ];
    const prefix = name.includes(".") ? "" : (declared ?? enclosing);
    const fullName = prefix ? `${prefix}.${name}` : name;
    if (type === "enum") return this.register(enumType(fullName, attributes.get("symbols") as string[]));
    if (type === "fixed") return this.register({ ...scalarType(type, attributes)!, name: fullName });

    const record = this.register(new RecordType(fullName));
    const namespace = fullName.slice(0, Math.max(0, fullName.lastIndexOf(".")));
    for (const field of attributes.get("fields") as JsonObject[])
      record.addField(field.get("name") as string, this.compile(field.get("type"), namespace), field.get("default"));
    return record;
  }

  private register<Type extends AvroType>(type: Type): Type {
    this.named.set(type.name, type);
    return type;
  }
}
