import { once } from "node:events";
import { request } from "node:http";
import { connect } from "node:net";
import type { Clock } from "@mqb/core/plugin";
import { eventually, type FakeContext, FakeScope, fakeContext, freePort, within } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { listening, openInput, receive, rejection, TestPeer } from "./support.ts";

function login(user: string, password: string): { headers: Record<string, string> } {
  return { headers: { authorization: `Basic ${Buffer.from(`${user}:${password}`).toString("base64")}` } };
}

describe("client admission", () => {
  it("accepts any credentials without basic_auth", async () => {
    const { consumer, url } = await listening();
    const client = await TestPeer.connect(url, login("a", "b"));
    client.socket.send("hello");
    expect((await receive(consumer, 1))[0]!.text()).toBe("hello");
    await consumer.close();
  });

  it("requires the credentials of basic_auth", async () => {
    const { consumer, url } = await listening({ basic_auth: ["app", "p:w é"] });
    await TestPeer.connect(url, login("app", "p:w é"));
    for (const options of [
      {},
      login("app", "p"),
      login("app", ""),
      login("", "p:w é"),
      { headers: { authorization: "Bearer x" } },
    ]) {
      const { status, headers } = await rejection(url, options);
      expect([status, headers]).toMatchObject([401, { "www-authenticate": expect.stringContaining("Basic realm=") }]);
    }
    expect((await rejection(url, { headers: { authorization: "Basic %%%" } })).status).toBe(400);
    expect(consumer.status!().details).toMatchObject({ connections: 1, rejected: 6 });
    await consumer.close();
  });

  it("rejects clients beyond max_connections until one leaves", async () => {
    const { consumer, url } = await listening({ max_connections: 2 });
    const clients = [await TestPeer.connect(url), await TestPeer.connect(url)];
    expect(await rejection(url)).toMatchObject({ status: 503, headers: { "retry-after": "5" } });
    clients[0]!.socket.close();
    await clients[0]!.closed;
    await eventually(() => consumer.status!().details!["connections"] === 1, "the disconnect");
    await TestPeer.connect(url);
    await consumer.close();
  });
});

describe("a listening input", () => {
  it("serves only its path, with any query", async () => {
    const { consumer, url } = await listening({ path: "/feed" });
    await TestPeer.connect(`${url}/feed?a=1`);
    for (const path of ["/", "/feed/", "/feeds", "/FEED", "/%66eed"])
      expect((await rejection(url + path)).status, path).toBe(404);
    await consumer.close();
  });

  it("adds a missing leading slash to the path", async () => {
    const { consumer, url } = await listening({ path: "feed" });
    await TestPeer.connect(`${url}/feed`);
    await consumer.close();
  });

  it("responds to a plain request with 426, or 404 on another path", async () => {
    const { consumer, url } = await listening({ path: "/feed" });
    const at = url.replace("ws:", "http:");
    expect(await get(`${at}/feed`)).toMatchObject({ statusCode: 426, headers: { upgrade: "websocket" } });
    expect(await get(`${at}/other`)).toMatchObject({ statusCode: 404 });
    await consumer.close();
  });

  it("shares its address with other paths, and the most specific path wins", async () => {
    const scope = new FakeScope();
    const url = `127.0.0.1:${await freePort()}`;
    const open = (route: string, path?: string) =>
      openInput(
        { url, ...(path === undefined ? {} : { path }) },
        fakeContext<Clock>({ scope, route }) as FakeContext<Clock>,
      );
    const [orders, rest] = [await open("orders", "/orders"), await open("rest")];
    (await TestPeer.connect(`ws://${url}/orders`)).socket.send("an order");
    (await TestPeer.connect(`ws://${url}/else`)).socket.send("something else");
    expect((await receive(orders, 1))[0]!.text()).toBe("an order");
    expect((await receive(rest, 1))[0]!.text()).toBe("something else");
    await expect(open("third", "/orders")).rejects.toMatchObject({
      code: "MQB_INVALID_CONFIG",
      kind: "config",
    });

    await orders.close();
    (await TestPeer.connect(`ws://${url}/orders`)).socket.send("now unclaimed");
    expect((await receive(rest, 1))[0]!.text()).toBe("now unclaimed");
    await rest.close();
    expect(scope.held).toEqual([]);
  });

  it("rejects different listener settings on one address", async () => {
    const scope = new FakeScope();
    const url = `127.0.0.1:${await freePort()}`;
    const first = await openInput({ url, path: "/a" }, fakeContext<Clock>({ scope }) as FakeContext<Clock>);
    const second = openInput({ url, path: "/b", backlog: 7 }, fakeContext<Clock>({ scope }) as FakeContext<Clock>);
    await expect(second).rejects.toMatchObject({ code: "MQB_INVALID_CONFIG", kind: "config" });
    await first.close();
    expect(scope.held).toEqual([]);
  });

  it("reports an address in use as a connection error", async () => {
    const { consumer, url } = await listening();
    await expect(listening({ url: url.replace("ws://", "") })).rejects.toMatchObject({
      code: "MQB_LISTENER_ADDRESS_IN_USE",
      kind: "connection",
      message: expect.stringContaining("already in use"),
    });
    await consumer.close();
  });
});

it("disconnects a client that sends nothing within header_read_timeout_ms", async () => {
  const { consumer, url } = await listening({ header_read_timeout_ms: 20 });
  const idle = connect(Number(url.split(":").at(-1)), "127.0.0.1");
  await within(once(idle.resume(), "close"), "the disconnect");
  await consumer.close();
});

async function get(url: string): Promise<object> {
  const [response] = await within(once(request(url).end(), "response"), `a response from ${url}`);
  response.resume();
  return response;
}
