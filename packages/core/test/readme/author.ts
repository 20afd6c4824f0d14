import {
  batchOf,
  type ConfigSchema,
  defineEndpoint,
  definePlugin,
  endOfInput,
  type InputCapabilities,
  Message,
  MqbError,
  type OutputCapabilities,
} from "@mqb/core/plugin";

interface Settings {
  readonly topic: string;
}

// Real plugins use a zod schema, which also provides JSON Schema, hints and reference docs.
const schema: ConfigSchema<Settings> = {
  "~standard": { version: 1, vendor: "example", validate: (value) => ({ value: value as Settings }) },
};

const topics = new Map<string, string[]>([["letters", ["a", "b", "c"]]]);

const shelf = defineEndpoint<Settings>({
  description: "Topics in a map",
  schema,
  input: {
    capabilities: (): Partial<InputCapabilities> => ({
      redelivery: "durable",
      orderedCommit: false,
      replies: false,
      stableIds: false,
      positions: "none",
      bounded: true,
    }),
    open({ topic }) {
      const texts = topics.get(topic);
      if (!texts) throw new MqbError("SHELF_NO_TOPIC", "config", `there is no topic "${topic}"`);
      return {
        async receive(max) {
          if (texts.length === 0) throw endOfInput();
          const taken = texts.splice(0, max);
          return {
            batch: batchOf(taken.map((text) => new Message(text))),
            async commit(dispositions) {
              texts.unshift(...taken.filter((_, i) => dispositions?.[i]?.type === "nack"));
            },
          };
        },
        async close() {},
      };
    },
  },
  output: {
    capabilities: (): OutputCapabilities => ({
      confirms: true,
      replies: false,
      ordered: false,
      idempotent: false,
    }),
    open: ({ topic }) => ({
      async send(batch) {
        const texts = topics.get(topic) ?? [];
        topics.set(topic, [...texts, ...Array.from(batch, (message) => message.text())]);
        return undefined;
      },
      async close() {},
    }),
  },
});

export default definePlugin({ name: "mqb-plugin-shelf", apiVersion: 2, endpoints: { shelf } });
