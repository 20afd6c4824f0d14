import { describe, expect, it, vi } from "vitest";
import type { OpenContext } from "../../src/contract/context.ts";
import { MqbError } from "../../src/errors/mqb-error.ts";
import { createBackoff } from "../../src/route/reconnect.ts";
import { FakeConsumer, type Step } from "../fakes/consumer.ts";
import { harness } from "../fakes/harness.ts";
import { FakePublisher } from "../fakes/publisher.ts";
import { settled, until } from "../fakes/until.ts";

const outage = new MqbError("X", "connection", "away");

/** A route whose n-th connection reads the n-th script. `pauses` has the milliseconds from each close to the next open. */
function connections(...scripts: Step[][]) {
  const opened: FakeConsumer[] = [];
  const pauses: number[] = [];
  let closedAt: number | undefined;

  const consumer = ({ clock }: OpenContext) => {
    if (closedAt !== undefined) pauses.push(clock.monotonic() - closedAt);
    const source = new FakeConsumer(scripts[opened.length] ?? []);
    source.onClose = () => {
      closedAt = clock.monotonic();
    };
    opened.push(source);
    return source;
  };
  return { opened, pauses, consumer };
}

describe("a route that lost its connection", () => {
  it("closes both endpoints, waits, and reopens them", async () => {
    vi.spyOn(Math, "random").mockReturnValue(0);
    const { opened, consumer } = connections([["a"], outage], [["b"]]);
    let publishers = 0;
    const h = harness({ consumer });
    const { route, clock, publisher } = harness({
      consumer,
      publisher: () => {
        publishers += 1;
        return h.publisher;
      },
      route: { reconnect_interval_ms: 1000 },
    });
    expect(publisher).toBeInstanceOf(Function);
    await route.start();
    await until(() => route.state === "reconnecting");
    expect(opened[0]!.closed).toBe(1);
    await clock.advance(999);
    expect([opened.length, publishers]).toEqual([1, 1]);
    await clock.advance(1);
    await until(() => h.publisher.texts.length === 2);
    expect([opened.length, publishers]).toEqual([2, 2]);
    expect(route.status()).toMatchObject({ state: "running", healthy: true, reconnects: 1 });
    expect(route.status()).not.toHaveProperty("error");
    await clock.run(route.stop());
  });

  it("increases the backoff until a connection makes progress", async () => {
    vi.spyOn(Math, "random").mockReturnValue(0);
    const { consumer, pauses } = connections([outage], [outage], [outage], [["a"], outage], [outage]);
    const { route, clock } = harness({ consumer, route: { reconnect_interval_ms: 1000 } });
    await route.start();
    await clock.advance(60_000);
    expect(pauses).toEqual([1000, 2000, 4000, 1000, 2000]);
    await clock.run(route.stop());
  });

  it.each([
    { redelivery: "none", intervalMs: 5000, uptimeMs: 5000, pauses: [0, 5000, 10_000] },
    { redelivery: "in-process", intervalMs: 5000, uptimeMs: 5000, pauses: [0, 5000, 10_000] },
    { redelivery: "none", intervalMs: 5000, uptimeMs: 4999, pauses: [5000, 10_000, 10_000] },
    { redelivery: "none", intervalMs: 100, uptimeMs: 999, pauses: [100, 200, 400] },
    { redelivery: "durable", intervalMs: 5000, uptimeMs: 60_000, pauses: [5000, 10_000, 10_000] },
  ] as const)(
    "pauses for $pauses ms with redelivery $redelivery after a connection that lasted $uptimeMs ms",
    async ({ redelivery, intervalMs, uptimeMs, pauses: expected }) => {
      vi.spyOn(Math, "random").mockReturnValue(0);
      let disconnect = () => {};
      const lasting = () => new Promise<never>((_, reject) => (disconnect = () => reject(outage)));
      const { consumer, pauses } = connections([lasting], [outage], [outage]);
      const { route, clock } = harness({
        consumer,
        input: { redelivery },
        route: { reconnect_interval_ms: intervalMs },
      });
      await route.start();

      await clock.advance(uptimeMs);
      disconnect();
      await clock.advance(60_000);

      expect(pauses).toEqual(expected);
      await clock.run(route.stop());
    },
  );

  it.each([
    { waitMs: 0, expected: ["a", "b"] },
    { waitMs: 5000, expected: [] },
  ])("saves $expected of an in-process source if stopped $waitMs ms into a reconnect", async ({ waitMs, expected }) => {
    const { opened, consumer } = connections([["a", "b"]], [["a", "b"]]);
    const publisher = new FakePublisher((_, call) => (call === 1 ? Promise.reject(outage) : undefined));
    const input = { redelivery: "in-process" } as const;
    const { route, clock, saved } = harness({ consumer, publisher, input, route: { reconnect_interval_ms: 1000 } });
    await route.start();
    await until(() => publisher.sent.length === 1);
    await settled();

    await clock.advance(waitMs);
    await clock.run(route.stop());
    expect([opened.length, saved]).toEqual([waitMs === 0 ? 1 : 2, expected]);
  });

  it("logs the hint of an error that interrupts a running route", async () => {
    const limit = new MqbError("X", "connection", "too many", { hint: "raise the limit" });
    const { consumer } = connections([["a"], limit]);
    const { route, clock, log } = harness({ consumer, route: { reconnect_interval_ms: 1000 } });
    await route.start();
    await clock.advance(60_000);
    const warnings = log.lines.filter(({ level }) => level === "warn");
    expect(warnings).toMatchObject([{ fields: { hint: "raise the limit" } }]);
    await clock.run(route.stop());
  });

  it("increases the backoff while deliveries are not committed", async () => {
    vi.spyOn(Math, "random").mockReturnValue(0);
    const { pauses, consumer } = connections(...Array.from({ length: 6 }, () => [["a"]]));
    const { route, clock } = harness({
      consumer: (context) => {
        const one = consumer(context);
        one.onCommit = () => Promise.reject(outage);
        return one;
      },
      route: { reconnect_interval_ms: 1000 },
    });
    await route.start();
    await clock.advance(28_000);
    expect(pauses).toEqual([1000, 2000, 4000, 8000, 10_000]);
    await clock.run(route.stop());
  });

  it("retries forever unless it drains", async () => {
    const { opened, consumer } = connections(...Array.from({ length: 50 }, () => [outage]));
    const { route, clock } = harness({ consumer, route: { reconnect_interval_ms: 10 } });
    await route.start();
    await clock.advance(50 * 30_000);
    expect(opened).toHaveLength(51);
    expect(route.state).toBe("running");
    await clock.run(route.stop());
  });

  it("keeps retrying when a reopen fails with a config error", async () => {
    let calls = 0;
    const { route, clock } = harness({
      consumer: () => {
        calls += 1;
        if (calls === 2 || calls === 3) throw new MqbError("MQB_TOPIC", "config", "topic was deleted");
        return new FakeConsumer(calls === 1 ? [outage] : [["a"]]);
      },
    });
    await route.start();
    await clock.advance(6000);
    expect(route.status()).toMatchObject({ state: "reconnecting", healthy: false, error: "topic was deleted" });
    await clock.advance(30_000);
    expect(route.status()).toMatchObject({ healthy: true, accounting: { delivered: 1 } });
    await clock.run(route.stop());
  });

  it("applies the startup timeout to a reopen", async () => {
    let calls = 0;
    const { route, clock } = harness({
      consumer: () => (++calls > 1 ? new Promise<never>(() => {}) : new FakeConsumer([outage])),
      route: { startup_timeout_ms: 700, reconnect_interval_ms: 100 },
    });
    await route.start();
    await clock.advance(2000);
    expect(calls).toBeGreaterThan(2);
    expect(
      route
        .status()
        .recentErrors?.map(({ error }) => error)
        .join(),
    ).toContain("the source was not connected within 700 ms: away");
    await clock.run(route.stop());
  });

  it("allows time for a reopen even if the startup timeout is 0", async () => {
    let calls = 0;
    const { route, clock } = harness({
      consumer: ({ clock }) =>
        ++calls > 1
          ? new Promise<FakeConsumer>((resolve) => clock.timer(300, () => resolve(new FakeConsumer())))
          : new FakeConsumer([outage]),
      route: { startup_timeout_ms: 0, reconnect_interval_ms: 100 },
    });
    await route.start();
    await clock.advance(500);
    expect([calls, route.state]).toEqual([2, "running"]);
    await clock.run(route.stop());
  });

  it("stops promptly", async () => {
    const { consumer } = connections([outage]);
    const { route, clock } = harness({ consumer });
    await route.start();
    await until(() => route.state === "reconnecting");
    await settled();
    const before = clock.time;
    expect(await route.stop()).toMatchObject({ outcome: "stopped" });
    expect(clock.time).toBe(before);
    expect(clock.pending).toBe(0);
  });
});

