import { readFileSync } from "node:fs";
import { API_VERSION, createBridge, createRegistry, definePlugin } from "@mqb/core";
import standard from "@mqb/standard";
import { ANY_CONFIG, messageBatch, ScriptedConsumer } from "@mqb/testkit";
import { collectDefaultMetrics, type OpenMetricsContentType, Registry } from "prom-client";
import { expect, it, onTestFinished } from "vitest";
import { registerMetrics } from "../src/index.ts";

const DASHBOARD = new URL("../../../deploy/monitoring/dashboard.json", import.meta.url);

/** Registers the metrics, and only then starts a route that delivers two messages and drops one. */
async function runRoute(registry: Parameters<typeof registerMetrics>[1], output: object = { null: null }) {
  const consumer = new ScriptedConsumer().push(Object.assign(messageBatch(3), { sourceTimeMs: Date.now() }));
  const source = {
    description: "",
    schema: ANY_CONFIG,
    input: { capabilities: () => ({}), open: () => consumer },
    openBacklog: () => ({ measure: async () => ({ messages: 7, bytes: 70, retainedBytes: 700 }), async close() {} }),
  };
  const plugin = definePlugin({ name: "source", apiVersion: API_VERSION, endpoints: { source } });
  const bridge = createBridge({ registry: createRegistry([standard, plugin]) });
  onTestFinished(async () => void (await bridge.stop()));
  const unregister = registerMetrics(bridge, registry);

  const route = bridge.route<unknown>("orders", {
    input: { source: {} },
    output,
    on_error: "drop",
    retry: ["1s"],
    handler(message) {
      if (message.text() === "message 1") throw Object.assign(new Error("invalid"), { retryable: false });
      return message;
    },
  });
  await route.start();
  await expect.poll(() => route.status().accounting).toMatchObject({ received: 3, inFlight: 0 });
  return { bridge, unregister };
}

it("has a series for every selector of the dashboard, next to the application's default metrics", async () => {
  const registry = new Registry();
  collectDefaultMetrics({ register: registry });
  await runRoute(registry);
  const lines = (await registry.metrics()).split("\n");

  const dashboard = readFileSync(DASHBOARD, "utf8").replaceAll('\\"', '"').replaceAll("$route", "orders");
  const selectors = [...dashboard.matchAll(/\b((?:mqb|nodejs|process)_\w+)(?:\{(.*?)\})?/g)];
  expect(selectors.length).toBeGreaterThan(15);
  for (const [selector, name, matchers = ""] of selectors) {
    const labels = [...matchers.matchAll(/(\w+)=~?"(.*?)"/g)].map(([, label, value]) => `(?=.*${label}="(${value})")`);
    expect.soft(lines, selector).toContainEqual(expect.stringMatching(new RegExp(`^${name}[{ ]${labels.join("")}`)));
  }
  expect(lines).toContain('mqb_endpoint_pending_messages{route="orders",side="input"} 7');
  expect(lines).toContain('mqb_route_messages_total{route="orders",outcome="delivered"} 2');
});

it("counts a message as delivered if its target responds", async () => {
  const registry = new Registry();
  await runRoute(registry, { static: "ok" });
  expect(await registry.metrics()).toContain('mqb_route_messages_total{route="orders",outcome="delivered"} 2');
});

it("keeps its names in OpenMetrics, reads anew at each scrape, and can be removed", async () => {
  const registry = new Registry<OpenMetricsContentType>();
  registry.setContentType(Registry.OPENMETRICS_CONTENT_TYPE);
  registry.setDefaultLabels({ app: "shop" });
  const { bridge, unregister } = await runRoute(registry);
  expect(await registry.metrics()).toContain('\nmqb_route_received_total{route="orders",app="shop"} 3\n');

  bridge.get("orders").pause();
  expect(await registry.metrics()).toContain('\nmqb_route_role{route="orders",role="paused",app="shop"} 1\n');

  expect(() => registerMetrics(bridge, registry)).toThrow("use another registry");
  unregister();
  expect(registry.getMetricsAsArray()).toEqual([]);
});
