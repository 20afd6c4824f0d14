import { createBridge, createRegistry } from "@mqb/core";
import {
  CollectingPublisher,
  disposeSession,
  type FakeContextOverrides,
  fakePlugin,
  isPending,
  texts,
} from "@mqb/testkit";
import { describe, expect, it, vi } from "vitest";
import {
  ACK,
  API_VERSION,
  definePlugin,
  errors,
  type Inbox,
  type InputCapabilities,
  isEndOfInput,
  Message,
  NACK,
  nack,
  pushSource,
  reply,
  type Subscription,
} from "../src/index.ts";
import { CONFIG, type Config, type FakeClient, fakeConnector, never } from "./support.ts";

function setup(
  subscription: Subscription<string>,
  context: FakeContextOverrides = {},
  capabilities: Partial<InputCapabilities> = { redelivery: "durable", bounded: true },
) {
  const inboxes: Inbox<string>[] = [];
  const source = pushSource<Config, FakeClient, string>({
    capabilities: () => capabilities,
    toMessage(text) {
      if (text === "unreadable") throw new Error("cannot decode");
      return new Message(text);
    },
    async subscribe(_, inbox) {
      inboxes.push(inbox);
      return subscription;
    },
  });
  const push = (...items: string[]): void => items.forEach(inboxes.at(-1)!.push);
  return { ...fakeConnector({ source }, context), inboxes, push };
}

const reconnecting = { closing: () => ({ reason: "reconnect" }) as const };

