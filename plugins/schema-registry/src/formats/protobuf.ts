import { isJsonObject, parseJson } from "@mqb/json";
import { type DescMessage, decodeFileDescriptor, JsonCodec, linkFiles, loadFiles, parseProto } from "@mqb/protobuf";
import { describeError } from "@mqb/sdk";
import { readBase64 } from "@mqb/sdk/tables";
import type { RegisteredSchema } from "../client.ts";
import type { Config } from "../config.ts";
import type { Codec, EncodeHints } from "./codec.ts";
import { builtInFile } from "./protobuf-built-in.ts";
import { type Counting, indexPaths, readIndexes, writeIndexes } from "./protobuf-indexes.ts";

const MAIN_FILE = "<registered schema>";
const COUNTING_HINT = "set map_entries to count (as Python does) or to skip (as Java does)";

const JSON_OPTIONS = {
  // Filters and SQL sinks must see a zero as 0 rather than as a missing field, under the name that the schema declares.
  alwaysEmitImplicit: true,
  useProtoFieldName: true,
  onUnknownField(type: string, number: number): never {
    throw new Error(`${type} has no field number ${number}`);
  },
};

interface MessageType {
  readonly name: string;
  readonly codec: JsonCodec;
  /** The framing that identifies the type, unless it depends on the serializer. */
  readonly prefix: Uint8Array | undefined;
}

interface Decoded {
  readonly json: Uint8Array;
  readonly type: string;
}

type Options = Pick<Config, "message_name" | "map_entries">;

export async function protobufCodec(schema: RegisteredSchema, options: Options): Promise<Codec> {
  const files = await loadFiles([parse(MAIN_FILE, schema.text)], async (name) => {
    const text = schema.references.get(name) ?? builtInFile(name);
    return text === undefined ? undefined : parse(name, text);
  });
  const registry = linkFiles(files);
  const listsEntries = descriptorOf(schema.text) !== undefined || /\boption\s+map_entry\s*=/.test(schema.text);
  const counting: Counting = listsEntries ? "count" : (options.map_entries ?? "unknown");
  const types = new Map<DescMessage, MessageType>();
  const { written, typesAt } = indexPaths(registry.getFile(MAIN_FILE)!, counting);
  for (const [type, path] of written) {
    const codec = new JsonCodec(type, registry, JSON_OPTIONS);
    types.set(type, { name: type.typeName, codec, prefix: path && writeIndexes(path) });
  }
  const encode = encoderOf([...types.values()], options.message_name ?? undefined);
  return {
    encode,
    decode(body, out) {
      const { path, rest } = readIndexes(body);
      const candidates = typesAt(path).map((type) => types.get(type)!);
      if (candidates.length === 0)
        throw new Error(`the message indexes [${path.join()}] do not identify a message type; ${COUNTING_HINT}`);

      const { json, type } = decodeOneOf(candidates, rest);
      out.put(json);
      return type;
    },
  };
}

/** Succeeds if the bytes are valid for exactly one of the types. */
function decodeOneOf(candidates: readonly MessageType[], bytes: Uint8Array): Decoded {
  const results: Decoded[] = [];
  const failures: string[] = [];
  for (const { name, codec } of candidates) {
    try {
      results.push({ json: codec.toJson(bytes), type: name });
    } catch (error) {
      failures.push(describeError(error));
    }
  }
  if (results.length === 1) return results[0]!;
  if (results.length === 0) throw new Error(failures.join("; "));
  throw new Error(`its message indexes mean ${results.map(({ type }) => type).join(" or ")}; ${COUNTING_HINT}`);
}

function encoderOf(types: readonly MessageType[], messageName: string | undefined): Codec["encode"] {
  const byName = new Map<string | undefined, MessageType>(types.map((type) => [type.name, type]));
  const configured = byName.get(messageName);
  if (types.length === 0 || (messageName !== undefined && !configured)) {
    const names = types.map(({ name }) => name).join(", ");
    throw new Error(`it does not define ${messageName ?? "a message"}; it defines ${names || "nothing"}`);
  }
  return (json, out, { claimedType, decodedType, original }: EncodeHints = {}) => {
    const decoded = byName.get(decodedType);
    if (decoded && configured && decoded !== configured) {
      throw new Error(
        `it was decoded as ${decoded.name}, but message_name is ${configured.name}; remove message_name to keep each type`,
      );
    }
    if (original) return out.put(original);
    const named = configured ?? decoded ?? byName.get(claimedType);
    const { name, codec, prefix } = named ?? types[0]!;
    if (!prefix) throw new Error(`the message indexes of ${name} depend on the consumer; ${COUNTING_HINT}`);
    const bytes = codec.fromJson(json);
    const rival = named || types.length === 1 ? undefined : findRival(types.slice(1), json);
    if (rival) throw new Error(`it fits both ${name} and ${rival.name}; set message_name`);
    out.put(prefix);
    out.put(bytes);
  };
}

/** Finds a type from which the JSON could have been decoded: it accepts the JSON, and adds no field to it. */
function findRival(types: readonly MessageType[], json: Uint8Array): MessageType | undefined {
  const keys = keysOf(json);
  return types.find(({ codec }) => {
    if (!keys.every((key) => codec.type.fields.some(({ name }) => name === key))) return false;
    try {
      return keysOf(codec.toJson(codec.fromJson(json))).length === keys.length;
    } catch {
      return false;
    }
  });
}

function keysOf(json: Uint8Array): string[] {
  const value = parseJson(json);
  return isJsonObject(value) ? [...value.keys()] : [];
}

/** Some clients register a Base64-encoded descriptor instead of the source, and some registries return it unchanged. */
function descriptorOf(text: string): Buffer | undefined {
  return text === "" ? undefined : readBase64(text);
}

function parse(name: string, text: string) {
  const descriptor = descriptorOf(text);
  return descriptor ? Object.assign(decodeFileDescriptor(descriptor), { name }) : parseProto(name, text);
}
