import {
  asBuffer,
  batchOf,
  describeError,
  Destination,
  errors,
  isMqbError,
  Message,
  type MessageBatch,
  type MqbError,
  type OpenContext,
} from "@mqb/sdk";
import { withAvroSchema } from "@mqb/sdk/unstable";
import type { Config } from "./config.ts";
import { conversionErrors } from "./errors.ts";
import { type Origin, originOf, TYPE_KEY, withOrigin } from "./origin.ts";
import type { CompiledSchema, Schemas } from "./schemas.ts";

/** A zero byte, and the schema id as a big-endian 32-bit integer. */
const HEADER_BYTES = 5;
/** A message that does not fit the cached latest version is retried with a newer one, at most this often. */
const RELOAD_INTERVAL_MS = 1000;

/** The key of a Kafka record. One that starts with a zero byte is never text. */
export const TEXT_KEY = "mqb.kafka.key";
const BINARY_KEY = "mqb.kafka.key_base64";

/** A converted message, or the permanent error of the original. */
export type Converted = Message | MqbError;

/**
 * Converts each message of a batch. One with an empty payload, such as a Kafka tombstone, is unchanged.
 * @throws If the registry fails.
 */
export type Convert = (batch: MessageBatch) => Promise<Converted[]>;

export function decoder(schemas: Schemas, config: Config, target: string): Convert {
  return async (batch) => {
    const results = messagesOf(batch);
    const groups = groupBy(results, nonEmpty(batch), (index) => {
      const payload = batch.payload(index);
      if (payload.length < HEADER_BYTES || payload[0] !== 0) throw conversionErrors.NOT_FRAMED({});
      return asBuffer(payload).readUInt32BE(1);
    });
    for (const [id, indices] of groups) {
      // Registries reject ids outside the signed range with statuses that look like an outage.
      const isValid = id < 2 ** 31;
      const codec = isValid ? await schemas.codec(id) : undefined;
      if (!codec && isValid && config.on_unknown_schema === "retry") {
        const hint = "check that the producer uses this registry, or set on_unknown_schema: reject";
        throw errors.NOT_FOUND({ target: `schema ${id} in ${target}` }, { hint });
      }
      for (const index of indices) {
        results[index] = codec
          ? attempt("decode", id, () => decodeMessage(batch.at(index), id, codec))
          : conversionErrors.UNKNOWN_SCHEMA({ id, target });
      }
    }
    return results;
  };
}

/** Also decodes the Kafka keys that are in the wire format. */
export function withDecodedKeys(decode: Convert): Convert {
  return async (batch) => {
    const keys = Array.from(batch, ({ metadata }) => Buffer.from(metadata.get(BINARY_KEY) ?? "", "base64"));
    const framed = keys.map((key) => new Message(key[0] === 0 ? key : ""));
    const decodedKeys = await decode(batchOf(framed));
    return (await decode(batch)).map((result, index) => {
      const key = decodedKeys[index]!;
      if (isMqbError(result) || key === framed[index]) return result;
      return isMqbError(key) ? key : result.with({ metadata: { [TEXT_KEY]: key.text(), [BINARY_KEY]: undefined } });
    });
  };
}

export function encoder(schemas: Schemas, config: Config, context: OpenContext, target: string): Convert {
  const validate = (name: string) => (/^\.{0,2}$/.test(name) ? "it is not a subject name" : undefined);
  const subject = config.subject
    ? new Destination(config.subject, { clock: context.clock, target }, validate)
    : undefined;
  return async (batch) => {
    const results = messagesOf(batch);
    const originAt = (index: number): Origin | undefined => originOf(batch.payload(index));
    const encode = async (id: number, indices: readonly number[]): Promise<void> => {
      const codec = await schemas.codec(id);
      if (!codec) throw errors.NOT_FOUND({ target: `schema ${id} in ${target}` });
      const header = Buffer.alloc(HEADER_BYTES);
      header.writeUInt32BE(id, 1);
      for (const index of indices) {
        results[index] = attempt("encode", id, () => encodeMessage(batch.at(index), header, codec));
      }
    };
    const encodeSubject = async (name: string, indices: readonly number[]): Promise<void> => {
      const id = await schemas.idOf(name, config.refresh_interval_ms);
      const origin = config.version ? undefined : originAt(indices[0]!);
      if (origin && origin.id !== id && (await schemas.isVersionOf(name, origin))) return encode(origin.id, indices);
      await encode(id, indices);
      const invalid = indices.filter((index) => isMqbError(results[index]));
      if (invalid.length === 0) return;
      const latest = await schemas.idOf(name, RELOAD_INTERVAL_MS);
      if (latest !== id) await encode(latest, invalid);
    };
    for (const [name, indices] of groupBy(results, nonEmpty(batch), (index) => subject?.resolve(batch, index) ?? "")) {
      for (const group of groupBy(results, indices, (index) => originAt(index)?.id).values()) {
        await (config.schema_id ? encode(config.schema_id, group) : encodeSubject(name, group));
      }
    }
    return results;
  };
}

function decodeMessage(message: Message, id: number, codec: CompiledSchema): Message {
  const body = message.payload.subarray(HEADER_BYTES);
  const { json, type } = codec.decode(body);
  if (codec.avro !== undefined) withAvroSchema(json, codec.avro);
  return rewrite(message, withOrigin(json, { id, fingerprint: codec.fingerprint, type, body }), type);
}

function encodeMessage(message: Message, header: Uint8Array, codec: CompiledSchema): Message {
  const origin = originOf(message.payload);
  const body = codec.encode(message.payload, {
    claimedType: message.metadata.get(TYPE_KEY),
    decodedType: origin?.type,
    original: origin?.fingerprint === codec.fingerprint ? origin.body : undefined,
  });
  return rewrite(message, Buffer.concat([header, body]), undefined);
}

function rewrite(message: Message, payload: Uint8Array, type: string | undefined): Message {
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

function attempt(action: string, id: number, convert: () => Message): Converted {
  try {
    return convert();
  } catch (error) {
    return conversionErrors.INVALID({ action, id, reason: describeError(error) });
  }
}
