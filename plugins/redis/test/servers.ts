import { randomBytes } from "node:crypto";
import { createBridge, createRegistry, type Route } from "@mqb/core";
import type { Plugin } from "@mqb/sdk";
import { CollectingPublisher, fakePlugin, recordingLogger } from "@mqb/testkit";
import { Redis } from "ioredis";
import { afterAll, expect, onTestFinished } from "vitest";
import { temporaryBaseDir } from "../../../scripts/testing/base-dir.ts";
import plugin from "../src/index.ts";

export const REDIS_URL = process.env["MQB_TEST_REDIS_URL"] ?? "redis://127.0.0.1:26379";
export const SPARE_URL = process.env["MQB_TEST_REDIS_SPARE_URL"] ?? "redis://127.0.0.1:26382";

export const uniqueName = (): string => `t${randomBytes(6).toString("hex")}`;

/** A client for setup and inspection that lasts as long as the test file. */
export async function adminClient(url: string): Promise<Redis> {
  const client = new Redis(url, {
    protocol: 2,
    lazyConnect: true,
    retryStrategy: () => 20,
    maxRetriesPerRequest: null,
  });
  client.on("error", () => {});
  afterAll(() => client.disconnect());
  await client.connect();
  return client;
}

/** A bridge with the Redis plugin and an output named `collect`. It is stopped after the test. */
export function testBridge(...plugins: Plugin[]) {
  const sink = new CollectingPublisher();
  const log = recordingLogger();
  // The wrapper keeps the sink open when a route reconnects.
  const publisher = { send: sink.send.bind(sink), close: async () => {} };
  const registry = createRegistry([plugin, fakePlugin({ collect: { publisher } }), ...plugins]);
  const bridge = createBridge({ registry, log, baseDir: temporaryBaseDir() });
  onTestFinished(async () => {
    sink.release();
    await bridge.stop();
  });
  const start = async (config: object, name = uniqueName()): Promise<Route> => {
    const route = bridge.route(name, {
      output: { collect: {} },
      reconnect_interval_ms: 20,
      startup_timeout_ms: 60_000,
      ...config,
    });
    await route.start();
    return route;
  };
  const drain = async (config: object, name?: string): Promise<void> => {
    const { outcome, error } = await (await start({ exit_on_empty: true, ...config }, name)).done;
    expect({ outcome, error }).toEqual({ outcome: "completed" });
  };
  return { bridge, sink, log, start, drain, texts: () => sink.messages.map((message) => message.text()) };
}
