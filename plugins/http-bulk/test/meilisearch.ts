import { randomUUID } from "node:crypto";
import { Message } from "@mqb/sdk";
import standard from "@mqb/standard";
import { type Address, type ConnectorUnderTest, type EnvironmentFault, TempDir, type TestTarget } from "@mqb/testkit";
import plugin from "../src/index.ts";

export const URL_MAIN = process.env["MQB_TEST_MEILISEARCH_URL"] ?? "http://127.0.0.1:27700";
export const KEY = process.env["MQB_TEST_MEILISEARCH_KEY"] ?? "test-password-0123456";

/** An independent client. */
export async function call<T>(method: string, url: string, body?: unknown): Promise<T> {
  const headers = { authorization: `Bearer ${KEY}`, "content-type": "application/json", connection: "close" };
  const response = await fetch(url, { method, headers, body: JSON.stringify(body) });
  const text = await response.text();
  if (!response.ok) throw new Error(text);
  return JSON.parse(text || "null") as T;
}

/** Sends a request that creates a task, and waits until the task has succeeded. */
export async function task(method: string, url: string, body?: unknown): Promise<void> {
  const { taskUid } = await call<{ taskUid: number }>(method, url, body);
  for (;;) {
    const { status, error } = await call<{ status: string; error: unknown }>(
      "GET",
      new URL(`/tasks/${taskUid}`, url).href,
    );
    if (error) throw new Error(JSON.stringify(error));
    if (status === "succeeded") return;
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
}

interface Target extends TestTarget {
  /** Deletes the target's API key and returns the function that restores it. */
  revoke(): Promise<() => unknown>;
}

export function connectorOn(url: string): ConnectorUnderTest<Target> {
  const { hostname, port } = new URL(url);
  const server = { host: hostname, port: Number(port) };
  const sides = (address: Address, index: string, api_key: string, checkpoint_store: string) => {
    const output = { url: `http://${address.host}:${address.port}`, index, api_key, primary_key: "id" };
    return { input: { ...output, cursor_id: "c", checkpoint_store, polling_interval_ms: 20 }, output };
  };
  const revoked = (side: "input" | "output"): EnvironmentFault<Target> => ({
    name: "the API key is deleted",
    side,
    inject: (target) => target.revoke(),
  });
  return {
    plugin,
    plugins: [standard],
    endpoint: "meilisearch",
    config: sides(server, "books", KEY, "file:///cursors.json"),
    fixture: {
      async fresh() {
        const uid = randomUUID();
        const dir = await TempDir.create();
        const grant = () =>
          call<{ key: string }>("POST", `${url}/keys`, { uid, actions: ["*"], indexes: [uid], expiresAt: null });
        const { key } = await grant();
        await task("POST", `${url}/indexes`, { uid, primaryKey: "id" });
        const via = (address: Address) => sides(address, uid, key, `file://${dir.file("cursors.json")}`);
        return {
          via,
          ...via(server),
          revoke: () => call("DELETE", `${url}/keys/${uid}`).then(() => grant),
          async cleanup() {
            await call("DELETE", `${url}/indexes/${uid}`);
            await dir[Symbol.asyncDispose]();
          },
        };
      },
      message: (n) => new Message(`{"id":${n},"text":"message ${n}"}`),
      identify: (message) => (JSON.parse(message.text()) as { id: number }).id,
      rejectedMessage: () => new Message('{"id":"no spaces"}'),
      preserves: { metadata: false, ids: false },
      server,
      silence: { shorten: (config) => ({ ...config, request_timeout_ms: 2000 }) },
      environmentFaults: [revoked("input"), revoked("output")],
      invalidConfigs: [
        { name: "another scheme", side: "output", config: { url: "tcp://localhost", index: "a" } },
        { name: "a path as the index", side: "output", config: { url, index: "../keys" } },
        { name: "a template as the input", side: "input", config: { url, index: "${payload:a}" } },
      ],
    },
  };
}
