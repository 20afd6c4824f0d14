import { once } from "node:events";
import { batchOf, type Clock, Message } from "@mqb/core/plugin";
import { eventually, FakeClock, FaultProxy, fakeContext, isPending, within } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { listening, never, openInput, openOutput, receive, sendError, TestPeer, TestServer } from "./support.ts";

const KIBIBYTE = Buffer.alloc(1024, "x");

describe("a client that sends too much", () => {
  it("is closed with 1009 for an oversized message, without affecting others", async () => {
    const { consumer, url } = await listening({ max_message_bytes: 1000 });
    const [large, small] = [await TestPeer.connect(url), await TestPeer.connect(url)];
    large!.socket.send(Buffer.alloc(1001));
    expect(await within(large!.closed, "the close")).toMatchObject({ code: 1009 });
    small!.socket.send(Buffer.alloc(1000));
    expect((await receive(consumer, 1))[0]!.payload).toHaveLength(1000);
    await consumer.close();
  });

  it("is closed with 1007 for invalid UTF-8", async () => {
    const { consumer, url } = await listening();
    const client = await TestPeer.connect(url);
    client.socket.send(Buffer.from([0xff, 0xfe]), { binary: false });
    expect(await within(client.closed, "the close")).toMatchObject({ code: 1007 });
    await consumer.close();
  });

  it("is paused while the buffer is full, and loses nothing", async () => {
    const { consumer, url } = await listening({ routed_queue_capacity: 10 });
    const client = await TestPeer.connect(url);
    const count = 10_000;
    for (let n = 0; n < count; n++) client.socket.send(Buffer.concat([Buffer.from(`${n} `), KIBIBYTE]));
    await eventually(() => (consumer.status!().pending ?? 0) >= 10, "a full queue");
    // The socket buffers fill before the client stalls.
    await eventually(() => client.socket.bufferedAmount > 0, "a client that has to wait");
    const before = consumer.status!().pending!;
    expect(before).toBeLessThan(200);
    const numbers: number[] = [];
    while (numbers.length < count) {
      const { batch, commit } = await consumer.receive(512, never());
      for (const message of batch) numbers.push(Number.parseInt(message.text(), 10));
      await commit();
    }
    expect(numbers).toEqual(Array.from({ length: count }, (_, n) => n));
    await consumer.close();
  });

  it("is paused while it does not read its replies", async () => {
    const { consumer, url } = await listening();
    const client = await TestPeer.connect(url);
    client.socket.pause();
    // Well above what the kernel buffers for a socket (4 MiB by default on Linux).
    const largeReply = { type: "reply", message: new Message(Buffer.alloc(24 * 1024 * 1024)) } as const;
    client.socket.send("first");
    const { batch, commit } = await consumer.receive(1, never());
    expect(batch.length).toBe(1);
    await commit([largeReply]);
    client.socket.send("second");
    const waiting = consumer.receive(1, never());
    expect(await isPending(waiting, 200)).toBe(true);
    client.socket.resume();
    expect((await within(waiting, "the second message")).batch.at(0).text()).toBe("second");
    await consumer.close();
  });
});

describe("an input that is closed", () => {
  it("disconnects clients that keep sending", async () => {
    const { consumer, url, context } = await listening({ routed_queue_capacity: 2 });
    const client = await TestPeer.connect(url);
    for (let n = 0; n < 400; n++) client.socket.send(Buffer.alloc(64 * 1024));
    await eventually(() => (consumer.status!().pending ?? 0) >= 2, "a full queue");
    await within(consumer.close(), "the close");
    expect(context.accounting.get("dropped")).toBeGreaterThanOrEqual(2);
    expect(context.accounting.get("dropped")).toBeLessThan(100);
    await within(client.closed, "the end of the client");
  });

  it("rejects an address that is not local", async () => {
    await expect(openInput({ url: "192.0.2.1:0" }, fakeContext<Clock>({}))).rejects.toMatchObject({ kind: "config" });
  });
});

describe("a server that does not read", () => {
  it("blocks the output after a bounded number of bytes, and fails unsent messages when it closes", async () => {
    await using hub = await TestServer.start();
    const publisher = await openOutput({ url: hub.url }, fakeContext<Clock>({}));
    const server = await hub.first();
    server.socket.pause();
    const batch = batchOf(Array.from({ length: 64 * 1024 }, () => new Message(KIBIBYTE)));
    const sending = sendError(publisher, batch);
    expect(await isPending(sending, 200)).toBe(true);
    expect(publisher.status!().details!["unsent_bytes"]).toBeLessThan(8 * 1024 * 1024);
    server.socket.terminate();
    expect(await within(sending, "the end of the send")).toMatchObject({
      code: "MQB_CONNECTION_LOST",
      kind: "connection",
    });
    await publisher.close();
  });
});

