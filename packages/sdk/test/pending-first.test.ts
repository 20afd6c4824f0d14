import { type FakeContextOverrides, isPending, texts } from "@mqb/testkit";
import { describe, expect, it, vi } from "vitest";
import { Message, type PendingMessages, type Poller, pollSource } from "../src/index.ts";
import { type Config, type FakeClient, fakeConnector, never } from "./support.ts";

const TIMEOUT_MS = 30_000;
const compare = (a: string, b: string) => a.localeCompare(b);

/** A source whose server has the message `b` available, and one pending at another reader. */
async function setup(
  pending: Partial<PendingMessages<string>> = {},
  poller: Partial<Poller<string>> = {},
  overrides: FakeContextOverrides = {},
) {
  const server = { available: ["b"], count: 1, isActive: false };
  const source = pollSource<Config, FakeClient, string>({
    capabilities: () => ({ redelivery: "durable", orderedCommit: false, bounded: true }),
    toMessage: (text) => new Message(text),
    open: async () => ({
      poll: async () => server.available.splice(0),
      ack() {},
      pendingMessages: { timeoutMs: TIMEOUT_MS, inspect: async () => server, ...pending },
      ...poller,
    }),
  });
  const { openSource, clock, context } = fakeConnector({ source }, { keepsOrder: true, ...overrides });
  const consumer = await openSource();
  const next = async () => texts((await consumer.receive(10, never)).batch);
  const logged = (text: string) => context.log.entries.filter(({ message }) => message.includes(text)).length;
  return { server, consumer, clock, next, logged };
}

describe("a poll source that keeps an order", () => {
  it.each([false, true])("waits for the messages of a dead reader (drain: %s)", async (draining) => {
    const { server, clock, next, logged } = await setup({}, {}, { drain: draining ? {} : undefined });
    const receiving = next();
    await clock.advance(TIMEOUT_MS);
    expect(await isPending(receiving)).toBe(true);

    Object.assign(server, { available: ["a", "b"], count: 0 });
    await clock.advance(250);
    expect(await receiving).toEqual(["a", "b"]);
    expect([logged("waiting up to 30000 ms"), logged("another reader")]).toEqual([1, 0]);
  });

  it("holds, renews and sorts the messages that arrive after a gap", async () => {
    const redelivered: string[] = [];
    const renew = vi.fn(async () => {});
    let missing = 0;
    const { clock, next } = await setup(
      {
        inspect: async () => ({ count: missing, isActive: false }),
        fetch: async () => redelivered.splice(0),
        hasGap: () => missing > 0,
        compare,
      },
      {
        async poll() {
          missing = 1;
          return ["b"];
        },
        lease: { renewEveryMs: 10_000, renew },
      },
    );
    const receiving = next();
    await clock.advance(TIMEOUT_MS);
    expect(renew).toHaveBeenCalledWith(["b"]);

    redelivered.push("a");
    missing = 0;
    await clock.advance(250);
    expect(await receiving).toEqual(["a", "b"]);
  });

  it.each([
    ["is active", true, 1000],
    ["keeps its messages beyond the timeout", false, TIMEOUT_MS + 4000],
  ])("warns once and continues if another reader %s", async (_, isActive, waitMs) => {
    const { server, clock, next, logged } = await setup();
    server.isActive = isActive;
    const receiving = next();
    await clock.advance(waitMs);
    expect(await receiving).toEqual(["b"]);

    await clock.advance(TIMEOUT_MS);
    server.available = ["c"];
    expect(await next()).toEqual(["c"]);
    expect(logged("the order does not hold")).toBe(1);
  });

  it("warns of a reader that joins later", async () => {
    const { server, clock, next, logged } = await setup();
    server.count = 0;
    await next();
    Object.assign(server, { available: ["c"], count: 1 });
    await clock.advance(10_000);
    expect(await next()).toEqual(["c"]);
    expect(logged("the order does not hold")).toBe(1);
  });

  it("sends no ack after one that fails", async () => {
    const ack = vi.fn(() => Promise.reject(new Error("lost")));
    const { server, consumer } = await setup({}, { ack });
    Object.assign(server, { available: ["a", "b"], count: 0 });
    const deliveries = [await consumer.receive(1, never), await consumer.receive(1, never)];
    await Promise.allSettled(deliveries.map((delivery) => delivery.commit()));
    expect(ack.mock.calls).toEqual([[["a"]]]);
  });
});

it("a source without an order does not wait, and reports a lost lease to the route", async () => {
  const ownership = { release: vi.fn(), lose: vi.fn(), resume: vi.fn() };
  const lease = { renewEveryMs: 10_000, renew: async () => false };
  const { clock, next } = await setup({}, { lease }, { keepsOrder: false, acks: { ownership } });
  expect(await next()).toEqual(["b"]);

  await clock.advance(10_000);
  expect(ownership.lose).toHaveBeenCalledOnce();
  await expect(next()).rejects.toMatchObject({ kind: "connection" });
});
