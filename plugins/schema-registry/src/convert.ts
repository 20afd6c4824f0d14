import {
  asBuffer,
  Destination,
  describeError,
  errors,
  isMqbError,
  type MessageBatch,
  type MqbError,
  type OpenContext,
} from "@mqb/sdk";
import type { Config } from "./config.ts";
import { conversionErrors } from "./errors.ts";
import type { Schemas } from "./schemas.ts";

/** A zero byte, and the schema id as a big-endian 32-bit integer. */
const HEADER_BYTES = 5;
/** A message that does not fit the cached latest version is retried with a newer one, at most this often. */
const RELOAD_INTERVAL_MS = 1000;

/** A new payload, or the permanent error of its message. */
export type Converted = Uint8Array | MqbError;

/**
 * Converts each payload of a batch. An empty payload, such as a Kafka tombstone, is unchanged.
 * @throws If the registry fails.
 */
export type Convert = (batch: MessageBatch) => Promise<Converted[]>;

export function decoder(schemas: Schemas, config: Config, target: string): Convert {
  return async (batch) => {
    const results = payloadsOf(batch);
    const groups = groupBy(results, (payload) => {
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
          ? attempt("decode", id, () => codec.decode(batch.payload(index).subarray(HEADER_BYTES)))
          : conversionErrors.UNKNOWN_SCHEMA({ id, target });
      }
    }
    return results;
  };
}

export function encoder(schemas: Schemas, config: Config, context: OpenContext, target: string): Convert {
  const validate = (name: string) => (/^\.{0,2}$/.test(name) ? "it is not a subject name" : undefined);
  const subject = config.subject
    ? new Destination(config.subject, { clock: context.clock, target }, validate)
    : undefined;
  return async (batch) => {
    const results = payloadsOf(batch);
    const encode = async (id: number, indices: readonly number[]): Promise<void> => {
      const codec = await schemas.codec(id);
      if (!codec) throw errors.NOT_FOUND({ target: `schema ${id} in ${target}` });
      const header = Buffer.alloc(HEADER_BYTES);
      header.writeUInt32BE(id, 1);
      for (const index of indices) {
        results[index] = attempt("encode", id, () => Buffer.concat([header, codec.encode(batch.payload(index))]));
      }
    };
    for (const [name, indices] of groupBy(results, (_, index) => subject?.resolve(batch, index) ?? "")) {
      const id = config.schema_id ?? (await schemas.idOf(name, config.refresh_interval_ms));
      await encode(id, indices);
      const invalid = indices.filter((index) => isMqbError(results[index]));
      if (invalid.length === 0 || config.schema_id) continue;
      const latest = await schemas.idOf(name, RELOAD_INTERVAL_MS);
      if (latest !== id) await encode(latest, invalid);
    }
    return results;
  };
}

function payloadsOf(batch: MessageBatch): Converted[] {
  return Array.from({ length: batch.length }, (_, index) => batch.payload(index));
}

/** Groups the indices of the payloads that are not empty. An error of `keyOf` replaces its payload. */
function groupBy<K>(payloads: Converted[], keyOf: (payload: Uint8Array, index: number) => K): Map<K, number[]> {
  const groups = new Map<K, number[]>();
  for (const [index, payload] of (payloads as Uint8Array[]).entries()) {
    if (payload.length === 0) continue;
    try {
      const key = keyOf(payload, index);
      if (!groups.get(key)?.push(index)) groups.set(key, [index]);
    } catch (error) {
      if (!isMqbError(error)) throw error;
      payloads[index] = error;
    }
  }
  return groups;
}

function attempt(action: string, id: number, convert: () => Uint8Array): Converted {
  try {
    return convert();
  } catch (error) {
    return conversionErrors.INVALID({ action, id, reason: describeError(error) });
  }
}
