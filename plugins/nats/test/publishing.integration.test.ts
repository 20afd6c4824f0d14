import { createBridge, createRegistry } from "@mqb/core";
import { batchOf, kindOf, Message, type Outcome } from "@mqb/core/plugin";
import standard from "@mqb/standard";
import { eventually, FaultProxy, within } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import plugin from "../src/index.ts";
import { Endpoints, forever } from "./endpoints.ts";
import { RawClient } from "./raw-client.ts";
import { addressOf, freshName, NATS_URL, urlOf, withServer } from "./servers.ts";
import { formatHeaders } from "./vector.ts";

const url = NATS_URL;
const MEBIBYTE = 1024 * 1024;

function failure(outcome: Outcome | undefined): { code: string; kind: string; message: string } {
  if (outcome?.type !== "failed") throw new Error(`it has not failed: ${outcome?.type}`);
  return outcome.error as { code: string; kind: string; message: string };
}

async function stored(client: RawClient, stream: string): Promise<number> {
  const { state } = (await client.api(`STREAM.INFO.${stream}`)) as { state?: { messages: number } };
  return state?.messages ?? 0;
}

async function payloads(client: RawClient, stream: string, count: number): Promise<string[]> {
  const found: string[] = [];
  for (let seq = 1; seq <= count; seq++) {
    const { message } = (await client.api(`STREAM.MSG.GET.${stream}`, { seq })) as { message: { data: string } };
    found.push(Buffer.from(message.data, "base64").toString());
  }
  return found;
}

