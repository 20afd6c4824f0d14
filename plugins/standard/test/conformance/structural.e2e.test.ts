import { type Message, MqbError, type OpenContext } from "@mqb/core/plugin";
import { fakePlugin, testConnector } from "@mqb/testkit";
import { describe, it } from "vitest";
import standard from "../../src/index.ts";

const TOPIC = { memory: { topic: "t", capacity: 1_000 } };

/** Everything that has arrived in the topic. */
async function read(context: OpenContext): Promise<Message[]> {
  const consumer = await context.nested.openConsumer(TOPIC, "read");
  const found: Message[] = [];
  for (;;) {
    const delivery = await consumer.receive(10_000, AbortSignal.abort());
    await delivery.commit();
    if (delivery.batch.length === 0) break;
    found.push(...delivery.batch);
  }
  await consumer.close();
  return found;
}

let revoked = false;

/** Forwards to the topic unless its permission is revoked. */
const guarded = fakePlugin({
  guarded: {
    async publisher(_, context) {
      const topic = await context.nested.openPublisher(TOPIC, "topic");
      return {
        async send(batch, signal) {
          if (revoked) throw new MqbError("MQB_TEST", "connection", "permission denied");
          return topic.send(batch, signal);
        },
        close: () => topic.close(),
      };
    },
  },
});

const environmentFaults = [
  {
    name: "permission of one branch revoked",
    inject() {
      revoked = true;
      return () => (revoked = false);
    },
  },
];

const OUTPUTS = {
  fanout: [{ null: {} }, { guarded: {} }],
  switch: { metadata_key: "no such key", cases: { a: { null: {} } }, default: { guarded: {} } },
};

for (const endpoint of ["fanout", "switch"] as const) {
  const output = OUTPUTS[endpoint];
  const fixture = { environmentFaults, fresh: async () => ({ output, read }) };
  testConnector({ describe, it }, { plugin: standard, plugins: [guarded], endpoint, config: { output }, fixture });
}