describe("pushSource", () => {
  it("fills a batch from everything buffered, and acks after the commit", async () => {
    const ack = vi.fn();
    const { openSource, push } = setup({ ack });
    const consumer = await openSource();
    const receiving = consumer.receive(2, never);
    push("a", "b", "c");
    const delivery = await receiving;
    expect(texts(delivery.batch)).toEqual(["a", "b"]);
    expect(ack).not.toHaveBeenCalled();
    await delivery.commit();
    expect(ack.mock.calls).toEqual([[["a", "b"]]]);
  });

  it.each([
    [["a", "b"], "\n"],
    [["a\nb", "c"], undefined],
    [["", "b"], undefined],
  ])("delivers %j in a slab with the terminator %j, and redelivers the same messages", async (items, terminator) => {
    const { openSource, push } = setup({ ack() {} });
    const consumer = await openSource();
    push(...items);
    const { batch, commit } = await consumer.receive(2, never);
    const slab = batch.unsafeSlab!;
    expect(items.map((_, i) => slab.bytes.toString("utf8", slab.starts[i], slab.ends[i]))).toEqual(items);
    expect(slab.terminator && Buffer.from(slab.terminator).toString()).toBe(terminator);

    const id = batch.id(1);
    await commit([ACK, NACK]);
    expect((await consumer.receive(2, never)).batch.id(0)).toBe(id);
  });

  it("redelivers nacked messages in their original order, ahead of newer ones", async () => {
    const { openSource, push } = setup({ ack() {} });
    const consumer = await openSource();
    push("a", "b", "c", "d");
    const [first, second] = [await consumer.receive(2, never), await consumer.receive(1, never)];
    await first.commit([ACK, NACK]);
    await second.commit([NACK]);
    expect(texts((await consumer.receive(10, never)).batch)).toEqual(["b", "c", "d"]);
  });

  it("does not ack a message whose reply failed", async () => {
    const ack = vi.fn();
    const { openSource, push } = setup({ ack, reply: () => Promise.reject(new Error("no route")) });
    const consumer = await openSource();
    push("a");
    const { commit } = await consumer.receive(1, never);
    await expect(commit([reply(new Message("b"))])).rejects.toMatchObject({ kind: "connection" });
    expect(ack).not.toHaveBeenCalled();
  });

  it("stays subscribed while the route reconnects, and closes when the session ends", async () => {
    const close = vi.fn();
    const { openSource, push, inboxes, clients, context } = setup({ ack() {}, close }, reconnecting);
    const first = await openSource();
    push("a", "b");
    const abandoned = await first.receive(1, never);
    await first.close();
    await expect(abandoned.commit()).rejects.toMatchObject({ code: "MQB_CLOSED" });
    const second = await openSource();
    expect(texts((await second.receive(10, never)).batch)).toEqual(["a", "b"]);
    await second.close();
    expect([inboxes.length, close.mock.calls.length, clients[0]!.closed]).toEqual([1, 0, false]);
    await disposeSession(context.session);
    expect(close.mock.calls).toEqual([[["a", "b"]]]);
    expect(clients[0]!.closed).toBe(true);
  });

  it("never acks with the handles of a failed connection", async () => {
    const ack = vi.fn();
    const { openSource, push, clients } = setup({ ack }, reconnecting);
    const first = await openSource();
    push("a", "b");
    const { commit } = await first.receive(1, never);
    clients[0]!.fail(new Error("reset"));
    await expect(commit()).rejects.toMatchObject({ code: "MQB_CONNECTION_LOST" });
    await expect(first.receive(1, never)).rejects.toMatchObject({ code: "MQB_CONNECTION_LOST" });
    expect(first.status!()).toMatchObject({ healthy: false, error: expect.stringContaining("reset") });
    await first.close();
    const second = await openSource();
    push("redelivered");
    expect(texts((await second.receive(10, never)).batch)).toEqual(["redelivered"]);
    expect(ack).not.toHaveBeenCalled();
  });

  it("keeps the messages of a source without acks across a lost connection, and counts them at the end", async () => {
    const state = { reconnects: true };
    const { openSource, push, inboxes, context } = setup(
      {},
      { closing: () => ({ reason: state.reconnects ? "reconnect" : "other" }) },
      {},
    );
    const first = await openSource();
    push("a", "b", "c");
    inboxes[0]!.fail(new Error("reset"));
    await (await first.receive(1, never)).commit();
    await first.close();
    const second = await openSource();
    expect(texts((await second.receive(1, never)).batch)).toEqual(["b"]);
    state.reconnects = false;
    await second.close();
    expect(context.accounting.get("dropped")).toBe(1);
  });

  it("fails instead of skipping an item that cannot be converted", async () => {
    const { openSource, push } = setup({ ack() {} });
    const consumer = await openSource();
    push("unreadable");
    await expect(consumer.receive(1, never)).rejects.toMatchObject({ cause: { message: "cannot decode" } });
  });

  it("pauses when the buffer is full and resumes when it is half empty", async () => {
    const events: string[] = [];
    const flow = { maxBytes: 4, pause: () => events.push("pause"), resume: () => events.push("resume") };
    const { openSource, push } = setup({ flow });
    const consumer = await openSource();
    push("a", "b", "c", "d");
    await consumer.receive(1, never);
    expect(events).toEqual(["pause"]);
    await consumer.receive(1, never);
    expect(events).toEqual(["pause", "resume"]);
  });

  it("ends a waiting receive on abort and on close", async () => {
    const consumer = await setup({}).openSource();
    const abort = new AbortController();
    const aborted = consumer.receive(1, abort.signal);
    abort.abort();
    expect((await aborted).batch.length).toBe(0);
    const closed = consumer.receive(1, never);
    await consumer.close();
    expect((await closed).batch.length).toBe(0);
  });

  it("ends a drain only when the server is drained", async () => {
    let drained = false;
    const { openSource, clock } = setup({ ack() {}, isDrained: () => drained }, { drain: {} });
    const receiving = (await openSource()).receive(1, never).catch(isEndOfInput);
    await clock.advance(5000);
    expect(await isPending(receiving)).toBe(true);
    drained = true;
    await clock.advance(50);
    expect(await receiving).toBe(true);
  });

  it("reports a tentative end while unacked messages block the window, and requests another read", async () => {
    const { openSource, push, clock, context } = setup({ ack() {}, isDrained: () => false }, { drain: {} });
    const consumer = await openSource();
    push("a");
    const held = await consumer.receive(1, never);
    const receiving = consumer.receive(1, never).catch(isEndOfInput);
    await clock.advance(1100);
    expect(await receiving).toBe(true);
    await held.commit();
    expect(context.accounting.source.rereads).toBe(1);
  });
});

const QUEUE = { redelivery: "durable", orderedCommit: false } as const;

describe("a partly finished delivery", () => {
  it("acks each message once, and renews the leases of the others", async () => {
    const [ack, renew] = [vi.fn(), vi.fn()];
    const { openSource, push, clock } = setup({ ack, lease: { renewEveryMs: 100, renew } }, {}, QUEUE);
    const consumer = await openSource();
    push("a", "b", "c", "d");
    const delivery = await consumer.receive(9, never);

    await delivery.commitPart!([undefined, ACK, undefined, undefined]);
    await delivery.commitPart!([ACK, ACK, undefined, undefined]);
    await clock.advance(100);
    await delivery.commit([ACK, ACK, NACK, ACK]);

    expect(ack.mock.calls.flat()).toEqual([["b"], ["a"], ["d"]]);
    expect(renew.mock.calls.flat()).toEqual([["c", "d"]]);
    expect(texts((await consumer.receive(9, never)).batch)).toEqual(["c"]);
  });

  it("does not pass an unfinished message if acks are ordered", async () => {
    const [ack, close] = [vi.fn(), vi.fn()];
    const { openSource, push } = setup({ ack, close });
    const consumer = await openSource();
    push("a", "b", "c", "d", "e");
    const [first, second] = [await consumer.receive(3, never), await consumer.receive(2, never)];

    await second.commitPart!([ACK, undefined]);
    await first.commitPart!([ACK, undefined, ACK]);
    await consumer.close();

    expect(ack.mock.calls.flat()).toEqual([["a"]]);
    expect(close.mock.calls.flat()).toEqual([["b", "c", "d", "e"]]);
  });

  it.each([
    ["is released when a source with acks fails", { ack() {} }, 1],
    ["stays with the route when a source without acks fails", {}, 0],
  ])("%s", async (_, subscription, releases) => {
    const ownership = { release: vi.fn(), lose() {}, resume() {} };
    const { openSource, push, clients } = setup(subscription, { acks: { ownership } }, QUEUE);
    const consumer = await openSource();
    push("a");
    await consumer.receive(9, never);
    clients[0]!.fail(new Error("reset"));
    expect(ownership.release).toHaveBeenCalledTimes(releases);
  });
});

