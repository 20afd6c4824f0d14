import { ACK, nack } from "@mqb/core/plugin";
import { emptyAtEnd, isPending, texts } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import type { Claim, SqlQueue } from "../src/contract/queue.ts";
import { openFake } from "./fake-database.ts";

const EMPTY_CLAIM: Claim = { ids: [], payloads: [], token: "" };
const ROW: Claim = { ids: ["1"], payloads: [Buffer.from("a")], token: "t" };
const FAILED = nack(new Error("failed"));
const never = new AbortController().signal;

/** Returns the scripted claims, then empty ones. `free` counts the unleased rows, including locked ones. */
function openQueue(claims: readonly Claim[], free: () => number, draining: boolean, overrides: Partial<SqlQueue> = {}) {
  const remaining = [...claims];
  const queue: SqlQueue = {
    claim: async () => remaining.shift() ?? EMPTY_CLAIM,
    peek: async () => EMPTY_CLAIM,
    takeUncertain: () => [],
    remove: async () => {},
    release: async () => {},
    renew: async ({ token }, ids) => ({ token, count: ids.length }),
    pending: async () => free(),
    ...overrides,
  };
  return openFake({ queue: async () => queue }, { delete_after_read: !queue.repeats }, draining);
}

describe("a drain of a queue", () => {
  it("continues while unleased rows are locked", async () => {
    let free = 1;
    const { consumer, clock } = await openQueue([EMPTY_CLAIM, ROW], () => free, true);
    const receiving = consumer.receive(10, never).catch(emptyAtEnd);
    expect(await isPending(receiving)).toBe(true);
    await clock.advance(100);
    const delivery = await receiving;
    expect(texts(delivery.batch)).toEqual(["a"]);
    free = 0;
    await delivery.commit(undefined);
    expect((await consumer.receive(10, never).catch(emptyAtEnd)).batch.length).toBe(0);
    await consumer.close();
  });

  it("ends when no row is free", async () => {
    const { consumer } = await openQueue([], () => 0, true);
    expect((await consumer.receive(10, never).catch(emptyAtEnd)).batch.length).toBe(0);
    await consumer.close();
  });
});

it("counts pending rows only in a drain", async () => {
  const count = () => {
    throw new Error("counted");
  };
  const { consumer, clock } = await openQueue([EMPTY_CLAIM, ROW], count, false);
  const receiving = consumer.receive(10, never).catch(emptyAtEnd);
  expect(await isPending(receiving)).toBe(true);
  await clock.advance(100);
  expect(texts((await receiving).batch)).toEqual(["a"]);
  await consumer.close();
});

it("releases rows with the token of their latest lease", async () => {
  const released: string[] = [];
  const { consumer, clock } = await openQueue([ROW], () => 0, false, {
    renew: async (claim) => ({ token: `${claim.token}+`, count: 1 }),
    release: async ({ token }) => void released.push(token),
  });
  const delivery = await consumer.receive(10, never);
  await clock.advance(40_000);
  await delivery.commit([FAILED]);
  expect(released).toEqual(["t++"]);
  await consumer.close();
});

it("of the rows that a select_query repeats during their commit, keeps the nacked and the changed ones", async () => {
  const claimOf = (...payloads: string[]): Claim => ({
    ids: payloads.map((_, i) => `${i}`),
    payloads: payloads.map((text) => Buffer.from(text)),
    token: "",
  });
  let commitFirst: (() => Promise<void>) | undefined;
  const { consumer } = await openQueue([], () => 0, false, {
    repeats: true,
    async claim() {
      if (!commitFirst) return claimOf("a", "b", "c");
      await commitFirst();
      return claimOf("a", "b", "other");
    },
  });
  const first = await consumer.receive(10, never);
  commitFirst = () => first.commit([ACK, FAILED, ACK]);
  expect(texts((await consumer.receive(10, never)).batch)).toEqual(["b", "other"]);
  await consumer.close();
});
