import { createBridge, createRegistry } from "@mqb/core";
import type { CopyRequest, RawConfig } from "@mqb/sdk/commands";
import { CollectingPublisher, fakePlugin, recordingLogger } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { temporaryBaseDir } from "../../../scripts/testing/base-dir.ts";
import { copy } from "../src/copy.ts";
import plugin from "../src/index.ts";
import { RawClient } from "./raw-client.ts";
import { freshName, NATS_URL as url, withServer } from "./servers.ts";

const numbers = (from: number, to: number) => Array.from({ length: to - from + 1 }, (_, n) => `${from + n}`);

function source(written: RawConfig, request: Partial<CopyRequest> = {}) {
  const complete = { drain: true, peek: request.last !== undefined, ...request } as CopyRequest;
  return { nats: copy.source!({ url, ...written }, complete).config };
}

function target(written: RawConfig, sameType?: RawConfig) {
  return { nats: copy.target!({ url, ...written }, { peer: {}, sameType } as CopyRequest).config };
}

/** A stream whose message with the sequence n has the payload n, and the subject that the nth letter names. */
async function createStream(letters: string, settings: object = {}, consumer?: object) {
  const stream = freshName();
  const client = await RawClient.to(url);
  onTestFinished(async () => {
    await client.api(`STREAM.DELETE.${stream}`);
    await client[Symbol.asyncDispose]();
  });
  await client.api(`STREAM.CREATE.${stream}`, { name: stream, subjects: [`${stream}.>`], ...settings });
  const config = { durable_name: "d", ack_policy: "explicit", ...consumer };
  if (consumer) await client.api(`CONSUMER.CREATE.${stream}.d`, { stream_name: stream, config });
  let sequence = 0;
  const publish = (more: string) =>
    Promise.all(
      [...more].map((letter) => client.request({ subject: `${stream}.${letter}`, payload: `${++sequence}` })),
    );
  await publish(letters);
  const state = async () => (await client.api(`STREAM.INFO.${stream}`))["state"];
  return { stream, client, publish, state, consumer: () => client.api(`CONSUMER.INFO.${stream}.d`) };
}

function createRoute(config: object) {
  const sink = new CollectingPublisher();
  const log = recordingLogger();
  const bridge = createBridge({
    registry: createRegistry([plugin, fakePlugin({ collect: { publisher: sink } })]),
    log,
    baseDir: temporaryBaseDir(),
  });
  onTestFinished(async () => void (await bridge.stop()));
  const defaults = { output: { collect: {} }, exit_on_empty: true, drain_end: "backlog", startup_timeout_ms: 60_000 };
  const route = bridge.route("copy", { ...defaults, ...config } as never);
  const result = async (): Promise<string[]> => {
    const { error } = await route.done;
    if (error) throw error;
    return sink.messages.map((message) => message.text());
  };
  return { route, sink, log, result };
}

async function run(input: object, more: object = {}): Promise<string[]> {
  const { route, result } = createRoute({ input, ...more });
  await route.start();
  return result();
}

