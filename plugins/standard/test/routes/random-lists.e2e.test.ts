import { type Bridge, createBridge, createRegistry } from "@mqb/core";
import { batchOf, definePlugin, Message, type Publisher } from "@mqb/core/plugin";
import { CollectingPublisher, dropping, FakeClock, fakePlugin, integer, type Random, randomFrom } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import standard from "../../src/index.ts";
import { busy, connectionLost, rejected } from "../failures.ts";
import { fakeExpressions } from "../fake-expressions.ts";
import { NEVER } from "../setup.ts";

/** A seeded pseudorandom generator. */
class Rng {
  private readonly random: Random;

  constructor(seed: number) {
    this.random = randomFrom(seed);
  }

  /** An integer below `bound`. */
  below(bound: number): number {
    return integer(this.random, 0, bound - 1);
  }

  between(min: number, max: number): number {
    return min + this.below(max - min + 1);
  }

  pick<T>(list: readonly T[]): T {
    return list[this.below(list.length)]!;
  }
}

type MiddlewareFactory = (rng: Rng) => Record<string, unknown>;

const BOTH: readonly MiddlewareFactory[] = [
  (rng) => ({ buffer: { max_messages: rng.between(1, 20), max_delay_ms: rng.below(50) } }),
  (rng) => ({ limiter: { messages_per_second: 10 ** rng.between(1, 5) } }),
  (rng) => ({ delay: { delay_ms: rng.below(5) } }),
  () => ({ filter: "filtered" }),
  () => ({ cookie_jar: { capture_metadata_keys: ["g"], export_metadata_prefix: "s." } }),
  () => ({ metrics: {} }),
];
const INPUT: readonly MiddlewareFactory[] = [
  ...BOTH,
  () => ({ drops_some: {} }),
  () => ({ id: "${metadata:g}" }),
  (rng) => ({
    weak_join: {
      group_by: "g",
      expected_count: rng.between(1, 4),
      timeout_ms: rng.between(1, 100),
      on_timeout: rng.pick(["fire", "discard"]),
    },
  }),
  (rng) => ({
    random_panic: { mode: rng.pick(["panic", "disconnect", "nack"]), trigger_on_message: rng.between(1, 6) },
  }),
];
const OUTPUT: readonly MiddlewareFactory[] = [
  ...BOTH,
  // Longer than all buffers of a list wait together: with less, nothing would ever be sent.
  (rng) => ({ timeout: { timeout_ms: rng.between(300, 900) } }),
  (rng) => ({ retry: { max_attempts: rng.between(1, 4), initial_interval_ms: rng.below(10), jitter: 0.5 } }),
  () => ({ dlq: { endpoint: { dead: {} } } }),
  (rng) => ({
    random_panic: {
      mode: rng.pick(["panic", "disconnect", "timeout", "nack"]),
      trigger_on_message: rng.between(1, 6),
    },
  }),
];

const listOf = (factories: readonly MiddlewareFactory[], rng: Rng) =>
  Array.from({ length: rng.below(5) }, () => rng.pick(factories)(rng));

/** Message `n`. Its payload determines whether `filter` or `drops_some` removes it. */
function message(n: number, rng: Rng): Message {
  const text = `m${n}. ${rng.pick(["", "", "", "", "filtered", "dropped"])}`;
  return new Message(text, new Map([["g", String(n % 7)]]));
}

/** The numbers of the messages that went into one. */
const members = (one: Message) => [...one.text().matchAll(/m(\d+)\./g)].map((match) => Number(match[1]));

async function remaining(bridge: Bridge, clock: FakeClock): Promise<Message[]> {
  const consumer = await bridge.openConsumer({ memory: { topic: "t", enable_nack: true } });
  const found: Message[] = [];
  for (;;) {
    const delivery = await clock.runUntil(consumer.receive(1_000, AbortSignal.abort()));
    await delivery.commit();
    if (delivery.batch.length === 0) break;
    found.push(...delivery.batch);
  }
  await consumer.close();
  return found;
}

/** One connection to a sink. A route that reconnects opens several. */
function connectionTo(sink: CollectingPublisher, violations: string[]): Publisher {
  let isClosed = false;
  return {
    send(batch, signal) {
      if (isClosed) violations.push("send was called after close");
      return sink.send(batch, signal);
    },
    async close() {
      isClosed = true;
    },
  };
}

