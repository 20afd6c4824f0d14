import {
  batchOf,
  type Clock,
  type Consumer,
  type Delivery,
  type Disposition,
  Message,
  type Publisher,
  systemClock,
} from "@mqb/core/plugin";
import type { ProbeResult } from "@mqb/sdk/commands";
import { type FakeContext, type FakeContextOverrides, fakeContext, type RecordingLogger } from "@mqb/testkit";
import type { NatsConfig, NatsOptions } from "../src/config.ts";
import { natsSchema } from "../src/config.ts";
import plugin from "../src/index.ts";

const nats = plugin.endpoints!["nats"]!;

type Overrides = FakeContextOverrides<Clock, RecordingLogger>;

/** Opens and closes sources and sinks as a route would, with the real clock. */
export class Endpoints implements AsyncDisposable {
  readonly context: FakeContext<Clock>;
  private readonly opened: { close(): Promise<void> }[] = [];

  constructor(overrides: Overrides = {}) {
    this.context = fakeContext<Clock>({ clock: systemClock, ...overrides });
  }

  async input(config: NatsOptions, more: Partial<FakeContext<Clock>> = {}): Promise<Consumer> {
    const consumer = await nats.input!.open(parsed(config), { ...this.context, side: "input", ...more });
    this.opened.push(consumer);
    return consumer;
  }

  async output(config: NatsOptions): Promise<Publisher> {
    const publisher = await nats.output!.open(parsed(config), { ...this.context, side: "output" });
    this.opened.push(publisher);
    return publisher;
  }

  /** The results of `mqb doctor`. */
  async probe(config: NatsOptions, side: "input" | "output"): Promise<readonly ProbeResult[]> {
    return await nats.commands!.probe!(parsed(config), { ...this.context, side });
  }

  get warnings(): string {
    return this.context.log.at("warn").join("\n");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const endpoint of this.opened) await endpoint.close();
  }
}

function parsed(config: NatsOptions): NatsConfig {
  return natsSchema.parse(config);
}

export const forever: AbortSignal = new AbortController().signal;

/** Receives `count` messages. With `decide`, commits each delivery. */
export async function receive(
  consumer: Consumer,
  count: number,
  decide?: (text: string) => Disposition | undefined,
  max = 1024,
): Promise<{ readonly texts: string[]; readonly deliveries: Delivery[] }> {
  const texts: string[] = [];
  const deliveries: Delivery[] = [];
  const timeout = AbortSignal.timeout(60_000);
  while (texts.length < count) {
    const delivery = await consumer.receive(max, timeout);
    if (timeout.aborted) throw new Error(`received ${texts.length} of ${count} messages: ${texts.join(", ")}`);
    deliveries.push(delivery);
    const found = Array.from(delivery.batch, (message) => message.text());
    texts.push(...found);
    if (decide) await delivery.commit(found.map((text) => decide(text) ?? { type: "ack" }));
  }
  return { texts, deliveries };
}

/** Whether no message arrives within `ms`. */
export async function receivesNothing(consumer: Consumer, ms: number): Promise<boolean> {
  const { batch } = await consumer.receive(10, AbortSignal.timeout(ms));
  return batch.length === 0;
}

/** Sends one message per text, and returns the error of each, or the type of its outcome. */
export async function send(publisher: Publisher, ...texts: string[]): Promise<unknown[]> {
  const outcomes = await publisher.send(batchOf(texts.map((text) => new Message(text))), forever);
  return texts.map((_, index) => {
    const outcome = outcomes?.[index];
    return outcome?.type === "failed" ? outcome.error : (outcome?.type ?? "accepted");
  });
}
