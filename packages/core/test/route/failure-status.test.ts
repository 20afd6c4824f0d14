import { describe, expect, it } from "vitest";
import { MqbError } from "../../src/plugin.ts";
import { FakeConsumer } from "../fakes/consumer.ts";
import { harness } from "../fakes/harness.ts";
import { middleware } from "../fakes/plugin.ts";
import { FakePublisher } from "../fakes/publisher.ts";

const lost = (text: string) => new MqbError("X", "connection", text);
const route = { reconnect_interval_ms: 100 };

describe("the failure of a route", () => {
  it("has its step, its start and its next retry, and leaves a history", async () => {
    let opens = 0;
    let isDown = true;
    const h = harness({
      consumer: () => new FakeConsumer([["a"]]),
      publisher() {
        if (opens++ === 0) return new FakePublisher(() => Promise.reject(lost("reset")));
        if (isDown) throw lost("refused");
        return new FakePublisher();
      },
      route,
    });
    const since = h.clock.now();
    await h.route.start();
    await h.clock.advance(60_000);
    const { failure, recentErrors } = h.route.status();
    expect(failure).toMatchObject({ step: "output", since });
    expect(recentErrors).toMatchObject([
      { step: "output", error: "refused", count: opens - 1 },
      { step: "output", error: "reset", count: 1, firstAt: since },
    ]);

    isDown = false;
    const attempts = opens;
    await h.clock.advance(failure!.nextRetryAt! - h.clock.now() - 2);
    expect(opens).toBe(attempts);
    await h.clock.advance(4);
    expect(h.route.status()).toMatchObject({ healthy: true, recentErrors });
    expect(h.route.status().failure).toBeUndefined();
    await h.clock.run(h.route.stop());
  });

  it("starts anew after a recovery, and keeps five errors", async () => {
    let opens = 0;
    const failLater = async (): Promise<never> => {
      await new Promise<void>((resolve) => h.clock.timer(60_000, resolve));
      throw lost(`reset ${opens}`);
    };
    const consumer = (): FakeConsumer => {
      opens += 1;
      return new FakeConsumer([failLater]);
    };
    const h = harness({ consumer, route });
    await h.route.start();
    while (opens < 8) await h.clock.advance(1000);
    const { failure, recentErrors } = h.route.status();
    expect(recentErrors?.map(({ error }) => error)).toEqual([7, 6, 5, 4, 3].map((count) => `reset ${count}`));
    expect(failure).toEqual({ step: "input", since: recentErrors![0]!.firstAt });
    await h.clock.run(h.route.stop());
  });

  it.each([
    ["source", undefined],
    ["outer", "input.middlewares[0].outer"],
    ["inner", "input.middlewares[1].inner"],
  ])("blames a failed read of the %s layer on that layer", async (failing, path) => {
    const layer = (name: string) =>
      middleware({
        input: (inner) => ({
          receive: (max, signal) => (name === failing ? Promise.reject(lost("reset")) : inner.receive(max, signal)),
          close: () => inner.close(),
        }),
      });
    const h = harness({
      consumer: () => new FakeConsumer([lost("reset")]),
      middlewares: { outer: layer("outer"), inner: layer("inner") },
      route: { ...route, input: { source: {}, middlewares: [{ outer: {} }, { inner: {} }] } },
    });
    await h.route.start();
    await h.clock.advance(10);

    const { failure, recentErrors } = h.route.status();
    expect([failure?.step, failure?.middleware, recentErrors?.[0]?.middleware]).toEqual(["input", path, path]);
    await h.clock.run(h.route.stop());
  });

  it("has one timeout and its cause, however often the timeout repeats", async () => {
    let opens = 0;
    const h = harness({
      publisher: () => (opens++ === 0 ? Promise.reject(lost("refused")) : new Promise<never>(() => {})),
      route: { ...route, startup_timeout_ms: 1000 },
      run: { unreachable: "keep" },
    });
    await h.clock.run(h.route.start());
    await h.clock.advance(60_000);

    expect(opens).toBeGreaterThan(4);
    expect(h.route.status().error).toMatch(/^the target was not connected within \d+ ms: refused$/);
    await h.clock.run(h.route.stop());
  });

  it("is no running state while the target refuses connections", async () => {
    let isDown = true;
    const refused = Object.assign(new Error("connect ECONNREFUSED"), { code: "ECONNREFUSED" });
    const publisher = new FakePublisher(() => (isDown ? Promise.reject(refused) : undefined));
    const h = harness({ consumer: new FakeConsumer([["a"]]), publisher });
    await h.route.start();
    await h.clock.advance(1000);
    expect(h.route.status()).toMatchObject({ state: "reconnecting", healthy: false });

    isDown = false;
    await h.clock.advance(10_000);
    expect(h.route.status()).toMatchObject({ state: "running", healthy: true });
    await h.clock.run(h.route.stop());
  });

  it("names a middleware that cannot be opened", async () => {
    const h = harness({
      middlewares: { store: middleware({ output: () => Promise.reject(lost("refused")) }) },
      route: { ...route, output: { sink: {}, middlewares: [{ store: {} }] } },
      run: { unreachable: "keep" },
    });
    await h.clock.run(h.route.start());
    expect(h.route.status().failure).toMatchObject({ step: "output", middleware: "output.middlewares[0].store" });
    await h.clock.run(h.route.stop());
  });
});
