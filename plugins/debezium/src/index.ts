import {
  API_VERSION,
  defineMiddleware,
  definePlugin,
  inputStage,
  type MessageEffects,
  type MessagePart,
  outputStage,
  type Plugin,
} from "@mqb/sdk";
import { CHANGE_CONTROL_KEYS, CHANGE_METADATA } from "@mqb/sdk/tables";
import { SOURCE_PART } from "@mqb/sdk/unstable";
import { type Config, type DebeziumConfig, schema } from "./config.ts";
import { Decoder } from "./decoder.ts";
import { Encoder } from "./encoder.ts";
import { JSON_NULLS, RECORD, SOURCE } from "./metadata.ts";

export type { DebeziumConfig };

declare module "@mqb/core/plugin" {
  interface MiddlewareConfigs {
    readonly debezium: DebeziumConfig;
  }
}

function writing(keys: readonly string[], sources: readonly MessagePart[]): NonNullable<MessageEffects["writes"]> {
  return Object.fromEntries(keys.map((key) => [`metadata:${key}`, sources]));
}

const DECODING: MessageEffects = {
  writes: {
    payload: ["payload"],
    ...writing([...Object.values(CHANGE_METADATA), SOURCE, JSON_NULLS, SOURCE_PART], ["payload"]),
  },
  selectsBy: ["payload"],
};

const ENCODING: MessageEffects = {
  writes: {
    // An envelope has the current time.
    payload: ["generated"],
    ...writing([RECORD.key, RECORD.nullKey, RECORD.tombstone, "__debezium.*", SOURCE_PART], ["payload"]),
  },
};

/** The `debezium` middleware. */
const plugin: Plugin = definePlugin({
  name: "@mqb/debezium",
  apiVersion: API_VERSION,
  controlMetadata: [
    ...CHANGE_CONTROL_KEYS,
    { key: RECORD.key, effect: "names the key columns, and the row that a tombstone deletes", hostileValue: "hostile" },
    { key: RECORD.keyBase64, effect: "the same, for a key that is not text", hostileValue: "/wA=" },
    { key: RECORD.nullKey, effect: "declares a table without a key", hostileValue: "true" },
    { key: SOURCE, effect: "provides the connector, time and position of an encoded event", hostileValue: "{}" },
  ],
  middlewares: {
    debezium: defineMiddleware({
      description:
        "Decodes Debezium's envelope from a source into change events, and encodes change events for a target",
      schema,
      readOnly: true,
      commands: { role: "codec" },
      effects: (_, { side }) => (side === "input" ? DECODING : ENCODING),
      inputCapabilities: (inner, config) => ({
        ...inner,
        changes: true,
        forwardsChanges: true,
        oldRows: config.old_values,
      }),
      // Consumers apply the envelopes, so one that fails must not be dropped by default.
      outputCapabilities: (inner, config) =>
        config.apply_changes === false ? inner : { ...inner, appliesChanges: true },
      input: inputStage((config: Config, context) => new Decoder(config, context)),
      output: outputStage((config: Config, context) => new Encoder(config, context)),
    }),
  },
});
export default plugin;
