import {
  batchOf,
  Destination,
  errors,
  isMqbError,
  Message,
  type MessageBatch,
  type OpenContext,
  Template,
} from "@mqb/sdk";
import { readBase64 } from "@mqb/sdk/tables";
import { BufferPool, type GrowingBuffer } from "@mqb/sdk/unstable";
import type { SchemaId } from "./client.ts";
import type { Config } from "./config.ts";
import { ConvertedBatch } from "./converted-batch.ts";
import { conversionErrors } from "./errors.ts";
import { type Frame, idHeader, type Part, prefixOf, readFrame, withoutIdHeader } from "./framing.ts";
import { type DecodedType, type Origin, originOf, TYPE_KEY } from "./origin.ts";
import type { CompiledSchema, Schemas, Writer } from "./schemas.ts";

/** A message that does not fit the cached latest version is retried with a newer one, at most this often. */
const RELOAD_INTERVAL_MS = 1000;

/** JSON is often this many times as long as its binary form. */
const EXPANSION = 2;

/** The key of a Kafka record. One that starts with a zero byte is never text. */
export const TEXT_KEY = "mqb.kafka.key";
const BINARY_KEY = "mqb.kafka.key_base64";
const TOMBSTONE = "mqb.kafka.tombstone";

/**
 * Converts each message of a batch. A Kafka tombstone is unchanged, as is any other empty payload without a schema id.
 * @throws If the registry fails.
 */
export type Convert = (batch: MessageBatch) => Promise<ConvertedBatch>;

export function decoder(schemas: Schemas, config: Config, context: OpenContext, target: string, part: Part): Convert {
  const topic = config.topic
    ? new Template(config.topic, { clock: context.clock, env: process.env, counter: { next: 0 } })
    : undefined;
  const header = idHeader(part);
  const pool = new BufferPool();

  async function readerOf(id: SchemaId, topicName: string | undefined): Promise<Reader> {
    // Registries reject ids outside the signed range with statuses that look like an outage.
    const isValid = typeof id === "string" || id < 2 ** 31;
    const codec = isValid ? await schemas.codec(id, topicName && `${topicName}-${part}`) : undefined;
    if (!codec && isValid && config.on_unknown_schema === "retry") {
      const hint = "check that the producer uses this registry, or set on_unknown_schema: reject";
      throw errors.NOT_FOUND({ target: `schema ${id} in ${target}` }, { hint });
    }
    return { id, topicName, decode: codec && decoderOf(id, codec) };
  }

  return async (batch) => {
    const results = new ConvertedBatch(batch, pool, EXPANSION * batch.byteLength);
    const readers = new Map<string, Reader>();
    let reader: Reader | undefined;

    for (let index = 0; index < batch.length; index++) {
      // It reads the metadata once, and unlike the result of `at`, the batch does not keep it.
      const message = Message.in(batch, index);
      const { payload, metadata } = message;
      // A Protobuf message with only default values has no bytes.
      if (payload.length === 0 && (!metadata.get(header) || metadata.has(TOMBSTONE))) continue;

      let frame: Frame;
      let topicName: string | undefined;
      try {
        frame = readFrame(payload, metadata, part);
        topicName = topic?.resolve(batchOf([message]), 0);
      } catch (error) {
        if (!isMqbError(error)) throw error;
        results.reject(index, error);
        continue;
      }

      const { id, body } = frame;
      if (reader?.id !== id || reader.topicName !== topicName) {
        const key = `${id} ${topicName ?? ""}`;
        reader = readers.get(key) ?? (await readerOf(id, topicName));
        readers.set(key, reader);
      }

      const { decode } = reader;
      if (decode) results.convert(index, "decode", id, (_, out) => decode(body, out));
      else results.reject(index, conversionErrors.UNKNOWN_SCHEMA({ id, target }));
    }
    return results;
  };
}

/** Decodes the messages of a batch that have one schema id and topic. */
interface Reader {
  readonly id: SchemaId;
  readonly topicName: string | undefined;
  /** `undefined` if the registry does not know the schema. */
  readonly decode: ((body: Uint8Array, out: GrowingBuffer) => DecodedType) | undefined;
}

