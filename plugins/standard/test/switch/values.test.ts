import { ACCEPTED, batchOf, failed, Message, type Slab } from "@mqb/core/plugin";
import { slabBatch } from "@mqb/core/unstable";
import { slabOf, texts } from "@mqb/testkit";
import { expect, it } from "vitest";
import { busy, connectionLost } from "../failures.ts";
import { NEVER } from "../setup.ts";
import { setUp } from "./setup.ts";

const CASES = { metadata_key: "kind", cases: { a: "A", "200": "B" }, default: "D" };
const UNMATCHED = {
  type: "failed",
  error: { kind: "permanent", message: expect.stringContaining('"kind" matches none of the cases') },
};

/** Messages `0`, `1`, … with these kinds; undefined = none. */
function ofKinds(...kinds: (string | undefined)[]): Message[] {
  return kinds.map((kind, n) => new Message(String(n), kind === undefined ? undefined : new Map([["kind", kind]])));
}

it("routes by exact value, in order, and sends unmatched messages to the default", async () => {
  const { sinks, publisher } = await setUp(CASES);
  const batch = batchOf(ofKinds("a", "200", "A", undefined, "a", "", "200"));
  expect(await publisher.send(batch, NEVER)).toBeUndefined();
  expect(Object.fromEntries(Object.entries(sinks).map(([name, sink]) => [name, texts(sink.messages)]))).toEqual({
    A: ["0", "4"],
    B: ["1", "6"],
    D: ["2", "3", "5"],
  });
});

it("sends one part per destination, which shares the slab", async () => {
  const { sinks, publisher } = await setUp(CASES);
  const batch = slabOf(ofKinds("a", "200", "a", "x"));
  await publisher.send(batch, NEVER);
  expect(sinks["A"]!.sends).toHaveLength(1);
  expect(sinks["A"]!.sends[0]!.unsafeSlab!.bytes).toBe(batch.unsafeSlab!.bytes);
});

it("passes a batch on as it is when all of it goes to one destination", async () => {
  const { sinks, publisher } = await setUp(CASES);
  const batch = slabOf(ofKinds("a", "a"));
  await publisher.send(batch, NEVER);
  expect(sinks["A"]!.sends[0]).toBe(batch);
});

it("reads shared batch metadata only once", async () => {
  const { sinks, publisher } = await setUp(CASES);
  const slab: Slab = { bytes: Buffer.from("xy"), starts: Uint32Array.of(0, 1), ends: Uint32Array.of(1, 2) };
  const fields = {
    metadata: () => {
      throw new Error("per-message metadata must not be read");
    },
  };
  const batch = slabBatch(slab, fields, new Map([["kind", "200"]]));
  await publisher.send(batch, NEVER);
  expect(sinks["B"]!.sends[0]).toBe(batch);
});

it("rejects unmatched messages without a default", async () => {
  const { publisher } = await setUp({ metadata_key: "kind", cases: { a: "A" } });
  expect(await publisher.send(batchOf(ofKinds("a", "b", "a")), NEVER)).toMatchObject([ACCEPTED, UNMATCHED, ACCEPTED]);
});

it("rejects a whole batch, and that of shared metadata, without a send", async () => {
  const { publisher, sinks } = await setUp({ metadata_key: "kind", cases: { a: "A" } });
  expect(await publisher.send(batchOf(ofKinds("b", "b")), NEVER)).toMatchObject([UNMATCHED, UNMATCHED]);
  const shared = batchOf(ofKinds("b", "b"), new Map([["kind", "b"]]));
  expect(await publisher.send(shared, NEVER)).toMatchObject([UNMATCHED, UNMATCHED]);
  expect(sinks["A"]!.sends).toEqual([]);
});

it("gives outcomes by position, also when one destination fails as a whole", async () => {
  const { sinks, publisher } = await setUp(CASES);
  sinks["A"]!.rejectNext(connectionLost);
  sinks["B"]!.failAt([1], busy);
  sinks["D"]!.replyWith((message) => message);
  const batch = batchOf(ofKinds("a", "200", "200", "d", "a"));
  expect(await publisher.send(batch, NEVER)).toEqual([
    failed(connectionLost),
    ACCEPTED,
    failed(busy),
    { type: "replied", message: batch.at(3) },
    failed(connectionLost),
  ]);
});

it("sends parts concurrently and preserves outcomes if one ignores an abort", async () => {
  const { sinks, publisher, clock } = await setUp(CASES);
  sinks["B"]!.send = () => new Promise(() => {});
  const stop = new AbortController();
  const sending = publisher.send(batchOf(ofKinds("200", "a")), stop.signal);
  await sinks["A"]!.collected(1);
  stop.abort();
  expect(await clock.runUntil(sending)).toEqual([
    failed(expect.objectContaining({ message: expect.stringContaining("cases.200") })),
    ACCEPTED,
  ]);
});

it.each(["__proto__", "constructor", "toString", ""])("treats %j as an ordinary value", async (value) => {
  const { sinks, publisher } = await setUp({ metadata_key: "kind", cases: { a: "A" }, default: "D" });
  await publisher.send(batchOf(ofKinds(value)), NEVER);
  expect(texts(sinks["D"]!.messages)).toEqual(["0"]);
});

it("flushes, closes and reports every destination", async () => {
  const { sinks, publisher } = await setUp(CASES);
  sinks["B"]!.health = { healthy: false, target: "b" };
  expect(publisher.status!()).toMatchObject({ healthy: false, details: { switch: { "cases.a": {}, default: {} } } });
  await publisher.flush!();
  await publisher.close();
  expect(Object.values(sinks).map((sink) => [sink.flushes, sink.closes])).toEqual([
    [1, 1],
    [1, 1],
    [1, 1],
  ]);
});
