import { createBridge, createRegistry } from "@mqb/core";
import { codeOf, MqbError } from "@mqb/core/plugin";
import standard from "@mqb/standard";
import { CollectingPublisher, fakePlugin, freePort } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import plugin, { type HttpOptions } from "../src/index.ts";
import { portOf, sendRequest, stub } from "./support.ts";

const registry = createRegistry([plugin, standard]);

/** Routes of one bridge, each of which replies with its name. */
async function routes(inputs: Readonly<Record<string, Partial<HttpOptions>>>) {
  const port = await freePort();
  const bridge = createBridge({ registry });
  const all = Object.entries(inputs).map(([name, input]) =>
    bridge.route(name, {
      input: { http: { url: `127.0.0.1:${port}`, ...input } },
      output: { static: { body: name, raw: true } },
    } as never),
  );
  return {
    all,
    bridge,
    port,
    url: `http://127.0.0.1:${port}`,
    async [Symbol.asyncDispose]() {
      for (const route of all) await route.stop();
    },
  };
}

describe("routes that share a listener", () => {
  it("receive the requests that they match most specifically", async () => {
    await using set = await routes({
      any: {},
      put: { method: "PUT" },
      orders: { path: "/orders" },
      post: { path: "/orders", method: "POST" },
    });
    for (const route of set.all) await route.start();
    expect((await sendRequest(`${set.url}/orders`)).text).toBe("post");
    expect((await sendRequest(`${set.url}/orders`, { method: "PUT" })).text).toBe("orders");
    expect((await sendRequest(`${set.url}/else`, { method: "PUT" })).text).toBe("put");
    expect((await sendRequest(`${set.url}/else`)).text).toBe("any");
  });

  it("are rejected, with both names, if they serve the same path and method", async () => {
    await using set = await routes({ one: { path: "/x", method: "POST" }, two: { path: "x", method: "post" } });
    const [one, two] = set.all;
    await one!.start();
    const error = await two!.start().then(
      () => undefined,
      (thrown: unknown) => thrown,
    );
    expect(codeOf(error)).toBe("MQB_INVALID_CONFIG");
    for (const named of ["one", "two", "POST /x", String(set.port)]) expect(String(error)).toContain(named);
    expect((await sendRequest(`${set.url}/x`)).text).toBe("one");
  });

  it("are rejected if their listener settings differ", async () => {
    await using set = await routes({ one: { path: "/x" }, two: { path: "/y", server_protocol: "http1_only" } });
    await set.all[0]!.start();
    await expect(set.all[1]!.start()).rejects.toThrow(
      /127.0.0.1:\d+: the routes "one" and "two" share the listener and differ in server_protocol/,
    );
  });

  it("start and stop independently, and free their paths", async () => {
    await using set = await routes({ one: { path: "/x" }, two: { path: "/y" }, three: { path: "/x" } });
    const [one, two, three] = set.all;
    await one!.start();
    await two!.start();
    await one!.stop();
    expect((await sendRequest(`${set.url}/x`)).status).toBe(404);
    expect((await sendRequest(`${set.url}/y`)).text).toBe("two");
    await three!.start();
    expect((await sendRequest(`${set.url}/x`)).text).toBe("three");
  });

  it("respond with 503 instead of 404 while they reconnect", async () => {
    const port = await freePort();
    const sink = new CollectingPublisher();
    const bridge = createBridge({
      registry: createRegistry([plugin, standard, fakePlugin({ sink: { publisher: sink } })]),
    });
    const input = (path: string) => ({ http: { url: `127.0.0.1:${port}`, path } });
    const one = bridge.route("one", {
      input: input("/x"),
      output: { sink: {} },
      reconnect_interval_ms: 60_000,
    } as never);
    const two = bridge.route("two", { input: input("/y"), output: { response: {} } } as never);
    await two.start();
    await one.start();
    sink.rejectNext(new MqbError("TEST_CONNECTION_LOST", "connection", "connection lost"));
    await sendRequest(`http://127.0.0.1:${port}/x`, { body: "lost" });
    await expect.poll(async () => (await sendRequest(`http://127.0.0.1:${port}/x`)).status).toBe(503);
    await one.stop();
    expect((await sendRequest(`http://127.0.0.1:${port}/x`)).status).toBe(404);
    await two.stop();
  });

  it("respond with 503 for a route whose output has not connected yet", async () => {
    await using set = await routes({ one: { path: "/x" } });
    await using unreachable = await stub(() => {});
    // Opening this output fails until the port is free.
    const output = { reader: { http: { url: `127.0.0.1:${unreachable.port}` } } };
    const input = { http: { url: `127.0.0.1:${set.port}`, path: "/y" } };
    const two = set.bridge.route("two", { input, output, startup_timeout_ms: 0 } as never, { unreachable: "keep" });
    expect(await two.start()).toBe("connecting");
    await set.all[0]!.start();
    expect(await sendRequest(`${set.url}/y`)).toMatchObject({ status: 503, headers: { "retry-after": "1" } });
    expect((await sendRequest(`${set.url}/z`)).status).toBe(404);
    await two.stop();
    expect((await sendRequest(`${set.url}/y`)).status).toBe(404);
  });

  it("close it when the last one stops, and can reopen it immediately", async () => {
    await using set = await routes({ one: {} });
    await set.all[0]!.start();
    expect((await sendRequest(set.url)).text).toBe("one");
    await set.all[0]!.stop();
    await expect(sendRequest(set.url)).rejects.toThrow();
    const again = set.bridge.route("again", {
      input: { http: { url: `127.0.0.1:${set.port}` } },
      output: { static: { body: "again", raw: true } },
    } as never);
    await again.start();
    expect((await sendRequest(set.url)).text).toBe("again");
    await again.stop();
  });
});

describe("an address", () => {
  it("in use is a connection error that names it", async () => {
    await using other = await stub(() => {});
    const route = createBridge({ registry }).route("r", {
      input: { http: { url: `127.0.0.1:${other.port}` } },
      startup_timeout_ms: 0,
    } as never);
    await expect(route.start()).rejects.toMatchObject({ code: "MQB_LISTENER_ADDRESS_IN_USE", kind: "connection" });
    await route.stop();
  });

  it("can be IPv6 with port 0", async () => {
    const route = createBridge({ registry }).route("r", {
      input: { http: { url: "[::1]:0" } },
      output: { response: {} },
    } as never);
    await route.start();
    expect((await sendRequest(`http://[::1]:${portOf(route)}/`, { body: "six" })).text).toBe("six");
    await route.stop();
  });
});
