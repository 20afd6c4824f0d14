import { batchOf, Message, type MqbError, type Outcome } from "@mqb/core/plugin";
import { eventually, FaultProxy } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import type { NatsOptions } from "../src/schema.ts";
import { Ends, forever, take } from "./ends.ts";
import { hasBinary, PrivateServer } from "./private-server.ts";
import { RawClient } from "./raw-client.ts";
import { addressOf, freshName, NATS_URL, serverUrl, urlOf, withServer } from "./servers.ts";

const url = NATS_URL;
const OLD_URL = serverUrl("nats-old", "nats://127.0.0.1:24252");

const numbers = (count: number) => Array.from({ length: count }, (_, n) => `${n}`);
const batch = (texts: readonly string[]) => batchOf(texts.map((text) => new Message(text)));

function refused(outcomes: readonly Outcome[] | undefined) {
  return outcomes?.flatMap((outcome, n) => (outcome.type === "failed" ? [[n, (outcome.error as MqbError).code]] : []));
}

async function read(ends: Ends, config: NatsOptions, count: number): Promise<string[]> {
  const consumer = await ends.input(config);
  const { texts } = await take(consumer, count, () => undefined);
  return texts;
}

async function infoOf(client: RawClient, stream: string) {
  const info = await client.api(`STREAM.INFO.${stream}`);
  return info as unknown as { config: { allow_batched?: boolean }; state: { messages: number } };
}

/** Sends what was not accepted once more, over a new connection where the last one has ended. Returns how often one ended. */
async function sendAll(config: NatsOptions, messages: readonly Message[]): Promise<number> {
  await using ends = new Ends();
  let publisher = await ends.output(config);
  let lost = 0;
  for (let left = messages; left.length > 0; ) {
    const outcomes = await publisher.send(batchOf(left), forever).catch(() => left.map(() => undefined));
    left = outcomes ? left.filter((_, n) => outcomes[n]?.type !== "accepted") : [];
    if (left.length === 0) break;
    lost += 1;
    publisher = await eventually(() => ends.output(config).catch(() => undefined), "the next connection");
  }
  return lost;
}

