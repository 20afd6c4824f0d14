import { createBridge, createRegistry } from "@mqb/core";
import { batchOf, Message } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import plugin, { type NatsOptions } from "../src/index.ts";
import { Endpoints, forever, receive } from "./endpoints.ts";
import { hasBinary, PrivateServer } from "./private-server.ts";
import { RawClient } from "./raw-client.ts";
import { freshName, NATS_URL, withServer } from "./servers.ts";
import { TestStream } from "./test-stream.ts";

async function copy(input: NatsOptions, output: NatsOptions): Promise<void> {
  const config = { input: { nats: input }, output: { nats: output }, exit_on_empty: true, startup_timeout_ms: 60_000 };
  const route = createBridge({ registry: createRegistry([plugin]) }).route("copy", config as never);
  await route.start();
  expect(await route.done).toMatchObject({ outcome: "completed" });
}

/** The subject, header lines (except the id) and payload of every message of a stream. */
async function contentOf(client: RawClient, stream: string): Promise<object[]> {
  const content: object[] = [];
  for (let seq = 1; ; seq++) {
    const response = await client.api(`STREAM.MSG.GET.${stream}`, { seq });
    if (response["error"]) return content;
    const { subject, hdrs = "", data } = response["message"] as Record<string, string | undefined>;
    const lines = Buffer.from(hdrs, "base64").toString("latin1").split("\r\n").slice(1);
    content.push({ subject, data, headers: lines.filter((line) => line && !line.startsWith("mq_bridge.message_id")) });
  }
}

