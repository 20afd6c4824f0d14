import {
  compileFields,
  dottedPath,
  FieldKind,
  isJsonObject,
  type JsonObject,
  parseJson,
  parsePlainJson,
} from "@mqb/json";
import { asBuffer, type Metadata } from "@mqb/sdk";
import { readBase64 } from "@mqb/sdk/tables";
import { avroSchemaOf } from "@mqb/sdk/unstable";
import { BoundedMap } from "./cache.ts";
import { RECORD } from "./metadata.ts";
import { fromAvro, type Schema } from "./schema.ts";

/** The key or the value of a Kafka record, without the converter's wrapper. */
export interface Content {
  /** `undefined` for null. */
  readonly value: JsonObject | undefined;
  /** Equal schemas are the same object, as long as they are cached. */
  readonly schema: Schema | undefined;
}

const MAX_SCHEMAS = 1000;
const NULL: Content = { value: undefined, schema: undefined };
const OPEN_BRACE = 0x7b;

/** Reads what Kafka Connect's converters write. A schema is parsed once, although each record repeats it. */
export class RecordReader {
  private readonly wrapper = compileFields([["schema"], ["payload"], ["schema", "type"]].map(dottedPath));
  private readonly schemas = new BoundedMap<Schema>(MAX_SCHEMAS);

  /** @throws If the payload is neither empty, null nor a JSON object. */
  read(payload: Uint8Array): Content {
    if (payload.length === 0) return NULL;
    const { wrapper, schemas } = this;
    const avro = avroSchemaOf(payload);
    if (avro !== undefined) return { value: objectIn(payload), schema: schemas.ensure(avro, () => fromAvro(avro)) };
    const isValid = wrapper.find(payload, 0, payload.length);
    const { kinds, starts, ends } = wrapper;
    const hasSchema = kinds[2] === FieldKind.string;
    const hasPayload = kinds[1] === FieldKind.object || kinds[1] === FieldKind.null;
    if (!isValid || !hasPayload || !(hasSchema || kinds[0] === FieldKind.null))
      return { value: objectIn(payload), schema: undefined };
    const text = asBuffer(payload).toString("utf8", starts[0], ends[0]);
    const value = objectIn(payload.subarray(starts[1], ends[1]));
    return { value, schema: hasSchema ? schemas.ensure(text, () => parsePlainJson(text) as Schema) : undefined };
  }

  /** Returns the record's key, or `undefined` if the message has none in JSON. */
  key(metadata: Metadata): Content | undefined {
    if (metadata.get(RECORD.nullKey) === "true") return NULL;
    const text = metadata.get(RECORD.key);
    const bytes = text === undefined ? readBase64(metadata.get(RECORD.keyBase64) ?? "") : Buffer.from(text);
    return bytes?.[0] === OPEN_BRACE ? this.read(bytes) : undefined;
  }
}

function objectIn(bytes: Uint8Array): JsonObject | undefined {
  const value = parseJson(bytes);
  if (value !== null && !isJsonObject(value)) throw new Error("the payload is not a JSON object");
  return value ?? undefined;
}
