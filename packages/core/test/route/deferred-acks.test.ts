import { describe, expect, it } from "vitest";
import type { OpenContext } from "../../src/contract/context.ts";
import { ACCEPTED, failed } from "../../src/contract/disposition.ts";
import { MqbError } from "../../src/errors/mqb-error.ts";
import { batchOf } from "../../src/message/batch.ts";
import { Message } from "../../src/message/message.ts";
import { FakeConsumer, type Step } from "../fakes/consumer.ts";
import { deferred } from "../fakes/deferred.ts";
import { type HarnessOptions, harness, runToEnd } from "../fakes/harness.ts";
import { middleware } from "../fakes/plugin.ts";
import { FakePublisher } from "../fakes/publisher.ts";
import { settled, until } from "../fakes/until.ts";

/** Collects batches into a file until it is completed. It fails the text `busy`. */
class RollingSink {
  readonly files: string[][] = [];
  context: OpenContext | undefined;
  failure: Error | undefined;
  private file: { texts: string[]; done: ReturnType<typeof deferred<void>> } | undefined;

  readonly open = (context: OpenContext): FakePublisher => {
    this.context = context;
    context.acks.deferredAcks?.onDemand(() => this.complete());
    return new FakePublisher((batch) => {
      const texts = [...batch].map((message) => message.text());
      this.file ??= { texts: [], done: deferred<void>() };
      this.file.texts.push(...texts.filter((text) => text !== "busy"));
      context.acks.deferredAcks?.until(this.file.done.promise);
      return texts.map((text) => (text === "busy" ? failed(new MqbError("X", "retryable", text)) : ACCEPTED));
    });
  };

  get buffered(): number {
    return this.file?.texts.length ?? 0;
  }

  complete(): void {
    const { file, failure } = this;
    this.file = undefined;
    if (failure) file?.done.reject(failure);
    else if (file) {
      this.files.push(file.texts);
      file.done.resolve();
    }
  }
}

function rolling(consumer: FakeConsumer, options: HarnessOptions<FakeConsumer, FakePublisher> = {}) {
  const sink = new RollingSink();
  const input = { redelivery: "durable", ...options.input } as const;
  const output = { defersAcks: true, ...options.output };
  return { sink, ...harness({ consumer, ...options, input, publisher: sink.open, output }) };
}

const singles = (count: number): string[][] => Array.from({ length: count }, (_, n) => [String(n)]);

