// The options `value`, `tombstone`, `timestamp`, `partition` and `headers` of an output.

import {
  errors,
  integerFormat,
  type Message,
  type MessageBatch,
  messageEditor,
  MessageOption,
  type Metadata,
  type OpenContext,
  type ValueFormat,
} from "@mqb/sdk";
import { readDateTime } from "@mqb/sdk/tables";
import { fieldTemplate, type KafkaConfig } from "../config.ts";
import { RECORD, TOMBSTONE } from "../wire/names.ts";

const target = "the Kafka output";
/** The limit of 15 digits also applies to a time. */
const END_MS = 1e15;
const TIMESTAMP: ValueFormat = {
  expects: "milliseconds since the epoch, or a time such as 2026-01-31T12:00:00Z",
  parse(text) {
    // A time in seconds would silently mean 1970, and retention would delete the record.
    if (/^\d{12,15}$/.test(text)) return text;
    const ms = readDateTime(text)?.epochMilliseconds;
    return ms !== undefined && ms >= 0 && ms < END_MS ? `${ms}` : undefined;
  },
};

/**
 * Returns the message to write to a topic with this many partitions.
 * @throws `REJECTED` if a value is missing or invalid.
 */
export type RecordEditor = (batch: MessageBatch, index: number, partitions: number) => Message;

/** Returns `undefined` if none of the options is set. */
export function recordEditor(config: KafkaConfig, { clock }: OpenContext): RecordEditor | undefined {
  const context = { clock, config, target };
  const edit = messageEditor(context, {
    timestamp: { key: RECORD.timestamp, format: TIMESTAMP },
    partition: { key: RECORD.partition, format: integerFormat(2 ** 31 - 1) },
  });
  const values = config.value == null ? undefined : new MessageOption("value", fieldTemplate(config.value), context);
  if (!edit && !values && !config.tombstone) return undefined;
  return (batch, index, partitions) => {
    const message = edit?.(batch, index) ?? batch.at(index);
    const partition = config.partition == null ? undefined : configuredPartition(message.metadata);
    if (partition !== undefined && partition >= partitions)
      throw errors.REJECTED(
        { target, reason: `there is no partition ${partition}; the topic has the partitions 0 to ${partitions - 1}` },
        { hint: "add partitions to the topic, or set partitions=N for a new one" },
      );
    if (message.payload.length === 0 && message.metadata.has(TOMBSTONE)) return message;
    if (!values && !config.tombstone) return message;
    const value = values?.resolve(batch, index);
    return message.with({ payload: value ?? "", metadata: { [TOMBSTONE]: value === undefined ? "true" : undefined } });
  };
}

/** The partition that `recordEditor` has set. */
export function configuredPartition(metadata: Metadata): number | undefined {
  const text = metadata.get(RECORD.partition);
  return text === undefined ? undefined : Number(text);
}
