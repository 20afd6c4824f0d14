import { CollectingPublisher, fakeContext, ScriptedConsumer, texts } from "@mqb/testkit";
import { describe, expect, it, vi } from "vitest";
import { ACK, batchOf, errors, filterBatch, flatMapBatch, Message, mapBatch, NACK } from "../src/index.ts";
import { never } from "./support.ts";

const batch = (...payloads: string[]) => batchOf(payloads.map((payload) => new Message(payload)));

const split = flatMapBatch(() => (message) => {
  if (message.text() === "invalid") throw errors.REJECTED({ target: "split" });
  if (message.text() === "bug") throw new TypeError("a bug");
  return Array.from(message.text(), (letter) => new Message(letter));
});

describe("flatMapBatch on an input", () => {
  async function receive(...payloads: string[]) {
    const context = fakeContext({});
    const commit = vi.fn(async () => {});
    context.accounting.receive(payloads.length);
    const inner = { receive: async () => ({ batch: batch(...payloads), commit }), close: async () => {} };
    const delivery = await (await split.input(inner, {}, context)).receive(10, never);
    return { delivery, commit, accounting: context.accounting };
  }

  it("nacks a message if any part is nacked, and accounts for every message", async () => {
    const { delivery, commit, accounting } = await receive("ab", "", "invalid", "c");
    expect(texts(delivery.batch)).toEqual(["a", "b", "c"]);
    expect(accounting.snapshot()).toMatchObject({ received: 5, filtered: 1, rejected: 1, inFlight: 3 });
    await delivery.commit([NACK, ACK, ACK]);
    expect(commit).toHaveBeenCalledWith([NACK, ACK, expect.objectContaining({ type: "reject" }), ACK]);
  });

  it("does not drop a message for an unclassified error", async () => {
    await expect(receive("a", "bug")).rejects.toThrow("a bug");
  });
});

describe("flatMapBatch on an output", () => {
  it("prefers a transient failure of one part to a permanent failure of another", async () => {
    const inner = new CollectingPublisher();
    const failures = new Map([
      ["x", errors.REJECTED({ target: "t" })],
      ["y", errors.THROTTLED({ target: "t" })],
    ]);
    inner.failWhen((message) => failures.get(message.text()));
    const publisher = await split.output(inner, {}, fakeContext({}));
    expect(await publisher.send(batch("xya", "", "invalid", "ab"), never)).toMatchObject([
      { error: { kind: "retryable" } },
      { type: "filtered" },
      { error: { kind: "permanent" } },
      { type: "accepted" },
    ]);
  });
});

it("mapBatch and filterBatch compose", async () => {
  const source = new ScriptedConsumer();
  source.push([new Message("a"), new Message("bb")]);
  const context = fakeContext({});
  const short = await filterBatch(() => (message) => message.payload.length < 2).input(source, {}, context);
  const upper = await mapBatch(() => (message) => new Message(message.text().toUpperCase())).input(short, {}, context);
  expect(texts((await upper.receive(10, never)).batch)).toEqual(["A"]);
});