await withServer("nats", url, () => {
  describe("a stream that confirms many messages at once", () => {
    it("is what an output makes, and gets each message once, in order, for a few answers", async () => {
      await using ends = new Ends();
      await using client = await RawClient.to(url);
      const stream = freshName();
      const config = { url, stream, subject: `${stream}.a` };
      const publisher = await ends.output(config);
      expect((await infoOf(client, stream)).config.allow_batched).toBe(true);
      const texts = numbers(3000);
      const answers = await client.collect("_INBOX.>");
      const parts = [texts.slice(0, 1000), texts.slice(1000, 1010), texts.slice(1010)];
      const sent = await Promise.all(parts.map((part) => publisher.send(batch(part), forever)));
      expect(sent).toEqual([undefined, undefined, undefined]);
      await client.flush();
      const ours = answers.filter(({ payload }) => payload.includes(stream) || payload.includes('"ack"'));
      expect(ours.length).toBeGreaterThan(2);
      expect(ours.length).toBeLessThan(40);
      expect(await read(ends, config, 3000)).toEqual(texts);
      await client.api(`STREAM.DELETE.${stream}`);
    });

    it.each([
      ["mebibytes", 200, 10_000],
      ["more messages than wait at once", 9000, 10],
    ])("keeps the order of a batch of %s, of which it refuses one", async (_, count, size) => {
      await using ends = new Ends();
      await using client = await RawClient.to(url);
      const stream = freshName();
      const config = { url, stream, subject: `${stream}.a` };
      const publisher = await ends.output(config);
      const texts = numbers(count).map((text) => text.padEnd(size));
      const messages = texts.map((text) => new Message(text));
      // No stream takes headers of more than 64 KiB.
      messages.splice(5, 0, new Message("").with({ metadata: { large: "x".repeat(70_000) } }));
      expect(refused(await publisher.send(batchOf(messages), forever))).toEqual([[5, expect.any(String)]]);
      expect(await publisher.send(batch(texts), forever)).toBeUndefined();
      expect((await read(ends, config, 2 * count)).map(Number)).toEqual([...texts, ...texts].map(Number));
      await client.api(`STREAM.DELETE.${stream}`);
    });

    it("is left as it is when it was made without", async () => {
      await using ends = new Ends();
      await using client = await RawClient.to(url);
      const stream = freshName();
      await client.api(`STREAM.CREATE.${stream}`, { name: stream, subjects: [`${stream}.>`] });
      const config = { url, stream, subject: `${stream}.a` };
      const publisher = await ends.output(config);
      expect(await publisher.send(batch(numbers(100)), forever)).toBeUndefined();
      expect((await infoOf(client, stream)).config.allow_batched).toBeUndefined();
      expect(await read(ends, config, 100)).toEqual(numbers(100));
      await client.api(`STREAM.DELETE.${stream}`);
    });

    it("stores what it has room for, and says by position what it does not store", async () => {
      await using ends = new Ends();
      await using client = await RawClient.to(url);
      const stream = freshName();
      const settings = { name: stream, subjects: [`${stream}.>`], max_msgs: 50, discard: "new", allow_batched: true };
      await client.api(`STREAM.CREATE.${stream}`, settings);
      const config = { url, subject: `${stream}.a` };
      const publisher = await ends.output(config);
      const outcomes = await publisher.send(batch(numbers(100)), forever);
      expect(refused(outcomes)).toEqual(Array.from({ length: 50 }, (_, n) => [n + 50, "MQB_NATS_NOT_STORED"]));
      expect(await read(ends, { ...config, stream }, 50)).toEqual(numbers(50));
      expect(refused(await publisher.send(batch(numbers(20)), forever))).toHaveLength(20);
      await client.api(`STREAM.PURGE.${stream}`);
      expect(await publisher.send(batch(numbers(50)), forever)).toBeUndefined();
      await client.api(`STREAM.DELETE.${stream}`);
    });

    it("takes all but those that are too large, wherever they stand", async () => {
      await using ends = new Ends();
      await using client = await RawClient.to(url);
      const stream = freshName();
      const settings = { name: stream, subjects: [`${stream}.>`], allow_batched: true };
      await client.api(`STREAM.CREATE.${stream}`, { ...settings, max_msg_size: 1000 });
      const publisher = await ends.output({ url, stream, subject: `${stream}.a` });
      for (const [place, size, code] of [
        [0, 2000, "MQB_NATS_REFUSED"],
        [49, 2000, "MQB_NATS_REFUSED"],
        [0, 3_000_000, "MQB_NATS_TOO_LARGE"],
        [20, 3_000_000, "MQB_NATS_TOO_LARGE"],
        [49, 3_000_000, "MQB_NATS_TOO_LARGE"],
      ] as const) {
        if (code === "MQB_NATS_TOO_LARGE")
          await client.api(`STREAM.UPDATE.${stream}`, { ...settings, max_msg_size: -1 });
        const sender = code === "MQB_NATS_TOO_LARGE" ? await ends.output({ url, subject: `${stream}.a` }) : publisher;
        await client.api(`STREAM.PURGE.${stream}`);
        const texts = numbers(50).with(place, "x".repeat(size));
        expect(refused(await sender.send(batch(texts), forever))).toEqual([[place, code]]);
        expect((await infoOf(client, stream)).state.messages).toBe(49);
      }
      await client.api(`STREAM.DELETE.${stream}`);
    });

    it.each([0, 30, 99])("goes on behind a message that it comes to refuse at %i", async (place) => {
      await using ends = new Ends();
      await using client = await RawClient.to(url);
      const stream = freshName();
      const settings = { name: stream, subjects: [`${stream}.>`], allow_batched: true };
      await client.api(`STREAM.CREATE.${stream}`, settings);
      const config = { url, stream, subject: `${stream}.a` };
      const publisher = await ends.output(config);
      await client.api(`STREAM.UPDATE.${stream}`, { ...settings, max_msg_size: 1000 });
      const texts = numbers(100).with(place, "x".repeat(2000));
      expect(refused(await publisher.send(batch(texts), forever))).toEqual([[place, "MQB_NATS_REFUSED"]]);
      expect(await read(ends, config, 99)).toEqual(texts.toSpliced(place, 1));
      await client.api(`STREAM.DELETE.${stream}`);
    });

    it("stores a message once that is sent again with deduplicate", async () => {
      await using ends = new Ends();
      await using client = await RawClient.to(url);
      const stream = freshName();
      const config = { url, stream, subject: `${stream}.a`, deduplicate: true };
      const publisher = await ends.output(config);
      const messages = numbers(100).map((text) => new Message(text));
      for (const part of [messages.slice(0, 60), messages.slice(20, 60), messages.slice(40), messages])
        expect(await publisher.send(batchOf(part), forever)).toBeUndefined();
      expect(await read(ends, config, 100)).toEqual(numbers(100));
      expect((await infoOf(client, stream)).state.messages).toBe(100);
      await client.api(`STREAM.DELETE.${stream}`);
    });

    it("that is deleted, or does it no more, costs no message", async () => {
      await using ends = new Ends();
      await using client = await RawClient.to(url);
      const stream = freshName();
      const config = { url, stream, subject: `${stream}.a` };
      const publisher = await ends.output(config);
      await client.api(`STREAM.DELETE.${stream}`);
      const nobody = await publisher.send(batch(numbers(50)), forever);
      expect(refused(nobody)).toEqual(Array.from({ length: 50 }, (_, n) => [n, "MQB_NATS_NO_STREAM_NOW"]));
      await client.api(`STREAM.CREATE.${stream}`, { name: stream, subjects: [`${stream}.>`] });
      expect(await publisher.send(batch(numbers(50)), forever)).toBeUndefined();
      expect(await read(ends, config, 50)).toEqual(numbers(50));
      await client.api(`STREAM.DELETE.${stream}`);
    });

    it("stores each message once when connections are cut, with deduplicate", async () => {
      await using ends = new Ends();
      await using proxy = await FaultProxy.to(addressOf(url));
      const stream = freshName();
      const config = { url, stream, subject: `${stream}.a`, deduplicate: true };
      await ends.output(config);
      const messages = numbers(20_000).map((text) => new Message(text));
      await using client = await RawClient.to(url);
      let cuts = 0;
      client.subscribe(`${stream}.a`, ({ payload }) => {
        if (["3000", "9000", "15000"].includes(payload.toString()) && cuts++ < 3) proxy.cut();
      });
      await client.flush();
      expect(await sendAll({ ...config, url: urlOf(proxy.address) }, messages)).toBeGreaterThan(0);
      expect((await infoOf(client, stream)).state.messages).toBe(20_000);
      const found = new Set(await read(ends, config, 20_000));
      expect(found.size).toBe(20_000);
      await client.api(`STREAM.DELETE.${stream}`);
    });
  });
});

