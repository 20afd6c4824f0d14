import { describe, expect, it } from "vitest";
import { orAborted } from "../../src/contract/abort.ts";
import { type Consumer, sleep } from "../../src/plugin.ts";
import { FakeConsumer } from "../fakes/consumer.ts";
import { deferred } from "../fakes/deferred.ts";
import { harness, runToEnd } from "../fakes/harness.ts";
import { middleware } from "../fakes/plugin.ts";
import { FakePublisher } from "../fakes/publisher.ts";

const tap = middleware({
  input: (inner) => ({
    close: () => inner.close(),
    async receive(max, signal) {
      const delivery = await inner.receive(max, signal);
      return { batch: delivery.batch, commit: (dispositions) => delivery.commit(dispositions) };
    },
  }),
});

const filter = middleware({
  input: (inner, _, { accounting }) => ({
    close: () => inner.close(),
    async receive(max, signal) {
      const delivery = await inner.receive(max, signal);
      if (delivery.batch.at(0).text() === "keep") return delivery;
      accounting.settle("filtered", delivery.batch.length);
      return { batch: delivery.batch.select(new Uint32Array(0)), commit: () => delivery.commit() };
    },
  }),
});

describe("a drain", () => {
  it.each([true, false])("reads past filtered batches under a minimal middleware (bounded: %s)", async (bounded) => {
    const batches = [...Array.from({ length: 90 }, () => ["skip"]), ["keep"]];
    const h = harness({
      consumer: new FakeConsumer(batches, { ends: bounded }),
      input: { bounded, orderedCommit: true },
      middlewares: { tap, filter },
      route: { exit_on_empty: true, input: { source: {}, middlewares: ["tap", "filter"] } },
    });
    expect(await runToEnd(h)).toMatchObject({ outcome: "completed", accounting: { filtered: 90, delivered: 1 } });
    expect(h.consumer.acked).toEqual(batches.flat());
    expect(h.clock.time).toBe(bounded ? 0 : 1000);
  });

  it("of a polling source ends after the idle timeout, not at the first empty batch", async () => {
    const consumer = new FakeConsumer([[], ["a"], ...Array.from({ length: 1000 }, () => [])]);
    const h = harness({ consumer, input: { bounded: false }, route: { exit_on_empty: true } });
    expect(await runToEnd(h)).toMatchObject({ outcome: "completed", accounting: { delivered: 1 } });
    expect(h.clock.time).toBeLessThan(1100);
  });

  it.each([900, 5000])("waits for a source with a full prefetch window (sink takes %i ms)", async (sendMs) => {
    const h = harness({
      consumer: ({ clock }): Consumer => {
        const source = new FakeConsumer([["a"], ["b"], ["c"]]);
        let window = deferred();
        window.resolve();
        source.onCommit = () => void clock.timer(500, () => window.resolve());
        return {
          close: () => source.close(),
          async receive(max, signal) {
            await orAborted(window.promise, signal);
            window = deferred();
            return source.receive(max, signal);
          },
        };
      },
      publisher: ({ clock }) => new FakePublisher(() => sleep(clock, sendMs).then(() => undefined)),
      input: { bounded: false },
      route: { exit_on_empty: true, concurrency: 2 },
    });
    expect(await runToEnd(h)).toMatchObject({ outcome: "completed", accounting: { delivered: 3 } });
  });
});