describe.each(["nack", "release"])("the %s handler", (handler) => {
  const target = "the API";
  const own = new Error("HTTP 500");

  it.each([
    { name: "gets a message that failed by itself", error: own, isReturned: true },
    { name: "gets every nack of a listener", error: undefined, listener: true, isReturned: true },
    { name: "is skipped on a route that keeps an order", error: own, keepsOrder: true },
    { name: "is skipped without an error", error: undefined },
    { name: "is skipped in an outage", error: errors.THROTTLED({ target }) },
    { name: "is skipped after a lost connection", error: errors.CONNECTION_LOST({ target }) },
    { name: "is skipped after an abort", error: errors.ABORTED({ target }) },
    { name: "is skipped for the neighbor of a failed message", error: errors.NOT_ATTEMPTED({ target }) },
  ])("$name", async ({ error, keepsOrder, listener = false, isReturned }) => {
    const returned = vi.fn(() => true);
    const { openSource, push } = setup({ ack() {}, [handler]: returned }, { keepsOrder }, { ...QUEUE, listener });
    const consumer = await openSource();
    push("a", "b");
    await (await consumer.receive(1, never)).commit([nack(error)]);

    expect(returned).toHaveBeenCalledTimes(isReturned ? 1 : 0);
    expect(texts((await consumer.receive(9, never)).batch)).toEqual(isReturned ? ["b"] : ["a", "b"]);
  });
});

describe("a drain that ends at its backlog", () => {
  const context = { drain: { endsAtBacklog: true } };
  const isDrained = () => false;

  it.each([2, (item: string) => item === "b"])(
    "unsubscribes, and delivers what has arrived until then",
    async (backlogEnd) => {
      const stopReceiving = vi.fn(async () => push("in transit"));
      const { openSource, push } = setup({ ack() {}, isDrained, backlogEnd, stopReceiving }, context);
      const consumer = await openSource();
      push("a");
      await (await consumer.receive(9, never)).commit();
      expect(stopReceiving).not.toHaveBeenCalled();
      push("b");
      const received: string[] = [];
      const reading = (async () => {
        for (;;) received.push(...texts((await consumer.receive(9, never)).batch));
      })();
      await expect(reading).rejects.toSatisfy(isEndOfInput);
      expect([received, stopReceiving.mock.calls.length]).toEqual([["b", "in transit"], 1]);
    },
  );

  it("reconnects for a message that it has returned to the server", async () => {
    const { openSource, push } = setup({ ack() {}, nack() {}, isDrained, backlogEnd: 1, stopReceiving() {} }, context);
    const consumer = await openSource();
    push("a");
    await (await consumer.receive(9, never)).commit([nack(new Error("HTTP 500"))]);
    await expect(consumer.receive(9, never)).rejects.toMatchObject({ kind: "connection" });
  });
});

describe("a route with a live subscription", () => {
  async function start(run: { limit?: number }) {
    const stopReceiving = (): void => push("last");
    const { connector, push } = setup({ stopReceiving }, {}, { redelivery: "none", advances: false });
    const publisher = new CollectingPublisher();
    const live = definePlugin({ name: "live", apiVersion: API_VERSION, ...connector });
    const bridge = createBridge({ registry: createRegistry([live, fakePlugin({ sink: { publisher } })]) });
    const route = bridge.route("r", { input: { fake: CONFIG }, output: { sink: {} }, batch_size: 1 }, run);
    await route.start();
    push("a", "b", "c");
    return { route, delivered: () => publisher.messages.map(({ payload }) => Buffer.from(payload).toString()) };
  }

  it("delivers what it has received before it stops", async () => {
    const { route, delivered } = await start({});
    expect(await route.stop()).toMatchObject({ outcome: "stopped", drops: [] });
    expect(delivered()).toEqual(["a", "b", "c", "last"]);
  });

  it("does not count the messages after its limit as dropped", async () => {
    const { route, delivered } = await start({ limit: 1 });
    expect(await route.done).toMatchObject({ outcome: "completed", drops: [] });
    expect(delivered()).toEqual(["a"]);
  });
});