async function run(seed: number) {
  const rng = new Rng(seed);
  const clock = new FakeClock();
  const sink = new CollectingPublisher();
  const dead = new CollectingPublisher();
  const rejectedNumbers = new Set<number>();
  // Failures are not injected for a source without redelivery, which would lose them.
  const redelivers = rng.below(5) > 0;
  const [permanentRate, retryableRate, disconnectRate] = redelivers
    ? [rng.below(12), rng.below(6), rng.below(40)]
    : [0, 0, 0];
  sink.failWhen((one) => {
    if (rng.below(100) < permanentRate) {
      for (const n of members(one)) rejectedNumbers.add(n);
      return rejected;
    }
    if (rng.below(20) < retryableRate) return busy;
    return rng.below(400) < disconnectRate ? connectionLost : undefined;
  });
  const replies = rng.below(3) === 0;
  if (replies) sink.replyWith((one) => new Message(`re: ${one.text()}`));
  const host = definePlugin({
    name: "host",
    apiVersion: 2,
    middlewares: { drops_some: dropping((one) => one.text().includes("dropped")) },
  });
  const violations: string[] = [];
  const fakes = fakePlugin({
    sink: { publisher: () => connectionTo(sink, violations) },
    dead: { publisher: () => connectionTo(dead, violations) },
  });
  const registry = createRegistry([standard, fakes, fakeExpressions, host]);
  const bridge = createBridge({ registry, clock, drainIdleMs: 1_000 });
  const count = rng.between(1, 80);
  const publisher = await bridge.openPublisher({ memory: { topic: "t", capacity: 1_000 } });
  const sent = Array.from({ length: count }, (_, n) => message(n, rng));
  for (let at = 0; at < count; ) {
    const size = rng.between(1, 9);
    await publisher.send(batchOf(sent.slice(at, at + size)), NEVER);
    at += size;
  }
  const harmless = (list: readonly object[]) =>
    redelivers ? list : list.filter((entry) => !("random_panic" in entry || "timeout" in entry));
  const config = {
    input: { memory: { topic: "t", enable_nack: redelivers }, middlewares: harmless(listOf(INPUT, rng)) },
    output: { sink: {}, middlewares: harmless(listOf(OUTPUT, rng)) },
    concurrency: rng.pick([1, 2, 8]),
    batch_size: rng.between(1, 16),
    exit_on_empty: true,
    reconnect_interval_ms: 1,
    allow_fault_injection: true,
  };
  // The fake clock would not wait for the write of a dead letter to a real disk.
  const route = bridge.route("r", config, { letterFile: false });
  await route.start();
  if (redelivers && rng.below(2) === 0) {
    await clock.advance(rng.below(200));
    void route.stop({ graceMs: rng.below(50) });
  }
  const result = await clock.runUntil(route.done, 24 * 3_600_000);
  return { config, sent, result, sink, dead, rejectedNumbers, violations, left: await remaining(bridge, clock), clock };
}

/** Whether a middleware may have removed the message, or the joined message that contains it. */
function mayBeRemoved(one: Message, sent: readonly Message[], list: readonly object[]): boolean {
  const joins = list.flatMap((entry) => ("weak_join" in entry ? [entry.weak_join as { on_timeout: string }] : []));
  if (joins.some((join) => join.on_timeout === "discard")) return true;
  const has = (name: string) => list.some((entry) => name in entry);
  const isRemoved = (text: string) =>
    (text.includes("filtered") && has("filter")) || (text.includes("dropped") && has("drops_some"));
  const isSameGroup = (other: Message) => other === one || (joins.length > 0 && group(other) === group(one));
  return sent.some((other) => isSameGroup(other) && isRemoved(other.text()));
}

const group = ({ metadata }: Message) => metadata.get("g");

describe("random middlewares, faults and stops account for every message", () => {
  const RUNS = Number(process.env["MQB_TEST_RANDOM_RUNS"] ?? 100);
  const PER_TEST = 20;
  it.each(Array.from({ length: RUNS / PER_TEST }, (_, i) => i * PER_TEST))("seeds from %d", async (first) => {
    for (let seed = first; seed < first + PER_TEST; seed++) {
      const { config, sent, result, sink, dead, rejectedNumbers, violations, left, clock } = await run(seed);
      const label = `seed ${seed}: ${JSON.stringify(config)}`;
      const { received, inFlight, ...settledCounts } = result.accounting;
      const ended = Object.values(settledCounts).reduce((sum, one) => sum + one, 0);
      expect({ inFlight, ended }, label).toEqual({ inFlight: 0, ended: received });
      const arrived = new Set([...sink.messages, ...dead.messages, ...left].flatMap(members));
      const lists = [...config.input.middlewares, ...config.output.middlewares];
      const lost = sent.filter(
        (one, n) => !arrived.has(n) && !rejectedNumbers.has(n) && !mayBeRemoved(one, sent, lists),
      );
      expect(
        lost.map((one) => one.text()),
        label,
      ).toEqual([]);
      expect([violations, clock.pending], label).toEqual([[], 0]);
    }
  });
});
