import { type BridgeOptions, createBridge, createRegistry, type Route } from "@mqb/core";
import type { Publisher } from "@mqb/core/plugin";
import file from "@mqb/file";
import standard from "@mqb/standard";
import { CollectingPublisher, fakePlugin, recordingLogger } from "@mqb/testkit";
import { onTestFinished } from "vitest";
import { temporaryBaseDir } from "../../../scripts/testing/base-dir.ts";
import plugin from "../src/index.ts";

/** A bridge that stops when the test ends. The output `collect` writes to `sink`. */
export function testBridge(baseDir = temporaryBaseDir(), options: Partial<BridgeOptions> = {}) {
  const sink = new CollectingPublisher();
  const log = recordingLogger();
  const fakes = fakePlugin({ collect: { publisher: (): Publisher => sink } });
  const registry = createRegistry([plugin, standard, file, fakes]);
  const bridge = createBridge({ registry, log, baseDir, ...options });
  onTestFinished(async () => void (await bridge.stop({ graceMs: 0 })));
  async function start(name: string, config: object): Promise<Route> {
    const route = bridge.route(name, {
      output: { collect: {} },
      reconnect_interval_ms: 20,
      startup_timeout_ms: 60_000,
      ...config,
    } as never);
    await route.start();
    return route;
  }
  return { sink, log, start };
}
