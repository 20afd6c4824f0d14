import type { Message, RouteRunOptions } from "@mqb/core";
import { expect, it, onTestFinished } from "vitest";
import { command, openSender } from "../src/index.ts";
import { bridgeOf } from "./setup.ts";

const KEYED = { handlerConcurrency: 4, handlerKey: (message: Message) => message.text()[0] };

/** Starts a responder that echoes its requests, but holds those that end in "slow" until `release`. */
async function startResponder(options: RouteRunOptions, config: object = {}) {
  let release = () => {};
  const released = new Promise<void>((resolve) => (release = resolve));
  const calls: string[] = [];
  const handler = command(async (message) => {
    calls.push(message.text());
    if (message.text().endsWith("slow")) await released;
    return message.text() === "list" ? [] : message;
  });

  const bridge = bridgeOf();
  const ends = { input: { memory: { topic: "requests" } }, output: { response: {} } };
  const route = bridge.route("responder", { ...ends, ...config }, { handler, ...options });
  const sender = await openSender(bridge, { memory: { topic: "requests", request_reply: true } });
  await route.start();
  onTestFinished(async () => void (await Promise.all([route.stop(), sender.close()])));
  return { route, calls, release, request: async (text: string) => (await sender.request(text)).text() };
}

it.each([
  ["handlerConcurrency", { handlerConcurrency: 2 }, {}],
  ["concurrency", {}, { concurrency: 2 }],
  ["handlerKey", KEYED, {}],
])("with %s, a slow request delays neither its own batch nor a later one", async (_, options, config) => {
  const { request, release } = await startResponder(options, config);
  const slow = request("a slow");
  expect([await request("b"), await request("c")]).toEqual(["b", "c"]);
  release();
  expect(await slow).toBe("a slow");
});

it("answers a request that waits for its key, even if the route stops meanwhile", async () => {
  const { request, release, calls, route } = await startResponder(KEYED);
  const first = request("a slow");
  await request("b");
  const second = request("a 2");
  await request("c");
  expect(calls).toEqual(["a slow", "b", "c"]);

  void route.stop();
  await new Promise((resolve) => setImmediate(resolve));
  release();
  expect(await Promise.all([first, second])).toEqual(["a slow", "a 2"]);
});

it("replies with an empty list", async () => {
  const { request } = await startResponder({});
  expect(await request("list")).toBe("[]");
});
