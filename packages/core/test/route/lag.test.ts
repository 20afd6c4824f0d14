import { describe, expect, it } from "vitest";
import { orAborted } from "../../src/contract/abort.ts";
import type { SourceBacklog } from "../../src/contract/backlog.ts";
import type { OpenContext } from "../../src/contract/context.ts";
import type { Consumer, Delivery } from "../../src/contract/endpoint.ts";
import { MqbError } from "../../src/errors/mqb-error.ts";
import { batchOf } from "../../src/message/batch.ts";
import { Message } from "../../src/message/message.ts";
import { FakeConsumer, untilAborted } from "../fakes/consumer.ts";
import { deferred } from "../fakes/deferred.ts";
import { harness } from "../fakes/harness.ts";
import { middleware, source } from "../fakes/plugin.ts";
import { FakePublisher } from "../fakes/publisher.ts";
import { settled, until } from "../fakes/until.ts";

const connectionLost = () => new MqbError("MQB_TEST_LOST", "connection", "lost");

/** A source with one message, which it delivers until it is acked. */
function redelivering(): () => Consumer {
  let isAcked = false;
  return () => {
    let isInFlight = false;
    let settlement = deferred();
    const commit: Delivery["commit"] = async (dispositions) => {
      isAcked = dispositions === undefined;
      isInFlight = false;
      settlement.resolve();
    };
    return {
      async receive(_, signal) {
        if (isInFlight) await orAborted(settlement.promise, signal);
        if (isAcked) return await untilAborted(signal);
        isInFlight = true;
        settlement = deferred();
        return { batch: batchOf([new Message("a")]), commit };
      },
      close: async () => {},
    };
  };
}

describe("the age of the oldest undelivered message", () => {
  it.each([
    ["nacks", () => new Error("busy")],
    ["reconnects", connectionLost],
  ])("grows across %s, and is 0 after the delivery", async (_, failure) => {
    let isDown = true;
    const send = () => (isDown ? Promise.reject(failure()) : undefined);
    const { route, clock, publisher } = harness({ consumer: redelivering(), publisher: new FakePublisher(send) });
    await route.start();
    await until(() => publisher.sent.length > 0);
    for (let seconds = 30; seconds <= 90; seconds += 30) {
      for (let i = 0; i < 30; i++) await clock.advance(1000);
      expect(route.status().lag).toEqual({ oldestAgeMs: seconds * 1000 });
    }
    expect(publisher.sent.length).toBeGreaterThan(3);
    isDown = false;
    while (route.status().accounting.delivered === 0) await clock.advance(1000);
    await settled();
    expect(route.status().lag).toEqual({ oldestAgeMs: 0 });
    await clock.run(route.stop());
  });

  it("expires if the source does not deliver a nacked message again", async () => {
    const publisher = new FakePublisher(() => Promise.reject(new Error("busy")));
    const consumer = new FakeConsumer([["a"]]);
    const { route, clock } = harness({ consumer, publisher, route: { max_attempts: 1 } });
    await route.start();
    await until(() => consumer.nacked.length > 0);
    await clock.advance(59_000);
    expect(route.status().lag).toEqual({ oldestAgeMs: 59_000 });
    await clock.advance(1000);
    expect(route.status().lag).toEqual({ oldestAgeMs: 0 });
    await clock.run(route.stop());
  });

  it.each(["returns", "discards"])("grows while an input middleware waits, until it %s the batch", async (action) => {
    const responded = deferred();
    const waiting = middleware({
      input: (inner) => ({
        async receive(max, signal) {
          const delivery = await inner.receive(max, signal);
          await responded.promise;
          if (action === "returns") return delivery;
          await delivery.commit();
          return await inner.receive(max, signal);
        },
        close: () => inner.close(),
      }),
    });
    const { route, clock, consumer } = harness({
      consumer: new FakeConsumer([["a"]]),
      middlewares: { waiting },
      route: { input: { source: {}, middlewares: [{ waiting: {} }] } },
    });
    await route.start();
    await until(() => route.status().accounting.received === 1);
    await clock.advance(90_000);
    expect(route.status().lag).toEqual({ oldestAgeMs: 90_000 });
    responded.resolve();
    await until(() => consumer.commits.length === 1);
    await clock.advance(1000);
    expect(route.status().lag).toEqual({ oldestAgeMs: 0 });
    await clock.run(route.stop());
  });

  it("counts from the source's time, like the latency, even if a middleware replaces the batch", async () => {
    const accepted = deferred();
    const consumer = (context: OpenContext) => {
      const batch = batchOf([new Message("a"), new Message("b")]);
      batch.sourceTimeMs = context.clock.now() - 3000;
      return new FakeConsumer([() => ({ batch, commit: async () => {} })]);
    };
    const copying = middleware({
      input: (inner) => ({
        async receive(max, signal) {
          const delivery = await inner.receive(max, signal);
          return { ...delivery, batch: batchOf([...delivery.batch]) };
        },
        close: () => inner.close(),
      }),
    });
    const { route, clock, publisher } = harness({
      consumer,
      publisher: new FakePublisher(() => accepted.promise.then(() => undefined)),
      middlewares: { copying },
      route: { input: { source: {}, middlewares: [{ copying: {} }] } },
    });
    await route.start();
    await until(() => publisher.running > 0);
    await clock.advance(1000);
    expect(route.status().lag).toEqual({ oldestAgeMs: 4000 });
    accepted.resolve();
    await until(() => route.status().inFlight.batches === 0);
    expect(route.status()).toMatchObject({ lag: { oldestAgeMs: 0 }, latency: { count: 2, sum: 8 } });
    await clock.run(route.stop());
  });
});

