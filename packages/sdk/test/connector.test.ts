import { turns } from "@mqb/testkit";
import { describe, expect, it, vi } from "vitest";
import { defineConnector } from "../src/connector/define.ts";
import { batchSink, type ClientOptions, errors } from "../src/index.ts";
import { CONFIG, type Config, type FakeClient, fakeConnector } from "./support.ts";

const sink = batchSink<Config, FakeClient, number>({
  capabilities: () => ({}),
  open({ config, target }) {
    if (config.queue === "missing") throw errors.NOT_FOUND({ target });
    return { toRecord: (_, index) => index, write: async () => {} };
  },
});

const withClient = (client: Partial<ClientOptions<Config, FakeClient>>) =>
  fakeConnector({ sink, client: client as ClientOptions<Config, FakeClient> });

describe("the client of a connector", () => {
  it("is shared by equal settings and closed after the last release", async () => {
    const { openSink, clients } = withClient({ shareBy: ["url"] });
    const [first, second] = [await openSink(), await openSink({ ...CONFIG, queue: "other" })];
    await openSink({ url: "fake://elsewhere" });
    await first.close();
    expect(clients.map(({ closed }) => closed)).toEqual([false, false]);
    await second.close();
    expect(clients.map(({ closed }) => closed)).toEqual([true, false]);
  });

  it("is replaced after a failure, although an endpoint still holds it", async () => {
    const { openSink, clients } = withClient({ shareBy: ["url"] });
    const stale = await openSink();
    clients[0]!.fail(new Error("reset"));
    const fresh = await openSink();
    expect([stale.status!().healthy, fresh.status!().healthy, clients.length]).toEqual([false, true, 2]);
  });

  it("names each endpoint's own target when it fails or cannot connect", async () => {
    const target = ({ queue }: Config) => `queue ${queue}`;
    const openBoth = ({ openSink }: ReturnType<typeof fakeConnector>) =>
      ["a", "b"].map((queue) => openSink({ ...CONFIG, queue }));

    const working = fakeConnector({ sink, target, client: { shareBy: ["url"] } as never });
    const sinks = await Promise.all(openBoth(working));
    working.clients[0]!.fail(new Error("reset"));
    expect(sinks.map((opened) => opened.status!().error)).toEqual([
      expect.stringContaining("queue a"),
      expect.stringContaining("queue b"),
    ]);

    const connect = () => Promise.reject(new Error("refused"));
    const refusing = fakeConnector({ sink, target, client: { shareBy: ["url"], connect } as never });
    expect(await Promise.allSettled(openBoth(refusing))).toMatchObject([
      { reason: { message: "cannot connect to queue a" } },
      { reason: { message: "cannot connect to queue b", code: "MQB_CONNECT_FAILED", hint: expect.any(String) } },
    ]);
  });

  it("is released if the endpoint fails to open", async () => {
    const { openSink, clients } = withClient({});
    await expect(openSink({ ...CONFIG, queue: "missing" })).rejects.toMatchObject({ code: "MQB_NOT_FOUND" });
    expect(clients[0]!.closed).toBe(true);
  });

  it("is closed if it connects after the opening was aborted", async () => {
    let finish!: (client: FakeClient) => void;
    const { openSink, context } = withClient({ connect: () => new Promise((resolve) => (finish = resolve)) });
    const opening = openSink();
    context.abort(new Error("timeout"));
    await expect(opening).rejects.toThrow("timeout");
    const late = { closed: false, fail() {} };
    finish(late);
    await turns();
    expect(late.closed).toBe(true);
  });

  it("is destroyed if it does not close in time", async () => {
    const destroy = vi.fn();
    const { openSink, clock } = withClient({ close: () => new Promise(() => {}), destroy });
    const closing = (await openSink()).close();
    await clock.advance(900);
    await closing;
    expect(destroy).toHaveBeenCalledOnce();
  });
});

describe("the default probe", () => {
  it("connects, runs the connector's checks and disconnects", async () => {
    const probe = () => Promise.reject(errors.NOT_FOUND({ target: "queue q" }));
    const { endpoint, context, clients } = fakeConnector({ sink, commands: { probe } });
    expect(await endpoint.commands!.probe!(CONFIG, context)).toMatchObject([
      { check: "reachable", ok: true },
      { check: "exists", ok: false, hint: expect.any(String) },
    ]);
    expect(clients[0]!.closed).toBe(true);
  });

  it("reports a refused connection", async () => {
    const { endpoint, context } = withClient({ connect: () => Promise.reject(new Error("refused")) });
    expect(await endpoint.commands!.probe!(CONFIG, context)).toMatchObject([{ check: "reachable", ok: false }]);
  });
});

describe("the URI form", () => {
  it.each([
    ["queue", "//host:1/a%20b/c", { url: "fake://host:1", queue: "a b/c" }],
    [undefined, "//host:1/vhost", { url: "fake://host:1/vhost" }],
  ])("with path field %s maps %s", (path, body, config) => {
    const scheme = fakeConnector({ uri: { schemes: ["fake"], ...(path && { path }) } }).connector.schemes["fake"]!;
    const uri = { scheme: "fake", body, params: [] };
    expect(scheme.config(uri, "input")).toEqual(config);
  });
});

describe("the ping of a client", () => {
  it("fails and destroys a client that stops responding, and evicts it from the shared ones", async () => {
    const ping = vi.fn(async () => {});
    const destroy = vi.fn();
    const { openSink, clients, clock } = withClient({ shareBy: ["url"], ping, destroy });
    const stale = await openSink();
    await clock.advance(100_000);
    ping.mockImplementation(() => new Promise(() => {}));
    await clock.advance(34_999);
    expect(stale.status!().healthy).toBe(true);
    await clock.advance(1);
    expect(stale.status!().error).toContain("no response to a ping");
    const fresh = await openSink();
    await stale.close();
    expect([clients.length, clients[0]!.closed, destroy.mock.calls]).toEqual([2, false, [[clients[0]]]]);
    await fresh.close();
    expect(clock.pending).toBe(0);
  });
});

it("rejects the hook of a command outside of `commands`", () => {
  const options = { name: "acme", probe: async () => [] };
  expect(() => defineConnector(options as never)).toThrow('connector "acme": move `probe` into `commands`');
});
