import { ACCEPTED, batchOf, Message } from "@mqb/core/plugin";
import { messageBatch, messages, texts } from "@mqb/testkit";
import { expect, it } from "vitest";
import { ACCEPTED_CACHE, AcceptedCache } from "../../src/fanout.ts";
import { busy, connectionLost, rejected } from "../failures.ts";
import { NEVER } from "../setup.ts";
import { setUp, types } from "./setup.ts";

it("sends a message again only to the leg that has failed it", async () => {
  const { sinks, publisher } = await setUp(3);
  sinks[1]!.failAt([1, 3], busy);
  const batch = messageBatch(5);
  await publisher.send(batch, NEVER);
  sinks[1]!.failWhen(undefined);
  expect(types(await publisher.send(batch.select(Uint32Array.of(1, 3)), NEVER))).toEqual(["accepted", "accepted"]);
  expect(sinks.map((sink) => sink.sends.map((sent) => texts(sent)))).toEqual([
    [["message 0", "message 1", "message 2", "message 3", "message 4"]],
    [
      ["message 0", "message 1", "message 2", "message 3", "message 4"],
      ["message 1", "message 3"],
    ],
    [["message 0", "message 1", "message 2", "message 3", "message 4"]],
  ]);
});

it("does so across a reconnect, and in a batch with new messages", async () => {
  const first = await setUp();
  first.sinks[1]!.rejectNext(connectionLost);
  const list = messages(4);
  await first.publisher.send(batchOf(list.slice(0, 2)), NEVER);
  const second = await setUp(2, first.session);
  expect(types(await second.publisher.send(batchOf(list), NEVER))).toEqual(new Array(4).fill("accepted"));
  expect(texts(second.sinks[0]!.messages)).toEqual(["message 2", "message 3"]);
  expect(texts(second.sinks[1]!.messages)).toEqual(["message 0", "message 1", "message 2", "message 3"]);
});

it("tracks the remaining legs across several failures", async () => {
  const { sinks, publisher } = await setUp(3);
  const batch = messageBatch(1);
  sinks[1]!.rejectNext(busy);
  sinks[2]!.rejectNext(busy);
  sinks[2]!.rejectNext(busy);
  for (let attempt = 0; attempt < 3; attempt++) await publisher.send(batch, NEVER);
  expect(sinks.map((sink) => sink.messages.length)).toEqual([1, 1, 1]);
  expect(sinks.map((sink) => sink.sends.length)).toEqual([1, 2, 3]);
});

it("evicts a message once all legs have accepted it", async () => {
  const { sinks, publisher } = await setUp();
  const batch = messageBatch(1);
  sinks[1]!.rejectNext(busy);
  for (let n = 0; n < 3; n++) await publisher.send(batch, NEVER);
  expect(sinks.map((sink) => sink.messages.length)).toEqual([2, 2]);
});

it("returns the reply from before the failure", async () => {
  const { sinks, publisher } = await setUp();
  sinks[0]!.replyWith((message) => new Message(`answer to ${message.text()}`));
  sinks[1]!.rejectNext(busy);
  const batch = messageBatch(1);
  expect(types(await publisher.send(batch, NEVER))).toEqual(["failed"]);
  const [outcome] = (await publisher.send(batch, NEVER))!;
  expect(outcome?.type === "replied" && outcome.message.text()).toBe("answer to message 0");
  expect(sinks[0]!.sends).toHaveLength(1);
});

it("distinguishes messages with the same id but different payloads", async () => {
  const { sinks, publisher } = await setUp();
  const [one] = messages(1);
  sinks[1]!.rejectNext(busy);
  await publisher.send(batchOf([one!]), NEVER);
  await publisher.send(batchOf([one!.with({ payload: Buffer.from("other") })]), NEVER);
  expect(texts(sinks[0]!.messages)).toEqual(["message 0", "other"]);
});

it("resends both of two identical messages to a leg that failed one", async () => {
  const { sinks, publisher } = await setUp();
  const [one] = messages(1);
  const duplicates = batchOf([one!, one!]);
  sinks[0]!.failAt([0], busy);
  sinks[1]!.failAt([1], busy);
  await publisher.send(duplicates, NEVER);
  for (const sink of sinks) sink.failWhen(undefined);
  await publisher.send(duplicates, NEVER);
  for (const sink of sinks) expect(sink.messages.length).toBeGreaterThanOrEqual(2);
});

it("does not cache permanently failed messages", async () => {
  const { sinks, publisher, session } = await setUp();
  sinks[1]!.failAt([0], rejected);
  await publisher.send(messageBatch(1), NEVER);
  expect(session.get(ACCEPTED_CACHE)!.size).toBe(0);
});

it("evicts the oldest entries above the entry limit", () => {
  const cache = new AcceptedCache();
  for (let n = 0; n < 70_000; n++) cache.set(`key ${n}`, [ACCEPTED, undefined], 0);
  expect(cache.size).toBeLessThanOrEqual(65_536);
  expect(cache.get("key 69999")).toEqual([ACCEPTED, undefined]);
  expect(cache.get("key 0")).toBeUndefined();
});

it("expires entries after 15 minutes", async () => {
  const { sinks, publisher, session, clock } = await setUp();
  sinks[1]!.rejectNext(busy);
  await publisher.send(messageBatch(3), NEVER);
  const cache = session.get(ACCEPTED_CACHE)!;
  expect(cache.size).toBe(3);
  await clock.advance(16 * 60_000);
  await publisher.send(messageBatch(1), NEVER);
  expect(cache.size).toBe(0);
});

it("limits the size of cached replies", () => {
  const cache = new AcceptedCache();
  const response = { type: "replied", message: new Message(Buffer.alloc(1024 * 1024)) } as const;
  for (let n = 0; n < 100; n++) cache.set(`key ${n}`, [response, undefined], 0);
  expect(cache.size).toBeLessThan(33);
  expect(cache.get("key 99")).toEqual([response, undefined]);
});
