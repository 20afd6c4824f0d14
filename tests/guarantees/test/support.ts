import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { batchOf, createBridge, createRegistry, endOfInput, Message, silentLogger } from "@mqb/core";
import { fakePlugin, TempDir } from "@mqb/testkit";
import { expect, onTestFinished } from "vitest";
import { plugins } from "./plugins.ts";

export interface RouteConfig {
  readonly input: object;
  readonly output: object;
  readonly [option: string]: unknown;
}

export const ORDERS = [1, 2, 3].map((n) =>
  JSON.stringify({ order_id: `A${n}`, body: `order ${n}`, n, items: [n, -n] }),
);
export const BY_ORDER = { id: "${payload:order_id}" };

/** Like a broker without message ids, it gives each delivery a new id. Its configuration lists the payloads. */
const queue = fakePlugin({
  queue: {
    input: { stableIds: false, metadataKeys: ["*"] },
    consumer(config) {
      const messages = (config as { payloads: string[] }).payloads.map(
        (text, n) => new Message(text, { header: `h${n}` }),
      );
      return {
        async receive(max) {
          if (messages.length === 0) throw endOfInput();
          return { batch: batchOf(messages.splice(0, max)), async commit() {} };
        },
        async close() {},
      };
    },
  },
});

export const registry = createRegistry([...plugins, queue]);

/** A `baseDir` for one test, so that a route's dead letters stay out of the checkout. */
export function scratchDir(): string {
  const path = mkdtempSync(join(tmpdir(), "mqb-test-"));
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

export function newBridge() {
  const bridge = createBridge({ registry, log: silentLogger, baseDir: scratchDir() });
  onTestFinished(async () => void (await bridge.stop({ graceMs: 0 })));
  return bridge;
}

export function check(route: RouteConfig) {
  return newBridge().check("r", route);
}

export async function tempDir(): Promise<TempDir> {
  const dir = await TempDir.create();
  onTestFinished(() => dir.remove());
  return dir;
}

export async function orderFile(lines: readonly string[] = ORDERS) {
  return { file: { path: await (await tempDir()).write("orders.jsonl", `${lines.join("\n")}\n`), format: "raw" } };
}

/** Drains a route in a new bridge, as a restarted process does. */
export async function drain(config: RouteConfig) {
  const settings = { exit_on_empty: true, startup_timeout_ms: 60_000, ...config };
  const route = newBridge().route<unknown>("r", settings);
  await route.start();
  const result = await route.done;
  expect(result, String(result.error)).toMatchObject({ outcome: "completed", drops: [] });
  return result.accounting;
}

/** Delivers everything twice, with other batch boundaries, and expects the second run to change nothing. */
export async function expectReplayIsAbsorbed(
  config: RouteConfig,
  read: () => Promise<readonly unknown[]>,
  { count = ORDERS.length }: { readonly count?: number | undefined } = {},
): Promise<void> {
  const route = { ...config, required_delivery: "effectively_once" };
  await drain(route);
  const first = await read();
  expect(first).toHaveLength(count);
  await drain({ ...route, batch_size: 2 });
  expect(await read()).toEqual(first);
}
