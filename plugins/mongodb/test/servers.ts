import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createBridge, createRegistry, type Route } from "@mqb/core";
import { batchOf, describeError, kindOf, Message, type Plugin } from "@mqb/sdk";
import { CollectingPublisher, fakePlugin, recordingLogger } from "@mqb/testkit";
import { type Db, MongoClient } from "mongodb";
import { afterAll, expect, onTestFinished } from "vitest";
import plugin from "../src/index.ts";

export const MONGODB_URL = process.env["MQB_TEST_MONGODB_URL"] ?? "mongodb://mqb:test-password@127.0.0.1:27117";
export const SPARE_URL = process.env["MQB_TEST_MONGODB_SPARE_URL"] ?? "mongodb://127.0.0.1:27118";
export const WAIT_MS = 30_000;

export const uniqueName = (): string => `t${randomBytes(6).toString("hex")}`;

/** A document of any shape. */
export interface Doc {
  _id?: string | number | boolean | object | null;
  [field: string]: unknown;
}

/** A database that is dropped after the test file, accessed with the plain driver. It connects at first use. */
export function testDatabase(url = MONGODB_URL): Db {
  const client = new MongoClient(url, { writeConcern: { w: "majority" } });
  const db = client.db(uniqueName());
  afterAll(async () => {
    await db.dropDatabase();
    await client.close();
  }, WAIT_MS);
  return db;
}

/** A new collection, and the `mongodb` endpoint for it. */
export function testCollection(db: Db) {
  const collection = db.collection<Doc>(uniqueName());
  const endpoint = (options: object = {}) => ({
    mongodb: { url: MONGODB_URL, database: db.databaseName, collection: collection.collectionName, ...options },
  });
  return { collection, endpoint, documents: () => collection.find().sort("_id").toArray() };
}

/** A bridge with the MongoDB plugin and an output named `collect`. It is stopped after the test. */
export function testBridge(...plugins: Plugin[]) {
  const sink = new CollectingPublisher();
  const log = recordingLogger();
  // The wrapper keeps the sink open when a route reconnects.
  const publisher = { send: sink.send.bind(sink), close: async () => {} };
  const registry = createRegistry([plugin, fakePlugin({ collect: { publisher } }), ...plugins]);
  const baseDir = mkdtempSync(join(tmpdir(), "mqb-test-"));
  const bridge = createBridge({ registry, log, baseDir });
  onTestFinished(async () => {
    sink.release();
    await bridge.stop();
    rmSync(baseDir, { recursive: true, force: true });
  });
  const start = async (config: object, name = uniqueName()): Promise<Route> => {
    const defaults = { output: { collect: {} }, reconnect_interval_ms: 20, startup_timeout_ms: WAIT_MS };
    const route = bridge.route(name, { ...defaults, ...config });
    await route.start();
    return route;
  };
  const drain = async (config: object, name?: string): Promise<void> => {
    const { outcome, error, accounting } = await (await start({ exit_on_empty: true, ...config }, name)).done;
    expect({ outcome, error, dropped: accounting.dropped }).toEqual({ outcome: "completed", dropped: 0 });
  };
  /** Sends one batch. Returns for each message "ok", "deduplicated", "KIND: error" or the reply. */
  const send = async (endpoint: object, ...messages: (string | Message)[]): Promise<(string | Message)[]> => {
    const output = await bridge.openPublisher(endpoint);
    const batch = batchOf(messages.map((one) => (typeof one === "string" ? new Message(one) : one)));
    const outcomes = await output.send(batch, new AbortController().signal);
    await output.close();
    return messages.map((_, i) => {
      const outcome = outcomes?.[i];
      if (outcome?.type === "failed") return `${kindOf(outcome.error, "retryable")}: ${describeError(outcome.error)}`;
      if (outcome?.type === "deduplicated") return outcome.type;
      return outcome?.type === "replied" ? outcome.message : "ok";
    });
  };
  return { bridge, sink, log, start, drain, send, texts: () => sink.messages.map((message) => message.text()) };
}