describe.skipIf(!hasBinary)("a server that confirms many messages at once", () => {
  it("has each message once when it is killed and started again, with deduplicate", async () => {
    await using server = await PrivateServer.start("jetstream { store_dir: @STORE@ }");
    const stream = freshName();
    const config = { url: server.url, stream, subject: `${stream}.a`, deduplicate: true };
    const messages = numbers(20_000).map((text) => new Message(text));
    await using client = await RawClient.to(server.url);
    let restarted: Promise<void> | undefined;
    client.subscribe(`${stream}.a`, ({ payload }) => {
      if (payload.toString() === "9000") restarted ??= server.restart();
    });
    await client.flush();
    expect(await sendAll(config, messages)).toBeGreaterThan(0);
    await restarted;
    await using ends = new Ends();
    const found = await read(ends, config, 20_000);
    expect(new Set(found).size).toBe(20_000);
    await using after = await RawClient.to(server.url);
    expect((await infoOf(after, stream)).state.messages).toBe(20_000);
  });

  it("that allows no more of it stores each by itself", async () => {
    const limits = "limits { batch { max_inflight_per_stream: 1 } }";
    await using server = await PrivateServer.start(`jetstream { store_dir: @STORE@, ${limits} }`);
    await using ends = new Ends();
    await using client = await RawClient.to(server.url);
    const stream = freshName();
    const config = { url: server.url, stream, subject: `${stream}.a` };
    const publisher = await ends.output(config);
    const other = `_INBOX.other.somebody.500.fail.1.0.$FI`;
    await client.collect(other);
    client.publish({ subject: `${stream}.a`, payload: "first", reply: other });
    await client.flush();
    await eventually(async () => (await infoOf(client, stream)).state.messages === 1, "the first message");
    expect(await publisher.send(batch(numbers(50)), forever)).toBeUndefined();
    expect(await read(ends, config, 51)).toEqual(["first", ...numbers(50)]);
  });
});

if (process.env["MQB_TEST_NIGHTLY"])
  await withServer("nats-old", OLD_URL, () => {
    describe("a server that knows nothing of it", () => {
      it("stores each message by itself", async () => {
        await using ends = new Ends();
        await using client = await RawClient.to(OLD_URL);
        const stream = freshName();
        const config = { url: OLD_URL, stream, subject: `${stream}.a` };
        const publisher = await ends.output(config);
        expect((await infoOf(client, stream)).config.allow_batched).toBeUndefined();
        expect(await publisher.send(batch(numbers(100)), forever)).toBeUndefined();
        expect(await read(ends, config, 100)).toEqual(numbers(100));
        await client.api(`STREAM.DELETE.${stream}`);
      });
    });
  });