describe("a sink that defers acks", () => {
  it("gets further batches, and none is acked or counted before its file is complete", async () => {
    const h = rolling(new FakeConsumer(singles(5)), { route: { commit_concurrency_limit: 2 } });
    await h.route.start();
    await until(() => h.sink.buffered === 5);
    await settled();
    expect(h.consumer.acked).toEqual([]);
    expect(h.route.status().accounting).toMatchObject({ delivered: 0, inFlight: 5 });
    h.sink.complete();
    await until(() => h.consumer.acked.length === 5);
    expect(h.route.status().accounting).toMatchObject({ delivered: 5, inFlight: 0 });
  });

  it.each([1, 4])("completes one file at the end of a drain with concurrency %i", async (concurrency) => {
    const consumer = new FakeConsumer(singles(6), { ends: true });
    const h = rolling(consumer, { route: { exit_on_empty: true, concurrency }, input: { bounded: true } });
    expect(await runToEnd(h)).toMatchObject({ outcome: "completed", accounting: { delivered: 6 } });
    expect(h.sink.files).toEqual([singles(6).flat()]);
    expect(h.clock.time).toBe(0);
  });

  it("completes its file at a stop and at the route's limit", async () => {
    const stopped = rolling(new FakeConsumer(singles(2)));
    await stopped.route.start();
    await until(() => stopped.sink.buffered === 2);
    await stopped.route.stop();
    expect(stopped.consumer.acked).toEqual(["0", "1"]);
    const limited = rolling(new FakeConsumer(singles(5)), { run: { limit: 3 } });
    await runToEnd(limited);
    expect(limited.sink.files).toEqual([["0", "1", "2"]]);
  });

  it("fails a stop whose file cannot be stored, and acks nothing", async () => {
    const h = rolling(new FakeConsumer(singles(2)));
    h.sink.failure = new MqbError("X", "connection", "denied");
    await h.route.start();
    await until(() => h.sink.buffered === 2);
    expect(await h.route.stop()).toMatchObject({ outcome: "failed", accounting: { delivered: 0, nacked: 2 } });
    expect(h.consumer.commits).toEqual([]);
  });

  it("fails a drain whose files can never be stored", async () => {
    const consumer = () => new FakeConsumer(singles(2), { ends: true });
    const h = rolling(consumer(), { consumer, route: { exit_on_empty: true }, input: { bounded: true } });
    h.sink.failure = new MqbError("X", "connection", "denied");
    expect(await runToEnd(h)).toMatchObject({ outcome: "failed", accounting: { delivered: 0 } });
  });

  it("completes its file for a nack, so that the redelivery does not wait", async () => {
    const h = rolling(new FakeConsumer([["a"], ["busy"]]), { route: { max_attempts: 1 } });
    await h.route.start();
    await until(() => h.consumer.nacked.length === 1);
    expect(h.consumer.acked).toEqual(["a"]);
  });

  it("does not keep a listener's callers waiting", async () => {
    const h = rolling(new FakeConsumer(singles(2)), { input: { listener: true } });
    await h.route.start();
    await until(() => h.sink.buffered === 2);
    await settled();
    await h.clock.advance(20);
    await until(() => h.consumer.acked.length === 2);
  });

  it.each([
    ["keeps its payloads", false, 4],
    ["can forget them", true, 1],
  ])("stays within max_in_flight_bytes if the source %s", async (_, detaches, files) => {
    let acks = 0;
    const ack = async (): Promise<void> => void (acks += 1);
    const step: Step = () => ({
      batch: batchOf([new Message("x".repeat(20_000))]),
      commit: ack,
      ...(detaches && { unsafeDetach: () => ack }),
    });
    const consumer = new FakeConsumer(Array(20).fill(step), { ends: true });
    const route = { exit_on_empty: true, max_in_flight_bytes: 100_000 };
    const h = rolling(consumer, { route, input: { bounded: true } });
    await runToEnd(h);
    expect([h.sink.files.length, acks]).toEqual([files, 20]);
  });

  it.each([
    ["lets the source forget a batch that only awaits a sync", "briefly", false, 3],
    ["keeps a batch that awaits the end of a file", true, false, 0],
    ["keeps a log's batch, to skip its messages after a nack", "briefly", true, 0],
  ] as const)("%s", async (_, defersAcks, stableIds, expected) => {
    let [detached, acks] = [0, 0];
    const ack = async (): Promise<void> => void (acks += 1);
    const step: Step = () => ({
      batch: batchOf([new Message("x")]),
      commit: ack,
      unsafeDetach() {
        detached += 1;
        return ack;
      },
    });
    const input = { positions: "replayable", stableIds } as const;
    const h = rolling(new FakeConsumer([step, step, step]), { input, output: { defersAcks } });
    await h.route.start();
    await until(() => h.sink.buffered === 3);
    await settled();
    expect([detached, acks]).toEqual([expected, 0]);

    h.sink.complete();
    await until(() => acks === 3);
  });

  it("does not bypass the commit of a middleware that copies its deliveries", async () => {
    let commits = 0;
    const ack = async (): Promise<void> => {};
    const step: Step = () => ({
      batch: batchOf([new Message("x".repeat(50_000))]),
      commit: ack,
      unsafeDetach: () => ack,
    });
    const counting = middleware({
      input: (inner) => ({
        receive: async (max, signal) => ({
          ...(await inner.receive(max, signal)),
          commit: async () => void (commits += 1),
        }),
        close: () => inner.close(),
      }),
    });
    const input = { source: {}, middlewares: [{ counting: {} }] };
    const route = { input, exit_on_empty: true, max_in_flight_bytes: 100_000 };
    const consumer = new FakeConsumer([step, step], { ends: true });
    await runToEnd(rolling(consumer, { route, middlewares: { counting }, input: { bounded: true } }));
    expect(commits).toBe(2);
  });

  it("must store each batch at once below a middleware that may act on the result", async () => {
    const middlewares = { unknown: middleware({ output: (inner) => inner }) };
    const route = { output: { sink: {}, middlewares: [{ unknown: {} }] } };
    const h = rolling(new FakeConsumer(), { middlewares, route });
    await h.route.start();
    expect(h.sink.context!.acks.deferredAcks).toBeUndefined();
  });
});
