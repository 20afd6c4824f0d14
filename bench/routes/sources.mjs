// The sources of the routes. Each function takes `{ size, count, folder }` and returns a `Source`.
import { randomUUID } from "node:crypto";
import { appendFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import amqp from "../brokers/amqp.mjs";
import kafkaAdapter, { countRecords, withProducer } from "../brokers/kafka.mjs";
import nats, { rewind } from "../brokers/nats.mjs";
import { post, untilListening } from "../http-clients.mjs";
import { inBatches, traffic } from "./traffic.mjs";

/**
 * @typedef {object} Source
 * @property {() => Promise<Reading>} open  Makes the events available to one run.
 * @property {() => Promise<void> | void} [remove]
 *
 * @typedef {object} Reading
 * @property {string} from  The endpoint in mqb's short form.
 * @property {object} input  The same in mq-bridge's syntax.
 * @property {(bridge: object) => Promise<void>} [ready]  Waits for a listener. The time until then is not counted.
 * @property {() => Promise<unknown>} [send]  Sends the events to it.
 * @property {() => Promise<void>} [close]
 */

const WEBHOOK = { host: "127.0.0.1", port: 28553 };
const WEBHOOK_CLIENTS = 64;

export const uniqueName = () => `bench-${randomUUID()}`;

const payloads = ({ size, count }) => inBatches(traffic(size, count).map(({ json }) => Buffer.from(json)));

/** A topic with the id as the key. With `keep`, it stays for the next benchmark with the same size and count. */
export async function fromKafka({ size, count, keep }) {
  const topic = keep ? `bench-${size}-${count}` : uniqueName();
  const { url } = (await kafkaAdapter.create(topic)).input.kafka;
  if ((await countRecords(topic)) === 0) {
    const records = traffic(size, count).map(({ id, json }) => ({ key: `${id}`, value: json }));
    await withProducer(async (producer) => {
      for (const messages of inBatches(records)) await producer.send({ topic, messages });
    });
  }

  return {
    open(group_id = uniqueName()) {
      return { from: `kafka://${url}/${topic}?group_id=${group_id}`, input: { kafka: { url, topic, group_id } } };
    },
    remove: () => keep || kafkaAdapter.remove(topic),
  };
}

export function fromFile({ size, count, folder }) {
  const path = join(folder, "events.jsonl");
  for (const lines of inBatches(traffic(size, count).map(({ json }) => `${json}\n`)))
    appendFileSync(path, lines.join(""));

  return { open: () => ({ from: path, input: { file: { path, format: "raw" } } }), remove: () => rmSync(path) };
}

/** A run empties the queue, so each gets its own. */
export function fromRabbitMq(load) {
  return {
    async open() {
      const queue = uniqueName();
      const { input } = await amqp.create(queue);
      await amqp.write(queue, payloads(load));
      return { from: `${input.amqp.url}?queue=${queue}`, input, close: () => amqp.remove(queue) };
    },
  };
}

/** Each run reads the stream with a new consumer. */
export async function fromNats(load) {
  const stream = uniqueName();
  const { input } = await nats.create(stream);
  await nats.write(stream, payloads(load));

  const reading = { from: `${input.nats.url}/${stream}?stream=${stream}`, input, close: () => rewind(stream) };
  return { open: () => reading, remove: () => nats.remove(stream) };
}

/** All versions of an id come from one client, which waits for each response. */
export function fromWebhooks({ size, count }) {
  const byClient = Map.groupBy(traffic(size, count), ({ id }) => id % WEBHOOK_CLIENTS);
  const bodies = Array.from(byClient.values(), (events) => events.map(({ json }) => json));
  const address = `${WEBHOOK.host}:${WEBHOOK.port}`;

  return {
    open: () => ({
      from: `http://${address}/?listen=true`,
      input: { http: { url: address } },
      ready: (bridge) => untilListening(bridge, WEBHOOK),
      send: () => post(WEBHOOK, bodies),
    }),
  };
}
