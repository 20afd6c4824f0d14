import { API_VERSION, type Disposition, definePlugin, Message, nack } from "@mqb/core/plugin";
import { FakeClock, FakeStateStore, isPending, testMiddleware, texts, turns } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import plugin from "../src/index.ts";
import { committedTypes, NEVER, open } from "./setup.ts";

const NACKED = nack(new Error("the sink is full"));
const messagesOf = (...payloads: string[]) => payloads.map((payload) => new Message(payload));
const STORE = "postgres://h/d";

/** Two processes that share one store. */
function sharedStore() {
  const clock = new FakeClock();
  const store = new FakeStateStore(clock);
  const storeArgs: unknown[] = [];
  const openStore = async (...args: unknown[]) => {
    storeArgs.push(...args);
    return store;
  };
  const openProcess = () => open({ store: STORE }, { clock, openStore });
  return { clock, store, storeArgs, openProcess };
}

describe("keys in a shared store", () => {
  it("use a table named after the route, in the layout of mq-bridge", async () => {
    const { openProcess, storeArgs } = sharedStore();
    await openProcess();
    expect(storeArgs).toEqual(["postgres://h/d", { purpose: "dedup", namespace: "test" }]);
  });

  it("are the bytes of the value in hex, or the id without its hyphens", async () => {
    const { store, clock } = sharedStore();
    const { source, consumer } = await open(
      { store: STORE, key: "${payload:k}" },
      { clock, openStore: async () => store },
    );
    source.push([
      new Message('{"k":"é b"}'),
      new Message('{"k":5}'),
      new Message("{}", undefined, "01900000-0000-7000-8000-000000000005"),
      new Message(`{"k":"${"x".repeat(128)}"}`),
    ]);
    await (await consumer.receive(10, NEVER)).commit();
    const found = await store.getMany(["c3a92062", "35", "01900000000070008000000000000005"]);
    expect(found.every((entry) => entry !== undefined)).toBe(true);
    expect(found[0]!.expiresAt).toBe(clock.now() + 60_000);
  });

  it("do not block close if the store does not respond", async () => {
    const { openProcess, store, clock } = sharedStore();
    const { source, consumer } = await openProcess();
    source.push(messagesOf("a"));
    source.push(messagesOf("b"));
    await consumer.receive(10, NEVER);
    await consumer.receive(10, NEVER);
    store.putMany = () => new Promise(() => {});
    const closing = consumer.close();
    await clock.advance(500);
    await closing;
    expect(source.closed).toBe(true);
    expect(clock.pending).toBe(0);
  });

  it("let a message pass once across processes, with one store call before and one after", async () => {
    const { openProcess, store } = sharedStore();
    const [first, second] = [await openProcess(), await openProcess()];
    first.source.push(messagesOf("a", "b", "a"));
    second.source.push(messagesOf("b", "c"));
    const delivery = await first.consumer.receive(10, NEVER);
    expect(texts(delivery.batch)).toEqual(["a", "b"]);
    await delivery.commit();
    // Each process reads once, to check the format of the store.
    expect(store.calls).toMatchObject({ getMany: 2, putMany: 2 });
    const other = await second.consumer.receive(10, NEVER);
    expect(texts(other.batch)).toEqual(["c"]);
    await other.commit();
    expect(await committedTypes(second.source, 0)).toEqual(["ack", "ack"]);
    expect(first.context.accounting.get("deduplicated")).toBe(1);
    expect(second.context.accounting.get("deduplicated")).toBe(1);
  });

  it("of a message in flight elsewhere wait for its outcome", async () => {
    const { openProcess, clock } = sharedStore();
    const [first, second] = [await openProcess(), await openProcess()];
    first.source.push(messagesOf("a", "b"));
    second.source.push(messagesOf("a", "b"));
    const held = await first.consumer.receive(10, NEVER);
    const waiting = await second.consumer.receive(10, NEVER);
    expect(waiting.batch.length).toBe(0);
    const committing = waiting.commit();
    await turns(5);
    expect(await isPending(committing)).toBe(true);
    await held.commit([{ type: "ack" }, NACKED] as Disposition[]);
    await clock.advance(100);
    await committing;
    expect(await committedTypes(second.source, 0)).toEqual(["ack", "nack"]);
  });

  it("stay reserved while their process lives, however long the sink takes", async () => {
    const { openProcess, clock } = sharedStore();
    const [first, second] = [await openProcess(), await openProcess()];
    first.source.push(messagesOf("a"));
    const held = await first.consumer.receive(10, NEVER);
    for (let i = 0; i < 20; i++) {
      await clock.advance(1500);
      await turns(5);
    }
    second.source.push(messagesOf("a"));
    expect((await second.consumer.receive(10, NEVER)).batch.length).toBe(0);
    await held.commit();
  });

  it("are released five seconds after their process dies, which cannot overwrite the new holder", async () => {
    const { store, clock, openProcess } = sharedStore();
    const dead = await open(
      { store: STORE },
      { clock: Object.assign(Object.create(clock), { timer: () => () => {} }), openStore: async () => store },
    );
    dead.source.push(messagesOf("a"));
    const old = await dead.consumer.receive(10, NEVER);
    const next = await openProcess();
    await clock.advance(5000);
    next.source.push(messagesOf("a"));
    const takenOver = await next.consumer.receive(10, NEVER);
    expect(texts(takenOver.batch)).toEqual(["a"]);
    const [before] = await store.getMany(["61"]);
    // The first process resumes, but its write is ignored.
    await old.commit([NACKED]);
    expect((await store.getMany(["61"]))[0]).toEqual(before);
    await takenOver.commit();
    expect(dead.context.log.at("warn").join()).toContain("delivered twice");
  });

  it("are released immediately on failure and on close", async () => {
    const { openProcess } = sharedStore();
    const [first, second] = [await openProcess(), await openProcess()];
    first.source.push(messagesOf("a")).push(messagesOf("a")).push(messagesOf("b"));
    await (await first.consumer.receive(10, NEVER)).commit([NACKED]);
    const again = await first.consumer.receive(10, NEVER);
    expect(texts(again.batch)).toEqual(["a"]);
    await again.commit();
    await first.consumer.receive(10, NEVER);
    await first.consumer.close();
    second.source.push(messagesOf("b"));
    expect(texts((await second.consumer.receive(10, NEVER)).batch)).toEqual(["b"]);
  });

  it("that cannot be renewed make the input unhealthy", async () => {
    const { openProcess, store, clock } = sharedStore();
    const { source, consumer } = await openProcess();
    source.push(messagesOf("a"));
    await consumer.receive(10, NEVER);

    store.fail(new Error("gone"));
    await clock.advance(3000);
    expect(consumer.status!()).toMatchObject({ healthy: false, error: expect.stringContaining("gone") });
    store.fail(undefined);
    await clock.advance(3000);
    expect(consumer.status!().healthy).toBe(true);
  });

  it("that cannot be queried nack the whole batch", async () => {
    const { openProcess, store } = sharedStore();
    const { source, consumer } = await openProcess();
    source.push(messagesOf("a", "b"));
    store.fail(new Error("gone"));
    const { batch, commit } = await consumer.receive(10, NEVER);
    expect(batch.length).toBe(0);
    await commit();
    await expect(consumer.receive(10, NEVER)).rejects.toMatchObject({ code: "MQB_UNAVAILABLE" });
    const connectionNack = { type: "nack", error: { kind: "connection" } };
    expect(await source.deliveries[0]!.committed).toMatchObject([connectionNack, connectionNack]);
  });

  it("that cannot be queried save the batch as dead letters if its source cannot redeliver", async () => {
    const store = new FakeStateStore(new FakeClock());
    const letters: string[] = [];
    const { source, consumer, context } = await open(
      { store: STORE },
      {
        openStore: async () => store,
        below: { redelivery: "none" },
        deadLetters: {
          async write(_step, failures) {
            letters.push(...failures.map(({ message }) => message.text()));
            return failures.map(({ error }) => ({ type: "dead_lettered", error }));
          },
        },
      },
    );
    context.accounting.receive(2);
    source.push(messagesOf("a", "b"));
    store.fail(new Error("gone"));
    await consumer.receive(10, NEVER);
    expect(letters).toEqual(["a", "b"]);
    expect(context.accounting.snapshot()).toMatchObject({ deadLettered: 2, dropped: 0, inFlight: 0 });
  });
});

describe("as a middleware", () => {
  const clock = { now: Date.now, monotonic: () => performance.now(), timer: () => () => {} };
  const stores = definePlugin({
    name: "stores",
    apiVersion: API_VERSION,
    stores: { postgres: { description: "", durable: false, open: () => new FakeStateStore(clock) } },
  });
  testMiddleware(
    { describe, it },
    {
      plugin,
      middleware: "deduplication",
      message: (n) => new Message(`{"k":"key ${n}"}`, new Map([["kept", "ä b"]])),
      config: { store: STORE, ttl_seconds: 3600, key: "${payload:k}" },
      context: () => ({ plugins: [stores] }),
    },
  );
});
