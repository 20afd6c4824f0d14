import { batchOf, Message, nack } from "@mqb/core/plugin";
import { errors } from "@mqb/sdk";
import { fakeContext, within } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { check } from "../src/check.ts";
import { type WebSocketConfig, websocketSchema } from "../src/config.ts";
import { listening, never, openOutput, receive, rejection, TestPeer } from "./support.ts";

async function listen(config: Partial<WebSocketConfig> = {}) {
  const opened = await listening(config);
  onTestFinished(() => opened.consumer.close());
  return opened;
}

describe("a link between two mqb processes", () => {
  const metadata = { "mqb.change.operation": "delete", "mqb.kafka.Key": " ü\n", "mqb.src.x": "1", ws_path: "/forged" };

  async function relay(trust_metadata: boolean, sent: Message): Promise<Message> {
    const { consumer, url } = await listen({ trust_metadata });
    const output = await openOutput({ url }, fakeContext({ side: "output" }));
    onTestFinished(() => output.close());
    await output.send(batchOf([sent, sent]), never());
    return (await receive(consumer, 2))[1]!;
  }

  it("carries ids and metadata to a listener with trust_metadata", async () => {
    const sent = new Message(Uint8Array.of(0xff, 0), metadata);
    const received = await relay(true, sent);
    expect([received.id, [...received.payload]]).toEqual([sent.id, [0xff, 0]]);
    const { "mqb.src.x": _, ...expected } = { ...metadata, ws_path: "/", ws_message_type: "binary" };
    expect(Object.fromEntries(received.metadata)).toMatchObject(expected);
    expect(received.metadata.has("mqb.src.x")).toBe(false);
  });

  it("withholds credentials from sinks, but not the values of a change", async () => {
    const sent = { "x-gitlab-token": "t", referer: "/a?sig=1&b=2", "mqb.change.key": '{"url":"/a?sig=1"}' };
    const received = (await relay(true, new Message("x", sent))).metadata;
    expect(Object.keys(sent).map((key) => received.get(key))).toEqual([undefined, "/a?b=2", sent["mqb.change.key"]]);
  });

  it("carries only payloads to any other listener", async () => {
    const received = await relay(false, new Message("x", metadata));
    expect([received.text(), [...received.metadata.keys()].filter((key) => key.startsWith("mqb."))]).toEqual(["x", []]);
  });

  it("leaves the frames of other clients unchanged", async () => {
    const { consumer, url } = await listen({ trust_metadata: true });
    (await TestPeer.connect(url)).socket.send('{"id":"1","metadata":[]}');
    expect((await receive(consumer, 1))[0]!.text()).toBe('{"id":"1","metadata":[]}');
  });

  it("makes check warn if the listener has no authentication", () => {
    const config = websocketSchema.parse({ url: "0.0.0.0:1", trust_metadata: true });
    expect(check(config, { side: "input" } as never)).toMatchObject([{ level: "warning", path: ["trust_metadata"] }]);
  });
});

describe("the Origin of a handshake", () => {
  it.each(["https://evil.example", "null", "http://127.0.0.1:1"])(
    "is rejected if it is foreign: %s",
    async (origin) => {
      const { url } = await listen();
      expect((await rejection(url, { origin })).status).toBe(403);
    },
  );

  it("is accepted if it is the listener's own or allowed", async () => {
    const { url } = await listen({ allowed_origins: ["https://app.example"] });
    for (const origin of [url.replace("ws:", "http:"), "https://app.example"]) await TestPeer.connect(url, { origin });
    expect((await rejection(url, { origin: "https://app.example.evil" })).status).toBe(403);
  });

  it("is rejected if a foreign name resolves to a loopback listener", async () => {
    const { url } = await listen();
    const options = { origin: "http://evil.example", headers: { host: "evil.example" } };
    expect((await rejection(url, options)).status).toBe(403);
  });
});

it("returns a permanent error to the sender instead of redelivering the message", async () => {
  const { consumer, url } = await listen();
  const peer = await TestPeer.connect(url);
  peer.socket.send("bad");
  const { batch, commit } = await consumer.receive(1, never());
  await commit([nack(errors.REJECTED({ target: "t", reason: "r" }))]);
  const [text] = await peer.texts(1);
  expect(JSON.parse(text!)).toEqual({ error: "Message rejected: MQB_REJECTED", message_id: batch.id(0) });
  peer.socket.send("good");
  expect((await receive(consumer, 1))[0]!.text()).toBe("good");
});

it("disconnects the client whose unfinished message exceeds the memory that all clients share", async () => {
  const MIB = 1024 * 1024;
  const { consumer, url } = await listen({ max_buffered_bytes: 4 * MIB });
  const peers = await Promise.all([TestPeer.connect(url), TestPeer.connect(url)]);
  for (const { socket } of peers) socket.send(Buffer.alloc(2 * MIB), { fin: false });
  const closed = await within(Promise.race(peers.map(async (peer) => await peer.closed.then(() => peer))), "a close");
  const other = peers.find((peer) => peer !== closed)!;
  other.socket.send(Buffer.alloc(1));
  for (let i = 0; i < 3; i++) other.socket.send(Buffer.alloc(2 * MIB));
  expect(await receive(consumer, 4)).toHaveLength(4);
});
