import { randomUUID } from "node:crypto";
import { createRequire } from "node:module";

const mqtt = createRequire(new URL("../../plugins/mqtt/package.json", import.meta.url))("mqtt");
const url = process.env.MQB_TEST_MQTT_URL ?? "mqtt://127.0.0.1:21893";
const login = { username: "admin", password: "test-password" };
/** The connector's default `max_inflight`. */
const WINDOW = 100;
const session = (clientId) => ({
  clientId,
  clean: false,
  properties: { sessionExpiryInterval: 3600, receiveMaximum: WINDOW },
});
const options = { ...login, protocolVersion: 5, reconnectPeriod: 0 };

async function withClient(settings, use) {
  const client = await mqtt.connectAsync(url, { ...options, ...settings });
  client.stream.setNoDelay(true);
  await use(client);
  await client.endAsync();
}

/** @type {import("../brokers.mjs").Adapter} */
export default {
  messages: 200_000,
  async create(topic) {
    await withClient(session(topic), (client) => client.subscribeAsync(topic, { qos: 1 }));
    const endpoint = { url, topic, ...login };
    return { input: { mqtt: { ...endpoint, client_id: topic } }, output: { mqtt: endpoint } };
  },
  remove: (clientId) => withClient({ clientId }, () => {}),
  write: (topic, batches) =>
    withClient({}, async (client) => {
      for (const batch of batches) {
        const payloads = batch.values();
        const publishAll = async () => {
          for (const payload of payloads) {
            const userProperties = { "mq_bridge.message_id": randomUUID().replaceAll("-", "") };
            await client.publishAsync(topic, payload, { qos: 1, properties: { userProperties } });
          }
        };
        await Promise.all(Array.from({ length: WINDOW }, publishAll));
      }
    }),
  // The public API acknowledges each message when this callback returns, so the loop cannot batch.
  async read(topic, store) {
    const client = mqtt.connect(url, { ...options, ...session(topic) });
    client.stream.setNoDelay(true);
    client.on("message", (_topic, payload) => store([payload]));
  },
};
