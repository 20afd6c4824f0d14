import { config } from "./config.ts";

const { KAFKA_URL, NATS_URL, NAMESPACE } = config;

/** Order events travel through a Kafka topic, or else a durable queue on disk. */
export const events = eventEndpoints();

/** Price requests travel through a NATS subject, or else within the process. */
export const prices = priceEndpoints();

function eventEndpoints() {
  if (!KAFKA_URL) return { target: "sled:data/events", source: "sled:data/events?delete_after_read=true" };

  const topic = { uri: KAFKA_URL, topic: `${NAMESPACE}.orders` };
  return {
    // The key keeps the events of one order in one partition, and so in sequence.
    target: { ...topic, key: "${metadata:order_id}" },
    // The partitions of a crashed replica wait for its session to expire, by default for 45 seconds.
    source: { ...topic, group_id: `${NAMESPACE}.invoices`, "session.timeout.ms": 6000 },
  };
}

function priceEndpoints() {
  const middlewares = [{ otel: {} }];
  if (!NATS_URL) {
    return { target: { memory: { topic: "prices", request_reply: true }, middlewares }, source: "memory://prices" };
  }

  const subject = `${NAMESPACE}.prices`;
  return {
    target: { nats: { url: NATS_URL, subject, request_reply: true, request_timeout_ms: 2000 }, middlewares },
    // `stream` names a queue group, so that only one replica replies to each request.
    source: { uri: NATS_URL, subject, no_jetstream: true, stream: "prices" },
  };
}
