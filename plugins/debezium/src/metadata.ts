import { hash } from "node:crypto";
import { idFromBytes, type MessageId } from "@mqb/sdk";

/** The parts of a Kafka record, as `@mqb/kafka` names them. */
export const RECORD = {
  key: "mqb.kafka.key",
  keyBase64: "mqb.kafka.key_base64",
  nullKey: "mqb.kafka.null_key",
  tombstone: "mqb.kafka.tombstone",
  topic: "mqb.kafka.topic",
  sourceTopic: "mqb.src.kafka_topic",
} as const;

/** The `source` block of a decoded envelope, as JSON. */
export const SOURCE = "debezium.source";
/** Lists the columns that hold the JSON value `null` rather than SQL NULL, for the SQL sinks. */
export const JSON_NULLS = "mqb.sql.json_nulls";

/** The id of one of the messages that replace another. The first keeps the id. */
export function partId(id: MessageId, part: number): MessageId {
  return part === 0 ? id : idFromBytes(hash("sha256", `${id} ${part}`, "buffer").subarray(0, 16));
}
