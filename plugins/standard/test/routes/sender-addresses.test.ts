import { API_VERSION, createBridge, createRegistry, definePlugin } from "@mqb/core";
import { batchOf, Message, savedMetadata } from "@mqb/sdk";
import { ANY_CONFIG, CollectingPublisher, fakePlugin, ScriptedConsumer, TempDir } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import standard from "../../src/index.ts";

it.each(["topic", "socket", "stream"] as const)("an address stays the sender's after it passed a %s", async (kind) => {
  const dir = await TempDir.create();
  const link = {
    topic: { memory: { topic: "t" } },
    socket: { memory: { url: `ipc://${dir.file("s.sock")}` } },
    stream: { stream_buffer: { topic: "t" } },
  }[kind];
  const reader = kind === "stream" ? { stream_buffer: { topic: "t", correlation_id: "c" } } : link;

  const metadata = { correlation_id: "c", "mqb.kafka.topic": "orders", "mqb.mqtt.topic": "door/open" };
  const consumer = new ScriptedConsumer().push(batchOf([new Message("a", metadata)]));
  const input = { capabilities: () => ({ system: { name: "kafka" } }), open: () => consumer };
  const endpoints = { broker: { description: "", schema: ANY_CONFIG, input } };
  const sink = new CollectingPublisher();
  const plugins = [
    definePlugin({ name: "broker", apiVersion: API_VERSION, endpoints }),
    fakePlugin({ sink: { publisher: sink } }),
  ];
  const bridge = createBridge({ registry: createRegistry([standard, ...plugins]) });
  onTestFinished(async () => {
    await bridge.stop();
    await dir.remove();
  });

  const routes: Record<string, object> = {
    save: { input: reader, output: { sink: {} } },
    receive: { input: { broker: {} }, output: link },
  };
  for (const [name, config] of Object.entries(routes)) await bridge.route(name, config).start();
  await expect.poll(() => sink.messages).toHaveLength(1);

  const names = savedMetadata(sink.messages[0]!.metadata).map(([name]) => name);
  expect(names).toEqual(["correlation_id", "mqb.kafka.topic", "sender.mqb.mqtt.topic"]);
});
