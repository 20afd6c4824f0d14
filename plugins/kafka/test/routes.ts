import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type BridgeOptions, createBridge, createRegistry, type Route } from "@mqb/core";
import { describeError, type Message } from "@mqb/core/plugin";
import file from "@mqb/file";
import standard from "@mqb/standard";
import { CollectingPublisher, fakePlugin } from "@mqb/testkit";
import type { ITopicConfig, Message as KafkaRecord } from "kafkajs";
import { expect, onTestFinished } from "vitest";
import plugin, { type KafkaOptions } from "../src/index.ts";
import { createTopic, produce } from "./admin.ts";
import { freshName, KAFKA_URL } from "./server.ts";

export function kafka(topic: string | string[], options: KafkaOptions = {}): { readonly kafka: KafkaOptions } {
  return { kafka: { url: KAFKA_URL, topic, ...options } };
}

/** Creates a topic and fills it with kafkajs. */
export async function topicWith(records: readonly KafkaRecord[], config: Partial<ITopicConfig> = {}): Promise<string> {
  const { topic = freshName() } = config;
  await createTopic(topic, config);
  if (records.length > 0) await produce(topic, records);
  return topic;
}

/** Starts a route that stops with the test. Without an `output`, it writes to `sink`. */
export async function startRoute(
  config: object,
  sink: CollectingPublisher = new CollectingPublisher(),
  options: Pick<BridgeOptions, "log" | "baseDir"> = {},
): Promise<Route> {
  const registry = createRegistry([plugin, file, standard, fakePlugin({ sink: { publisher: () => sink } })]);
  const defaults = { startup_timeout_ms: 30_000, reconnect_interval_ms: 100, output: { sink: {} } };
  const baseDir = mkdtempSync(join(tmpdir(), "mqb-kafka-"));
  const route = createBridge({ registry, baseDir, ...options }).route("r", { ...defaults, ...config } as never);
  onTestFinished(async () => {
    await route.stop();
    rmSync(baseDir, { recursive: true, force: true });
  }, 60_000);
  await route.start();
  return route;
}

/** Drains `input`. Without an `output`, resolves with the messages. */
export async function drain(input: object, config: object = {}): Promise<readonly Message[]> {
  const sink = new CollectingPublisher();
  const { outcome, error } = await (await startRoute({ exit_on_empty: true, input, ...config }, sink)).done;
  expect(outcome, describeError(error)).toBe("completed");
  return sink.messages;
}

export const texts = (messages: Iterable<Message>): string[] => Array.from(messages, (message) => message.text());
