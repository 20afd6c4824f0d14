import { describe, expect, it } from "vitest";
import { ACCEPTED, batchOf, failed, type HandlerOptions, Message, MqbError, sleep } from "../../src/index.ts";
import { FakeConsumer } from "../fakes/consumer.ts";
import { harness, runToEnd } from "../fakes/harness.ts";
import { sink } from "../fakes/plugin.ts";
import { FakePublisher } from "../fakes/publisher.ts";
import { Random } from "../fakes/random.ts";
import { FakePartition } from "../fakes/partition.ts";

const key = (message: Message) => message.text()[0];

/** Records the calls. Each takes `delayOf` milliseconds on the fake clock and then throws `errorOf`, if that is set. */
function setUp(batches: string[][], options: HandlerOptions, errorOf: (text: string) => unknown = () => {}, more = {}) {
  const calls = { started: [] as string[], running: 0, peak: 0 };
  const dead = new FakePublisher();
  const h = harness({
    consumer: new FakeConsumer(batches, { ends: true }),
    endpoints: { dead: sink(() => dead) },
    output: { ordered: false },
    route: { exit_on_empty: true, concurrency: 4 },
    handler: {
      ...options,
      async run(message): Promise<Message> {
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

describe("concurrency", () => {
  it("limits the calls over all batches in flight", async () => {
    const h = setUp([["a", "b", "c"], ["d", "e", "f"], ["g"]], {});
    await runToEnd(h);
    expect([h.calls.peak, h.consumer.acked.length]).toEqual([4, 7]);
  });

  it("handles one batch concurrently, and publishes in the order of the input", async () => {
    const h = setUp([["a-slow", "b", "c"]], {});
    await runToEnd(h);
    expect([h.calls.peak, h.publisher.sent]).toEqual([3, [["a-slow", "b", "c"]]]);
  });

  it("continues to call while the results for an ordered sink wait behind a slow call", async () => {
    const quick = Array.from({ length: 40 }, (_, index) => `b${index}`);
    const h = setUp([["a-slow"], ...quick.map((text) => [text])], {}, undefined, { output: { ordered: true } });
    await h.route.start();
    await h.clock.advance(900);
    expect([h.calls.started.length, h.publisher.texts]).toEqual([41, []]);

    await h.clock.run(h.route.done);
    expect(h.publisher.texts).toEqual(["a-slow", ...quick]);
  });

  it("stops reading when 1,000 messages are parked", async () => {
    const batches = Array.from({ length: 50 }, (_, batch) => Array.from({ length: 100 }, () => `a${batch}-slow`));
    const h = setUp(batches, { key });
    await h.route.start();
    await h.clock.advance(900);
    expect(h.route.status().accounting.received).toBe(1100);
    await h.clock.run(h.route.stop());
  });

  it("reads nothing more while a message of an ordered route is retried", async () => {
    const batches = Array.from({ length: 50 }, (_, index) => [`a${index}`]);
    const more = { output: { keepsOrder: "needs it" }, route: { concurrency: 2 } };
    const h = setUp(batches, {}, (text) => text === "a0" && new Error("x"), more);
    await h.route.start();
    await h.clock.advance(5000);
    expect(new Set(h.calls.started).size).toBeLessThanOrEqual(3);
    await h.clock.run(h.route.stop());
  });
});

describe("the source's key", () => {
  /** `a1` has the key `a`, and `-1` has none. */
  function keyed(texts: string[]) {
    const toMessage = (text: string) => new Message(text, text.startsWith("-") ? {} : { group: text[0]! });
    const consumer: FakeConsumer = new FakeConsumer([() => consumer.deliverBatch(batchOf(texts.map(toMessage)))], {
      ends: true,
    });
    return { consumer, input: { orderKeys: ["other", "group"] } };
  }

  function failingOnce(...texts: string[]) {
    const pending = new Set(texts);
    return (text: string) => pending.delete(text) && new Error("x");
  }

  it("holds back the later messages of a failed key, but not those without a key", async () => {
    const more = { ...keyed(["a1", "-1", "a2", "b1", "-2"]), route: { exit_on_empty: true } };
    const h = setUp([], {}, failingOnce("a1", "-1"), more);
    await runToEnd(h);
    expect(h.calls.started).toEqual(["a1", "-1", "b1", "-2", "a1", "a2", "-1"]);
    expect(h.route.plan.order.scope).toBe("key");
  });

  it("lets different keys and messages without one overlap", async () => {
    const h = setUp([], {}, undefined, keyed(["a1-slow", "a2", "b1", "-1", "-2"]));
    await runToEnd(h);
    expect([h.calls.started, h.calls.peak]).toEqual([["a1-slow", "b1", "-1", "-2", "a2"], 4]);
  });

  it("gives way to a configured key, which messages that lack it share", async () => {
    const h = setUp([], { key: () => undefined }, undefined, keyed(["a1", "b1", "-1"]));
    await runToEnd(h);
    expect(h.calls.peak).toBe(1);
  });

  it("does not apply to a responder, or without a handler", () => {
    const input = { orderKeys: ["group"], replies: true };
    const responder = harness({ input, output: { replies: true, replyOnly: true }, handler: () => "pong" });
    expect([responder, harness({ input })].map(({ route }) => route.plan.order.scope)).toEqual(["none", "none"]);
  });
});

describe("a configured key", () => {
  it("keeps the order of a key across batches, and lets the other keys continue", async () => {
    const h = setUp([["a1-slow", "b1"], ["a2", "b2"], ["b3"]], { key });
    await runToEnd(h);
    expect(h.calls.started).toEqual(["a1-slow", "b1", "b2", "b3", "a2"]);
    expect(h.publisher.texts).toEqual(["a1-slow", "b1", "a2", "b2", "b3"]);
  });

  it.each([0, 1, 2, 3])("handles every message in order if calls end together, after %i awaits", async (awaits) => {
    const random = new Random(awaits + 1);
    const texts = Array.from({ length: 500 }, (_, index) => `${random.pick(..."abcdefghij")}${index}`);
    const handled: string[] = [];
    const run = async (message: Message): Promise<void> => {
      for (let count = 0; count < awaits; count++) await Promise.resolve();
      handled.push(message.text());
    };

    const consumer = new FakeConsumer([texts], { ends: true });
    await runToEnd(harness({ consumer, handler: { run, key }, route: { exit_on_empty: true, concurrency: 4 } }));

    const byKey = (a: string, b: string) => a[0]!.localeCompare(b[0]!);
    expect(handled.toSorted(byKey)).toEqual(texts.toSorted(byKey));
  });

  it("retries a message while a slow call of its batch is running", async () => {
    let failures = 1;
    const h = setUp([["a-slow", "b1", "b2"]], { key }, (text) => text === "b1" && failures-- > 0 && new Error("x"));
    await h.route.start();
    await h.clock.advance(500);
    expect(h.calls.started).toEqual(["a-slow", "b1", "b1", "b2"]);
    await h.clock.run(h.route.done);
  });

  it("continues with a key after its message was dead-lettered", async () => {
    const route = { exit_on_empty: true, concurrency: 4, dead_letter: { dead: {} }, max_attempts: 3 };
    const h = setUp([["a1", "b1"], ["a2"]], { key }, (text) => text === "a1" && new Error("x"), { route });
    await runToEnd(h);
    expect([h.calls.started, h.dead.texts]).toEqual([["a1", "b1", "a1", "a1", "a2"], ["a1"]]);
  });

  it("does not reconnect a listener, whose caller receives the error", async () => {
    const more = { input: { listener: true } };
    const h = setUp([["a1"], ["a2"]], { key }, (text) => text === "a1" && new Error("x"), more);
    await runToEnd(h);
    expect([h.consumer.nacked, h.consumer.acked, h.route.status().reconnects]).toEqual([["a1"], ["a2"], 0]);
  });

  it("writes the successors of a message that the sink has failed after it, and handles none twice", async () => {
    const publisher = new FakePublisher((_, call) =>
      call === 1 ? [failed(new Error("x")), ACCEPTED, ACCEPTED] : undefined,
    );
    const h = setUp([["a1", "b1", "a2"], ["a3"]], { key }, undefined, { publisher });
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
        handler: {
          run: mode === "batch" ? { batch: apply } : (message) => apply([message]),
          key: (message) => Number(message.text()) % keys,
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