await withServer("nats", NATS_URL, () => {
  describe("a copy between streams", () => {
    it.skipIf(!hasBinary)("preserves header bytes, repeated and empty headers, and subjects", async () => {
      await using from = await TestStream.with(1);
      await using server = await PrivateServer.start("jetstream { store_dir: @STORE@ }");
      await using to = await RawClient.to(server.url);
      const { stream } = from;
      const block =
        "NATS/1.0\r\nNats-Msg-Id: x\r\nc: 1,2\r\nu: voil\xc3\xa0\r\nb: \xff\x00\xfe\r\nr: 1\r\nr: 2\r\ne: \r\n\r\n";
      from.client.write(`HPUB ${stream}.b.c ${block.length} ${block.length + 1}\r\n${block}x\r\n`);
      await expect.poll(() => contentOf(from.client, stream)).toHaveLength(2);
      const subject = `${stream}.>`;
      await copy({ url: NATS_URL, stream, subject }, { url: server.url, stream, subject, deduplicate: true });
      const [first, second] = await contentOf(from.client, stream);
      const withId = { ...first, headers: expect.arrayContaining([expect.stringMatching(/^Nats-Msg-Id: /)]) };
      expect(await contentOf(to, stream)).toEqual([withId, second]);
    });

    it("preserves the other headers of a message with an invalid header name", async () => {
      await using from = await TestStream.with(0);
      await using to = await TestStream.with(0);
      await from.client.request({
        subject: from.subject,
        payload: "x",
        headers: [
          ["bad name", "1"],
          ["a", "2"],
        ],
      });
      await copy(from.config, to.config);
      expect(await contentOf(to.client, to.stream)).toMatchObject([
        { headers: ["a: 2", 'mqb.packed_metadata: [["bad name","1"]]'] },
      ]);
    });

    it("copies the deletions of a key-value bucket only for a wildcard below $KV", async () => {
      await using client = await RawClient.to(NATS_URL);
      await using endpoints = new Endpoints();
      const subject = `$KV.${freshName()}.key`;
      const received = await client.collect(subject);
      const metadata = new Map(Object.entries({ "mqb.nats.subject": subject, "KV-Operation": "DEL" }));
      for (const to of [subject.replace(/key$/, ">"), subject]) {
        const publisher = await endpoints.output({ url: NATS_URL, subject: to, no_jetstream: true });
        await publisher.send(batchOf([new Message("", metadata)]), forever);
      }
      await expect
        .poll(() => received.map(({ headers }) => headers!.includes("\nKV-Operation: DEL")))
        .toEqual([true, false]);
    });

    it("keeps messages of two streams that have the same sequence, and deduplicates a second reading", async () => {
      await using first = await TestStream.with(3);
      await using second = await TestStream.with(3);
      await using to = await TestStream.with(0);
      for (const { config } of [first, second, first]) {
        await copy({ ...config, subscriber_mode: true }, { ...to.config, deduplicate: true });
      }
      expect(await contentOf(to.client, to.stream)).toHaveLength(6);
    });

    it("gives a message without a subject the name of the stream", async () => {
      await using fixture = await TestStream.with(0);
      await using endpoints = new Endpoints();
      const { client, stream, subject } = fixture;
      await client.api(`STREAM.UPDATE.${stream}`, { name: stream, subjects: [subject, stream] });
      const publisher = await endpoints.output({ url: NATS_URL, subject: ">", stream, strict_stream: true });
      await publisher.send(batchOf([new Message("x")]), forever);
      expect(await contentOf(client, stream)).toHaveLength(1);
    });

    it.for([false, true])("names a subject that no stream captures (core subscriber: %s)", async (isSubscribed) => {
      // Its subjects match the template, so the output opens.
      await using unrelated = await TestStream.with(0);
      await using endpoints = new Endpoints();
      const subject = `${freshName()}.new`;
      if (isSubscribed) await unrelated.client.collect(subject);
      const publisher = await endpoints.output({ url: NATS_URL, subject: "${metadata:to}" });
      const outcomes = await publisher.send(batchOf([new Message("x", new Map([["to", subject]]))]), forever);
      const hint = `check that a stream captures the subject "${subject}"; for core subscribers only, set no_jetstream=true`;
      expect(outcomes).toMatchObject([{ error: { kind: "connection", hint } }]);
    });

    it("sends no message whose subject is missing, invalid, outside the pattern or an API", async () => {
      await using fixture = await TestStream.with(0);
      await using endpoints = new Endpoints();
      const publisher = await endpoints.output({ url: NATS_URL, subject: "*.a", no_jetstream: true });
      const subjects = [undefined, "x.b", "*.a", "x 0\r\n\r\nPUB y.a", "$SYS.a", fixture.subject];
      const messages = subjects.map(
        (subject) => new Message("x", new Map(subject ? [["mqb.nats.subject", subject]] : [])),
      );
      const rejected = { error: { code: "MQB_NATS_SUBJECT_MISMATCH", kind: "connection" } };
      expect(await publisher.send(batchOf(messages), forever)).toMatchObject([
        ...Array.from({ length: 5 }, () => rejected),
        { type: "accepted" },
      ]);
      await expect.poll(() => contentOf(fixture.client, fixture.stream)).toHaveLength(1);
    });
  });

  describe("durable", () => {
    async function workQueue(more: object = {}): Promise<TestStream> {
      const fixture = await TestStream.with(0);
      const { stream, client } = fixture;
      await client.api(`STREAM.DELETE.${stream}`);
      await client.api(`STREAM.CREATE.${stream}`, { name: stream, subjects: [`${stream}.>`], retention: "workqueue" });
      const config = { durable_name: "billing", ack_policy: "explicit", max_ack_pending: 7, ...more };
      await client.api(`CONSUMER.CREATE.${stream}.billing`, { stream_name: stream, config });
      await fixture.publish(["a", "b"]);
      return fixture;
    }

    it.each([false, true])("uses an existing consumer unchanged (subject given: %s)", async (isGiven) => {
      await using fixture = await workQueue();
      await using endpoints = new Endpoints();
      const before = (await fixture.consumer("billing")).config;
      const subject = isGiven ? `${fixture.stream}.>` : endpoints.context.route;
      const consumer = await endpoints.input({ ...fixture.config, subject, durable: "billing" });
      const { texts, deliveries } = await receive(consumer, 2, () => undefined);
      expect(texts).toEqual(["a", "b"]);
      expect(deliveries[0]!.batch.metadata(0).get("mqb.nats.subject")).toBe(fixture.subject);
      expect((await fixture.consumer("billing")).config).toEqual(before);
    });

    it("rejects a consumer that delivers other subjects or no payloads", async () => {
      await using unfiltered = await workQueue();
      await using empty = await workQueue({ headers_only: true });
      await using endpoints = new Endpoints();
      await expect(endpoints.input({ ...unfiltered.config, durable: "billing" })).rejects.toThrow("filter_subject");
      await expect(endpoints.input({ ...empty.config, durable: "billing" })).rejects.toThrow("headers_only");
    });

    it("creates a missing consumer under that name", async () => {
      await using fixture = await TestStream.with(1);
      await using endpoints = new Endpoints();
      await endpoints.input({ ...fixture.config, durable: "audit" });
      expect((await fixture.consumer("audit")).config).toMatchObject({ filter_subject: fixture.subject });
    });
  });
});
