import { describe, expect, it } from "vitest";
import { Feed, pgoutput } from "./feed.ts";

async function transaction(feed: Feed, lsn: number, ids: readonly number[]): Promise<void> {
  await feed.message(pgoutput.begin());
  await feed.message(pgoutput.relation(1, [["id", 23, true]]));
  for (const id of ids) await feed.message(pgoutput.insert(1, [`${id}`]));
  await feed.message(pgoutput.commit(lsn));
}

describe("the position", () => {
  it("advances over fully acked transactions", async () => {
    const { log } = new Feed();
    expect(log.confirmed).toBe(0n);
    const feed = new Feed();
    await transaction(feed, 10, [1, 2]);
    await transaction(feed, 20, [3]);
    const first = feed.log.take(1)!;
    const second = feed.log.take(10)!;
    feed.log.ack(first, first.to);
    expect(feed.log.confirmed).toBe(0n);
    feed.log.ack(second, second.from + 1);
    expect(feed.log.confirmed).toBe(10n);
    feed.log.ack(second, second.to);
    expect(feed.log.confirmed).toBe(20n);
  });

  it("follows an idle server, but not past unacked rows", async () => {
    const feed = new Feed();
    feed.log.reached(5n);
    expect(feed.log.confirmed).toBe(5n);
    await transaction(feed, 10, [1]);
    feed.log.reached(50n);
    expect(feed.log.confirmed).toBe(5n);
    const range = feed.log.take(1)!;
    feed.log.reached(60n);
    expect(feed.log.confirmed).toBe(5n);
    feed.log.ack(range, range.to);
    expect(feed.log.confirmed).toBe(60n);
  });

  it("does not advance into an open transaction", async () => {
    const feed = new Feed();
    await feed.message(pgoutput.begin());
    feed.log.reached(50n);
    expect(feed.log.confirmed).toBe(0n);
  });

  it("advances over empty transactions", async () => {
    const feed = new Feed();
    await transaction(feed, 10, [1]);
    await transaction(feed, 20, []);
    const range = feed.log.take(5)!;
    expect(feed.log.confirmed).toBe(0n);
    feed.log.ack(range, range.to);
    expect(feed.log.confirmed).toBe(20n);
  });

  it("coalesces empty transactions after an unacked one", async () => {
    const feed = new Feed();
    await transaction(feed, 10, [1]);
    for (let lsn = 20; lsn <= 2000; lsn++) await transaction(feed, lsn, []);
    await transaction(feed, 3000, [2]);
    expect(feed.log["commits"]).toHaveLength(2);
    const [first, second] = [feed.log.take(1)!, feed.log.take(1)!];
    feed.log.ack(first, first.to);
    expect(feed.log.confirmed).toBe(2000n);
    feed.log.ack(second, second.to);
    expect(feed.log.confirmed).toBe(3000n);
  });
});

it("redelivers from the first nacked row", async () => {
  const feed = new Feed();
  await transaction(feed, 10, [1, 2, 3]);
  await transaction(feed, 20, [4]);
  const range = feed.log.take(2)!;
  feed.log.take(2);
  feed.log.ack(range, range.from + 1);
  feed.log.rewind();
  expect(feed.take().map((message) => message.text())).toEqual(['{"id":2}', '{"id":3}', '{"id":4}']);
  expect(feed.log.confirmed).toBe(20n);
  expect(feed.log.unread).toBe(0);
});
