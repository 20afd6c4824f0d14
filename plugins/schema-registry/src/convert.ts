import {
  batchOf,
  Destination,
  describeError,
  errors,
  isMqbError,
  Message,
  type MessageBatch,
  type MqbError,
  type OpenContext,
  Template,
} from "@mqb/sdk";
import { readBase64 } from "@mqb/sdk/tables";
import { withAvroSchema } from "@mqb/sdk/unstable";
import type { Config } from "./config.ts";
import { conversionErrors } from "./errors.ts";
import { type Frame, idHeader, type Part, prefixOf, readFrame, withoutIdHeader } from "./framing.ts";
import { type Origin, originOf, TYPE_KEY, withOrigin } from "./origin.ts";
import type { CompiledSchema, Schemas, Writer } from "./schemas.ts";

/** A message that does not fit the cached latest version is retried with a newer one, at most this often. */
const RELOAD_INTERVAL_MS = 1000;

/** The key of a Kafka record. One that starts with a zero byte is never text. */
export const TEXT_KEY = "mqb.kafka.key";
const BINARY_KEY = "mqb.kafka.key_base64";
const TOMBSTONE = "mqb.kafka.tombstone";

/** A converted message, or the permanent error of the original. */
export type Converted = Message | MqbError;

/**
 * Converts each message of a batch. A Kafka tombstone is unchanged, as is any other empty payload without a schema id.
 * @throws If the registry fails.
 */
export type Convert = (batch: MessageBatch) => Promise<Converted[]>;

export function decoder(schemas: Schemas, config: Config, context: OpenContext, target: string, part: Part): Convert {
  const topic = config.topic
    ? new Template(config.topic, { clock: context.clock, env: process.env, counter: { next: 0 } })
    : undefined;
  const header = idHeader(part);
  return async (batch) => {
    const results = messagesOf(batch);
    const frames: Frame[] = [];
    // A Protobuf message with only default values has no bytes.
    const hasData = (index: number): boolean =>
      batch.payload(index).length > 0 || (!!batch.metadata(index).get(header) && !batch.metadata(index).has(TOMBSTONE));
    const decode = async (id: Frame["id"], subject: string | undefined, indices: readonly number[]): Promise<void> => {
      // Registries reject ids outside the signed range with statuses that look like an outage.
      const isValid = typeof id === "string" || id < 2 ** 31;
      const codec = isValid ? await schemas.codec(id, subject) : undefined;
      if (!codec && isValid && config.on_unknown_schema === "retry") {
        const hint = "check that the producer uses this registry, or set on_unknown_schema: reject";
        throw errors.NOT_FOUND({ target: `schema ${id} in ${target}` }, { hint });
      }
      for (const index of indices) {
        results[index] = codec
          ? attempt("decode", id, () => decodeMessage(batch.at(index), frames[index]!, codec))
          : conversionErrors.UNKNOWN_SCHEMA({ id, target });
      }
    };
    const idAt = (index: number) => (frames[index] = readFrame(batch.at(index), part)).id;
    for (const [id, indices] of groupBy(results, [...results.keys()].filter(hasData), idAt)) {
      for (const [name, group] of groupBy(results, indices, (index) => topic?.resolve(batch, index))) {
        await decode(id, name && `${name}-${part}`, group);
      }
    }
    return results;
  };
}

/** Also decodes the Kafka keys that have a schema id. */
export function withDecodedKeys(decodeValues: Convert, decodeKeys: Convert): Convert {
  return async (batch) => {
    const keys = Array.from(batch, framedKeyOf);
    const decodedKeys = await decodeKeys(batchOf(keys));
    return (await decodeValues(batch)).map((result, index) => {
      const key = decodedKeys[index]!;
      if (isMqbError(result) || key === keys[index]) return result;
      if (isMqbError(key)) return key;
      return withoutIdHeader(result, "key").with({ metadata: { [TEXT_KEY]: key.text(), [BINARY_KEY]: undefined } });
    });
  };
}

/** Returns the key as a payload, or an empty message if it has no schema id. */
function framedKeyOf(message: Message): Message {
  const { metadata } = message;
  const binary = metadata.get(BINARY_KEY);
  const key = binary === undefined ? metadata.get(TEXT_KEY) : readBase64(binary);
  if (key === undefined || (key[0] !== 0 && !metadata.get(idHeader("key")))) return new Message("");
  return message.with({ payload: key, metadata: { [TOMBSTONE]: undefined } });
}

