import { isJsonArray, isJsonObject, type JsonObject, type JsonValue, writeJson } from "@mqb/json";
import { GrowingBuffer } from "@mqb/sdk/unstable";
import { invalidConfig } from "../errors.ts";
import { keySegment } from "../failure.ts";
import { type Member, Members } from "./members.ts";
import type { Content, EnumValues, SchemaNode, TypeName } from "./node.ts";
import { type SchemaOptions, SchemaStage } from "./stage.ts";

export interface CompiledSchema {
  readonly node: SchemaNode;
  /** Unsupported validation keywords, with their locations. */
  readonly ignored: readonly string[];
}

const TYPES: readonly string[] = ["null", "boolean", "integer", "number", "string", "array", "object"];
const SUPPORTED: readonly string[] = [
  ...["type", "properties", "required", "default", "items", "nullable", "enum"],
  ...["contentMediaType", "contentSchema", "contentEncoding"],
];
/** Keywords that do not validate. */
const ANNOTATIONS: readonly string[] = [
  ...["$schema", "$id", "$comment", "$anchor", "$defs", "$vocabulary", "definitions", "id", "title", "description"],
  ...["examples", "example", "deprecated", "readOnly", "writeOnly", "format", "xml", "externalDocs", "discriminator"],
];

/**
 * Compiles a schema.
 * @throws A `config` error with the location in the schema and its `file`.
 */
export function compileSchema(schema: JsonValue, options: SchemaOptions, file?: string): CompiledSchema {
  const compiler = new SchemaCompiler(options, file);
  const node = compiler.node(schema, "$");
  return { node, ignored: compiler.ignored };
}

class SchemaCompiler {
  readonly ignored: string[] = [];
  private readonly options: SchemaOptions;
  /** Names the schema in errors. */
  private readonly name: string;

  constructor(options: SchemaOptions, file: string | undefined) {
    this.options = options;
    this.name = file === undefined ? "the schema" : `the schema in ${file}`;
  }

  node(schema: JsonValue, path: string): SchemaNode {
    if (!isJsonObject(schema)) throw this.invalid(path, "a schema must be an object");
    for (const keyword of schema.keys()) {
      const known = SUPPORTED.includes(keyword) || ANNOTATIONS.includes(keyword) || keyword.startsWith("x-");
      if (!known) this.ignored.push(`${keyword} at ${path}`);
    }
    const { type, nullable } = this.type(schema, path);
    const items = schema.get("items");
    const node: SchemaNode = {
      type,
      nullable,
      enum: this.enum(schema, path),
      default: undefined,
      members: this.members(schema, path),
      items: items === undefined ? undefined : this.node(items, `${path}[]`),
      content: this.content(schema, path),
    };
    const fallback = schema.get("default");
    if (fallback !== undefined) node.default = this.default(node, fallback, path);
    return node;
  }

  private type(schema: JsonObject, path: string): Pick<SchemaNode, "type" | "nullable"> {
    const written = schema.get("type");
    const given = written === undefined ? [] : written;
    const names = isJsonArray(given) ? given : [given];
    for (const name of names) {
      if (typeof name !== "string") throw this.invalid(path, "its type must be a string or a list of strings");
      if (!TYPES.includes(name)) throw this.invalid(path, `its type is "${name}"; available: ${TYPES.join(", ")}`);
    }
    const types = (names as TypeName[]).filter((name) => name !== "null");
    if (types.length > 1) throw this.invalid(path, `its type lists more than one non-null type: ${types.join(", ")}`);
    // As in mq-bridge, an empty list allows any type, including null.
    const listsNull = written === "null" || (isJsonArray(written) && (names.length === 0 || names.includes("null")));
    return {
      type: types[0] ?? (written === "null" ? "null" : undefined),
      nullable: listsNull || schema.get("nullable") === true,
    };
  }

  private enum(schema: JsonObject, path: string): EnumValues | undefined {
    const values = schema.get("enum");
    if (values === undefined) return undefined;
    if (!isJsonArray(values)) throw this.invalid(path, "its enum must be a list");
    const written = values.map((value) => writeJson(value));
    return { values, written, text: writeJson(values).toString() };
  }

  private members(schema: JsonObject, path: string): Members<SchemaNode> | undefined {
    const properties = schema.get("properties") ?? new Map<string, JsonValue>();
    const required = schema.get("required") ?? [];
    if (!isJsonObject(properties)) throw this.invalid(path, "its properties must be an object");
    if (!isJsonArray(required) || !required.every((key) => typeof key === "string"))
      throw this.invalid(path, '"required" must be a list of strings');
    const keys = [...new Set([...properties.keys(), ...(required as readonly string[])])].sort((a, b) =>
      Buffer.compare(Buffer.from(a), Buffer.from(b)),
    );
    if (keys.length === 0) return undefined;
    const member = (key: string): Member<SchemaNode> => {
      const subschema = properties.get(key);
      const node = subschema === undefined ? undefined : this.node(subschema, path + keySegment(key));
      return { key, node, required: required.includes(key) };
    };
    return new Members(keys.map(member));
  }

  private content(schema: JsonObject, path: string): Content | undefined {
    const media = schema.get("contentMediaType");
    if (media !== undefined && typeof media !== "string")
      throw this.invalid(path, "its contentMediaType must be a string");
    const subschema = schema.get("contentSchema");
    // Always compiled, so that errors in it are reported.
    const node = subschema === undefined ? undefined : this.node(subschema, `${path}(content)`);
    return media !== undefined && isJsonMedia(media) && !schema.has("contentEncoding") ? { schema: node } : undefined;
  }

  private default(node: SchemaNode, value: JsonValue, path: string): Buffer {
    const written = writeJson(value);
    if (!this.options.applyDefaults) return written;
    const stage = new SchemaStage(node, this.options);
    const out = new GrowingBuffer(written.length);
    if (stage.apply(written, 0, written.length, out)) return Buffer.from(out.written());
    const { path: at, text } = stage.failure!;
    throw invalidConfig(
      "transform",
      `a default of ${this.name} does not match the schema: at ${path}${at.slice(1)}, ${text}`,
    );
  }

  private invalid(path: string, reason: string): Error {
    return invalidConfig("transform", `${this.name} cannot be used: ${reason} (at ${path})`);
  }
}

function isJsonMedia(media: string): boolean {
  const type = media.split(";", 1)[0]!.trim().toLowerCase();
  return type === "application/json" || type === "text/json" || type.endsWith("+json");
}
