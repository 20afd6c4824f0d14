import { randomInt } from "node:crypto";
import { batchOf, type Message, systemClock } from "@mqb/core/plugin";
import { fakeContext } from "@mqb/testkit";
import { onTestFinished } from "vitest";
import type { Socket } from "zeromq";
import { schema } from "../src/config.ts";
import plugin from "../src/index.ts";

const endpoint = plugin.endpoints!["zeromq"]!;

/** An unused address. It has its own loopback host, because a port that is free now may be taken later. */
export function freshUrl(): string {
  return `tcp://127.${randomInt(1, 255)}.${randomInt(256)}.${randomInt(1, 255)}:29330`;
}

/** Binds a peer to a free TCP port until the test ends. */
export async function bound<S extends Socket>(socket: S): Promise<{ peer: S; url: string }> {
  socket.linger = 0;
  onTestFinished(() => socket.close());
  await socket.bind("tcp://127.0.0.1:*");
  return { peer: socket, url: socket.lastEndpoint! };
}

export async function openSink(config: object, draining = false) {
  const context = fakeContext({ side: "output", clock: systemClock, drain: draining ? {} : undefined });
  const publisher = await endpoint.output!.open(schema.parse(config), context);
  onTestFinished(() => publisher.close());
  const send = (messages: readonly Message[], signal = context.signal) => publisher.send(batchOf(messages), signal);
  return { publisher, send, log: context.log };
}

export async function openSource(config: object) {
  const context = fakeContext({ side: "input", clock: systemClock });
  const consumer = await endpoint.input!.open(schema.parse(config), context);
  onTestFinished(() => consumer.close());
  const receive = () => consumer.receive(1024, context.signal);
  /** Receives and acks at least `count` messages. */
  async function take(count: number): Promise<Message[]> {
    const messages: Message[] = [];
    while (messages.length < count) {
      const delivery = await receive();
      messages.push(...delivery.batch);
      await delivery.commit();
    }
    return messages;
  }
  return { consumer, receive, take, log: context.log };
}

export function probe(config: object) {
  return endpoint.commands!.probe!(schema.parse(config), fakeContext({ side: "output", clock: systemClock }));
}
