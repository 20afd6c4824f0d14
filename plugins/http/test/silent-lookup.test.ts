import { createBridge, createRegistry } from "@mqb/core";
import { Message, silentLogger } from "@mqb/core/plugin";
import lookup from "@mqb/lookup";
import standard from "@mqb/standard";
import { CollectingPublisher, eventually, FakeClock, FaultProxy, fakePlugin, httpStub, slabOf } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import plugin from "../src/index.ts";

it.each(["input", "output"])("a route recovers from a silent connection of a lookup on its %s", async (side) => {
  await using users = await httpStub(() => ({ json: { name: "n" } }));
  await using proxy = await FaultProxy.to({ host: "127.0.0.1", port: users.port });
  const clock = new FakeClock();
  const sink = new CollectingPublisher();
  const registry = createRegistry([plugin, standard, lookup, fakePlugin({ sink: { publisher: () => sink } })]);
  const bridge = createBridge({ registry, clock, log: silentLogger });
  onTestFinished(async () => void (await bridge.stop()));
  const from = { http: { url: `http://127.0.0.1:${proxy.address.port}`, method: "GET" } };
  const middlewaresOf = (end: string) => (end === side ? [{ lookup: { from, into: "user" } }] : []);
  const route = bridge.route("r", {
    input: { memory: { topic: "t", enable_nack: true }, middlewares: middlewaresOf("input") },
    output: { sink: {}, middlewares: middlewaresOf("output") },
  } as never);
  await route.start();
  const topic = await bridge.openPublisher({ memory: { topic: "t" } });
  const send = (n: number) => topic.send(slabOf([new Message(`{"n":${n}}`)]), new AbortController().signal);
  const advanceUntil = (check: () => boolean, description: string) =>
    eventually(async () => check() || void (await clock.advance(1000)), description);
  await send(1);
  await sink.collected(1);

  proxy.abandon({ includingNew: true });
  await send(2);
  await advanceUntil(() => !route.status().healthy, "an unhealthy route");
  await proxy.accept();
  await advanceUntil(() => sink.messages.length === 2 && route.status().healthy, "the recovery");
  expect(sink.messages.map((message) => message.json())).toEqual([1, 2].map((n) => ({ n, user: { name: "n" } })));
});
