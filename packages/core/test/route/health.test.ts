import { describe, expect, it } from "vitest";
import { Message, MqbError, sleep } from "../../src/plugin.ts";
import { FakeConsumer } from "../fakes/consumer.ts";
import { deferred } from "../fakes/deferred.ts";
import { type Harness, harness } from "../fakes/harness.ts";
import { FakePublisher } from "../fakes/publisher.ts";

const denied = new MqbError("X", "connection", "permission denied");
const route = { reconnect_interval_ms: 100 };

/** A source that delivers `first`, and one more message when `resume` is called. */
function paused(first: readonly string[][]) {
  const gate = deferred();
  const consumer: FakeConsumer = new FakeConsumer([
    ...first,
    () => gate.promise.then(() => consumer.deliver(["good"])),
  ]);
  return { consumer, resume: () => gate.resolve() };
}

const failingWith = (error: Error) =>
  new FakePublisher((batch) => (batch.at(0).text() === "good" ? undefined : Promise.reject(error)));

describe("route health", () => {
  it.each([
    ["an environment fault, although the reopen succeeds", denied, 1],
    ["repeated nacks", new Error("busy"), 3],
    ["dropping every message", new MqbError("X", "permanent", "invalid"), 10],
  ])("is bad after %s, until a message is delivered", async (_, error, count) => {
    const { consumer, resume } = paused(Array.from({ length: count }, () => ["bad"]));
    const h = harness({ consumer, publisher: failingWith(error), route });
    await h.route.start();
    await h.clock.advance(30_000);
    expect(h.route.status()).toMatchObject({ state: "running", healthy: false });
    expect(h.route.status().error).toContain(error.message);
    resume();
    await h.clock.advance(1);
    expect(h.route.status().healthy).toBe(true);
    await h.clock.run(h.route.stop());
  });

  it("recovers without traffic when a failure does not recur for five minutes", async () => {
    const h = harness({ consumer: new FakeConsumer([["bad"]]), publisher: failingWith(denied), route });
    await h.route.start();
    await h.clock.advance(301_000);
    expect(h.route.status().healthy).toBe(true);
    await h.clock.run(h.route.stop());
  });

  it("recovers on an idle route once the new connection has lasted", async () => {
    const h = harness({ consumer: new FakeConsumer([new Error("connection reset")]), route });
    await h.route.start();
    await h.clock.advance(200);
    expect(h.route.status()).toMatchObject({ state: "running", healthy: false, error: "connection reset" });
    await h.clock.advance(1000);
    expect(h.route.status().healthy).toBe(true);
    await h.clock.run(h.route.stop());
  });

  it.each([10_000, 30_000, 50_000])("is bad after a minute of sends that time out after %i ms", async (timeoutMs) => {
    const publisher = new FakePublisher(async (_batch, _call, signal) => {
      await sleep(h.clock, timeoutMs, signal);
      throw new Error("timed out");
    });
    const h: Harness<FakeConsumer, FakePublisher> = harness({ consumer: new FakeConsumer([["a"]]), publisher });
    await h.route.start();
    await h.clock.advance(61_000);
    expect(h.route.status()).toMatchObject({ healthy: false, attention: { reason: "waiting" } });
    await h.clock.run(h.route.stop());
  });

  it.each([
    ["a test message at once", true, 0],
    ["another message after five minutes", false, 300_000],
  ])("ignores a sink that remembers the failure of %s", async (_, isInjected, ms) => {
    const busy = new MqbError("X", "retryable", "503");
    const publisher = Object.assign(new FakePublisher(() => Promise.reject(busy)), {
      status: () => ({ healthy: publisher.sent.length === 0, target: "t", error: "503" }),
    }) as FakePublisher;
    const consumer = new FakeConsumer(isInjected ? [] : [["a"]]);
    const h = harness({ consumer, publisher, route: { max_attempts: 1 }, run: { interactive: true } });
    await h.route.start();
    if (isInjected) await h.clock.run(h.route.inject(new Message("a")));
    await h.clock.advance(1);
    expect(h.route.status().healthy).toBe(isInjected);

    await h.clock.advance(ms);
    expect(h.route.status()).toMatchObject({ healthy: true, output: { healthy: true } });
    expect(h.route.status().attention).toBeUndefined();
    await h.clock.run(h.route.stop());
  });

  it("is bad while a send has been pending for a minute", async () => {
    const gate = deferred();
    const publisher = new FakePublisher(() => gate.promise.then(() => undefined));
    const h = harness({ consumer: new FakeConsumer([["a"]]), publisher });
    await h.route.start();
    await h.clock.advance(59_999);
    expect(h.route.status().healthy).toBe(true);
    await h.clock.advance(1);
    expect(h.route.status()).toMatchObject({ healthy: false, error: "send pending for more than 60 s" });
    expect(h.log.at("warn")).toEqual(["send pending for more than 60 s"]);
    gate.resolve();
    await h.clock.advance(1);
    expect(h.route.status().healthy).toBe(true);
    await h.clock.run(h.route.stop());
  });
});

it("the closing reason is reconnect only when the route closes an endpoint to reopen it", async () => {
  const seen: boolean[] = [];
  const h = harness({
    route,
    consumer: (context) => {
      const consumer = new FakeConsumer(seen.length === 0 ? [denied] : []);
      consumer.onClose = () => void seen.push(context.closing()?.reason === "reconnect");
      return consumer;
    },
  });
  await h.route.start();
  await h.clock.advance(200);
  await h.clock.run(h.route.stop());
  expect(seen).toEqual([true, false]);
});

it.each([
  ["the input has ended", true],
  ["the route is stopped", false],
])("the closing reason is end when %s: %s", async (_name, ends) => {
  const seen: boolean[] = [];
  const h = harness({
    route: { exit_on_empty: ends },
    consumer: (context) => {
      const consumer = new FakeConsumer([["a"]], { ends });
      consumer.onClose = () => void seen.push(context.closing()?.reason === "end");
      return consumer;
    },
  });
  await h.route.start();
  await h.clock.run(ends ? h.route.done : h.route.stop());
  expect(seen).toEqual([ends]);
});

it.each(["takes over", "is stopped"])("a standby is healthy beyond the startup timeout until it %s", async (end) => {
  const released = deferred();
  const h = harness({
    consumer: async (context) => {
      const endStandby = context.acks.standby("another process is reading");
      await released.promise;
      endStandby();
      return new FakeConsumer([["a"]]);
    },
  });
  expect(await h.route.start()).toBe("standby");
  await h.clock.advance(600_000);
  expect(h.route.status()).toMatchObject({ state: "standby", healthy: true, reconnects: 0 });
  expect(h.route.wasReady).toBe(true);
  if (end === "takes over") {
    released.resolve();
    await h.clock.advance(1);
    expect(h.route.status()).toMatchObject({ state: "running", accounting: { delivered: 1 } });
  }
  expect((await h.clock.run(h.route.stop())).outcome).toBe("stopped");
});
