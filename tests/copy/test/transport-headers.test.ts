import { uris } from "@mqb/config/uri";
import { createBridge, createRegistry, silentLogger } from "@mqb/core";
import expression from "@mqb/expression";
import http from "@mqb/http";
import standard from "@mqb/standard";
import { CollectingPublisher, fakePlugin, freePort, TempDir } from "@mqb/testkit";
import transform from "@mqb/transform";
import { expect, it, onTestFinished } from "vitest";

const ALL = ["connection", "content-length", "host"];
const edit = (options: object) => ({ steps: [{ edit: options }] });

/** Sends one request through the route, and returns the metadata that its target gets. */
async function deliveredMetadata(routeOn: (port: number) => object): Promise<ReadonlyMap<string, string>> {
  await using dir = await TempDir.create();
  const publisher = new CollectingPublisher();
  const registry = createRegistry([standard, uris, http, transform, expression, fakePlugin({ sink: { publisher } })]);
  const bridge = createBridge({ registry, baseDir: dir.path, log: silentLogger });
  onTestFinished(async () => void (await bridge.stop()));

  const port = await freePort();
  await bridge.route("r", routeOn(port) as never).start();
  const response = await fetch(`http://127.0.0.1:${port}`, { method: "POST", body: "{}", headers: { "x-event": "a" } });
  expect(response.ok).toBe(true);
  return publisher.messages[0]!.metadata;
}

it.each<[string, object, string[], string?]>([
  ["no steps", {}, []],
  [
    "steps that read other things",
    { steps: [{ filter: "host != 'localhost' and meta['x-event'] == 'a'" }, { edit: { set: { host: "a" } } }] },
    [],
  ],
  ["a step that only delays", { steps: [{ limiter: { messages_per_second: 1000 } }] }, []],
  ["a template", edit({ set: { tenant: "${metadata:host}" } }), ["host"]],
  ["an expression", { steps: [{ filter: "meta.host != null" }] }, ["host"]],
  ["a quoted key", { steps: [{ filter: 'meta["content-length"] == "2"' }] }, ["content-length"]],
  ["all metadata in an expression", edit({ compute: { all: "meta" } }), ALL],
  [
    "an option that names the key",
    { steps: [{ weak_join: { group_by: "host", expected_count: 1, timeout_ms: 1 } }] },
    ["host"],
  ],
  ["a step of the target", { to: { sink: {}, ...edit({ set: { tenant: "${metadata:host}" } }) } }, ["host"]],
  ["a key of retry", { retry: { after: ["1ms"], key: "${metadata:host}" } }, ["host"], "&fire_and_forget=true"],
  ["a handler", { handler: (message: unknown) => message }, ALL],
  ["transport_headers", {}, ["connection", "host"], "&transport_headers=Host,connection"],
  ["forward_headers", {}, ALL, "&forward_headers=true"],
])("a listener in a short route with %s passes on these transport headers", async (_, route, expected, query = "") => {
  const metadata = await deliveredMetadata((port) => ({
    from: `http://127.0.0.1:${port}?listen=true${query}`,
    to: { sink: {} },
    ...route,
  }));

  expect(ALL.filter((name) => metadata.has(name))).toEqual(expected);
  expect(metadata.get("x-event")).toBe("a");
});

it("the long form keeps them all, as mq-bridge does", async () => {
  const metadata = await deliveredMetadata((port) => ({
    input: { http: { url: `127.0.0.1:${port}` } },
    output: { sink: {} },
  }));

  expect(ALL.filter((name) => metadata.has(name))).toEqual(ALL);
});
