import { asBuffer, errors, type MessageBatch, type MqbError } from "@mqb/sdk";
import type { RecordGroup } from "./infer.ts";

const START = /^\s*\{\s*"schema"\s*:\s*\{\s*"type"\s*:\s*"struct"/;
const HEAD_BYTES = 128;

/** Whether these messages come from Kafka Connect's JsonConverter. Their two fields are not the columns of their rows. */
export function isConnectWrapper(batch: MessageBatch, { fields, indices }: RecordGroup): boolean {
  // A group may omit a `payload` that is null.
  if (fields.length > 2 || (fields[1] ?? "payload") !== "payload") return false;
  return START.test(asBuffer(batch.payload(indices[0]!)).toString("latin1", 0, HEAD_BYTES));
}

/** The remedy is in the reason, because an error that wraps this one has its own hint. */
export function connectWrapperError(target: string): MqbError {
  const reason =
    "it has Kafka Connect's schema and payload; append '|debezium' to the source to store its row, or '|edit?wrap=record' to store it whole";
  return errors.REJECTED({ target, reason });
}