await withServer("nats", url, () => {
  describe("an output to a stream", () => {
    it("fails only the messages that exceed max_payload", async () => {
      await using endpoints = new Endpoints();
      await using client = await RawClient.to(url);
      const stream = freshName();
      const publisher = await endpoints.output({ url, stream, subject: `${stream}.a` });
      const messages = Array.from({ length: 10 }, (_, n) =>
        n === 4
          ? new Message(Buffer.alloc(2 * MEBIBYTE + 1))
          : n === 7
            ? new Message(Buffer.alloc(2 * MEBIBYTE - 100), new Map([["h", "x".repeat(200)]]))
            : new Message(`${n}`),
      );
      const outcomes = await publisher.send(batchOf(messages), forever);
      for (const index of [4, 7]) {
        const error = failure(outcomes![index]);
        expect(error).toMatchObject({ code: "MQB_MESSAGE_TOO_LARGE", kind: "permanent" });
        expect(error.message).toContain(`${2 * MEBIBYTE}`);
      }
      expect(outcomes!.filter(({ type }) => type === "accepted")).toHaveLength(8);
      expect(await stored(client, stream)).toBe(8);
      expect(publisher.status?.().healthy).toBe(true);
      await client.api(`STREAM.DELETE.${stream}`);
    });

    it("reports a full stream as retryable", async () => {
      await using endpoints = new Endpoints();
      await using client = await RawClient.to(url);
      const stream = freshName();
      await client.api(`STREAM.CREATE.${stream}`, {
        name: stream,
        subjects: [`${stream}.>`],
        max_msgs: 2,
        discard: "new",
      });
      const publisher = await endpoints.output({ url, stream, subject: `${stream}.a` });
      const outcomes = await publisher.send(batchOf([1, 2, 3].map((n) => new Message(`${n}`))), forever);
      expect(outcomes!.map(({ type }) => type)).toEqual(["accepted", "accepted", "failed"]);
      expect(failure(outcomes![2])).toMatchObject({ code: "MQB_THROTTLED", kind: "retryable" });
      await client.api(`STREAM.PURGE.${stream}`);
      expect(await publisher.send(batchOf([new Message("3")]), forever)).toBeUndefined();
      await client.api(`STREAM.DELETE.${stream}`);
    });

    it("fails only the message that exceeds the stream's size limit", async () => {
      await using endpoints = new Endpoints();
      await using client = await RawClient.to(url);
      const stream = freshName();
      await client.api(`STREAM.CREATE.${stream}`, { name: stream, subjects: [`${stream}.>`], max_msg_size: 100 });
      const publisher = await endpoints.output({ url, stream, subject: `${stream}.a` });
      const outcomes = await publisher.send(batchOf([new Message("x".repeat(200)), new Message("y")]), forever);
      expect(failure(outcomes![0])).toMatchObject({ code: "MQB_MESSAGE_TOO_LARGE", kind: "permanent" });
      expect(outcomes![1]!.type).toBe("accepted");
      await client.api(`STREAM.DELETE.${stream}`);
    });

    it("reports a deleted stream as a connection error, and creates it again only after a restart", async () => {
      await using endpoints = new Endpoints();
      await using client = await RawClient.to(url);
      const stream = freshName();
      const publisher = await endpoints.output({ url, stream, subject: `${stream}.a` });
      await client.api(`STREAM.DELETE.${stream}`);
      const outcomes = await publisher.send(batchOf([new Message("1")]), forever);
      expect(failure(outcomes![0])).toMatchObject({ code: "MQB_UNAVAILABLE", kind: "connection" });
      endpoints.context.session.clear();
      const again = await endpoints.output({ url, stream, subject: `${stream}.a` });
      expect(await again.send(batchOf([new Message("1")]), forever)).toBeUndefined();
      expect(await stored(client, stream)).toBe(1);
      await client.api(`STREAM.DELETE.${stream}`);
    });

    it("stores a batch in order, even beyond the in-flight limit", async () => {
      await using endpoints = new Endpoints();
      await using client = await RawClient.to(url);
      const stream = freshName();
      const publisher = await endpoints.output({ url, stream, subject: `${stream}.a` });
      const texts = Array.from({ length: 9000 }, (_, n) => `${n}`);
      expect(await publisher.send(batchOf(texts.map((text) => new Message(text))), forever)).toBeUndefined();
      expect(await stored(client, stream)).toBe(9000);
      const consumer = await endpoints.input({ url, stream, subject: `${stream}.a` });
      const found: string[] = [];
      while (found.length < 9000) {
        const delivery = await consumer.receive(1000, AbortSignal.timeout(60_000));
        for (const message of delivery.batch) found.push(message.text());
        await delivery.commit();
      }
      expect(found).toEqual(texts);
      await client.api(`STREAM.DELETE.${stream}`);
    });

    it("resolves a subject template per message and rejects invalid results", async () => {
      await using endpoints = new Endpoints();
      await using client = await RawClient.to(url);
      const stream = freshName();
      const publisher = await endpoints.output({ url, stream, subject: "${payload:to}" });
      const subjects = [`${stream}.eu`, `${stream}.*`, `$JS.API.STREAM.DELETE.${stream}`, undefined, `${stream}.us`];
      const outcomes = await publisher.send(
        batchOf(subjects.map((to) => new Message(JSON.stringify({ to })))),
        forever,
      );
      expect(outcomes!.slice(1, 4).map(failure)).toMatchObject(new Array(3).fill({ code: "MQB_REJECTED" }));
      const { state } = await client.api(`STREAM.INFO.${stream}`, { subjects_filter: ">" });
      expect(state).toMatchObject({ messages: 2, subjects: { [`${stream}.eu`]: 1, [`${stream}.us`]: 1 } });
      await client.api(`STREAM.DELETE.${stream}`);
    });

    it("ignores the reply of a core subscriber while it waits for the stream's ack", async () => {
      await using endpoints = new Endpoints();
      await using client = await RawClient.to(url);
      const stream = freshName();
      await client.api(`STREAM.CREATE.${stream}`, { name: stream, subjects: [`${stream}.>`], max_msg_size: 1 });
      client.subscribe(`${stream}.a`, ({ reply }) => client.publish({ subject: reply!, payload: "{}" }));
      await client.flush();
      const publisher = await endpoints.output({ url, stream, subject: `${stream}.a` });
      expect(failure((await publisher.send(batchOf([new Message("large")]), forever))![0]).kind).toBe("permanent");
      await client.api(`STREAM.DELETE.${stream}`);
    });

    it("stores a resent message once with deduplicate", async () => {
      await using endpoints = new Endpoints();
      await using client = await RawClient.to(url);
      const stream = freshName();
      const publisher = await endpoints.output({ url, stream, subject: `${stream}.a`, deduplicate: true });
      const messages = ["a", "b"].map((text) => new Message(text));
      expect(await publisher.send(batchOf(messages), forever)).toBeUndefined();
      expect(await publisher.send(batchOf([...messages, new Message("c")]), forever)).toEqual([
        { type: "deduplicated" },
        { type: "deduplicated" },
        { type: "accepted" },
      ]);
      expect(await payloads(client, stream, 3)).toEqual(["a", "b", "c"]);
      expect(await stored(client, stream)).toBe(3);
      await client.api(`STREAM.DELETE.${stream}`);
    });

    it("logs a message that is lost with delayed_ack", async () => {
      await using endpoints = new Endpoints();
      await using client = await RawClient.to(url);
      const stream = freshName();
      const publisher = await endpoints.output({ url, stream, subject: `${stream}.a`, delayed_ack: true });
      expect(await publisher.send(batchOf([new Message("1")]), forever)).toBeUndefined();
      await publisher.flush!();
      expect(await stored(client, stream)).toBe(1);
      await client.api(`STREAM.DELETE.${stream}`);
      expect(await publisher.send(batchOf([new Message("2")]), forever)).toBeUndefined();
      await publisher.flush!();
      expect(endpoints.context.log.at("error").join()).toContain("lost");
      expect(publisher.status?.().details).toMatchObject({ rejected: 1 });
    });

    it("uses the stream that captures the subject, and fails to open without one", async () => {
      await using endpoints = new Endpoints();
      await using client = await RawClient.to(url);
      const [stream, other] = [freshName(), freshName()];
      await client.api(`STREAM.CREATE.${stream}`, { name: stream, subjects: [`${stream}.>`] });
      const publisher = await endpoints.output({ url, subject: `${stream}.a` });
      expect(await publisher.send(batchOf([new Message("1")]), forever)).toBeUndefined();
      const named = await endpoints.output({ url, stream: other, subject: `${stream}.a` });
      expect(await named.send(batchOf([new Message("2")]), forever)).toBeUndefined();
      expect(endpoints.context.log.at("warn").join()).toContain(stream);
      expect(await stored(client, stream)).toBe(2);
      await expect(endpoints.output({ url, subject: `${other}.a` })).rejects.toMatchObject({
        code: "MQB_INVALID_CONFIG",
      });
      await expect(endpoints.output({ url, stream, subject: `${other}.a` })).rejects.toMatchObject({
        code: "MQB_INVALID_CONFIG",
        message: expect.stringContaining(`${stream}.>`),
      });
      await client.api(`STREAM.DELETE.${stream}`);
    });

    it("packs unsafe metadata", async () => {
      await using endpoints = new Endpoints();
      await using client = await RawClient.to(url);
      const subject = freshName();
      const received = await client.collect(subject);
      const publisher = await endpoints.output({ url, subject, no_jetstream: true });
      const bad = new Map([
        ["v", "a\r\nX-Admin: 1"],
        ["Nats-Rollup", "all"],
        ["bad name", "1"],
        ["ok", "x".repeat(20_000)],
        ["__proto__", "p"],
      ]);
      for (let n = 0; n < 2; n++) await publisher.send(batchOf([new Message("m", bad)]), forever);
      await eventually(() => received.length === 2, "the messages");
      const { pairs } = formatHeaders(received[0]!.headers) as { pairs: [string, string][] };
      expect(pairs.map(([name]) => name)).toEqual(["__proto__", "mq_bridge.message_id", "mqb.packed_metadata", "ok"]);
      expect(endpoints.context.log.at("warn")).toEqual([expect.stringContaining("it is sent in mqb.packed_metadata")]);
    });
  });

  describe("a request", () => {
    it("is matched with its own response", async () => {
      await using endpoints = new Endpoints();
      await using client = await RawClient.to(url);
      const subject = freshName();
      client.subscribe(subject, ({ payload, reply }) => {
        client.publish({ subject: reply!, payload: `re ${payload}`, headers: [["kind", "answer"]] });
      });
      await client.flush();
      const publisher = await endpoints.output({ url, subject, request_reply: true });
      const requests = Array.from({ length: 100 }, (_, n) => new Message(`${n}`));
      const responses = await Promise.all(requests.map((message) => publisher.send(batchOf([message]), forever)));
      for (const [n, [outcome]] of (responses as Outcome[][]).entries()) {
        if (outcome?.type !== "replied") throw new Error(`${n} was not answered`);
        expect(outcome.message.text()).toBe(`re ${n}`);
        expect(outcome.message.id).toBe(requests[n]!.id);
        expect(outcome.message.metadata.get("kind")).toBe("answer");
      }
    });

    it("is retryable without a responder or after a timeout", async () => {
      await using endpoints = new Endpoints();
      await using client = await RawClient.to(url);
      const subject = freshName();
      const defaultTimeout = await endpoints.output({ url, subject, request_reply: true });
      const publisher = await endpoints.output({ url, subject, request_reply: true, request_timeout_ms: 50 });
      const unanswered = await defaultTimeout.send(batchOf([new Message("1")]), forever);
      expect(failure(unanswered![0])).toMatchObject({
        code: "MQB_REQUEST_FAILED",
        kind: "retryable",
        outage: "overloaded",
      });
      await client.collect(subject);
      const late = await publisher.send(batchOf([new Message("1")]), forever);
      expect(failure(late![0])).toMatchObject({ code: "MQB_REQUEST_TIMEOUT", kind: "retryable" });
    });

    it("fails with a connection error if the connection breaks", async () => {
      await using endpoints = new Endpoints();
      await using client = await RawClient.to(url);
      await using proxy = await FaultProxy.to(addressOf(url));
      const subject = freshName();
      const requests = await client.collect(subject);
      const publisher = await endpoints.output({ url: urlOf(proxy.address), subject, request_reply: true });
      const sending = publisher.send(batchOf([new Message("1")]), forever);
      await eventually(() => requests.length === 1, "the request");
      proxy.disconnect();
      const outcomes = await within(sending, "the end of the request");
      expect(kindOf(failure(outcomes![0]), "retryable")).toBe("connection");
    });
  });

  describe("a responder route", () => {
    it("replies to each of 100 requests", async () => {
      const bridge = createBridge({ registry: createRegistry([plugin, standard]) });
      const subject = freshName();
      const responder = bridge.route("answering", {
        input: { nats: { url, stream: "any", subject, no_jetstream: true } },
        output: { response: {} },
        handler: (message) => message.with({ payload: Buffer.from(`re ${message.text()}`) }),
      });
      await responder.start();
      await using endpoints = new Endpoints();
      const publisher = await endpoints.output({ url, subject, request_reply: true });
      const requests = Array.from({ length: 100 }, (_, n) => new Message(`${n}`, new Map([["n", `${n}`]])));
      const outcomes = await within(publisher.send(batchOf(requests), forever), "the answers");
      for (const [n, outcome] of outcomes!.entries()) {
        if (outcome.type !== "replied") throw new Error(`${n}: ${outcome.type}`);
        expect([outcome.message.text(), outcome.message.metadata.get("n")]).toEqual([`re ${n}`, `${n}`]);
      }
      await responder.stop();
    });
  });
});
