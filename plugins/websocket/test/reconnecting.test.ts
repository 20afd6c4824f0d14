import { createBridge, createRegistry } from "@mqb/core";
import { type Message, MqbError } from "@mqb/core/plugin";
import { CollectingPublisher, eventually, fakePlugin, freePort, within } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import plugin from "../src/index.ts";
import { TestPeer, TestServer } from "./support.ts";

const FAST_RECONNECT = { reconnect_interval_ms: 10 };

/** A sink that keeps its messages across reconnects. */
function bridgeWithSink() {
  const accepted: string[] = [];
  let current = new CollectingPublisher();
  const failures: unknown[] = [];
  const open = (): CollectingPublisher => {
    current = new CollectingPublisher();
    current.failWhen((message: Message) => {
      const failure = failures.shift();
      if (failure === undefined) accepted.push(message.text());
      return failure;
    });
    return current;
  };
  const registry = createRegistry([plugin, fakePlugin({ sink: { publisher: open } })]);
  return { bridge: createBridge({ registry }), accepted, failures };
}

const connectionError = (): MqbError => new MqbError("TEST_CUT", "connection", "the sink is unreachable");

describe("a route from WebSocket clients", () => {
  it("loses nothing when its sink disconnects repeatedly", async () => {
    const { bridge, accepted, failures } = bridgeWithSink();
    const url = `127.0.0.1:${await freePort()}`;
    const input = { websocket: { url } };
    const route = bridge.route("r", { input, output: { sink: {} }, batch_size: 3, concurrency: 2, ...FAST_RECONNECT });
    await route.start();
    const expected: string[] = [];
    const client = await TestPeer.connect(`ws://${url}`);
    for (let round = 0; round < 5; round++) {
      failures.push(connectionError());
      const texts = Array.from({ length: 20 }, (_, n) => `${round}.${n}`);
      for (const text of texts) client.socket.send(text);
      expected.push(...texts);
      await eventually(() => new Set(accepted).size === expected.length, "the messages");
    }
    expect(client.socket.readyState, "clients stay connected").toBe(client.socket.OPEN);
    await eventually(() => new Set(accepted).size === expected.length, "every message");
    expect([...new Set(accepted)].sort()).toEqual([...expected].sort());
    expect(route.status().accounting.dropped).toBe(0);
    await route.stop();
  });
});

describe("a route to a WebSocket server", () => {
  it("reconnects each time the server closes", async () => {
    await using hub = await TestServer.start();
    const url = `127.0.0.1:${await freePort()}`;
    const bridge = createBridge({ registry: createRegistry([plugin]) });
    const output = { websocket: { url: hub.url } };
    const route = bridge.route("r", { input: { websocket: { url } }, output, ...FAST_RECONNECT });
    await route.start();
    let server = await hub.first();
    for (let round = 0; round < 5; round++) {
      const client = await TestPeer.connect(`ws://${url}`);
      client.socket.send(`before ${round}`);
      await eventually(() => server.received.at(-1)?.data.toString() === `before ${round}`, "the message");
      server.socket.close(1012, "restart");
      await within(server.closed, "the close");
      // The next send fails, and its message is redelivered on the new connection.
      client.socket.send(`after ${round}`);
      server = await eventually(() => hub.peers[round + 1], "the next connection");
      expect(await server.texts(1)).toEqual([`after ${round}`]);
    }
    expect(route.status().state).toBe("running");
    await route.stop();
  });
});