function decoderOf(id: SchemaId, codec: CompiledSchema): Reader["decode"] {
  const { fingerprint, avro } = codec;
  let last: DecodedType | undefined;
  return (body, out) => {
    const type = codec.decode(body, out);
    if (!last || last.type !== type) last = { id, fingerprint, avro, type };
    return last;
  };
}

/** Also decodes the Kafka keys that have a schema id. */
export function withDecodedKeys(decodeValues: Convert, decodeKeys: Convert): Convert {
  return async (batch) => {
    const keys = await decodeKeys(batchOf(Array.from(batch, framedKeyOf)));
    const values = await decodeValues(batch);

    for (let index = 0; index < batch.length; index++) {
      if (values.error(index)) continue;
      const error = keys.error(index);
      const key = keys.text(index);
      if (error) values.reject(index, error);
      else if (key !== undefined) {
        const message = withoutIdHeader(new Message("", values.metadata(index), batch.id(index)), "key");
        values.replaceMetadata(
          index,
          message.with({ metadata: { [TEXT_KEY]: key, [BINARY_KEY]: undefined } }).metadata,
        );
      }
    }
    keys.release();
    return values;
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
  const pool = new BufferPool();
  return async (batch) => {
    const results = new ConvertedBatch(batch, pool, batch.byteLength);
    const origins: (Origin | undefined)[] = [];
    const nonEmpty: number[] = [];
    for (let index = 0; index < batch.length; index++) {
      const payload = batch.payload(index);
      origins.push(originOf(payload));
      if (payload.length > 0) nonEmpty.push(index);
    }

    const encode = ({ id, codec }: Writer, indices: readonly number[]): void => {
      const prefix = prefixOf(id);
      const write = (index: number, out: GrowingBuffer): undefined => {
        const origin = origins[index];
        out.put(prefix);
        codec.encode(batch.payload(index), out, {
          // Only Protobuf has several types in a schema, and reading metadata may have to decode it.
          claimedType: codec.avro === undefined ? batch.metadata(index).get(TYPE_KEY) : undefined,
          decodedType: origin?.type,
          original: origin?.fingerprint === codec.fingerprint ? origin.body() : undefined,
        });
      };
      for (const index of indices) results.convert(index, "encode", id, write);
    };
    const encodeId = async (id: number, indices: readonly number[]): Promise<void> => {
      const codec = await schemas.codec(id);
      if (!codec) throw errors.NOT_FOUND({ target: `schema ${id} in ${target}` });
      encode({ id, codec }, indices);
    };
    const encodeSubject = async (name: string, indices: readonly number[]): Promise<void> => {
      const origin = config.version ? undefined : origins[indices[0]!];
      const original = origin && (await schemas.originalWriter(name, origin));
      if (original) return encode(original, indices);
      const writer = await schemas.writer(name, config.refresh_interval_ms);
      encode(writer, indices);
      const invalid = indices.filter((index) => results.error(index));
      if (invalid.length === 0) return;
      const latest = await schemas.writer(name, RELOAD_INTERVAL_MS);
      if (latest.id !== writer.id) encode(latest, invalid);
    };
    for (const [name, indices] of groupBy(results, nonEmpty, (index) => subject?.resolve(batch, index) ?? "")) {
      for (const sameId of groupBy(results, indices, (index) => origins[index]?.id).values()) {
        // Topics of different contexts have different schemas under one id.
        for (const group of groupBy(results, sameId, (index) => origins[index]?.fingerprint).values()) {
          await (config.schema_id ? encodeId(config.schema_id, group) : encodeSubject(name, group));
        }
      }
    }
    return results;
  };
}

/** Groups indices by their key. An error of `keyOf` rejects the message at that index. */
function groupBy<K>(
  results: ConvertedBatch,
  indices: readonly number[],
  keyOf: (index: number) => K,
): Map<K, number[]> {
  const groups = new Map<K, number[]>();
  for (const index of indices) {
    try {
      const key = keyOf(index);
      if (!groups.get(key)?.push(index)) groups.set(key, [index]);
    } catch (error) {
      if (!isMqbError(error)) throw error;
      results.reject(index, error);
    }
  }
  return groups;
}
