import type { ControlKey } from "@mqb/sdk";

/** The metadata that the endpoint or the broker interprets. */
export const controlMetadata: readonly ControlKey[] = [
  {
    key: "mqb.mqtt.message_expiry",
    effect: "the broker discards the message after that many seconds",
    enabledBy: "an input of the same system, or preserve_expiration: true",
    hostileValue: "1",
  },
  { key: "mqb.mqtt.content_type", effect: "sets the content type", hostileValue: "\u0000" },
  { key: "mqb.mqtt.payload_format", effect: "marks a UTF-8 payload as text", hostileValue: "utf8" },
  { key: "mqb.mqtt.correlation_data", effect: "restores the bytes of correlation_id", hostileValue: "/wA=" },
  {
    key: "mqb.mqtt.user_properties",
    effect: "restores repeated user properties that are also in the metadata",
    hostileValue: '[["n",[]],["reply_to",[1]]]',
  },
  { key: "mqb.src.mqtt_retain", effect: "retains the message", enabledBy: "retain: preserve", hostileValue: "true" },
  { key: "mq_bridge.message_id", effect: "sets the message id", hostileValue: "0123456789abcdef0123456789abcdef" },
  {
    key: "mqb.packed_metadata",
    effect: "is unpacked into metadata, except for keys that the input sets itself",
    hostileValue: '[["mqb.src.forged","true"],["mqb.change.operation","truncate"]]',
  },
  {
    key: "reply_to",
    effect: "sets the response topic, and selects the topic of the reply",
    enabledBy: "a route that replies",
    hostileValue: "hostile",
  },
];
