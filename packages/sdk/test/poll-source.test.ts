import { isPending, texts } from "@mqb/testkit";
import { describe, expect, it, vi } from "vitest";
import { ACK, isEndOfInput, Message, NACK, nack, type Poller, pollSource, reject } from "../src/index.ts";
import { type Config, type FakeClient, fakeConnector, never } from "./support.ts";

function setup(poller: Poller<string>, draining = false) {
  const source = pollSource<Config, FakeClient, string>({
    capabilities: () => ({ redelivery: "durable", bounded: true }),
    toMessage: (text) => new Message(text),
    open: async () => ({ ack() {}, ...poller }),
  });
  return fakeConnector({ source }, { drain: draining ? {} : undefined });
}

describe("pollSource", () => {
  it("doubles the interval after empty polls up to the maximum", async () => {
    const times: number[] = [];
    const poll = async () => (times.push(clock.monotonic()) < 5 ? [] : ["a"]);
    const { openSource, clock } = setup({ poll, intervalMs: 100, maxIntervalMs: 350 });
    const receiving = (await openSource()).receive(1, never);
    await clock.advance(1000);
    expect(texts((await receiving).batch)).toEqual(["a"]);
    expect(times).toEqual([0, 100, 300, 650, 1000]);
  });

  it.each([
    ["backs off to one second by default, until data arrives", {}, 1000],
    ["keeps a configured interval", { intervalMs: 100 }, 100],
  ])("%s", async (_name, interval, idleMs) => {
    const items: string[] = [];
    const poll = vi.fn(async () => items.splice(0));
    const { openSource, clock } = setup({ poll, ...interval });
    const consumer = await openSource();
    const receiving = consumer.receive(1, never);
    await clock.advance(10_000);
    poll.mockClear();
    await clock.advance(10_000);
    expect(poll).toHaveBeenCalledTimes(10_000 / idleMs);
    items.push("a");
    await clock.runUntil(receiving, idleMs);
    void consumer.receive(1, never);
    await clock.advance(0);
    expect(clock.nextIn).toBeCloseTo(100);
  });

  it("keeps the result of a poll that outlasts its receive", async () => {
    let respond!: (items: string[]) => void;
    const poll = vi.fn(() => new Promise<string[]>((resolve) => (respond = resolve)));
    const consumer = await setup({ poll }).openSource();
    const abort = new AbortController();
    const first = consumer.receive(1, abort.signal);
    abort.abort();
    expect((await first).batch.length).toBe(0);
    const second = consumer.receive(1, never);
    expect(await isPending(second)).toBe(true);
    respond(["a"]);
    expect(texts((await second).batch)).toEqual(["a"]);
    expect(poll).toHaveBeenCalledTimes(1);
  });

  it("passes nacked items to nack, and unsettled and buffered ones to close", async () => {
    const [ack, requeue, close] = [vi.fn(), vi.fn(), vi.fn()];
    const consumer = await setup({ poll: async () => ["a", "b", "c", "d"], ack, nack: requeue, close }).openSource();
    await (await consumer.receive(2, never)).commit([ACK, nack(new Error("HTTP 500"))]);
    await consumer.receive(1, never);
    await consumer.close();
    expect([ack.mock.calls, requeue.mock.calls, close.mock.calls]).toEqual([[[["a"]]], [[["b"]]], [[["c", "d"]]]]);
  });

  it("passes dropped items to reject, or to ack if the source has no such handler", async () => {
    const [ack, onReject] = [vi.fn(), vi.fn()];
    for (const handlers of [{ ack, reject: onReject }, { ack }]) {
      const consumer = await setup({ poll: async () => ["a", "b"], ...handlers }).openSource();
      await (await consumer.receive(2, never)).commit([reject(new Error("invalid")), ACK]);
    }
    expect(onReject.mock.calls).toEqual([[["a"]]]);
    expect(ack.mock.calls).toEqual([[["b"]], [["a", "b"]]]);
  });

  it("redelivers from memory only the nacked items that release declines", async () => {
    const poll = vi.fn(async () => ["c"]).mockResolvedValueOnce(["a", "b"]);
    const consumer = await setup({ poll, release: (_, error) => error !== undefined }).openSource();
    await (await consumer.receive(2, never)).commit([nack(new Error("invalid")), NACK]);
    expect(texts((await consumer.receive(2, never)).batch)).toEqual(["b"]);
  });

  it("renews the lease of unsettled items, and survives a failed renewal", async () => {
    const renew = vi.fn(async (_: readonly string[]) => {}).mockRejectedValueOnce(new Error("busy"));
    const { openSource, clock, context } = setup({ poll: async () => ["a"], lease: { renewEveryMs: 10, renew } });
    const consumer = await openSource();
    const { commit } = await consumer.receive(1, never);
    await clock.advance(20);
    await commit();
    await clock.advance(20);
    expect(renew.mock.calls).toEqual([[["a"]], [["a"]]]);
    expect(context.log.at("warn")).toHaveLength(1);
    await consumer.close();
    expect(clock.pending).toBe(0);
  });

  it("ends a drain after an empty poll", async () => {
    const consumer = await setup({ poll: async () => [] }, true).openSource();
    expect(await consumer.receive(1, never).catch(isEndOfInput)).toBe(true);
  });

  it("polls again in a drain if a commit finished while the server was asked whether it is drained", async () => {
    const queue = ["a"];
    let answer!: (isDrained: boolean) => void;
    const isDrained = () => new Promise<boolean>((resolve) => (answer = resolve));
    const poller = { poll: async () => queue.splice(0), ack: () => queue.push("b"), isDrained };
    const { openSource, clock } = setup(poller, true);
    const consumer = await openSource();
    const first = await consumer.receive(1, never);
    const receiving = consumer.receive(1, never);
    await clock.advance(0);

    await first.commit();
    answer(true);
    expect(texts((await receiving).batch)).toEqual(["b"]);
  });

  it("requests another read if a drain ends while a commit waits for the server", async () => {
    const queue = ["a"];
    let confirmAck!: () => void;
    const ack = () => new Promise<void>((resolve) => (confirmAck = resolve));
    const { openSource, context } = setup({ poll: async () => queue.splice(0), ack }, true);
    const consumer = await openSource();
    const committing = (await consumer.receive(1, never)).commit();
    expect(await consumer.receive(1, never).catch(isEndOfInput)).toBe(true);

    confirmAck();
    await committing;
    expect(context.accounting.source.rereads).toBe(1);
  });

  it("reports the last known backlog and queries it at most once a second", async () => {
    const backlog = vi.fn(async () => 7);
    const { openSource, clock } = setup({ poll: async () => [], backlog });
    const consumer = await openSource();
    consumer.status!();
    await clock.advance(999);
    expect(consumer.status!().pending).toBe(7);
    expect(backlog).toHaveBeenCalledTimes(1);
  });
});
