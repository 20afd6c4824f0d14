import { describe, expect, it } from "vitest";
import { FakeConsumer } from "../fakes/consumer.ts";
import { harness, runToEnd } from "../fakes/harness.ts";
import { FakePublisher } from "../fakes/publisher.ts";

const drain = { exit_on_empty: true };

describe("a route", () => {
  it("moves batches as they come, and acks each after the sink has accepted it", async () => {
    const events: string[] = [];
    const consumer = new FakeConsumer([["a", "b"], ["c"]], { ends: true });
    consumer.onCommit = ({ texts }) => void events.push(`commit ${texts}`);
    const publisher = new FakePublisher((batch) => void events.push(`send ${batch.length}`));
    const h = harness({ consumer, publisher, route: drain });
    const result = await runToEnd(h);
    expect(publisher.sent).toEqual([["a", "b"], ["c"]]);
    expect(events).toEqual(["send 2", "commit a,b", "send 1", "commit c"]);
    expect(consumer.commits.map(({ dispositions }) => dispositions)).toEqual([undefined, undefined]);
    expect(result).toMatchObject({ outcome: "completed", accounting: { received: 3, delivered: 3, inFlight: 0 } });
    expect([consumer.closed, publisher.closed]).toEqual([1, 1]);
  });

  it("passes the source's batch object to the sink if nothing inspects it", async () => {
    const consumer = new FakeConsumer([["a"]], { ends: true });
    const delivered = consumer.deliver(["x"]);
    const other = new FakeConsumer([() => delivered], { ends: true });
    let sent: unknown;
    const publisher = new FakePublisher((batch) => {
      sent = batch;
      return undefined;
    });
    await runToEnd(harness({ consumer: other, publisher, route: drain }));
    expect(sent).toBe(delivered.batch);
  });

  it("requests at most `batch_size` messages", async () => {
    const consumer = new FakeConsumer([["a"]], { ends: true });
    await runToEnd(harness({ consumer, route: { ...drain, batch_size: 7 } }));
    expect(consumer.requested).toEqual([7, 7]);
  });

  it("defaults to the sink's batch size", async () => {
    for (const [route, requested] of [
      [drain, 33],
      [{ ...drain, batch_size: 512 }, 512],
      [drain, 33],
    ] as const) {
      const consumer = new FakeConsumer([], { ends: true });
      await runToEnd(harness({ consumer, hints: { defaultBatchSize: 33 }, route }));
      expect(consumer.requested).toEqual([requested]);
    }
  });

  it("does not preallocate for a huge batch size", async () => {
    const consumer = new FakeConsumer([["a"]], { ends: true });
    // Measure only this thread, because other threads run tests too.
    const used = (): number => process.memoryUsage().heapUsed + process.memoryUsage().external;
    const before = used();
    await runToEnd(harness({ consumer, route: { ...drain, batch_size: 100_000_000 } }));
    expect(used() - before).toBeLessThan(50e6);
    expect(consumer.requested[0]).toBe(100_000_000);
  });

  it("waits `empty_batch_delay_ms` after an empty batch, and acks it", async () => {
    const consumer = new FakeConsumer([[], [], ["a"]]);
    const h = harness({ consumer, route: { empty_batch_delay_ms: 50 } });
    await h.route.start();
    await h.clock.advance(49);
    expect(consumer.requested).toHaveLength(1);
    await h.clock.advance(1);
    expect(consumer.requested).toHaveLength(2);
    await h.clock.advance(50);
    expect(h.publisher.texts).toEqual(["a"]);
    expect(consumer.commits.map(({ texts }) => texts.length)).toEqual([0, 0, 1]);
    await h.clock.run(h.route.stop());
  });

  it("continues reading while an empty batch waits to commit", async () => {
    const consumer = new FakeConsumer([["slow"], [], ["b"]]);
    const publisher = new FakePublisher((_, call) => (call === 1 ? new Promise(() => {}) : undefined));
    const h = harness({ consumer, publisher, input: { orderedCommit: true }, route: { concurrency: 2 } });
    await h.route.start();
    await h.clock.advance(10);
    expect(publisher.sent).toEqual([["slow"], ["b"]]);
    expect(consumer.commits).toEqual([]);
    await h.clock.run(h.route.stop());
  });
});
