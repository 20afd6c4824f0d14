import { execFile } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { createBridge, createRegistry } from "@mqb/core";
import { CollectingPublisher, eventually, fakePlugin, recordingLogger } from "@mqb/testkit";
import { AckPolicy, connect, type JetStreamManager, type NatsConnection } from "nats";
import { expect, it, onTestFinished, vi } from "vitest";
import plugin from "../src/index.ts";
import { freshName, serverUrl, withServer } from "./servers.ts";

const DOOMED = serverUrl("nats-node1", "nats://127.0.0.1:26450");
const SURVIVOR = serverUrl("nats-node2", "nats://127.0.0.1:26453");
const PATIENTLY = { timeout: 120_000, interval: 250 };
const PHASE_MESSAGES = 1000;

const services = fileURLToPath(new URL("../../../scripts/services", import.meta.url));
const service = (verb: string) => promisify(execFile)(services, [verb, "nats-node1"]);

async function clientOf(url: string): Promise<NatsConnection> {
  const client = await connect({ servers: url, maxReconnectAttempts: -1 });
  onTestFinished(() => client.close());
  return client;
}

/** Creates a stream with three replicas whose leader is the node that will be killed. */
async function createStream(client: NatsConnection, manager: JetStreamManager, leader: string): Promise<string> {
  const name = freshName();
  await vi.waitFor(() => manager.streams.add({ name, subjects: [name], num_replicas: 3 }), PATIENTLY);
  await vi.waitFor(async () => {
    const current = (await manager.streams.info(name)).cluster?.leader;
    const placement = JSON.stringify({ placement: { preferred: leader } });
    if (current !== leader) await client.request(`$JS.API.STREAM.LEADER.STEPDOWN.${name}`, placement);
    expect(current).toBe(leader);
  }, PATIENTLY);
  return name;
}

/** Relays a stream as an application would, with the reconnects of the client library. */
async function relay(client: NatsConnection, from: string, to: string): Promise<void> {
  const jetstream = client.jetstream();
  await (await client.jetstreamManager()).consumers.add(from, {
    durable_name: "relay",
    ack_policy: AckPolicy.Explicit,
  });
  const consumer = await jetstream.consumers.get(from, "relay");
  await consumer.consume({
    callback(message) {
      // Without an ack, the server redelivers the message.
      jetstream.publish(to, message.data).then(
        () => message.ack(),
        () => {},
      );
    },
  });
}

/** Returns a function that reads the payloads that a stream has stored so far. */
function readerOf(manager: JetStreamManager, stream: string): () => Promise<string[]> {
  const texts: string[] = [];
  return async () => {
    const { last_seq: last } = (await manager.streams.info(stream)).state;
    while (texts.length < last)
      texts.push((await manager.streams.getMessage(stream, { seq: texts.length + 1 })).string());
    return texts;
  };
}

function compare(sent: readonly string[], received: readonly string[]) {
  const distinct = new Set(received);
  const lost = sent.filter((text) => !distinct.has(text)).length;
  return { sent: sent.length, lost, duplicates: received.length - distinct.size };
}

await withServer("nats-node2", SURVIVOR, () => {
  it("resumes under traffic after the only node in the url is killed", { timeout: 600_000 }, async () => {
    onTestFinished(async () => void (await service("up")));
    const [producer, independent] = [await clientOf(SURVIVOR), await clientOf(DOOMED)];
    await eventually(() => independent.info?.connect_urls?.length === 3, "the cluster to form");
    const manager = await producer.jetstreamManager({ checkAPI: false });
    const create = () => createStream(producer, manager, independent.info!.server_name);
    const [source, target, reference] = [await create(), await create(), await create()];
    const core = freshName();

    const coreSink = new CollectingPublisher();
    const registry = createRegistry([plugin, fakePlugin({ sink: { publisher: () => coreSink } })]);
    const bridge = createBridge({ registry, log: recordingLogger() });
    const stream = (name: string) => ({ nats: { url: DOOMED, stream: name, subject: name } });
    const subscriber = { nats: { url: DOOMED, subject: core, no_jetstream: true, subscriber_mode: true } };
    for (const [name, config] of Object.entries({
      stream: { input: stream(source), output: stream(target) },
      core: { input: subscriber, output: { sink: {} } },
    })) {
      const route = bridge.route(name, { ...config, startup_timeout_ms: 60_000 });
      onTestFinished(async () => void (await route.stop({ graceMs: 0 })));
      await route.start();
    }
    await relay(independent, source, reference);
    const coreReference: string[] = [];
    independent.subscribe(core, { callback: (_, message) => coreReference.push(message.string()) });
    await independent.flush();

    const confirmed: string[] = [];
    const published: string[] = [];
    const traffic = new AbortController();
    onTestFinished(() => traffic.abort());
    const producing = (async () => {
      const jetstream = producer.jetstream();
      const writes: Promise<unknown>[] = [];
      while (!traffic.signal.aborted) {
        const text = `${published.length}`;
        published.push(text);
        producer.publish(core, text);
        writes.push(
          jetstream.publish(source, text).then(
            () => confirmed.push(text),
            () => {},
          ),
        );
        await sleep(5);
      }
      await Promise.all(writes);
    })();

    await vi.waitFor(() => expect(confirmed.length).toBeGreaterThan(PHASE_MESSAGES), PATIENTLY);
    await service("kill");
    const [killedAt, confirmedBefore, publishedBefore] = [performance.now(), confirmed.length, published.length];
    const [readTarget, readReference] = [readerOf(manager, target), readerOf(manager, reference)];
    const resumed = async (read: () => Promise<string[]> | string[]): Promise<number> => {
      await vi.waitFor(
        async () => expect((await read()).some((text) => Number(text) >= publishedBefore)).toBe(true),
        PATIENTLY,
      );
      return Math.round(performance.now() - killedAt);
    };
    const readCore = () => coreSink.messages.map((message) => message.text());
    const resumedMs = await Promise.all([readTarget, readReference, readCore, () => coreReference].map(resumed));
    await vi.waitFor(() => expect(confirmed.length).toBeGreaterThan(confirmedBefore + PHASE_MESSAGES), PATIENTLY);
    traffic.abort();
    await producing;

    // Messages that were in transit return after ack_wait. What is still missing at the timeout counts as lost.
    const settle = (read: () => Promise<string[]>) =>
      vi.waitFor(async () => expect(compare(confirmed, await read()).lost).toBe(0), PATIENTLY).catch(() => {});
    await Promise.all([settle(readTarget), settle(readReference)]);
    const results = {
      "JetStream, mqb": { ...compare(confirmed, await readTarget()), resumedMs: resumedMs[0] },
      "JetStream, nats.js": { ...compare(confirmed, await readReference()), resumedMs: resumedMs[1] },
      "core, mqb": { ...compare(published, readCore()), resumedMs: resumedMs[2] },
      "core, nats.js": { ...compare(published, coreReference), resumedMs: resumedMs[3] },
    };
    console.table(results);
    expect(results["JetStream, mqb"].lost).toBe(0);
  });
});
