import { type Delivery, isEndOfInput, nack, Session, silentLogger } from "@mqb/sdk";
import { FakeClock } from "@mqb/testkit";
import { expect, it, vi } from "vitest";
import { ChangeIds } from "../src/change-id.ts";
import { LatestWriter } from "../src/checkpoint.ts";
import { changedTable, INSERT } from "../src/chunk.ts";
import { changeNames } from "../src/fields.ts";
import { RowIndexer } from "../src/row-writer.ts";
import { ACKED, StreamConsumer, type StreamSetup } from "../src/stream-consumer.ts";

const TABLE = changedTable({ schema: "s", table: "t" }, []);
const ACK = { type: "ack" } as const;
const NACK = nack(new Error("no"));

async function open(overrides: Partial<StreamSetup> = {}, session = new Session()) {
  const clock = new FakeClock();
  const saved: bigint[] = [];
  const calls: string[] = [];
  const setup: StreamSetup = {
    target: "db",
    position: session.get(ACKED) ?? 0n,
    end: undefined,
    fields: {
      ids: new ChangeIds("fnv1a"),
      names: changeNames("db", "position", "log", String),
      source: "x",
      sourceMetadata: false,
    },
    checkpointer: new LatestWriter(async (position) => void saved.push(position), silentLogger, "the position"),
    context: { clock, session, acks: { standby: () => () => {} } },
    release: async () => void calls.push("release"),
    ...overrides,
  };
  const consumer = await StreamConsumer.open(setup, () => ({
    isResolving: false,
    start: async () => {},
    resume: () => {},
    requestPosition: () => void calls.push("request"),
    classify: (error) => error as Error,
    status: () => ({ target: "db" }),
    stop: () => void calls.push("stop"),
    close: async (isSettled) => void calls.push(isSettled ? "close settled" : "close unsettled"),
  }));
  function transaction(position: bigint, ...rows: string[]): void {
    const { log } = consumer;
    log.begin();
    for (const [ordinal, row] of rows.entries()) {
      const chunk = log.reserve(64);
      new RowIndexer(log).finish(chunk, TABLE, INSERT, chunk.front + chunk.bytes.write(row, chunk.front), ordinal, 0);
    }
    log.commit(position);
    consumer.decoded();
  }
  const receive = (max: number) => consumer.receive(max, new AbortController().signal);
  return { consumer, transaction, receive, clock, session, saved, calls };
}

const texts = ({ batch }: Delivery): string[] => Array.from(batch, (message) => message.text());

it("stores the finished transactions of a delivery, but none after an unfinished change", async () => {
  const { transaction, receive, saved } = await open({ skips: (_table, position) => position === 10n });
  for (const position of [10n, 20n, 30n, 40n, 50n]) transaction(position, "row");
  const [first, second] = [await receive(3), await receive(2)];

  await second.commitPart!([ACK, undefined]);
  expect(saved).toEqual([]);
  await first.commitPart!([ACK, undefined]);
  await first.commit();
  expect(saved).toEqual([20n, 40n]);
});

it("writes a position again after a failure, without a further change", async () => {
  const write = vi.fn(async (_position: bigint) => {}).mockRejectedValueOnce(new Error("disk full"));
  const { transaction, receive, clock } = await open({ checkpointer: new LatestWriter(write, silentLogger, "it") });
  transaction(10n, "a");
  await (await receive(1)).commit();
  await clock.advance(60_000);
  expect(write.mock.calls).toEqual([[10n], [10n]]);
});

it("asks the route for its deliveries when the stream fails", async () => {
  const ownership = { release: vi.fn(), lose: vi.fn(), resume: vi.fn() };
  const context = { clock: new FakeClock(), session: new Session(), acks: { ownership, standby: () => () => {} } };
  const { consumer, transaction, receive } = await open({ context });
  transaction(10n, "a");
  await receive(1);
  consumer.fail(new Error("disconnected"));
  expect(ownership.release).toHaveBeenCalledOnce();
});

it("redelivers from a nack, and ignores the commit of a later delivery", async () => {
  const { transaction, receive, saved } = await open();
  transaction(10n, "a");
  transaction(20n, "b");
  transaction(30n, "c");
  const [first, second] = [await receive(2), await receive(2)];
  await first.commit([ACK, NACK]);
  await second.commit();
  expect(saved).toEqual([10n]);
  const again = await receive(10);
  expect(texts(again)).toEqual(["b", "c"]);
  await again.commit();
  expect(saved).toEqual([10n, 30n]);
});

it("does not store a position beyond a delivery that is in flight", async () => {
  const { transaction, receive, saved } = await open();
  transaction(10n, "a");
  transaction(20n, "b");
  const [first, second] = [await receive(1), await receive(1)];
  await second.commit();
  expect(saved).toEqual([]);
  await first.commit();
  expect(saved).toEqual([20n]);
});

it("skips the acked part of a transaction after a reconnect", async () => {
  const before = await open();
  before.transaction(10n, "a");
  before.transaction(20n, "b", "c", "d");
  await (await before.receive(3)).commit();
  await before.consumer.close();
  expect(before.saved).toEqual([10n]);
  const after = await open({}, before.session);
  after.transaction(20n, "b", "c", "d");
  expect(texts(await after.receive(10))).toEqual(["d"]);
});

it("acks the skipped changes before a nack", async () => {
  const { transaction, receive, saved } = await open({ skips: (_, position) => position === 10n });
  transaction(10n, "skipped");
  transaction(20n, "a");
  await (await receive(10)).commit([NACK]);
  expect(saved).toEqual([10n]);
  expect(texts(await receive(10))).toEqual(["a"]);
});

it("polls for the position in a drain, and ends when it reaches the end", async () => {
  const { consumer, receive, clock, calls } = await open({ end: 50n });
  const ending = receive(1).catch(isEndOfInput);
  await clock.advance(20);
  expect(calls).toEqual(["request"]);
  consumer.log.reached(50n);
  consumer.decoded();
  expect(await ending).toBe(true);
  await consumer.close();
  expect(calls).toEqual(["request", "close settled", "release"]);
});

it("keeps the first failure, and still records acks after it", async () => {
  const { consumer, transaction, receive, saved, calls } = await open();
  transaction(10n, "a");
  const delivery = await receive(1);
  const waiting = receive(1);
  consumer.fail(new Error("first"));
  consumer.fail(new Error("second"));
  await expect(waiting).rejects.toThrow("first");
  await delivery.commit();
  await consumer.close();
  expect(consumer.status()).toMatchObject({ healthy: false, error: "first" });
  expect([saved, calls]).toEqual([[10n], ["stop", "close unsettled", "release"]]);
});
