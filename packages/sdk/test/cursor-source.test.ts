import { isPending, texts } from "@mqb/testkit";
import { describe, expect, it, vi } from "vitest";
import {
  ACK,
  batchOf,
  type CursorReader,
  checkpointKey,
  cursorSource,
  errors,
  isEndOfInput,
  Message,
  NACK,
  storedCheckpoint,
} from "../src/index.ts";
import { parseTypedPosition } from "../src/tables.ts";
import { CONFIG, type Config, type FakeClient, fakeConnector, never } from "./support.ts";

/** A log of the numbers 1 to 3, read one at a time. */
function setup(reader: Partial<CursorReader> = {}, draining = true) {
  const ownership = { release: vi.fn(), lose: vi.fn(), resume: vi.fn() };
  const storage: { value?: string | undefined; error?: Error | undefined; isUnreadable?: boolean } = {};
  const open = async () => ({
    async read() {
      if (storage.isUnreadable) throw storage.error;
      return storage.value;
    },
    async write(_: string, value: string) {
      if (storage.error) throw storage.error;
      storage.value = value;
    },
    async compareAndSet(key: string, expected: string | undefined, value: string) {
      if (storage.value !== expected) return false;
      await this.write(key, value);
      return true;
    },
    clear: async () => {},
    close: async () => {},
  });
  const source = cursorSource<Config, FakeClient>({
    capabilities: () => ({}),
    checkpoint: () => storedCheckpoint({ key: "k", source: "fake:log", open }, () => 5),
    open: async () => ({
      async read(after = "0") {
        const position = String(Number(after) + 1);
        return position > "3" ? undefined : { batch: batchOf([new Message(position)]), position };
      },
      ...reader,
    }),
  });
  const fake = fakeConnector(
    { source, backlog: async ({ position }) => ({ messages: 3 - Number((await position()) ?? 0) }) },
    { drain: draining ? {} : undefined, acks: { ownership } },
  );
  return { ...fake, storage, ownership, checkpoint: fake.endpoint.commands!.checkpoint!(CONFIG, fake.context)! };
}

