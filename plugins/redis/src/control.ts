import type { ControlKey } from "@mqb/sdk";

/** The metadata that the endpoint interprets. */
export const controlMetadata: readonly ControlKey[] = [
  {
    key: "mqb.redis.fields_as_payload",
    effect: "writes a JSON object of strings as the entry's fields, if the input can rebuild it exactly",
    hostileValue: "true",
  },
  {
    key: "mqb.redis.extra_fields",
    effect: "restores binary and repeated fields",
    hostileValue: '[["payload","hostile"]]',
  },
  { key: "mq_bridge.message_id", effect: "sets the message id", hostileValue: "0123456789abcdef0123456789abcdef" },
];
