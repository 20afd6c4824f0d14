import {
  ACCEPTED,
  asBuffer,
  batchSink,
  DEDUPLICATED,
  Destination,
  errors,
  failed,
  isTemplate,
  type MessageBatch,
  type Outcome,
} from "@mqb/sdk";
import { messageEditor, MessageOption, type ValueFormat } from "@mqb/sdk/unstable";
import type { Redis } from "ioredis";
import { type Addition, addWithScript } from "./add-script.ts";
import { type Config, streamOf } from "./config.ts";
import { ENTRY_ID, FIELDS_AS_PAYLOAD, toFields, type Value } from "./convert.ts";
import { isTooLarge } from "./errors.ts";
import { toPlainFields } from "./plain.ts";
import { streamExists } from "./stream-key.ts";

const ID_TOO_SMALL = "ERR The ID specified in XADD is equal or smaller";
const ID_FORMAT: ValueFormat = {
  expects: "MILLISECONDS or MILLISECONDS-SEQUENCE",
  parse: (text) => (/^(?:\*|\d{1,19}(?:-(?:\d{1,19}|\*))?)$/.test(text) ? text : undefined),
};
const MIB = 1024 * 1024;
/** The default `proto-max-bulk-len`. The server closes the connection on a larger value. */
const MAX_VALUE_BYTES = 512 * MIB;

export const sink = batchSink<Config, Redis, Addition>({
  capabilities: () => ({ confirms: true }),
  async open(context) {
    const { client, config, target } = context;
    if (context.draining && !isTemplate(streamOf(config, context))) await streamExists(context, true);
    const keepsForm = config.format === "auto" && context.routeInput?.system?.name === "redis";
    const headers = Object.keys(config.headers ?? {});
    const fieldsOf = (batch: MessageBatch, index: number): Value[] => {
      if (config.format === "normal") return toFields(batch, index);
      const metadata = batch.metadata(index);
      if (keepsForm && !metadata.has(FIELDS_AS_PAYLOAD)) return toFields(batch, index);
      const plain = toPlainFields(asBuffer(batch.payload(index)), metadata, config.keep_types, headers);
      if (typeof plain !== "string") return plain;
      if (config.format === "auto") return toFields(batch, index);
      const hint = "set format: auto to write such a payload to the field `payload`";
      throw errors.REJECTED({ target, reason: plain }, { hint });
    };
    const destination = new Destination(streamOf(config, context), context, (name) =>
      name === "" ? "it is empty" : undefined,
    );
    const options = config.maxlen ? ["MAXLEN", config.approx_trim ? "~" : "=", String(config.maxlen)] : [];
    const ids = config.id == null ? undefined : new MessageOption("id", config.id, context, ID_FORMAT);
    const remedy = ids
      ? "sort the source by id, and end id with -* if times repeat; or remove id"
      : "write to a new stream, or remove keep_entry_ids";
    const idOf = (batch: MessageBatch, index: number): string => {
      if (ids) return ids.resolve(batch, index) ?? "*";
      const id = config.keep_entry_ids ? batch.metadata(index).get(ENTRY_ID) : "*";
      if (id !== undefined) return id;
      const hint = "read a Redis stream with source_metadata: true, or remove keep_entry_ids";
      throw errors.INVALID_CONFIG({ target, reason: "the message has no entry id to keep" }, { hint });
    };
    const addLeading = addWithScript(client, options, context);
    return {
      edit: messageEditor(context),
      limits: { bytes: 16 * MIB, messageBytes: MAX_VALUE_BYTES },
      toRecord: (batch, index) => ({
        stream: destination.resolve(batch, index),
        id: idOf(batch, index),
        fields: fieldsOf(batch, index),
      }),
      async write(all, signal) {
        const added = await addLeading(all);
        if (added === all.length) return undefined;
        // After an abort the payloads may have been recycled.
        signal.throwIfAborted();
        const records = all.slice(added);
        // A transaction, because an entry that overtook a failed one would make its id unusable.
        const pipeline = config.keep_entry_ids || ids ? client.multi() : client.pipeline();
        for (const { stream, id, fields } of records) pipeline.call("xadd", [stream, ...options, id, ...fields]);
        const results = (await pipeline.exec())!;
        if (results.every(([error]) => !error)) return undefined;
        // Entries that overtook a failed one are sent again, so that each stream ends in the original order.
        const failures = new Map<string, Error>();
        const outcomes = results.map(async ([ownError], i) => {
          const { stream } = records[i]!;
          if (ownError?.message.startsWith(ID_TOO_SMALL)) return compareWithStored(client, records[i]!, target, remedy);
          const error = ownError ?? failures.get(stream);
          if (error && !isTooLarge(error)) failures.set(stream, error);
          return error ? failed(error) : ACCEPTED;
        });
        return [...new Array<Outcome>(added).fill(ACCEPTED), ...(await Promise.all(outcomes))];
      },
    };
  },
});

/** Redis accepts only increasing ids, so an older entry is either there already or cannot be added. */
async function compareWithStored(
  client: Redis,
  { stream, id, fields }: Addition,
  target: string,
  hint: string,
): Promise<Outcome> {
  const time = id.replace("-*", "");
  const entries = await client.xrangeBuffer(stream, time, time);
  const isSame = (stored: Buffer[]): boolean =>
    stored.length === fields.length && fields.every((field, i) => stored[i]!.equals(Buffer.from(field)));
  if (entries.some(([, stored]) => isSame(stored))) return DEDUPLICATED;
  const reason =
    entries.length > 0 ? `it has another entry with the id ${id}` : `it has entries that are newer than ${id}`;
  return failed(errors.REJECTED({ target, reason }, { hint }));
}