await withServer("nats", url, () => {
  describe.each(["limits", "workqueue", "interest"])("a stream with %s retention", (retention) => {
    it("keeps its messages and consumers, and --last counts matching messages across gaps", async () => {
      const letters = `${"a".repeat(40)}${"b".repeat(60)}abab`;
      const { stream, client, state } = await createStream(letters, { retention }, {});
      for (const seq of [39, 104]) await client.api(`STREAM.MSG.DELETE.${stream}`, { seq, no_erase: true });
      const before = await state();
      const all = numbers(1, 103).filter((n) => n !== "39");
      const matching = all.filter((n) => letters[Number(n) - 1] === "a");
      expect(await run(source({ stream }))).toEqual(all);
      expect(await run(source({ subject: stream }, { last: 3 }))).toEqual(all.slice(-3));
      for (const last of [1, 4, 41, 60])
        expect(await run(source({ subject: `${stream}.a` }, { last }))).toEqual(matching.slice(-last));
      expect(await run(source({ subject: `${stream}.c` }, { last: 2 }))).toEqual([]);
      expect(await run(source({ stream, start_from: "latest" }))).toEqual([]);
      expect(await run(source({ stream, start_from: 102 }))).toEqual(["102", "103"]);
      expect(await run(source({ stream, deliver_policy: "last_per_subject" }))).toEqual(["102", "103"]);
      expect(await state()).toEqual(before);
    });
  });

  describe("a source", () => {
    it("starts at a time", async () => {
      const { stream, client, publish } = await createStream("aaa");
      const stored = await client.api(`STREAM.MSG.GET.${stream}`, { seq: 3 });
      const start = Date.parse((stored["message"] as { time: string }).time) + 1;
      await expect.poll(() => Date.now()).toBeGreaterThan(start);
      await publish("aa");
      const iso = new Date(start).toISOString();
      for (const time of [iso, iso.replace("Z", ""), iso.replace("T", " ").replace("Z", "+00")]) {
        expect(await run(source({ stream, start_from: time }))).toEqual(["4", "5"]);
        expect(await run(source({ stream, until: time }))).toEqual(["1", "2", "3"]);
      }
    });

    it("follows the last messages", async () => {
      const { stream, publish, state } = await createStream("aaa");
      const input = source({ subject: `${stream}.a` }, { last: 1, drain: false });
      const { route, sink, result } = createRoute({ input, exit_on_empty: false, drain_end: undefined });
      await route.start();
      await publish("a");
      await expect.poll(() => sink.messages.length).toBe(2);
      await route.stop();
      expect(await result()).toEqual(["3", "4"]);
      expect(await state()).toMatchObject({ consumer_count: 0 });
    });

    it("fails if no stream or several streams have the subject", async () => {
      const [first, second] = [await createStream("a"), await createStream("a")];
      await expect(run(source({ subject: freshName() }))).rejects.toThrow("no JetStream stream captures");
      await expect(run(source({ subject: "*.a" }))).rejects.toThrow("several streams");
      await expect(run(source({ stream: first.stream, subject: `${second.stream}.a` }))).rejects.toThrow("captures");
      const missing = freshName();
      await expect(run(source({ stream: missing }), { exit_on_empty: false, drain_end: undefined })).rejects.toThrow(
        "does not exist",
      );
      expect(await first.client.api(`STREAM.INFO.${missing}`)).toHaveProperty("error");
    });

    it("rejects requests that it cannot honor", () => {
      expect(() => source({})).toThrow("names no subject");
      expect(() => source({ stream: "s", durable: "d" }, { last: 1 })).toThrow("--last");
      expect(() => source({ subject: "s", no_jetstream: true }, { peek: true })).toThrow("retains no messages");
    });
  });

  describe("a drain that ends at the backlog", () => {
    it.each([
      ["an ephemeral consumer", {}, {}],
      ["a work queue", { retention: "workqueue" }, {}],
      ["a durable consumer", {}, { durable: "d" }],
    ])("reads no newer message of %s", async (_, settings, written) => {
      const { stream, publish, consumer } = await createStream("a".repeat(250), settings);
      const { route, sink, result } = createRoute({
        input: source({ stream, ...written }),
        batch_size: 20,
        concurrency: 1,
      });
      sink.stall();
      await route.start();
      await publish("a".repeat(100));
      sink.release();
      expect(await result()).toEqual(numbers(1, 250));
      if ("durable" in written) expect(await consumer()).toMatchObject({ num_pending: 100, num_ack_pending: 0 });
    });

    it("waits for the redelivery of a message that another reader did not acknowledge", async () => {
      const { stream, client } = await createStream("aaa", {}, { ack_wait: 300e6 });
      await client.request({ subject: `$JS.API.CONSUMER.MSG.NEXT.${stream}.d` });
      expect((await run(source({ stream, durable: "d" }))).sort()).toEqual(["1", "2", "3"]);
    });

    it("ends on a core subject while a producer continues", async () => {
      await using client = await RawClient.to(url);
      const subject = freshName();
      const producer = setInterval(() => client.write(`PUB ${subject} 1\r\nx\r\n`), 20);
      onTestFinished(() => clearInterval(producer));
      expect(new Set(["x", ...(await run(source({ subject, no_jetstream: true })))])).toEqual(new Set(["x"]));
    });
  });

  describe("a target", () => {
    it("creates a stream that captures its subject", async () => {
      const { stream: from, client } = await createStream("aa");
      const [stream, subject] = [freshName(), `${freshName()}.new`];
      await run(source({ stream: from }), { output: target({ stream, subject }) });
      const info = await client.api(`STREAM.INFO.${stream}`);
      await client.api(`STREAM.DELETE.${stream}`);
      expect(info).toMatchObject({ config: { subjects: [subject], max_msgs: -1 }, state: { messages: 2 } });
    });

    it("stores nothing in another stream than the one that it names", async () => {
      const [from, to] = [await createStream("aa"), await createStream("")];
      const input = source({ stream: from.stream });
      const subject = `${from.stream}.b`;
      await expect(run(input, { output: target({ stream: freshName(), subject }) })).rejects.toThrow("are stored in");
      await expect(run(input, { output: target({ stream: to.stream, subject }) })).rejects.toThrow("captures");
      await expect(run(input, { output: target({ stream: to.stream }) })).rejects.toThrow(`captures ${to.stream}.>`);
      const everything = target({ stream: to.stream, subject: ">" });
      await expect(run(input, { output: everything, on_error: "fail" })).rejects.toThrow();
      expect(() => target({ stream: to.stream }, input.nats)).toThrow("its own stream");
      expect(await from.state()).toMatchObject({ messages: 2 });
    });

    it("rejects an interest stream that would discard everything", async () => {
      const [from, to] = [await createStream("a"), await createStream("", { retention: "interest" })];
      const output = target({ subject: `${to.stream}.a` });
      await expect(run(source({ stream: from.stream }), { output })).rejects.toThrow("discards every message");
    });

    it("stores rows whose ids the stream has already seen", async () => {
      const [from, to] = [await createStream(""), await createStream("")];
      await from.client.request({ subject: `${from.stream}.a`, payload: "x", headers: [["Nats-Msg-Id", "1"]] });
      for (const _ of [1, 2])
        await run(source({ stream: from.stream }), { output: target({ subject: `${to.stream}.a` }) });
      expect(await to.state()).toMatchObject({ messages: 2 });
    });
  });
});
