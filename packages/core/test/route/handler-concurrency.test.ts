import { describe, expect, it } from "vitest";
import { ACCEPTED, failed, type Message, MqbError, type RouteRunOptions, sleep } from "../../src/index.ts";
import { FakeConsumer } from "../fakes/consumer.ts";
import { harness, runToEnd } from "../fakes/harness.ts";
import { sink } from "../fakes/plugin.ts";
import { FakePublisher } from "../fakes/publisher.ts";
import { FakePartition } from "../fakes/partition.ts";

const handlerKey = (message: Message) => message.text()[0];

/** Records the calls. Each takes `delayOf` milliseconds on the fake clock and then throws `errorOf`, if that is set. */
function setUp(batches: string[][], run: RouteRunOptions, errorOf: (text: string) => unknown = () => {}, more = {}) {
  const calls = { started: [] as string[], running: 0, peak: 0 };
  const dead = new FakePublisher();
  const h = harness({
    consumer: new FakeConsumer(batches, { ends: true }),
    endpoints: { dead: sink(() => dead) },
    output: { ordered: false },
    route: { exit_on_empty: true, concurrency: 4 },
    run: {
      ...run,
      async handler(message): Promise<Message> {
        calls.started.push(message.text());
        calls.peak = Math.max(calls.peak, ++calls.running);
        await sleep(h.clock, message.text().endsWith("slow") ? 1000 : 10);
        calls.running -= 1;
        const error = errorOf(message.text());
        if (error) throw error;
        return message;
      },
    },
    ...more,
  });
  return { ...h, calls, dead };
}

describe("handlerConcurrency", () => {
  it("limits the calls over all batches in flight", async () => {
    const h = setUp([["a", "b"], ["c", "d"], ["e", "f"], ["g"]], { handlerConcurrency: 3 });
    await runToEnd(h);
    expect([h.calls.peak, h.consumer.acked.length]).toEqual([3, 7]);
  });

  it("handles one batch concurrently, and publishes in the order of the input", async () => {
    const h = setUp([["a-slow", "b", "c"]], { handlerConcurrency: 8 });
    await runToEnd(h);
    expect([h.calls.peak, h.publisher.sent]).toEqual([3, [["a-slow", "b", "c"]]]);
  });

  it.each([{ handlerConcurrency: 0 }, { handlerConcurrency: 1.5 }, { handlerKey: "id" as never }])(
    "rejects %o",
    (run) => {
      expect(() => setUp([], run)).toThrow(Object.keys(run)[0]);
    },
  );
});

describe("handlerKey", () => {
  it("keeps the order of a key across batches, in the handler and at an unordered sink", async () => {
    const h = setUp([["a1-slow", "b1"], ["a2", "b2"], ["b3"]], { handlerConcurrency: 8, handlerKey });
    await runToEnd(h);
    expect(h.calls.started).toEqual(["a1-slow", "b1", "a2", "b2", "b3"]);
    expect(h.publisher.texts).toEqual(["a1-slow", "b1", "a2", "b2", "b3"]);
  });

  it("continues with a key after its message was dead-lettered", async () => {
    const route = { exit_on_empty: true, concurrency: 4, dead_letter: { dead: {} }, max_attempts: 3 };
    const h = setUp([["a1", "b1"], ["a2"]], { handlerKey }, (text) => text === "a1" && new Error("x"), { route });
    await runToEnd(h);
    expect([h.calls.started, h.dead.texts]).toEqual([["a1", "b1", "a1", "a1", "a2"], ["a1"]]);
  });

  it("does not reconnect a listener, whose caller receives the error", async () => {
    const more = { input: { listener: true } };
    const h = setUp([["a1"], ["a2"]], { handlerKey }, (text) => text === "a1" && new Error("x"), more);
    await runToEnd(h);
    expect([h.consumer.nacked, h.consumer.acked, h.route.status().reconnects]).toEqual([["a1"], ["a2"], 0]);
  });

  it("writes the successors of a message that the sink has failed after it, and handles none twice", async () => {
    const publisher = new FakePublisher((_, call) =>
      call === 1 ? [failed(new Error("x")), ACCEPTED, ACCEPTED] : undefined,
    );
    const h = setUp([["a1", "b1", "a2"], ["a3"]], { handlerKey }, undefined, { publisher });
    await runToEnd(h);
    expect(publisher.sent).toEqual([["a1", "b1", "a2"], ["a1"], ["a2"], ["a3"]]);
    expect([h.calls.started.length, h.consumer.nacked]).toEqual([4, []]);
  });

  it.each(["message", "batch"])(
    "never lets a %s handler see a message before its predecessor has succeeded",
    async (mode) => {
      const [count, keys] = [120, 5];
      const source = new FakePartition(count);
      const succeeded = new Set<number>();
      const overtakers: number[] = [];
      const attempts = new Map<number, number>();
      const apply = async (messages: readonly Message[]): Promise<void> => {
        const numbers = messages.map((message) => Number(message.text()));
        const isReady = (n: number) => n < keys || succeeded.has(n - keys) || numbers.includes(n - keys);
        overtakers.push(...numbers.filter((n) => !isReady(n)));
        await sleep(h.clock, (numbers[0]! * 37) % 50);
        for (const n of numbers) {
          const attempt = attempts.set(n, (attempts.get(n) ?? 0) + 1).get(n)!;
          if (n % 31 === 30 && attempt === 1) throw new MqbError("X", "connection", "down");
          if (n % 13 === 12 && attempt <= (n % 2 === 0 ? 1 : 10)) throw new Error("busy");
        }
        for (const n of numbers) succeeded.add(n);
      };
      const h = harness({
        consumer: (context) => source.open(context),
        input: { orderedCommit: true },
        route: { concurrency: 4, batch_size: 7, reconnect_interval_ms: 10 },
        run: {
          handler: mode === "batch" ? { batch: apply } : (message) => apply([message]),
          handlerConcurrency: 3,
          handlerKey: (message) => Number(message.text()) % keys,
        },
      });
      await h.route.start();
      while (source.committed < count && h.clock.time < 600_000) await h.clock.advance(1000);
      await h.clock.run(h.route.stop());
      expect([overtakers, succeeded.size]).toEqual([[], count]);
      expect(h.route.status().reconnects).toBeGreaterThan(1);
    },
  );
});
