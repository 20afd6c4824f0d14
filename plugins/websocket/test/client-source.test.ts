import { createBridge, createRegistry } from "@mqb/core";
import { type Clock, Message, reply } from "@mqb/core/plugin";
import { CollectingPublisher, eventually, FakeClock, FaultProxy, fakeContext, fakePlugin } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import plugin from "../src/index.ts";
import { never, openInput, TestServer } from "./support.ts";

async function startRoute(websocket: object, options: object = {}, clock?: Clock) {
  const sink = new CollectingPublisher();
  const registry = createRegistry([plugin, fakePlugin({ sink: { publisher: () => sink } })]);
  const config = { input: { websocket }, output: { sink: {} }, reconnect_interval_ms: 1, ...options };
  const route = createBridge({ registry, ...(clock && { clock }) }).route("r", config as never);
  onTestFinished(async () => void (await route.stop()));
  await route.start();
  return { route, sink };
}

describe("a client source", () => {
  it("sends first_message after every connect and keeps the messages before a disconnect", async () => {
    await using server = await TestServer.start();
    const { sink } = await startRoute({ url: server.url, connect: true, first_message: "subscribe" });
    for (const n of [0, 1]) {
      const peer = await eventually(() => server.peers[n], "a connection");
      expect(await peer.texts(1)).toEqual(["subscribe"]);
      peer.socket.send(`tick ${n}`);
      if (n === 0) peer.socket.close(1000);
    }
    await sink.collected(2);
    expect(sink.messages.map((message) => message.text())).toEqual(["tick 0", "tick 1"]);
  });

  it("becomes unhealthy and reconnects if its connection goes silent", async () => {
    await using server = await TestServer.start();
    server.server.on("connection", (socket) => socket.send(`connection ${server.peers.length}`));
    await using proxy = await FaultProxy.to({ host: "127.0.0.1", port: server.port });
    const clock = new FakeClock();
    const input = { url: `ws://127.0.0.1:${proxy.address.port}`, connect: true };
    const { route, sink } = await startRoute(input, { reconnect_interval_ms: 60_000 }, clock);
    await sink.collected(1);

    proxy.abandon();
    await clock.advance(40_000);
    await eventually(() => route.state === "reconnecting", "the detection of the silence");
    expect(route.status()).toMatchObject({
      healthy: false,
      error: expect.stringContaining("does not respond to pings"),
    });
    await eventually(async () => {
      if (route.state === "reconnecting" && proxy.accepted === 1) await clock.advance(1000);
      return route.status().healthy;
    }, "a healthy route");
    await sink.collected(2);
    expect(sink.messages.map((message) => message.text())).toEqual(["connection 1", "connection 2"]);
  });

  it("receives messages that arrive with the handshake, and ends a drain at a normal close", async () => {
    await using server = await TestServer.start();
    const texts = Array.from({ length: 500 }, (_, n) => `${n}`);
    server.server.on("connection", (socket) => {
      for (const text of texts) socket.send(text);
      socket.close(1000);
    });
    const { route, sink } = await startRoute({ url: `${server.url}/?v=1` }, { exit_on_empty: true, concurrency: 1 });
    expect(await route.done).toMatchObject({ outcome: "completed" });
    expect(sink.messages.map((message) => message.text())).toEqual(texts);
    expect(server.peers).toHaveLength(1);
  });

  it("preserves binary frames and sends replies to the server", async () => {
    await using server = await TestServer.start();
    const consumer = await openInput({ url: `${server.url}/feed`, connect: true }, fakeContext<Clock>({}));
    const peer = await server.first();
    peer.socket.send(Buffer.from([0xff, 0]));
    const { batch, commit } = await consumer.receive(1, never());
    expect([...batch.payload(0)]).toEqual([0xff, 0]);
    expect(Object.fromEntries(batch.metadata(0))).toMatchObject({ ws_message_type: "binary", ws_path: "/feed" });
    await commit([reply(new Message("pong"))]);
    expect(await peer.texts(1)).toEqual(["pong"]);
    await consumer.close();
  });
});
