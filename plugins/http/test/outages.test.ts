import { createBridge, createRegistry } from "@mqb/core";
import { outageOf } from "@mqb/sdk/unstable";
import standard from "@mqb/standard";
import {
  CollectingPublisher,
  eventually,
  fakePlugin,
  httpStub,
  messageBatch,
  ScriptedConsumer,
  texts,
} from "@mqb/testkit";
import { expect, it } from "vitest";
import { temporaryBaseDir } from "../../../scripts/testing/base-dir.ts";
import plugin from "../src/index.ts";
import { rewriteUri } from "../src/rewrite-uri.ts";
import { forever, sink, stubServer } from "./support.ts";

const CLOSED_PORT = "http://127.0.0.1:1";
const RETRY = { retry: { max_attempts: 2, initial_interval_ms: 1 } };
const DLQ = { dlq: { endpoint: { dead: {} } } };

async function start(count: number, output: object, redelivery: "durable" | "none" = "durable") {
  const consumer = new ScriptedConsumer().push(messageBatch(count)).pushEnd();
  const dead = new CollectingPublisher();
  const fakes = fakePlugin({ source: { consumer, input: { redelivery } }, dead: { publisher: dead } });
  const bridge = createBridge({ registry: createRegistry([plugin, standard, fakes]), baseDir: temporaryBaseDir() });
  const config: object = { input: { source: {} }, output, concurrency: 4 };
  const route = bridge.route("r", config);
  await route.start();
  return { route, dead };
}

it.each([[[]], [[RETRY, DLQ]]])("batch_concurrency: 1 keeps the order across a 503, with %j", async (middlewares) => {
  let requests = 0;
  await using api = await httpStub(() => ({ status: ++requests === 6 ? 503 : 200 }));
  const { route } = await start(10, { http: { url: api.url, batch_concurrency: 1 }, middlewares });
  await route.done;
  expect(api.requests.map(({ text }) => text.at(-1)).join("")).toBe("01234556789");
});

it.each(["durable", "none"] as const)(
  "an unreachable server makes no dead letters and drops nothing, with redelivery %s",
  async (redelivery) => {
    const { route, dead } = await start(3, { http: { url: CLOSED_PORT }, middlewares: [RETRY, DLQ] }, redelivery);
    await eventually(() => (route.status().retries ?? 0) >= 12, "the route retries after the middleware");
    expect(route.status()).toMatchObject({ healthy: false, accounting: { dropped: 0 } });
    await route.stop();
    expect(dead.messages).toEqual([]);
  },
);

it.each([429, 500, 503])("dlq takes a message whose retries after %i are exhausted", async (status) => {
  await using api = await httpStub(({ text }) => ({ status: text === "message 1" ? status : 200 }));
  const { route, dead } = await start(3, { http: { url: api.url }, middlewares: [RETRY, DLQ] });
  await route.done;
  expect([texts(dead.messages), api.requests.length]).toEqual([["message 1"], 4]);
});

it("does not send the rest of a batch to an overloaded server", async () => {
  await using api = await httpStub(() => ({ status: 503, headers: { "retry-after": "60" } }));
  const { route } = await start(100, { http: { url: api.url, batch_concurrency: 2 } });
  await eventually(() => (route.status().retries ?? 0) > 0, "the route waits");
  await route.stop();
  expect(api.requests).toHaveLength(6);
});

it.each([
  [429, "overloaded"],
  [502, "overloaded"],
  [504, "overloaded"],
  ["reset", "overloaded"],
  [500, undefined],
])("classifies %s as the outage %s", async (status, outage) => {
  await using server = await stubServer((_, __, response) =>
    typeof status === "number" ? response.writeHead(status).end() : response.destroy(),
  );
  await using opened = await sink({ url: server.url });
  const [outcome] = (await opened.end.send(messageBatch(1), forever())) ?? [];
  expect(outcome?.type === "failed" && outageOf(outcome.error)).toBe(outage);
});

it("names the route option for max_attempts in a URI", () => {
  const uri = { scheme: "http", body: "//api", params: [["max_attempts", "3"] as const], rawQuery: "max_attempts=3" };
  expect(() => rewriteUri(uri, "output")).toThrow("max_attempts is an option of the route");
});
