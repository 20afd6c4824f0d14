import type { HandlerOptions } from "@mqb/core";
import { expect, it, onTestFinished } from "vitest";
import { command, createBridge, type Message, ReplyError, silentLogger } from "../src/index.ts";

const KEYED = { key: (message: Message) => message.text()[0] };

/** Starts a responder that echoes its requests, but holds those that end in "slow" until `release`. */
async function startResponder(options: HandlerOptions) {
  let release = () => {};
  const released = new Promise<void>((resolve) => (release = resolve));
  const calls: string[] = [];
  const run = command(async (message) => {
    calls.push(message.text());
    if (message.text().endsWith("slow")) await released;
    if (message.text() === "error") throw new ReplyError("out_of_stock", "none left");
    return message.text() === "list" ? [] : message;
  });

  const bridge = createBridge({ log: silentLogger });
  const ends = { input: { memory: { topic: "requests" } }, output: { response: {} } };
  const route = bridge.route("responder", { ...ends, concurrency: 4, handler: { run, ...options } });
  const target = { memory: { topic: "requests", request_reply: true } };
  await route.start();
  onTestFinished(async () => void (await bridge.stop()));
  return { route, calls, release, request: async (text: string) => (await bridge.request(target, text)).text() };
}

it.each([
  ["no key", {}],
  ["a key", KEYED],
])("with %s, a slow request delays neither its own batch nor a later one", async (_, options) => {
  const { request, release } = await startResponder(options);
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

it("throws an error reply as a ReplyError", async () => {
  const { request } = await startResponder({});
  const error = await request("error").catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(ReplyError);
  expect(error).toMatchObject({ code: "out_of_stock" });
});