describe("cursorSource", () => {
  it("has a backlog while the store of its checkpoint is down", async () => {
    const { openSource, endpoint, storage, context } = setup();
    const source = await openSource();
    await (await source.receive(1, never)).commit();
    await source.close();
    Object.assign(storage, { error: new Error("down"), isUnreadable: true });
    const probe = (await endpoint.openBacklog!(CONFIG, context))!;
    expect(await probe.measure(never)).toEqual({ messages: 2 });
    await probe.close();
  });

  it("skips checkpoint writes while commits queue up, and stores the last position when it closes", async () => {
    const read = async (after = "0") => ({ batch: batchOf([new Message(after)]), position: String(Number(after) + 1) });
    const { openSource, checkpoint } = setup({ read });
    const source = await openSource();
    const deliveries = [];
    for (let page = 0; page < 12; page++) deliveries.push(await source.receive(1, never));

    for (const delivery of deliveries.slice(0, 3)) await delivery.commit();
    expect(source.status?.().details).toMatchObject({ position: null });
    await source.close();
    expect(await checkpoint.read()).toMatchObject({ value: "3" });
  });

  it("stores the acked position in mq-bridge's format and resumes from it", async () => {
    const { openSource, storage, context } = setup();
    const first = await openSource();
    await (await first.receive(1, never)).commit();
    await first.receive(1, never);
    await first.close();
    expect(storage.value).toBe('{"mqb_checkpoint":1,"source":"fake:log","value":"1","updated_at_ms":5}');
    context.session.clear();
    expect(texts((await (await openSource()).receive(1, never)).batch)).toEqual(["2"]);
  });

  it("stores the position before the first unfinished message of a page", async () => {
    const batch = batchOf(["a", "b", "c"].map((text) => new Message(text)));
    const { openSource, storage } = setup({ read: async () => ({ batch, position: "3", positionBefore: String }) });
    const delivery = await (await openSource()).receive(3, never);
    await delivery.commitPart!([ACK, undefined, ACK]);
    expect(storage.value).toContain('"value":"1"');
    await delivery.commit();
    expect(storage.value).toContain('"value":"3"');
  });

  it.each([
    ["store its position", true],
    ["renew its lease", false],
  ])("is unhealthy while it cannot %s, and recovers without a further message", async (_, commits) => {
    const { openSource, storage, context } = setup();
    const source = await openSource();
    storage.error = new Error("disk full");
    const committing = commits && (await source.receive(1, never)).commit();
    await context.clock.advance(commits ? 1 : 5000);
    expect(source.status!()).toMatchObject({ healthy: false, error: expect.stringContaining("disk full") });
    await context.clock.advance(11_000);
    await committing;

    storage.error = undefined;
    await context.clock.advance(5000);
    expect(source.status!()).toMatchObject({ healthy: true, details: { position: commits ? "1" : null } });
  });

  it("makes the route abort its work when another process takes the lease", async () => {
    const { openSource, storage, context, ownership } = setup();
    await (await openSource()).receive(1, never);
    storage.value = "2";
    await context.clock.advance(5000);
    expect(ownership.lose).toHaveBeenCalledOnce();
  });

  it("stores the position before the first nacked message of a page", async () => {
    const read: CursorReader["read"] = async (after = "0") => ({
      batch: batchOf(["a", "b", "c"].slice(Number(after)).map((text) => new Message(text))),
      position: "3",
      positionBefore: (index) => String(Number(after) + index),
    });
    const { openSource, storage } = setup({ read });
    const consumer = await openSource();
    await (await consumer.receive(3, never)).commit([ACK, NACK, ACK]);
    expect(storage.value).toContain('"value":"1"');
    expect(texts((await consumer.receive(3, never)).batch)).toEqual(["b", "c"]);
  });

  it("rewinds on a nack and ignores the acks of later pages", async () => {
    const { openSource, storage } = setup();
    const consumer = await openSource();
    const [first, second] = [await consumer.receive(1, never), await consumer.receive(1, never)];
    await first.commit([NACK]);
    await second.commit();
    expect(storage.value).not.toContain('"value"');
    expect(texts((await consumer.receive(1, never)).batch)).toEqual(["1"]);
  });

  it("ends a drain after an empty read", async () => {
    const consumer = await setup({ read: async () => undefined }).openSource();
    expect(await consumer.receive(1, never).catch(isEndOfInput)).toBe(true);
  });

  it("finishes only when everything is acked", async () => {
    const { openSource, storage, clock } = setup({ intervalMs: 100, isFinished: () => true }, false);
    storage.value = "2";
    const consumer = await openSource();
    const last = await consumer.receive(1, never);
    const receiving = consumer.receive(1, never).catch((error: unknown) => error);
    await clock.advance(500);
    expect(await isPending(receiving)).toBe(true);
    await last.commit();
    await clock.advance(100);
    expect(await receiving).toMatchObject({ kind: "end" });
  });

  it("demands the deferred acks when it has finished", async () => {
    const { openSource, storage, clock, context } = setup({ isFinished: () => true }, false);
    let demands = 0;
    Object.assign(context.acks, { deferredAcks: { demand: () => demands++ } });
    storage.value = "2";
    const consumer = await openSource();
    await consumer.receive(1, never);
    expect(demands).toBe(0);
    const receiving = consumer.receive(1, never).catch(() => {});
    await clock.advance(100);
    expect(demands).toBeGreaterThan(0);
    await consumer.close();
    await receiving;
  });

  it("retries a failed checkpoint write while the commit waits", async () => {
    const { openSource, storage, clock, checkpoint, context } = setup();
    const consumer = await openSource();
    storage.error = new Error("the store is down");
    const committing = (await consumer.receive(1, never)).commit();
    await clock.advance(2000);
    expect(await isPending(committing)).toBe(true);
    storage.error = undefined;
    await clock.advance(250);
    await committing;
    expect([await checkpoint.read(), context.log.at("warn")]).toEqual([{ value: "1", updatedAt: 5 }, []]);
  });

  it("logs a checkpoint that cannot be written for ten seconds, and writes it after a reconnect", async () => {
    const { openSource, storage, clock, checkpoint, context } = setup();
    const consumer = await openSource();
    storage.error = new Error("the store is down");
    const committing = (await consumer.receive(1, never)).commit();
    await clock.advance(10_000);
    await committing;
    await (await consumer.receive(1, never)).commit();
    expect(context.log.at("warn")).toHaveLength(2);
    await consumer.close();
    storage.error = undefined;
    await openSource();
    expect((await checkpoint.read())?.value).toBe("2");
  });

  it("does not read if the lease cannot be written", async () => {
    const { openSource, storage, clients } = setup();
    storage.error = errors.INVALID_CONFIG({ target: "the store" });
    await expect(openSource()).rejects.toMatchObject({ kind: "config", message: expect.stringContaining("the store") });
    expect(clients[0]!.closed).toBe(true);
  });

  it.each([
    ["{", "MQB_CHECKPOINT_INVALID"],
    ['{"mqb_checkpoint":1}', "MQB_CHECKPOINT_INVALID"],
    ['{"mqb_checkpoint":2}', "MQB_STORE_NEWER"],
    ['{"mqb_checkpoint":1,"source":"other","value":"1"}', "MQB_CHECKPOINT_WRONG_SOURCE"],
  ])("rejects the checkpoint %s and releases the client", async (value, code) => {
    const { openSource, storage, clients } = setup();
    storage.value = value;
    await expect(openSource()).rejects.toMatchObject({ code });
    expect(clients[0]!.closed).toBe(true);
  });

  it("implements --resume with cursor_id", () => {
    const { endpoint } = setup();
    expect(endpoint.commands!.resume!({ url: "u" }, "id")).toEqual({ url: "u", cursor_id: "id" });
    expect(endpoint.commands!.resume!({ url: "u", cursor_id: "c", checkpoint_store: "s" }, undefined)).toEqual({
      url: "u",
    });
  });
});

describe("positions and keys", () => {
  it("match mq-bridge", () => {
    expect(checkpointKey("a.b", "C 1")).toBe("a_b:C 1");
    expect(parseTypedPosition("str:a:b", "k")).toEqual({ type: "str", value: "a:b" });
    expect(parseTypedPosition("uint:18446744073709551615", "k").value).toBe("18446744073709551615");
  });

  it.each(["garbage", "5", "int:x"])("reject %s", (text) => {
    expect(() => parseTypedPosition(text, "t:c")).toThrow(/t:c/);
  });
});