describe("the backlog probe", () => {
  function probed(open: (context: OpenContext) => Consumer | Promise<Consumer>, isSinkDown: boolean) {
    const probe = {
      calls: [] as string[],
      measure: async (): Promise<SourceBacklog> => ({ messages: 7, retainedBytes: 100 }),
    };
    const openBacklog = (_: unknown, context: OpenContext) => {
      probe.calls.push(context.readOnly ? "open" : "open for writing");
      return {
        measure() {
          probe.calls.push("measure");
          return probe.measure();
        },
        close: async () => void probe.calls.push("close"),
      };
    };
    const h = harness({
      endpoints: { source: { ...source((_, context) => open(context)), openBacklog } },
      publisher: () => (isSinkDown ? Promise.reject(connectionLost()) : new FakePublisher()),
      run: { unreachable: "keep" },
    });
    return { ...h, probe };
  }

  it("reports the backlog and its age if the sink is down from the start, and only on request", async () => {
    const { route, clock, probe } = probed(() => expect.unreachable(), true);
    expect(await clock.run(route.start())).toBe("connecting");
    expect(probe.calls).toEqual([]);
    await Promise.all([route.measureLag(), route.measureLag()]);
    await route.measureLag();
    await clock.advance(20_000);
    expect(route.status().lag).toEqual({ messages: 7, retainedBytes: 100, oldestAgeMs: 20_000 });
    probe.measure = async () => ({ messages: 0 });
    await route.measureLag();
    expect(route.status().lag).toEqual({ messages: 0, oldestAgeMs: 0 });
    await clock.run(route.stop());
    expect(probe.calls).toEqual(["open", "measure", "measure", "close"]);
    expect(clock.pending).toBe(0);
  });

  it("is replaced after its deadline, and closed when it is not used", async () => {
    const { route, clock, probe } = probed(() => new FakeConsumer(), false);
    await route.start();
    const { measure } = probe;
    await route.measureLag();
    await clock.advance(1000);
    probe.measure = () => new Promise(() => {});
    await clock.run(route.measureLag());
    expect(route.status().lag).toEqual({ oldestAgeMs: 0 });
    probe.measure = measure;
    await clock.advance(15_000);
    await route.measureLag();
    await clock.advance(100_000);
    // The backlog of a route that is reading may be that of another replica.
    expect(route.status().lag).toEqual({ messages: 7, retainedBytes: 100, oldestAgeMs: 0 });
    await clock.advance(50_000);
    await settled();
    expect(probe.calls).toEqual(["open", "measure", "measure", "close", "open", "measure", "close"]);
    await clock.run(route.stop());
  });

  it("ages the backlog of a paused route", async () => {
    const { route, clock } = probed(() => new FakeConsumer(), false);
    await route.start();
    route.pause();
    await route.measureLag();
    await clock.advance(90_000);
    expect(route.status()).toMatchObject({ role: "paused", lag: { messages: 7, oldestAgeMs: 90_000 } });
    await clock.run(route.stop());
  });

  it("is not used by a standby", async () => {
    const { route, clock, probe } = probed((context) => {
      context.acks.standby("in use");
      return untilAborted(context.signal);
    }, false);
    await route.start();
    await route.measureLag();
    expect(route.status()).toMatchObject({ role: "standby", lag: { oldestAgeMs: 0 } });
    expect(probe.calls).toEqual([]);
    await clock.run(route.stop());
  });
});
