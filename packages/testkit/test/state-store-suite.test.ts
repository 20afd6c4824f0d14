import { API_VERSION, type Clock, definePlugin, type Plugin, type StateStore } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { FakeStateStore, type StateStoreUnderTest, testStateStore } from "../src/index.ts";
import { storeFaults } from "./faults/store-faults.ts";
import { CapturedRunner } from "./support/captured-runner.ts";

// Simulates a disk: entries by URL that outlive their handles.
const DISKS = () => new Map<string, FakeStateStore>();

function storePlugin(
  durable: boolean,
  injectFault: (store: StateStore, clock: Clock) => StateStore = (store) => store,
): Plugin {
  const disks = DISKS();
  return definePlugin({
    name: "reference",
    apiVersion: API_VERSION,
    stores: {
      ref: {
        description: "A store for tests.",
        durable,
        open(url, { clock }) {
          if (!durable) return injectFault(new FakeStateStore(clock).view(), clock);
          if (!disks.has(url)) disks.set(url, new FakeStateStore(clock));
          return injectFault(disks.get(url)!.view(), clock);
        },
      },
    },
  });
}

function underTest(plugin: Plugin): StateStoreUnderTest {
  let n = 0;
  return { plugin, scheme: "ref", fresh: () => ({ url: `ref:${n++}` }), manyKeys: 1000 };
}

testStateStore({ describe, it }, underTest(storePlugin(true)));
testStateStore({ describe, it }, underTest(storePlugin(false)));

describe("the state store suite detects", () => {
  for (const [name, { scenario, fault, exclusive }] of Object.entries(storeFaults)) {
    it(`a store that ${name}`, async () => {
      const runner = new CapturedRunner();
      testStateStore(runner, { ...underTest(storePlugin(true, fault)), exclusive: exclusive ?? false });
      const names = runner.named(scenario);
      expect(names).toHaveLength(1);
      expect(await runner.failure(names[0]!)).toBeInstanceOf(Error);
    });
  }
});
