import type { EndpointConfig, RouteConfig } from "@mqb/core/plugin";
import { TempDir } from "@mqb/testkit";
import { type Bridge, createBridge, type HandlerContext, type Message, silentLogger } from "../src/index.ts";

export const NEVER = new AbortController().signal;

export const context: HandlerContext = { signal: NEVER, attempt: 1, log: silentLogger };

/** Runs messages through a route with a handler and returns the output. */
export async function through(handler: RouteConfig["handler"], messages: readonly Message[], options: object = {}) {
  await using dir = await TempDir.create();
  const bridge = createBridge({ log: silentLogger, drainIdleMs: 20, baseDir: dir.path });
  const [input, output] = [{ memory: { topic: "in" } }, { memory: { topic: "out" } }];
  await bridge.sendBatch(input, messages);

  const config = { input, output, handler: handler!, exit_on_empty: true, ...options };
  const route = bridge.route("r", config, { limit: messages.length });
  await route.start();
  const result = await route.done;
  return { bridge, result, out: await contents(bridge, output) };
}

/** Returns the messages queued in a topic. */
export async function contents(bridge: Bridge, endpoint: EndpointConfig | string): Promise<readonly Message[]> {
  const consumer = await bridge.openConsumer(endpoint);
  const { batch } = await consumer.receive(1000, AbortSignal.abort());
  await consumer.close();
  return [...batch];
}

export const texts = (messages: Iterable<Message>): string[] => Array.from(messages, (message) => message.text());
