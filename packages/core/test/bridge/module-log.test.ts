import { expect, it } from "vitest";
import { createBridge } from "../../src/bridge/bridge.ts";
import type { Logger } from "../../src/contract/log.ts";
import { createRegistry } from "../../src/plugin/registry.ts";
import { FakeLogger } from "../fakes/logger.ts";
import { middleware, plugin, sink } from "../fakes/plugin.ts";
import { FakePublisher } from "../fakes/publisher.ts";

const registry = createRegistry([
  plugin({
    endpoints: {
      sink: sink((_, { log }) => {
        log.info("from the sink");
        return new FakePublisher();
      }),
    },
    middlewares: {
      m: middleware({
        output: (inner, _, { log }) => {
          log.info("from the middleware");
          return inner;
        },
      }),
    },
  }),
]);
const ENDPOINT = { sink: {}, middlewares: [{ m: {} }] };

it("endpoints and middlewares log under their key if the logger supports modules", async () => {
  const modules = new Map<string, FakeLogger>();
  const log: Logger = Object.assign(new FakeLogger(), {
    module(name: string) {
      const child = modules.get(name) ?? new FakeLogger();
      modules.set(name, child);
      return child;
    },
  });
  await createBridge({ registry, log }).openPublisher(ENDPOINT);
  expect(modules.get("sink")?.at("info")).toEqual(["from the sink"]);
  expect(modules.get("m")?.at("info")).toEqual(["from the middleware"]);
});

it("all share one logger if it does not support modules", async () => {
  const log = new FakeLogger();
  await createBridge({ registry, log }).openPublisher(ENDPOINT);
  expect(log.at("info")).toEqual(["from the sink", "from the middleware"]);
});
