import { batchOf, Message, type MessageBatch, NACK, type SourcePartition } from "@mqb/core/plugin";
import { ScriptedConsumer, texts } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import type { AggregateConfig } from "../src/index.ts";
import { batchFrom, byK, contextWith, definition, never, openOutput, storeOf } from "./setup.ts";

const config: AggregateConfig = { ...byK, consistency: "shared", store: "memory:", fields: { n: "count" } };
const ROW = '{"k":1}';
const counts = (messages: Iterable<Message>): (number | undefined)[] =>
  Array.from(messages, (message) => (message.json() as { a: { n: number } | null }).a?.n);

describe("with source positions", () => {
  const partition: SourcePartition = { id: "p", settled: undefined };
  const link = { isIntact: false, isRequired: false, leader: undefined, sinks: new Set<never>() };
  const acks = { positionLink: { ...link, steps: new Set(["input", "other"]) } };

  function from(first: number, ...payloads: string[]): MessageBatch {
    const batch = batchFrom(payloads);
    batch.positions = (index) => ({ partition, offset: BigInt(first + index) });
    return batch;
  }

  it.each([
    ["updated", [1, 2, 2, 2, 3]],
    ["previous", [undefined, 1, 2, 2, 2]],
  ] as const)("a repeat gets the current totals, with emit: %s", async (emit, expected) => {
    const { publisher, sink } = await openOutput({ ...config, emit }, contextWith({ acks }));
    await publisher.send(from(0, ROW, ROW), never);
    await publisher.send(from(0, ROW, ROW, ROW), never);
    expect(counts(sink.messages)).toEqual(expected);
  });

  it("a batch costs one read and one write, and a repeated one no write", async () => {
    const { publisher, context } = await openOutput(config, contextWith({ acks }));
    for (let n = 0; n < 2; n++) await publisher.send(from(0, ROW, ROW), never);
    expect(storeOf(context).calls).toMatchObject({ getMany: 1 + 2, putMany: 1 });
  });

  it("an invalid message is rejected again, and counted once the step accepts it", async () => {
    const context = contextWith({ acks });
    const batch = from(0, '{"k":1,"t":1}', ROW);
    const strict = await openOutput({ ...config, time: "t" }, context);
    for (let n = 0; n < 2; n++)
      expect(await strict.publisher.send(batch, never)).toMatchObject([{ type: "accepted" }, { type: "failed" }]);

    const lenient = await openOutput({ ...config, time: "t" }, contextWith({ acks, scope: context.scope }));
    await lenient.publisher.send(from(0, '{"k":1,"t":1}', '{"k":1,"t":2}'), never);
    expect(counts(lenient.sink.messages)).toEqual([1, 2]);
  });

  it("steps that share a table do not skip each other's messages", async () => {
    const { scope } = contextWith();
    const steps = [
      await openOutput(config, contextWith({ acks, scope })),
      await openOutput(config, contextWith({ acks, scope, path: "other" })),
      await openOutput({ ...config, key: "${payload:j}" }, contextWith({ acks, scope })),
    ];
    for (const { publisher } of steps) await publisher.send(from(0, '{"k":1,"j":1}'), never);
    expect(counts(steps.flatMap(({ sink }) => sink.messages))).toEqual([1, 2, 3]);
  });

  it("two replicas that both get a message count it once", async () => {
    const { scope } = contextWith();
    const replicas = await Promise.all([1, 2].map(() => openOutput(config, contextWith({ acks, scope }))));
    await Promise.all(replicas.map(({ publisher }) => publisher.send(from(0, ROW, ROW), never)));
    expect(counts(replicas.flatMap(({ sink }) => sink.messages))).toEqual([1, 2, 2, 2]);
  });

  it.each([
    [undefined, true],
    ["totals.json", true],
    ["postgresql://host/db", true],
    ["rediss+sentinel://host", true],
    ["mongodb://host/db", false],
    ["s3://bucket", false],
  ])("the route's guarantee relies on the store %s for positions: %s", (store, storesPositions) => {
    expect(definition.effects!({ ...config, store }, contextWith() as never)).toMatchObject({ storesPositions });
  });

  it("a store without atomic writes gets no positions, and cannot be effectively_once", async () => {
    const base = contextWith();
    const openStore = async () => ({ ...storeOf(base).view(), hasAtomicWrites: false });
    const { publisher, sink, context } = await openOutput(config, contextWith({ acks, openStore }));
    for (let n = 0; n < 2; n++) await publisher.send(from(0, ROW), never);
    expect(counts(sink.messages)).toEqual([1, 2]);
    expect(context.log.entries).toMatchObject([
      { level: "warn", message: expect.stringContaining("no atomic writes") },
    ]);

    const strict = contextWith({ acks, openStore, tables: { requiredDelivery: "effectively_once" } });
    await expect(openOutput(config, strict)).rejects.toThrow("no atomic writes");
  });
});

describe("without source positions", () => {
  async function input(below: { stableIds: boolean; orderedCommit?: boolean }) {
    const context = contextWith({ below });
    async function open() {
      const source = new ScriptedConsumer();
      const consumer = await definition.input!(source, config, context);
      const receive = (batch: MessageBatch) => {
        source.push(batch);
        return consumer.receive(100, never);
      };
      return { consumer, receive };
    }
    return { context, open, ...(await open()) };
  }

  it("a nacked message gets its first result, once, even if an earlier step has changed its payload", async () => {
    const { receive } = await input({ stableIds: true });
    const message = new Message('{"k":1,"at":1}');
    await (await receive(batchOf([message]))).commit([NACK]);
    const again = await receive(batchOf([new Message('{"k":1,"at":1}'), message.with({ payload: '{"k":1,"at":2}' })]));
    expect(texts(again.batch)).toEqual(['{"k":1,"at":1,"a":{"n":2}}', '{"k":1,"at":2,"a":{"n":1}}']);
    await again.commit();
    expect(counts((await receive(batchOf([message]))).batch)).toEqual([3]);
  });

  it("an abandoned message is remembered for hours, and an acknowledged one for minutes", async () => {
    const line = (n: number): MessageBatch => Object.assign(batchFrom([ROW]), { locate: () => `line ${n}` });
    const { consumer, receive, open, context } = await input({ stableIds: false, orderedCommit: true });
    for (const n of [1, 2]) await (await receive(line(n))).commit();
    await receive(line(3));
    await consumer.close();

    const reopened = await open();
    expect(counts((await reopened.receive(line(2))).batch)).toEqual([2]);
    await context.clock.advance(3 * 3600_000);
    expect(counts((await reopened.receive(line(3))).batch)).toEqual([3]);
    // The file was rotated.
    expect(counts((await reopened.receive(line(1))).batch)).toEqual([4]);
  });
});
