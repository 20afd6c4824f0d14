import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createBridge, createRegistry } from "@mqb/core";
import file from "@mqb/file";
import { batchOf, describeError, kindOf, Message } from "@mqb/sdk";
import standard from "@mqb/standard";
import { CollectingPublisher, fakePlugin, recordingLogger } from "@mqb/testkit";
import { onTestFinished } from "vitest";
import plugin from "../src/index.ts";

export const URL_MAIN = process.env["MQB_TEST_CLICKHOUSE_URL"] ?? "http://mqb:test-password@127.0.0.1:28123";

export const uniqueName = (): string => `t${randomBytes(6).toString("hex")}`;

/** Runs a statement without the connector or its client library. Returns the lines of the result. */
export async function sql(query: string, server = URL_MAIN): Promise<string[]> {
  const { origin, username, password } = new URL(server);
  const headers = { "X-ClickHouse-User": username, "X-ClickHouse-Key": password, Connection: "close" };
  const response = await fetch(origin, { method: "POST", headers, body: query });
  const text = await response.text();
  if (!response.ok) throw new Error(text);
  return text.split("\n").slice(0, -1);
}

/** Returns the name for a table that is dropped after the test. */
export function dropAfterTest(): string {
  const table = uniqueName();
  onTestFinished(async () => void (await sql(`DROP TABLE IF EXISTS ${table} SYNC`)));
  return table;
}

/** Creates a table that is dropped after the test. */
export async function createTable(columns: string, engine = "MergeTree ORDER BY tuple()"): Promise<string> {
  const table = dropAfterTest();
  await sql(`CREATE TABLE ${table} (${columns}) ENGINE = ${engine}`);
  return table;
}

/** A bridge with an output named `collect`. It is stopped after the test. */
export function testBridge() {
  const sink = new CollectingPublisher();
  const log = recordingLogger();
  const publisher = { send: sink.send.bind(sink), close: async () => {} };
  const registry = createRegistry([plugin, standard, file, fakePlugin({ collect: { publisher } })]);
  const baseDir = mkdtempSync(join(tmpdir(), "mqb-test-"));
  const bridge = createBridge({ registry, log, baseDir });
  onTestFinished(async () => {
    await bridge.stop();
    rmSync(baseDir, { recursive: true });
  });
  async function drain(config: object) {
    const options = { output: { collect: {} }, exit_on_empty: true, startup_timeout_ms: 60_000 };
    const route = bridge.route("r", { ...options, ...config });
    await route.start();
    return route.done;
  }
  return { bridge, log, drain, texts: () => sink.messages.map((message) => message.text()) };
}

/** Opens an output. The returned function yields "ok", the reply's payload or "KIND: error" for each message. */
export async function openOutput(config: object) {
  const clickhouse = { url: URL_MAIN, value_format: "standard", ...config };
  const publisher = await testBridge().bridge.openPublisher({ clickhouse });
  onTestFinished(() => publisher.close());
  return async (...messages: (string | Message)[]): Promise<string[]> => {
    const batch = batchOf(messages.map((one) => (typeof one === "string" ? new Message(one) : one)));
    const outcomes = await publisher.send(batch, new AbortController().signal);
    return messages.map((_, i) => {
      const outcome = outcomes?.[i];
      if (outcome?.type === "failed") return `${kindOf(outcome.error, "retryable")}: ${describeError(outcome.error)}`;
      return outcome?.type === "replied" ? outcome.message.text() : "ok";
    });
  };
}