describe("the reconnect backoff", () => {
  const pauses = (intervalMs: number, count: number): number[] => {
    const backoff = createBackoff(intervalMs);
    return Array.from({ length: count }, () => backoff.next());
  };

  it("doubles up to ten seconds, or the interval if that is longer", () => {
    vi.spyOn(Math, "random").mockReturnValue(0);
    expect(pauses(5000, 5)).toEqual([5000, 10_000, 10_000, 10_000, 10_000]);
    expect(pauses(60_000, 3)).toEqual([60_000, 60_000, 60_000]);
    expect(pauses(1, 100).at(-1)).toBe(10_000);
  });

  it("grows from an interval of 0, which avoids a busy loop", () => {
    vi.spyOn(Math, "random").mockReturnValue(0);
    expect(pauses(0, 4)).toEqual([0, 100, 200, 400]);
  });

  it("has jitter of up to one fifth", () => {
    vi.spyOn(Math, "random").mockReturnValue(0.999);
    expect(pauses(1000, 1)[0]).toBeCloseTo(800, -1);
  });

  it("restarts after a reset", () => {
    vi.spyOn(Math, "random").mockReturnValue(0);
    const backoff = createBackoff(100);
    backoff.next();
    backoff.next();
    backoff.reset();
    expect(backoff.next()).toBe(100);
  });
});
