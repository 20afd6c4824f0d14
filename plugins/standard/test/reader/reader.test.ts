import { Message } from "@mqb/core/plugin";
import { FakeClock, fakeContext, lineBatch, messageBatch, ScriptedConsumer, within } from "@mqb/testkit";
import { expect, it } from "vitest";
import standard from "../../src/index.ts";
import { busy, connectionLost, failures, rejected } from "../failures.ts";
import { NEVER } from "../setup.ts";

async function setUp(draining = false) {
  const source = new ScriptedConsumer();
  const clock = new FakeClock();
  const context = fakeContext({
    clock,
    drain: draining ? {} : undefined,
    side: "output",
    path: "output",
    nested: { openConsumer: async () => source },
  });
  const publisher = await standard.endpoints!["reader"]!.output!.open({ source: {} }, context);
  const request = async (count: number, signal = NEVER) => {
    const triggers = messageBatch(count, { from: 100 });
    const outcomes = await publisher.send(triggers, signal);
    return outcomes!.map((one, index) => {
      if (one.type !== "replied") return one.type === "failed" ? one.error : one.type;
      expect(one.message.id).toBe(triggers.id(index));
      return one.message.text();
    });
  };
  return { source, clock, publisher, request };
}

const EMPTY = expect.objectContaining({ kind: "retryable", code: "MQB_STANDARD_READER_EMPTY" });

it("replies with the source's next message under the request's id", async () => {
  const { source, publisher } = await setUp();
  const read = new Message("hello", new Map([["k", "v"]]));
  source.push([read]);
  const requests = messageBatch(1);
  const [outcome] = (await publisher.send(requests, NEVER))!;
  expect(outcome?.type === "replied" && outcome.message).toMatchObject({ id: requests.id(0) });
  expect(outcome?.type === "replied" && [...outcome.message.metadata]).toEqual([
    ["k", "v"],
    ["mqb.reader.message_id", read.id],
  ]);
  expect(source.deliveries[0]!.commits).toBe(1);
  expect(source.deliveries[0]!.dispositions).toBeUndefined();
});

it("reads one message per request and fails the remainder as retryable", async () => {
  const { source, request } = await setUp();
  source.push(lineBatch(2));
  expect(await request(4)).toEqual(["message 0", "message 1", EMPTY, EMPTY]);
  expect(source.requested).toEqual([4]);
});

it("waits for a message from an idle source", async () => {
  const { source, clock, request } = await setUp();
  source.pushEmpty().pushEmpty().pushEmpty().push(messageBatch(1));
  expect(await clock.runUntil(request(1))).toEqual(["message 0"]);
  expect(source.deliveries.map(({ commits }) => commits)).toEqual([1, 1, 1, 1]);
});

it("does not wait in a drain", async () => {
  const { source, request } = await setUp(true);
  source.pushEnd();
  expect(await request(1)).toEqual([EMPTY]);
});

it("retains the result of an aborted send for the next one", async () => {
  const { source, request } = await setUp();
  const stop = new AbortController();
  const receive = source.receive.bind(source);
  source.receive = async (max, signal) => {
    const delivery = await receive(max, signal);
    stop.abort();
    return delivery;
  };
  source.push(messageBatch(1));
  expect(await request(1, stop.signal)).toEqual([EMPTY]);
  expect(source.deliveries[0]!.commits).toBe(0);
  expect(await request(1)).toEqual(["message 0"]);
  expect(source.deliveries[0]!.commits).toBe(1);
});

it("returns surplus messages before reading again", async () => {
  const { source, request } = await setUp();
  const all = messageBatch(3);
  source.receive = async () => ({ batch: all, commit: async () => void committed++ });
  let committed = 0;
  expect(await request(2)).toEqual(["message 0", "message 1"]);
  expect(committed).toBe(0);
  expect(await request(2)).toEqual(["message 2", EMPTY]);
  expect(committed).toBe(1);
});

it("stops on abort and serializes reads", async () => {
  const { source, request } = await setUp();
  const stop = new AbortController();
  const first = request(1, stop.signal);
  const second = request(1);
  await source.received(1);
  stop.abort();
  expect(await within(first, "the first send is aborted")).toEqual([EMPTY]);
  source.push(messageBatch(1));
  expect(await second).toEqual(["message 0"]);
  expect(source.violations).toEqual([]);
});

it.each([
  ["connection", connectionLost],
  ["connection", busy],
  ["connection", new Error("not an mqb error")],
  ["config", failures.CONFIG({})],
  ["config", rejected],
])("fails with kind %s, without dropping the request, after %s", async (kind, error) => {
  const { source, publisher } = await setUp();
  source.pushError(error);
  await expect(publisher.send(messageBatch(1), NEVER)).rejects.toMatchObject({ kind });
  // The next one tries again.
  source.push(messageBatch(1));
  expect(await publisher.send(messageBatch(1), NEVER)).toMatchObject([{ type: "replied" }]);
});

it("fails when the source's commit fails", async () => {
  const { source, publisher } = await setUp();
  source.push(messageBatch(1));
  source.failNextCommit(connectionLost);
  await expect(publisher.send(messageBatch(1), NEVER)).rejects.toBe(connectionLost);
});

it("closes the source, reports its status and ends pending sends", async () => {
  const { source, publisher, request } = await setUp();
  expect(publisher.status!()).toBe(source.health);
  source.pushEnd();
  const requester = request(1);
  await source.received(1);
  await publisher.close();
  expect(await within(requester, "the send ends")).toEqual([EMPTY]);
  expect(source.closes).toBe(1);
});
