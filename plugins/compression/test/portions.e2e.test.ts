import { ACK, type Delivery, Message, nack } from "@mqb/core/plugin";
import { messages, texts } from "@mqb/testkit";
import { expect, it } from "vitest";
import { compressedMessages, decompressedSource, NEVER } from "./support.ts";

const REASON = new Error("not now");
const LARGE = 33 * 1024 * 1024;
const TIMEOUT_MS = 60_000;

/** Five messages, of which the second and the fourth each end a portion. */
const large = new Message(Buffer.alloc(LARGE));
const compressed = await compressedMessages("lz4", [...messages(3), large]).then(([a, b, c, end]) => [
  a!,
  end!,
  b!,
  end!,
  c!,
]);

const inPortions = (config = {}) => decompressedSource({ algorithm: "lz4", ...config });

async function receiveAll(consumer: { receive(max: number, signal: AbortSignal): Promise<Delivery> }, count: number) {
  const deliveries: Delivery[] = [];
  for (let i = 0; i < count; i++) deliveries.push(await consumer.receive(10, NEVER));
  return deliveries;
}

it(
  "commits a delivery once, with each message's disposition",
  async () => {
    const { source, consumer } = await inPortions();
    source.push(compressed);
    const [a, b, c] = await receiveAll(consumer, 3);
    expect([a, b, c].map((one) => one!.batch.length)).toEqual([2, 2, 1]);
    expect(texts(c!.batch)).toEqual(["message 2"]);
    await a!.commit();
    await b!.commit([nack(REASON), ACK]);
    expect(source.commits).toHaveLength(0);
    await c!.commit();
    expect(source.commits[0]!.dispositions).toEqual([ACK, ACK, nack(REASON), ACK, ACK]);
  },
  TIMEOUT_MS,
);

it(
  "returns at most the requested number of messages",
  async () => {
    const { source, consumer } = await inPortions();
    source.push(compressed);
    const first = await consumer.receive(10, NEVER);
    expect(first.batch.length).toBe(2);
    expect((await consumer.receive(1, NEVER)).batch.length).toBe(1);
    expect((await consumer.receive(1, NEVER)).batch.length).toBe(1);
    expect(source.requested).toEqual([10]);
  },
  TIMEOUT_MS,
);

it(
  "commits settled messages and nacks the rest on close",
  async () => {
    const { source, consumer } = await inPortions();
    source.push(compressed);
    const [a] = await receiveAll(consumer, 2);
    await a!.commit();
    await consumer.close();
    expect(source.commits[0]!.dispositions?.map(({ type }) => type)).toEqual(["ack", "ack", "nack", "nack", "nack"]);
    expect(source.closed).toBe(true);
  },
  TIMEOUT_MS,
);

it(
  "does not commit an entirely unsettled delivery on close",
  async () => {
    const { source, consumer } = await inPortions();
    source.push(compressed);
    await receiveAll(consumer, 1);
    await consumer.close();
    expect(source.commits).toHaveLength(0);
  },
  TIMEOUT_MS,
);

it(
  "delivers earlier portions before an invalid payload fails the route",
  async () => {
    const { source, consumer } = await inPortions();
    source.push([...compressed.slice(0, 2), new Message("no frame")]);
    const [a] = await receiveAll(consumer, 1);
    await expect(consumer.receive(10, NEVER)).rejects.toMatchObject({ cause: { code: "MQB_COMPRESSION_UNREADABLE" } });
    await a!.commit();
    await consumer.close();
    expect(source.commits[0]!.dispositions?.map(({ type }) => type)).toEqual(["ack", "ack", "nack"]);
  },
  TIMEOUT_MS,
);

it(
  "rejects dropped messages with their portion and continues after an empty portion",
  async () => {
    const { source, context, consumer } = await inPortions({ on_error: "drop" });
    context.accounting.receive(3);
    source.push([...compressed.slice(0, 2), new Message("no frame")]);
    const [a, b] = await receiveAll(consumer, 2);
    expect(b).toMatchObject({ batch: { length: 0 } });
    await b!.commit();
    await a!.commit();
    expect(source.commits[0]!.dispositions?.map(({ type }) => type)).toEqual(["ack", "ack", "reject"]);
    expect(context.accounting.snapshot()).toMatchObject({ rejected: 1, inFlight: 2 });
  },
  TIMEOUT_MS,
);
