import { describe, expect, it, vi } from "vitest";
import { failed } from "../../src/contract/disposition.ts";
import { MqbError } from "../../src/errors/mqb-error.ts";
import { batchOf } from "../../src/message/batch.ts";
import { Message } from "../../src/message/message.ts";
import { poisonRecycled } from "../../src/unstable.ts";
import { FakeConsumer } from "../fakes/consumer.ts";
import { type HarnessOptions, harness, runToEnd } from "../fakes/harness.ts";
import { middleware } from "../fakes/plugin.ts";
import { FakePublisher, type Send } from "../fakes/publisher.ts";

const rejecting: Send = (_, call) =>
  call > 1 ? undefined : [failed(new MqbError("MQB_FAKE_LATER", "retryable", "later"))];

/** What a route does with one batch, in order. */
async function eventsOf(options: HarnessOptions<FakeConsumer, FakePublisher> & { readonly send?: Send }) {
  const events: string[] = [];
  const consumer: FakeConsumer = new FakeConsumer(
    [() => consumer.deliverBatch(batchOf([new Message("a")]), { unsafeRecycle: () => void events.push("release") })],
    { ends: true },
  );
  consumer.onCommit = ({ texts }) => void (texts.length > 0 && events.push("commit"));
  const publisher = new FakePublisher(options.send);
  const output = { unsafeBufferReuse: true, ...options.output };
  const route = { exit_on_empty: true, ...options.route };
  await runToEnd(harness({ ...options, consumer, publisher, output, route }));
  return events;
}

describe("the memory of a batch", () => {
  it("is recycled after its commit if the sink does not retain it", async () => {
    expect(await eventsOf({})).toEqual(["commit", "release"]);
  });

  it("is not recycled if the sink may retain it", async () => {
    expect(await eventsOf({ output: { unsafeBufferReuse: false } })).toEqual(["commit"]);
  });

  it("is not recycled with MQB_BUFFER_REUSE=off", async () => {
    vi.stubEnv("MQB_BUFFER_REUSE", "off");
    expect(await eventsOf({})).toEqual(["commit"]);
  });

  it("is overwritten when it is recycled in tests", () => {
    const bytes = Buffer.from("ab");
    poisonRecycled(bytes);
    expect([...bytes]).toEqual([0xdb, 0xdb]);
  });

  it("is not recycled after a nack", async () => {
    expect(await eventsOf({ send: rejecting })).toEqual(["commit"]);
  });

  it.each(["input", "output"] as const)("is not recycled if an %s middleware has seen it", async (side) => {
    const passing = middleware({ input: (inner) => inner, output: (inner) => inner });
    const kind = side === "input" ? "source" : "sink";
    const route = { [side]: { [kind]: {}, middlewares: [{ passing: {} }] } };
    expect(await eventsOf({ middlewares: { passing }, route })).toEqual(["commit"]);
  });

  it("is reported as retained to a middleware if an inner one may retain it", async () => {
    const seen: unknown[] = [];
    const inspecting = middleware({
      unsafeBufferReuse: true,
      output(inner, _, { below }) {
        seen.push(below.unsafeBufferReuse);
        return inner;
      },
    });
    const retaining = middleware({ output: (inner) => inner });
    for (const list of [
      [{ inspecting: {} }],
      [{ inspecting: {} }, { retaining: {} }],
      [{ retaining: {} }, { inspecting: {} }],
    ])
      await eventsOf({ middlewares: { inspecting, retaining }, route: { output: { sink: {}, middlewares: list } } });
    expect(seen).toEqual([true, true, false]);
  });

  it("is not recycled if a handler has seen it", async () => {
    expect(await eventsOf({ handler: (message) => message })).toEqual(["commit"]);
  });
});
