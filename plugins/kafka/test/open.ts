import { batchOf, type Consumer, Message, type OpenContext, type Publisher, systemClock } from "@mqb/core/plugin";
import { fakeContext } from "@mqb/testkit";
import { kafkaSchema } from "../src/config.ts";
import plugin, { type KafkaOptions } from "../src/index.ts";

const { input, output } = plugin.endpoints!["kafka"]!;

/** An open context with a real clock. */
export function contextFor(side: "input" | "output", extra: Partial<OpenContext> = {}): OpenContext {
  return fakeContext({ clock: systemClock, side, path: side, ...extra } as never) as OpenContext;
}

export async function openInput(options: KafkaOptions, extra: Partial<OpenContext> = {}): Promise<Consumer> {
  return input!.open(kafkaSchema.parse(options), contextFor("input", extra));
}

export async function openOutput(options: KafkaOptions, extra: Partial<OpenContext> = {}): Promise<Publisher> {
  return output!.open(kafkaSchema.parse(options), contextFor("output", extra));
}

/** Sends messages and closes the output. Throws the first failure. */
export async function sendAll(options: KafkaOptions, messages: readonly (string | Message)[]): Promise<void> {
  const publisher = await openOutput(options);
  try {
    const batch = batchOf(messages.map((item) => (typeof item === "string" ? new Message(item) : item)));
    const outcomes = await publisher.send(batch, new AbortController().signal);
    const failure = outcomes?.find(({ type }) => type === "failed");
    if (failure?.type === "failed") throw failure.error;
  } finally {
    await publisher.close();
  }
}

/** Reads and commits a number of messages, and closes the input. */
export async function receiveAll(options: KafkaOptions, count: number): Promise<Message[]> {
  const consumer = await openInput(options);
  const received: Message[] = [];
  try {
    while (received.length < count) {
      const delivery = await consumer.receive(count - received.length, AbortSignal.timeout(60_000));
      if (delivery.batch.length === 0) throw new Error(`received ${received.length} of ${count} messages`);
      received.push(...delivery.batch);
      await delivery.commit();
    }
    return received;
  } finally {
    await consumer.close();
  }
}
