import { batchOf, codeOf, describeError, kindOf, Message, NACK } from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";
import { messages, slabOf, texts } from "@mqb/testkit";
import { describe, expect, it, vi } from "vitest";
import { CODECS, compressedMessages, compressedSink, decompressedSource, NEVER } from "./support.ts";

const parts = (list: Iterable<Message>) =>
  Array.from(list, ({ id, payload, metadata }) => ({ id, payload: [...payload], metadata: [...metadata] }));

describe.each(CODECS)("with %s", (algorithm) => {
  it.each([
    ["messages", batchOf],
    ["a slab", slabOf],
  ])("round-trips messages: %s", async (_, make) => {
    const sent = [
      ...messages(20, { metadata: true }),
      new Message("", new Map([["k", ""]])),
      new Message(Buffer.of(0, 255)),
    ];
    const { sink, publisher } = await compressedSink({ algorithm });
    expect(await publisher.send(make(sent), NEVER)).toBeUndefined();
    expect(sink.messages.map(({ id, metadata }) => [id, [...metadata]])).toEqual(
      sent.map(({ id, metadata }) => [id, [...metadata]]),
    );
    const { source, consumer } = await decompressedSource({ algorithm });
    source.push(make(sink.messages));
    expect(parts((await consumer.receive(100, NEVER)).batch)).toEqual(parts(sent));
  });

  it("fails the route on an invalid payload without quoting it", async () => {
    const { source, consumer } = await decompressedSource({ algorithm });
    const [good] = await compressedMessages(algorithm, messages(1));
    const bad = new Message("secret words");
    source.push([good!, bad, good!]);
    const before = await consumer.receive(10, NEVER);
    expect(texts(before.batch)).toEqual(["message 0"]);
    const error = await consumer.receive(10, NEVER).catch((thrown: unknown) => thrown);
    expect(codeOf((error as Error).cause)).toBe("MQB_COMPRESSION_UNREADABLE");
    expect(kindOf(error, "connection")).toBe("permanent");
    expect(describeError(error)).toContain(bad.id);
    expect(describeError(error)).toContain(`not ${algorithm} data`);
    expect(describeError(error)).not.toContain("secret");
    await before.commit();
    await consumer.close();
    expect(source.commits[0]!.dispositions?.map(({ type }) => type)).toEqual(["ack", "nack", "nack"]);
  });

  it("rejects it with on_error: drop, preserving the other indices", async () => {
    const { source, context, consumer } = await decompressedSource({ algorithm, on_error: "drop" });
    const [a, b] = await compressedMessages(algorithm, messages(2, { metadata: true }));
    context.accounting.receive(5);
    source.push([new Message("x"), a!, new Message(""), b!, new Message("y")]);
    const { batch, commit } = await consumer.receive(10, NEVER);
    expect(parts(batch).map(({ id, metadata }) => [id, metadata])).toEqual([
      [a!.id, [["n", "0"]]],
      [b!.id, [["n", "1"]]],
    ]);
    expect(texts(batch)).toEqual(["message 0", "message 1"]);
    await commit([NACK, NACK]);
    expect(source.commits[0]!.dispositions?.map(({ type }) => type)).toEqual([
      "reject",
      "nack",
      "reject",
      "nack",
      "reject",
    ]);
    expect(context.accounting.snapshot()).toMatchObject({ received: 5, rejected: 3, inFlight: 2 });
  });
});

it("recycles the received batch when the decompressed one is recycled", async () => {
  const release = vi.fn();
  const { source, consumer } = await decompressedSource({ algorithm: "gzip" }, (inner) => ({
    receive: async (max, signal) => ({ ...(await inner.receive(max, signal)), unsafeRecycle: release }),
    close: () => inner.close(),
  }));
  source.push(await compressedMessages("gzip", messages(2)));
  const delivery = await consumer.receive(10, NEVER);
  expect(texts(delivery.batch)).toEqual(["message 0", "message 1"]);
  expect(release).not.toHaveBeenCalled();
  delivery.unsafeRecycle!();
  expect(release).toHaveBeenCalledOnce();
});

it("algorithm none is a no-op", async () => {
  const { source, consumer } = await decompressedSource({ algorithm: "none" });
  expect(consumer).toBe(source);
  const { sink, publisher } = await compressedSink({ algorithm: "none" });
  expect(publisher).toBe(sink);
});

it("defaults to zstd", async () => {
  const { sink, publisher } = await compressedSink();
  await publisher.send(batchOf(messages(1)), NEVER);
  expect(Buffer.from(sink.messages[0]!.payload.subarray(0, 4)).toString("hex")).toBe("28b52ffd");
});
