import {
  asBuffer,
  batchSink,
  Destination,
  errors,
  failed,
  isTemplate,
  kindOf,
  type MessageBatch,
  MessageOption,
  messageEditor,
  type Outcome,
  type ValueFormat,
} from "@mqb/sdk";
import { EntryWriter } from "./add-entries.ts";
import type { Addition } from "./add-script.ts";
import { CommandWriter } from "./command-writer.ts";
import { type Config, streamOf } from "./config.ts";
import type { Client } from "./connection.ts";
import { ENTRY_ID, FIELDS_AS_PAYLOAD, toFields } from "./convert.ts";
import { PlainFields } from "./plain.ts";
import type { Argument } from "./resp.ts";
import { streamExists } from "./stream-key.ts";

/** A message and its place. Its fields are built during the write, while the server adds the entries before it. */
interface Outgoing extends Omit<Addition, "fields"> {
  readonly batch: MessageBatch;
  readonly index: number;
}

const ID_FORMAT: ValueFormat = {
  expects: "MILLISECONDS or MILLISECONDS-SEQUENCE",
  parse: (text) => (/^(?:\*|\d{1,19}(?:-(?:\d{1,19}|\*))?)$/.test(text) ? text : undefined),
};
const BATCH_SIZE = 2048;
const MIB = 1024 * 1024;
/** The default `proto-max-bulk-len`. The server closes the connection on a larger value. */
const MAX_VALUE_BYTES = 512 * MIB;

export const sink = batchSink<Config, Client, Outgoing>({
  capabilities: () => ({ confirms: true, unsafeBufferReuse: true }),
  // Each batch ends with a wait for the server. A larger one from a queue would withhold messages from its other readers.
  hints: (_, { routeInput }) => (routeInput?.orderedCommit ? { defaultBatchSize: BATCH_SIZE } : {}),
  async open(context) {
    const { client, config, target } = context;
    if (context.drain && !isTemplate(streamOf(config, context))) await streamExists(context, true);
    const keepsForm = config.format === "auto" && context.routeInput?.system?.name === "redis";
    const plainFields = new PlainFields(config.keep_types, Object.keys(config.headers ?? {}));
    const fieldsOf = (batch: MessageBatch, index: number): Argument[] => {
      if (config.format === "normal") return toFields(batch, index);
      const metadata = batch.metadata(index);
      if (keepsForm && !metadata.has(FIELDS_AS_PAYLOAD)) return toFields(batch, index);
      const plain = plainFields.of(asBuffer(batch.payload(index)), metadata);
      if (typeof plain !== "string") return plain;
      if (config.format === "auto") return toFields(batch, index);
      const hint = "set format: auto to write such a payload to the field `payload`";
      throw errors.REJECTED({ target, reason: plain }, { hint });
    };
    const destination = new Destination(streamOf(config, context), context, (name) =>
      name === "" ? "it is empty" : undefined,
    );
    const ids = config.id == null ? undefined : new MessageOption("id", config.id, context, ID_FORMAT);
    const idOf = (batch: MessageBatch, index: number): string => {
      if (ids) return ids.resolve(batch, index) ?? "*";
      const id = config.keep_entry_ids ? batch.metadata(index).get(ENTRY_ID) : "*";
      if (id !== undefined) return id;
      const hint = "read a Redis stream with source_metadata: true, or remove keep_entry_ids";
      throw errors.INVALID_CONFIG({ target, reason: "the message has no entry id to keep" }, { hint });
    };
    const entries = new EntryWriter(context, await CommandWriter.load());

    /** Yields the valid records, and sets the outcomes of the others. */
    function* additionsOf(records: readonly Outgoing[], omitted: Map<number, Outcome>): Generator<Addition> {
      let skipped: Outcome | undefined;
      for (let i = 0; i < records.length; i++) {
        const { stream, id, batch, index } = records[i]!;
        try {
          if (skipped) omitted.set(i, skipped);
          else yield { stream, id, fields: fieldsOf(batch, index) };
        } catch (error) {
          omitted.set(i, failed(error as Error));
          if (context.stopsAtFailure && kindOf(error, "connection") === "permanent")
            skipped = failed(errors.NOT_ATTEMPTED({ target }));
        }
      }
    }

    return {
      edit: messageEditor(context),
      limits: { bytes: 16 * MIB, messageBytes: MAX_VALUE_BYTES },
      toRecord: (batch, index) => ({ stream: destination.resolve(batch, index), id: idOf(batch, index), batch, index }),
      async write(records, signal) {
        const omitted = new Map<number, Outcome>();
        const outcomes = await entries.add(additionsOf(records, omitted), signal);
        await client.awaitReplicas?.();

        let next = 0;
        return omitted.size === 0 ? outcomes : records.map((_, i) => omitted.get(i) ?? outcomes[next++]!);
      },
    };
  },
});
