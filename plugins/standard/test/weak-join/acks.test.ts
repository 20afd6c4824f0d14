import { ACK, isEndOfInput, Message, nack, reply, Session } from "@mqb/core/plugin";
import { within } from "@mqb/testkit";
import { expect, it } from "vitest";
import { connectionLost } from "../failures.ts";
import { NEVER } from "../setup.ts";
import { message, payloads, setUp } from "./setup.ts";

const types = (list: readonly { readonly dispositions: readonly { type: string }[] | undefined }[]) =>
  list.map(({ dispositions }) => dispositions?.map(({ type }) => type) ?? "all acked");

it("acks a member only when its joined message is committed", async () => {
  const { source, receive } = await setUp();
  source.push([message("x", "1"), message("y", "2")]).push([message("x", "3")]);
  const open = await receive();
  await open.commit();
  const joined = await receive();
  expect(source.commits).toEqual([]);
  await joined.commit();
  // Of the first batch one message is still open.
  expect(source.commits.map((one) => payloads(one.batch))).toEqual([["3"]]);
  source.push([message("y", "4")]);
  await (await receive()).commit();
  expect(types(source.commits)).toEqual(["all acked", "all acked", "all acked"]);
  expect(source.violations).toEqual([]);
});

it("returns the open groups in a rebalance, instead of waiting for their timeout", async () => {
  const rebalance = new AbortController();
  const signals = () => ({ released: rebalance.signal, lost: NEVER });
  const { source, receive } = await setUp({}, { ownership: { release() {}, lose() {}, resume() {}, signals } });
  source.push([message("x", "1"), message("x", "2"), message("y", "3")]);
  await (await receive()).commit();

  const waiting = receive();
  rebalance.abort();
  const returned = await waiting;
  await returned.commit();

  expect(returned.batch.length).toBe(0);
  expect(types(source.commits)).toEqual([["ack", "ack", "nack"]]);
});

it("propagates a nack or reply of the joined message to its members", async () => {
  const { source, receive } = await setUp();
  const response = new Message("done");
  source.push([
    message("x", "1"),
    message("y", "2"),
    message("z", "3"),
    message("y", "4"),
    message("x", "5"),
    message("z", "6"),
  ]);
  const joined = await receive();
  expect(payloads(joined.batch)).toEqual(["[2,4]", "[1,5]", "[3,6]"]);
  await joined.commit([nack(connectionLost), ACK, reply(response)]);
  expect(source.commits[0]!.dispositions).toEqual([
    ACK,
    nack(connectionLost),
    reply(response),
    nack(connectionLost),
    ACK,
    reply(response),
  ]);
});

it("commits batches in arrival order if the source requires it, even when groups complete out of order", async () => {
  const { source, receive } = await setUp({}, { below: { orderedCommit: true } });
  source
    .push([message("x", "1")])
    .push([message("y", "2"), message("y", "3")])
    .push([message("x", "4")]);
  await (await receive()).commit();
  const second = await receive();
  await second.commit();
  expect(source.commits).toEqual([]);
  const third = await receive();
  await third.commit([nack(connectionLost)]);
  expect(source.commits.map((one) => payloads(one.batch))).toEqual([["1"], ["2", "3"], ["4"]]);
  expect(types(source.commits)).toEqual([["nack"], "all acked", ["nack"]]);
});

it("commits nothing after a failed commit if the source requires order", async () => {
  const { source, receive } = await setUp({}, { below: { orderedCommit: true } });
  source.push([message("x", "1"), message("x", "2")]).push([message("y", "3"), message("y", "4")]);
  const first = await receive();
  const second = await receive();
  source.failNextCommit(connectionLost);
  await expect(first.commit()).rejects.toBe(connectionLost);
  await expect(second.commit()).rejects.toBe(connectionLost);
  expect(source.commits.length).toBe(1);
});

it("counts one member as forwarded and the others as merged", async () => {
  const { context, source, receive } = await setUp({ expected_count: 3 });
  source.push([message("x", "1"), message("x", "2"), message("x", "3"), message("y", "4")]);
  await receive();
  expect(context.accounting.snapshot()).toMatchObject({ received: 4, merged: 2, inFlight: 2 });
  expect(context.accounting.imbalance()).toBe(0);
});

it("with on_receive, acknowledges at once and keeps open groups across a reconnect", async () => {
  const session = new Session();
  const first = await setUp({ ack: "on_receive" }, { session });
  first.source.push([message("x", "1"), message("y", "2")]);
  await (await first.receive()).commit();
  expect(types(first.source.commits)).toEqual(["all acked"]);
  await first.consumer.close();
  expect(first.context.log.at("warn")).toEqual([expect.stringContaining("2 message(s) of open groups")]);

  const again = await setUp({ ack: "on_receive" }, { session });
  expect(again.context.accounting.snapshot()).toMatchObject({ received: 2, inFlight: 2 });
  again.source.push([message("x", "3")]);
  const joined = await again.receive();
  expect(payloads(joined.batch)).toEqual(["[1,3]"]);
  await joined.commit([nack(connectionLost)]);
  expect(again.source.violations).toEqual([]);
});

