import { CollectingPublisher, fakeContext, isPending, ScriptedConsumer, texts } from "@mqb/testkit";
import { describe, expect, it, vi } from "vitest";
import {
  ACK,
  batchOf,
  batchStage,
  eachMessage,
  errors,
  Message,
  NACK,
  type Stage,
  type StageResult,
} from "../src/index.ts";
import { never } from "./support.ts";

const batch = (...payloads: string[]) => batchOf(payloads.map((payload) => new Message(payload)));

const split = batchStage(() =>
  eachMessage((message) => {
    if (message.text() === "invalid") throw errors.REJECTED({ target: "split" });
    if (message.text() === "bug") throw new TypeError("a bug");
    return Array.from(message.text(), (letter) => new Message(letter));
  }),
);

describe("batchStage on an input", () => {
  async function receive(...payloads: string[]) {
    const context = fakeContext({});
    const commit = vi.fn(async () => {});
    const commitPart = vi.fn(async () => {});
    context.accounting.receive(payloads.length);
    const inner = { receive: async () => ({ batch: batch(...payloads), commit, commitPart }), close: async () => {} };
    const delivery = await (await split.input(inner, {}, context)).receive(10, never);
    return { delivery, commit, commitPart, accounting: context.accounting };
  }

  it("nacks a message if any part is nacked, and accounts for every message", async () => {
    const { delivery, commit, accounting } = await receive("ab", "", "invalid", "c");
    expect(texts(delivery.batch)).toEqual(["a", "b", "c"]);
    expect(accounting.snapshot()).toMatchObject({ received: 5, filtered: 1, rejected: 1, inFlight: 3 });
    await delivery.commit([NACK, ACK, ACK]);
    expect(commit).toHaveBeenCalledWith([NACK, ACK, expect.objectContaining({ type: "reject" }), ACK]);
  });

  it("settles a message early once all of its parts are finished", async () => {
    const { delivery, commit, commitPart } = await receive("ab", "", "c");
    await delivery.commitPart!([ACK, undefined, ACK]);
    expect(commitPart).toHaveBeenLastCalledWith([undefined, ACK, ACK]);
    await delivery.commitPart!([ACK, ACK, ACK]);
    expect(commitPart).toHaveBeenLastCalledWith([ACK, ACK, ACK]);
    expect(commit).not.toHaveBeenCalled();
  });

  it("does not drop a message for an unclassified error", async () => {
    await expect(receive("a", "bug")).rejects.toThrow("a bug");
  });
});

describe("batchStage on an output", () => {
  it("reports a transient failure of one part first, and a permanent failure of another after the retry", async () => {
    const inner = new CollectingPublisher();
    const failures = new Map([
      ["x", errors.REJECTED({ target: "t" })],
      ["y", errors.THROTTLED({ target: "t" })],
    ]);
    inner.failWhen((message) => failures.get(message.text()));
    const publisher = await split.output(inner, {}, fakeContext({}));
    const retried = new Message("xya");

    expect(await publisher.send(batchOf([retried, ...batch("", "invalid", "ab")]), never)).toMatchObject([
      { error: { kind: "retryable" } },
      { type: "filtered" },
      { error: { kind: "permanent" } },
      { type: "accepted" },
    ]);

    failures.clear();
    expect(await publisher.send(batchOf([retried]), never)).toMatchObject([{ error: { kind: "permanent" } }]);
  });

  // Each letter is a part: `x` is invalid, and `z` and `c` fail transiently. A retry must not repeat a finished part, because a
  // fanout would skip the later parts that a leg already has, and leave that leg at the older one.
  it.each([
    ["after the retry of another message", ["zy", "abc"], ["zy", "abc"], ["z", "c"]],
    ["after a new message", ["abc"], ["n", "abc"], ["n", "c"]],
    ["that has an invalid part", ["xbc"], ["xbc"], ["c"]],
  ])("retries only the unfinished parts of a message %s, on an ordered route", async (_, first, second, expected) => {
    const messages = new Map([...first, ...second].map((text) => [text, new Message(text)]));
    const send = (payloads: string[]) => publisher.send(batchOf(payloads.map((text) => messages.get(text)!)), never);
    const attempts: string[] = [];
    const inner = new CollectingPublisher();
    inner.failWhen((message) => {
      attempts.push(message.text());
      if (message.text() === "x") return errors.REJECTED({ target: "t" });
      return "zc".includes(message.text()) ? errors.THROTTLED({ target: "t" }) : undefined;
    });
    const publisher = await split.output(inner, {}, { ...fakeContext({}), keepsOrder: true });

    await send(first);
    attempts.length = 0;
    await send(second);

    expect(attempts).toEqual(expected);
  });
});