export function encoder(schemas: Schemas, config: Config, context: OpenContext, target: string): Convert {
  const validate = (name: string) => (/^\.{0,2}$/.test(name) ? "it is not a subject name" : undefined);
  const subject = config.subject
    ? new Destination(config.subject, { clock: context.clock, target }, validate)
    : undefined;
  return async (batch) => {
    const results = messagesOf(batch);
    const originAt = (index: number): Origin | undefined => originOf(batch.payload(index));
    const encode = ({ id, codec }: Writer, indices: readonly number[]): void => {
      const prefix = prefixOf(id);
      for (const index of indices) {
        results[index] = attempt("encode", id, () => encodeMessage(batch.at(index), prefix, codec));
      }
    };
    const encodeId = async (id: number, indices: readonly number[]): Promise<void> => {
      const codec = await schemas.codec(id);
      if (!codec) throw errors.NOT_FOUND({ target: `schema ${id} in ${target}` });
      encode({ id, codec }, indices);
    };
    const encodeSubject = async (name: string, indices: readonly number[]): Promise<void> => {
      const origin = config.version ? undefined : originAt(indices[0]!);
      const original = origin && (await schemas.originalWriter(name, origin));
      if (original) return encode(original, indices);
      const writer = await schemas.writer(name, config.refresh_interval_ms);
      encode(writer, indices);
      const invalid = indices.filter((index) => isMqbError(results[index]));
      if (invalid.length === 0) return;
      const latest = await schemas.writer(name, RELOAD_INTERVAL_MS);
      if (latest.id !== writer.id) encode(latest, invalid);
    };
    for (const [name, indices] of groupBy(results, nonEmpty(batch), (index) => subject?.resolve(batch, index) ?? "")) {
      for (const sameId of groupBy(results, indices, (index) => originAt(index)?.id).values()) {
        // Topics of different contexts have different schemas under one id.
        for (const group of groupBy(results, sameId, (index) => originAt(index)?.fingerprint).values()) {
          await (config.schema_id ? encodeId(config.schema_id, group) : encodeSubject(name, group));
        }
      }
    }
    return results;
  };
}

function decodeMessage(message: Message, { id, body }: Frame, codec: CompiledSchema): Message {
  const { json, type } = codec.decode(body);
  if (codec.avro !== undefined) withAvroSchema(json, codec.avro);
  return rewrite(message, withOrigin(json, { id, fingerprint: codec.fingerprint, type, body }), type);
}

function encodeMessage(message: Message, prefix: Uint8Array, codec: CompiledSchema): Message {
  const origin = originOf(message.payload);
  const body = codec.encode(message.payload, {
    claimedType: message.metadata.get(TYPE_KEY),
    decodedType: origin?.type,
    original: origin?.fingerprint === codec.fingerprint ? origin.body : undefined,
  });
  return rewrite(message, Buffer.concat([prefix, body]), undefined);
}

function rewrite(original: Message, payload: Uint8Array, type: string | undefined): Message {
  const message = withoutIdHeader(original, "value");
  if (message.metadata.get(TYPE_KEY) === type) return message.with({ payload });
  return message.with({ payload, metadata: [[TYPE_KEY, type]] });
}

function messagesOf(batch: MessageBatch): Converted[] {
  return Array.from({ length: batch.length }, (_, index) => batch.at(index));
}

function nonEmpty(batch: MessageBatch): number[] {
  return Array.from({ length: batch.length }, (_, index) => index).filter((index) => batch.payload(index).length > 0);
}

/** Groups indices by their key. An error of `keyOf` becomes the result at that index. */
function groupBy<K>(results: Converted[], indices: readonly number[], keyOf: (index: number) => K): Map<K, number[]> {
  const groups = new Map<K, number[]>();
  for (const index of indices) {
    try {
      const key = keyOf(index);
      if (!groups.get(key)?.push(index)) groups.set(key, [index]);
    } catch (error) {
      if (!isMqbError(error)) throw error;
      results[index] = error;
    }
  }
  return groups;
}

function attempt(action: string, id: Frame["id"], convert: () => Message): Converted {
  try {
    return convert();
  } catch (error) {
    return conversionErrors.INVALID({ action, id, reason: describeError(error) });
  }
}