it("with on_receive, keeps undelivered joined messages across a reconnect", async () => {
  const session = new Session();
  const first = await setUp({ ack: "on_receive" }, { session });
  first.source.push([message("x", "1"), message("y", "2"), message("z", "3")]);
  await first.receive();
  await first.clock.advance(300);
  expect(payloads((await first.receive(1)).batch)).toEqual(["[1]"]);
  expect(first.consumer.status!().details).toMatchObject({ open_messages: 0, joined_messages: 2 });
  await first.consumer.close();
  expect(first.context.log.at("warn")).toEqual([expect.stringContaining("2 joined one(s)")]);

  const again = await setUp({ ack: "on_receive" }, { session });
  expect(again.context.accounting.snapshot()).toMatchObject({ received: 2, inFlight: 2 });
  expect(payloads((await again.receive()).batch)).toEqual(["[2]", "[3]"]);
  expect(again.context.accounting.snapshot()).toMatchObject({ received: 2, inFlight: 2 });
  await again.consumer.close();
  expect(again.context.log.at("warn")).toEqual([]);
});

it("with on_join, retains open groups across a reconnect if the source does not redeliver", async () => {
  const session = new Session();
  const below = { redelivery: "none" } as const;
  const first = await setUp({}, { session, below });
  first.source.push([message("x", "1"), message("y", "2")]);
  await (await first.receive()).commit();
  await first.consumer.close();
  expect(first.context.log.at("warn")).toEqual([expect.stringContaining("2 message(s) of open groups")]);

  const again = await setUp({}, { session, below });
  again.source.push([message("x", "3")]);
  const joined = await again.receive();
  expect(payloads(joined.batch)).toEqual(["[1,3]"]);
  await joined.commit();
  // Only the current connection's batch is committed; the other belongs to a closed source.
  expect([first.source.commits, again.source.commits].map(({ length }) => length)).toEqual([0, 1]);
  expect(again.source.violations).toEqual([]);
});

it("with on_join, discards open groups if the source redelivers in process", async () => {
  const session = new Session();
  const below = { redelivery: "in-process" } as const;
  const first = await setUp({}, { session, below });
  first.source.push([message("x", "1")]);
  await (await first.receive()).commit();
  await first.consumer.close();
  expect(first.context.log.at("warn")).toEqual([]);
  expect((await setUp({}, { session, below })).consumer.status!().details).toMatchObject({ open_messages: 0 });
});

it("with on_join, nacks open groups on close", async () => {
  const session = new Session();
  const first = await setUp({}, { session });
  first.source.push([message("x", "1")]);
  await first.receive();
  await first.consumer.close();
  expect(first.source.commits).toEqual([]);
  const again = await setUp({}, { session });
  again.source.push([message("x", "1"), message("x", "2")]);
  expect(payloads((await again.receive()).batch)).toEqual(["[1,2]"]);
});

it("a stop ends a read and fires nothing", async () => {
  const { clock, source, consumer } = await setUp({}, { draining: true });
  source.push([message("x", "1")]);
  const stop = new AbortController();
  const waiting = consumer.receive(100, stop.signal);
  await source.received(2);
  stop.abort();
  const nothing = await within(waiting, "it ends");
  expect([nothing.batch.length, source.lastSignal!.aborted, clock.pending]).toEqual([0, true, 0]);
  source.pushEnd();
  expect(payloads((await within(consumer.receive(100, NEVER), "it fires")).batch)).toEqual(["[1]"]);
});

it("in a drain, fires incomplete groups at the end of input", async () => {
  const { clock, source, receive } = await setUp({ timeout_ms: 3_600_000 }, { draining: true });
  source
    .push([message("x", "1")])
    .pushEnd()
    .pushEnd();
  const fired = await receive();
  expect(payloads(fired.batch)).toEqual(["[1]"]);
  await fired.commit();
  await expect(receive()).rejects.toSatisfy(isEndOfInput);
  expect([source.commits.length, clock.pending]).toEqual([1, 0]);
});

it.each([true, false])("in a drain, continues reading only if the source is bounded (%s)", async (bounded) => {
  const { source, receive } = await setUp({ expected_count: 3 }, { draining: true, below: { bounded } });
  source
    .push([message("x", "1")])
    .push([message("x", "2")])
    .push([message("x", "3")]);
  if (!bounded) for (let i = 0; i < 2; i++) expect((await receive()).batch.length).toBe(0);
  expect(payloads((await receive()).batch)).toEqual(["[1,2,3]"]);
  expect(source.requested.length).toBe(3);
});

it("in a drain, discarded groups are not the end of the source", async () => {
  const { source, receive } = await setUp({ on_timeout: "discard" }, { draining: true });
  source
    .push([message("x", "1")])
    .pushEnd()
    .pushEnd();
  const discarded = await receive();
  expect(discarded.batch.length).toBe(0);
  await discarded.commit();
  await expect(receive()).rejects.toSatisfy(isEndOfInput);
});