it("stages compose", async () => {
  const source = new ScriptedConsumer();
  source.push([new Message("a"), new Message("bb")]);
  const context = fakeContext({});
  const short = await batchStage(() => eachMessage((message) => (message.payload.length < 2 ? message : []))).input(
    source,
    {},
    context,
  );
  const upper = await batchStage(() => eachMessage((message) => new Message(message.text().toUpperCase()))).input(
    short,
    {},
    context,
  );
  expect(texts((await upper.receive(10, never)).batch)).toEqual(["A"]);
});

async function openInput(stage: Stage, ...payloads: string[]) {
  const source = new ScriptedConsumer().push(batch(...payloads));
  const context = fakeContext({});
  context.accounting.receive(payloads.length);
  const consumer = await batchStage(() => stage).input(source, {}, context);
  const committed = () => source.commits.map(({ dispositions }) => dispositions?.map(({ type }) => type));
  return { source, context, consumer, committed };
}

it("fails the batch if a stage omits a result", async () => {
  const { consumer } = await openInput({ process: (received) => [received.at(0)] }, "a", "b");
  await expect(consumer.receive(10, never)).rejects.toThrow("1 results for 2 messages");
});

describe("an asynchronous stage on an input", () => {
  async function abortWhilePending(uninterruptible: boolean) {
    let finish!: () => void;
    const gate = new Promise<void>((resolve) => {
      finish = resolve;
    });
    const process = vi.fn<Stage["process"]>((received) => gate.then(() => [...received]));
    const opened = await openInput({ process, uninterruptible }, "a");
    const stop = new AbortController();
    const receiving = opened.consumer.receive(10, stop.signal);
    expect(await isPending(receiving)).toBe(true);
    stop.abort();
    await opened.context.clock.advance(500);
    return { ...opened, receiving, process, finish };
  }

  it("keeps the batch of an aborted receive for the next one", async () => {
    const { consumer, receiving, process, finish } = await abortWhilePending(false);
    expect((await receiving).batch.length).toBe(0);
    finish();
    expect(texts((await consumer.receive(10, never)).batch)).toEqual(["a"]);
    expect(process).toHaveBeenCalledOnce();
  });

  it("is waited for if it is uninterruptible", async () => {
    const { receiving, finish } = await abortWhilePending(true);
    expect(await isPending(receiving)).toBe(true);
    finish();
    expect(texts((await receiving).batch)).toEqual(["a"]);
  });
});

describe("portions", () => {
  /** Message 0 becomes three parts in two portions, 1 and 3 are filtered, and 2 is kept. */
  const second: StageResult = { batch: batch("a3", "c"), origins: Uint32Array.of(0, 2) };
  const first: StageResult = {
    batch: batch("a1", "a2"),
    origins: Uint32Array.of(0, 0),
    rest: { from: 0, next: () => second },
  };
  const open = () => openInput({ process: () => first }, "a", "b", "c", "d");

  it("are counted once and committed together, in any order", async () => {
    const { consumer, context, committed } = await open();
    const [a, b] = [await consumer.receive(4, never), await consumer.receive(4, never)];
    expect(context.accounting.snapshot()).toMatchObject({ received: 6, filtered: 2, inFlight: 4 });
    await b.commit();
    expect(committed()).toEqual([]);
    await a.commit([ACK, NACK]);
    expect(committed()).toEqual([["nack", "ack", "ack", "ack"]]);
  });

  it("do not ack a partly delivered message on close", async () => {
    const { consumer, committed } = await open();
    await (await consumer.receive(4, never)).commit();
    await consumer.close();
    expect(committed()).toEqual([]);
  });
});

it("closes the source and the stage once, even if a step fails", async () => {
  const close = vi.fn();
  const beforeClose = () => Promise.reject(new Error("the write failed"));
  const { source, consumer } = await openInput({ process: (received) => ({ batch: received }), beforeClose, close });
  await expect(consumer.close()).rejects.toThrow("the write failed");
  await expect(consumer.close()).rejects.toThrow("the write failed");
  expect([source.closes, close.mock.calls.length]).toEqual([1, 1]);
});