describe("a dead peer", () => {
  it("is detected by an output within two intervals", async () => {
    const clock = new FakeClock();
    await using hub = await TestServer.start();
    await using proxy = await FaultProxy.to({ host: "127.0.0.1", port: hub.port });
    const url = `ws://127.0.0.1:${proxy.address.port}`;
    const publisher = await openOutput({ url, ping_interval_ms: 1000 }, fakeContext({ clock: clock as Clock }));
    const server = await hub.first();
    for (let interval = 0; interval < 5; interval++) {
      const pinged = once(server.socket, "ping");
      await clock.advance(1000);
      await within(pinged, "a ping");
      // A later pong proves that the earlier one has arrived.
      server.socket.ping();
      await within(once(server.socket, "pong"), "a pong");
    }
    expect(publisher.status!().healthy).toBe(true);
    proxy.abandon();
    await clock.advance(2000);
    await eventually(() => !publisher.status!().healthy, "the end of the connection");
    expect(await sendError(publisher)).toMatchObject({
      code: "MQB_CONNECTION_LOST",
      message: expect.stringContaining("does not respond to pings"),
    });
    await publisher.close();
  });

  it("is detected by a busy output that has never received a pong", async () => {
    const clock = new FakeClock();
    await using hub = await TestServer.start();
    await using proxy = await FaultProxy.to({ host: "127.0.0.1", port: hub.port });
    const url = `ws://127.0.0.1:${proxy.address.port}`;
    const publisher = await openOutput({ url, ping_interval_ms: 1000 }, fakeContext({ clock: clock as Clock }));
    proxy.abandon();
    for (let interval = 0; interval < 3; interval++) {
      expect(await sendError(publisher)).toBeUndefined();
      await clock.advance(1000);
    }
    expect(await sendError(publisher)).toMatchObject({
      code: "MQB_CONNECTION_LOST",
      message: expect.stringContaining("does not respond to pings"),
    });
    await publisher.close();
  });

  it("is not assumed of a server without pongs if pings are disabled", async () => {
    const clock = new FakeClock();
    await using hub = await TestServer.start({ autoPong: false });
    const publisher = await openOutput({ url: hub.url, ping_interval_ms: 0 }, fakeContext({ clock: clock as Clock }));
    await clock.advance(3_600_000);
    expect(await sendError(publisher)).toBeUndefined();
    expect(await (await hub.first()).texts(1)).toEqual(["x"]);
    await publisher.close();
  });

  it("is detected by an input, which frees its slot", async () => {
    const clock = new FakeClock();
    const { consumer, url } = await listening({ ping_interval_ms: 1000 }, fakeContext({ clock: clock as Clock }));
    const [, host = "", port] = /\/\/(.*):(\d+)/.exec(url)!;
    await using proxy = await FaultProxy.to({ host, port: Number(port) });
    await TestPeer.connect(`ws://127.0.0.1:${proxy.address.port}`);
    const alive = await TestPeer.connect(url);
    proxy.abandon();
    const connections = (): unknown => consumer.status!().details!["connections"];
    expect(connections()).toBe(2);
    const pinged = new Promise((resolve) => alive.socket.once("ping", resolve));
    await clock.advance(1000);
    await within(pinged, "a ping");
    alive.socket.send("a sign of life");
    await receive(consumer, 1);
    await clock.advance(1000);
    await eventually(() => connections() === 1, "the end of the lost client");
    alive.socket.terminate();
    await alive.closed;
    await consumer.close();
  });

  it("is not assumed while the input is paused", async () => {
    const clock = new FakeClock();
    const { consumer, url } = await listening(
      { ping_interval_ms: 1000, routed_queue_capacity: 1 },
      fakeContext({ clock: clock as Clock }),
    );
    const client = await TestPeer.connect(url);
    client.socket.send("fills the queue");
    await eventually(() => consumer.status!().pending === 1, "a full queue");
    await clock.advance(60_000);
    expect(client.socket.readyState).toBe(client.socket.OPEN);
    client.socket.terminate();
    await client.closed;
    await consumer.close();
  });
});
