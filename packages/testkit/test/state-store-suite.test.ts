import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { API_VERSION, type Clock, definePlugin, type Plugin, type StateStore } from "@mqb/core/plugin";
import { describe, expect, it, onTestFinished } from "vitest";
import { FakeStateStore, type StateStoreUnderTest, testStateStore } from "../src/index.ts";
import { storeFaults } from "./faults/store-faults.ts";
import { CapturedRunner } from "./support/captured-runner.ts";

// Simulates a disk: entries by URL that outlive their handles.
const DISKS = () => new Map<string, FakeStateStore>();

function storePlugin(
  durable: boolean,
  injectFault: (store: StateStore, clock: Clock, url: string) => StateStore = (store) => store,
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
          if (!durable) return injectFault(new FakeStateStore(clock).view(), clock, url);
          if (!disks.has(url)) disks.set(url, new FakeStateStore(clock));
          return injectFault(disks.get(url)!.view(), clock, url);
        },
      },
    },
  });
}

function underTest(plugin: Plugin): StateStoreUnderTest {
  let n = 0;
  return { plugin, scheme: "ref", fresh: () => ({ url: `ref:${n++}` }), manyKeys: 1000 };
}

async function echoServer(): Promise<Pick<StateStoreUnderTest, "server" | "fresh">> {
  const listener = createServer((socket) => socket.on("error", () => {}).pipe(socket));
  await once(listener.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void listener.close());
  const server = { host: "127.0.0.1", port: (listener.address() as AddressInfo).port };
  return { server, fresh: () => ({ url: `ref://${server.host}:${server.port}` }) };
}

testStateStore({ describe, it }, underTest(storePlugin(true)));
testStateStore({ describe, it }, underTest(storePlugin(false)));

describe("the state store suite detects", () => {
  for (const [name, { scenario, fault, exclusive, hasServer, error = /./ }] of Object.entries(storeFaults)) {
    it(`a store that ${name}`, async () => {
      const runner = new CapturedRunner();
      testStateStore(runner, {
        ...underTest(storePlugin(true, fault)),
        exclusive: exclusive ?? false,
        ...(hasServer && (await echoServer())),
      });
      const names = runner.named(scenario);
      expect(names).toHaveLength(1);
      const failure = await runner.failure(names[0]!);
      expect(failure).toBeInstanceOf(Error);
      expect((failure as Error).message).toMatch(error);
    });
  }
});
