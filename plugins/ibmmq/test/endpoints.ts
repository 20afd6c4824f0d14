import { batchOf, type Message, type Plugin, systemClock } from "@mqb/sdk";
import { fakeContext } from "@mqb/testkit";
import { onTestFinished } from "vitest";
import { schema } from "../src/config.ts";

export const SERVER = { url: "localhost(1414)", queue_manager: "QM1", channel: "APP.SVRCONN" };

export async function openSink(plugin: Plugin, config: object) {
  const context = fakeContext({ side: "output", clock: systemClock });
  const publisher = await plugin.endpoints!["ibmmq"]!.output!.open(schema.parse({ ...SERVER, ...config }), context);
  onTestFinished(() => publisher.close());
  const send = (messages: readonly Message[]) => publisher.send(batchOf(messages), context.signal);
  return { publisher, send, log: context.log };
}

export async function openSource(plugin: Plugin, config: object, draining = false) {
  const context = fakeContext({ side: "input", clock: systemClock, drain: draining ? {} : undefined });
  const consumer = await plugin.endpoints!["ibmmq"]!.input!.open(schema.parse({ ...SERVER, ...config }), context);
  onTestFinished(() => consumer.close());
  return { consumer, receive: (max = 1000) => consumer.receive(max, context.signal), log: context.log };
}
