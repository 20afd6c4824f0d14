import { type Bridge, createBridge, type Registry, type RouteRunOptions } from "@mqb/core";
import { batchOf, type EndpointConfig, type HandlerContext, type Message, silentLogger } from "@mqb/core/plugin";
import standard from "@mqb/standard";
import { createCodeRegistry } from "../src/index.ts";

export const NEVER = new AbortController().signal;

export const context: HandlerContext = { signal: NEVER, attempt: 1, log: silentLogger };

export function bridgeOf(registry: Registry = createCodeRegistry([standard])): Bridge {
  return createBridge({ registry });
}

/** Runs messages through a route with a handler and returns the output. */
export async function through(run: RouteRunOptions, messages: readonly Message[], options: object = {}) {
  const bridge = bridgeOf();
  const input = await bridge.openPublisher({ memory: { topic: "in" } });
  if (messages.length > 0) await input.send(batchOf(messages), NEVER);
  const route = bridge.route(
    "r",
    { input: { memory: { topic: "in" } }, output: { memory: { topic: "out" } }, exit_on_empty: true, ...options },
    { limit: messages.length, ...run },
  );
  await route.start();
  const result = await route.done;
  return { bridge, result, out: await contents(bridge, { memory: { topic: "out" } }) };
}

/** Returns the messages queued in a topic. */
export async function contents(bridge: Bridge, endpoint: EndpointConfig): Promise<readonly Message[]> {
  const consumer = await bridge.openConsumer(endpoint);
  const { batch } = await consumer.receive(1000, AbortSignal.abort());
  await consumer.close();
  return [...batch];
}
