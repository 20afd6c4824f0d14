import type { Clock } from "@mqb/core/plugin";
import { ACK, batchOf, hashId, Message, nack, reply } from "@mqb/core/plugin";
import { eventually, fakeContext } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { listening, never, openOutput, receive, TestPeer, TestServer } from "./support.ts";

describe("a received message", () => {
  it("has frame and handshake metadata, without credentials", async () => {
    const { consumer, url } = await listening();
    const client = await TestPeer.connect(`${url}/feed?token=1`, {
      headers: {
        "X-Tenant": "north",
        authorization: "Bearer t",
        cookie: "a=b",
        "proxy-authorization": "Basic x",
        "x-api-key": "k",
        "x-session-id": "s",
        "private-token": "t",
        "x-original-uri": "/feed?token=1&a=2",
      },
    });
    client.socket.send("text");
    client.socket.send(Buffer.from([0, 255]));
    const [text, binary] = await receive(consumer, 2);
    expect(text!.metadata.get("ws_message_type")).toBe("text");
    expect(binary!.metadata.get("ws_message_type")).toBe("binary");
    expect(Buffer.from(binary!.payload)).toEqual(Buffer.from([0, 255]));
    expect(text!.metadata.get("ws_path")).toBe("/feed");
    expect(text!.metadata.get("ws_peer_addr")).toMatch(/^127\.0\.0\.1:\d+$/);
    expect(text!.metadata.get("ws_header.x-tenant")).toBe("north");
    const headers = [...text!.metadata.keys()].filter((key) => key.startsWith("ws_header."));
    expect(headers.filter((key) => /auth|cookie|api-key|session|token/.test(key))).toEqual([]);
    expect(text!.metadata.get("ws_header.x-original-uri")).toBe("/feed?a=2");
    await consumer.close();
  });

  it("has the handshake's id if it is the first, and otherwise a derived one", async () => {
    const { consumer, url } = await listening({ message_id_header: "X-Id" });
    const client = await TestPeer.connect(url, { headers: { "x-id": "0x2a" } });
    for (const text of ["a", "b", "c"]) client.socket.send(text);
    const ids = (await receive(consumer, 3)).map(({ id }) => id);
    expect(ids).toEqual(["00000000-0000-0000-0000-00000000002a", hashId("0x2a#2"), hashId("0x2a#3")]);
    await consumer.close();
  });

  it("has a fresh id without the header", async () => {
    const { consumer, url } = await listening();
    const client = await TestPeer.connect(url);
    for (const text of ["a", "b"]) client.socket.send(text);
    const [a, b] = await receive(consumer, 2);
    expect(a!.id).not.toBe(b!.id);
    await consumer.close();
  });

  it("has a correlation_id with execution_mode: direct_only", async () => {
    const { consumer, url, context } = await listening({ execution_mode: "direct_only" });
    const client = await TestPeer.connect(url);
    client.socket.send("a");
    const { batch, commit } = await consumer.receive(1, never());
    expect(batch.metadata(0).get("correlation_id")).toBe(batch.id(0));
    await commit();
    expect(JSON.stringify(context.log)).toContain("the target gives none");
    await consumer.close();
  });
});

describe("the type of a frame", () => {
  const payloads: readonly [name: string, payload: Uint8Array | string, type: string | undefined, binary: boolean][] = [
    ["text that is UTF-8", "é", undefined, false],
    ["invalid UTF-8", Buffer.from([0xff]), undefined, true],
    ["text as binary, as the metadata requests", "x", "binary", true],
    ["text, as the metadata requests", "x", "text", false],
    ["binary for invalid UTF-8, despite the metadata", Buffer.from([0xff]), "text", true],
    ["text, for an unknown type in the metadata", "x", "ping", false],
    ["an empty payload", "", undefined, false],
  ];

  it.each(payloads)("of an output: %s", async (_, payload, type, binary) => {
    await using hub = await TestServer.start();
    const publisher = await openOutput({ url: hub.url }, fakeContext<Clock>({}));
    const metadata = type === undefined ? undefined : new Map([["ws_message_type", type]]);
    await publisher.send(batchOf([new Message(payload, metadata)]), never());
    const peer = await hub.first();
    await peer.texts(1);
    expect(peer.received[0]).toEqual({ data: Buffer.from(payload), binary });
    await publisher.close();
  });

  it("of a reply follows its message, at any position in the batch", async () => {
    const { consumer, url } = await listening();
    const client = await TestPeer.connect(url);
    client.socket.send("one");
    client.socket.send(Buffer.from("two"));
    client.socket.send("three");
    await eventually(() => consumer.status!().pending === 3, "the messages");
    const { batch, commit } = await consumer.receive(10, never());
    expect(batch.length).toBe(3);
    await commit([reply(batch.at(0)), reply(batch.at(1)), ACK]);
    await client.texts(2);
    expect(client.received.map(({ data, binary }) => [data.toString(), binary])).toEqual([
      ["one", false],
      ["two", true],
    ]);
    await consumer.close();
  });
});

describe("undelivered messages", () => {
  it("are redelivered before newer ones", async () => {
    const { consumer, url } = await listening();
    const client = await TestPeer.connect(url);
    for (const text of ["a", "b", "c"]) client.socket.send(text);
    await eventually(() => consumer.status!().pending === 3, "the messages");
    const { commit } = await consumer.receive(2, never());
    await commit([nack(new Error("not now")), ACK]);
    const again = await receive(consumer, 2);
    expect(again.map((message) => message.text())).toEqual(["a", "c"]);
    await consumer.close();
  });

  it("survive a reconnect of the route, in order", async () => {
    const context = fakeContext<Clock>({ closing: () => ({ reason: "reconnect" }) });
    const first = await listening({}, context);
    const client = await TestPeer.connect(first.url);
    for (const text of ["a", "b", "c"]) client.socket.send(text);
    await eventually(() => first.consumer.status!().pending === 3, "the messages");
    const { batch, commit } = await first.consumer.receive(2, never());
    expect(batch.length).toBe(2);
    await first.consumer.close();
    await expect(commit()).rejects.toMatchObject({ code: "MQB_CLOSED", kind: "connection" });
    const second = await listening({}, { ...context, closing: () => undefined });
    expect((await receive(second.consumer, 3)).map((message) => message.text())).toEqual(["a", "b", "c"]);
    await second.consumer.close();
  });
});
