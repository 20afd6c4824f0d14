import { API_VERSION, type ControlKey, definePlugin } from "@mqb/sdk";
import type { KafkaOptions } from "./config.ts";
import { kafka } from "./endpoint.ts";
import { kafkaScheme } from "./uri.ts";

export type { KafkaConfig, KafkaOptions, KafkaToken, KafkaTokenProvider } from "./config.ts";
export { kafkaErrors } from "./errors.ts";

declare module "@mqb/core/plugin" {
  interface EndpointConfigs {
    readonly kafka: KafkaOptions;
  }
}

/** The metadata that the endpoint interprets. */
const controlMetadata: readonly ControlKey[] = [
  { key: "mqb.kafka.tombstone", effect: "writes an empty payload as a null value", hostileValue: "true" },
  { key: "mqb.kafka.key", effect: "sets the record's key, and so its partition", hostileValue: "hostile" },
  { key: "mqb.kafka.key_base64", effect: "sets a binary key", hostileValue: "/wA=" },
  { key: "mqb.kafka.null_key", effect: "writes a record without a key", hostileValue: "true" },
  {
    key: "mqb.kafka.timestamp",
    effect: "sets the record's timestamp, unless preserve_timestamp is false",
    hostileValue: "4102444800000",
  },
  {
    key: "mqb.kafka.headers",
    effect: "restores the bytes and order of headers that are also in the metadata",
    hostileValue: '[["mqb.src.forged","true"],["mqb.kafka.tombstone","true"]]',
  },
  { key: "mq_bridge.message_id", effect: "sets the message id", hostileValue: "0123456789abcdef0123456789abcdef" },
  { key: "message_id", effect: "sets the message id on input", hostileValue: "1" },
  {
    key: "reply_to",
    effect: "selects the topic of the reply",
    enabledBy: "a route that replies",
    hostileValue: "hostile",
  },
];

export default definePlugin({
  name: "@mqb/kafka",
  apiVersion: API_VERSION,
  controlMetadata,
  endpoints: { kafka },
  schemes: { kafka: kafkaScheme },
});
