import { codeOf, kindOf, type Outcome } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { batch, CONFIG, contextWith, FakeEndpoint, never, openOutput } from "./setup.ts";

const many = (count: number) => batch(...Array.from({ length: count }, (_, n) => `{"n":${n}}`));

describe("sending requests", () => {
  it.each([1, 4, 16])(
    "has %i requests in flight at most, also for several batches, in their order",
    async (concurrency) => {
      const remote = new FakeEndpoint(() => "1");
      const { publisher } = await openOutput({ ...CONFIG, concurrency }, { remote });
      remote.hold();
      const sending = [publisher.send(many(20), never), publisher.send(many(20), never)];
      await remote.sent(concurrency);
      expect(remote.inFlight).toBe(concurrency);
      remote.release();
      await Promise.all(sending);
      expect(remote.maxInFlight).toBe(concurrency);
      // Slots are shared fairly: neither batch waits for all of the other, and each keeps its order.
      const numbers = remote.texts.map((text) => (JSON.parse(text) as { n: number }).n);
      if (concurrency === 1) expect(numbers).toEqual(Array.from({ length: 40 }, (_, i) => Math.floor(i / 2)));
    },
  );

  it("sends a whole batch to an endpoint that supports batches", async () => {
    const remote = new FakeEndpoint((request) => request.text());
    const context = { ...contextWith({ remote }), children: [{ type: "remote", hints: { batchedReplies: true } }] };
    const { publisher, sink } = await openOutput({ ...CONFIG, concurrency: 1 }, { remote }, context);
    await publisher.send(many(20), never);
    expect(remote.sends.map((batch) => batch.length)).toEqual([20]);
    expect(sink.messages[7]!.text()).toBe('{"n":7,"user":{"n":7}}');
  });

  it("matches responses to messages in any order", async () => {
    const remote = new FakeEndpoint((request) => request.text());
    const { publisher, sink } = await openOutput(CONFIG, { remote });
    await publisher.send(many(50), never);
    expect(sink.messages.map((message) => message.text())).toEqual(
      Array.from({ length: 50 }, (_, n) => `{"n":${n},"user":{"n":${n}}}`),
    );
  });

  it("does not touch the sink when every lookup has failed", async () => {
    const { publisher, sink } = await openOutput(CONFIG, { remote: new FakeEndpoint(() => undefined) });
    const outcomes = await publisher.send(many(3), never);
    expect(outcomes!.map(({ type }) => type)).toEqual(["failed", "failed", "failed"]);
    expect(sink.sends).toEqual([]);
  });

  it("times out a slow response as retryable", async () => {
    const remote = new FakeEndpoint(() => "1");
    remote.hold();
    const context = contextWith({ remote });
    const { publisher, sink } = await openOutput({ ...CONFIG, timeout_ms: 100 }, { remote }, context);
    const sending = publisher.send(batch("{}"), never);
    await context.clock.waiting();
    await context.clock.advance(100);
    const [outcome] = (await sending) as [Extract<Outcome, { type: "failed" }>];
    expect([codeOf(outcome.error), kindOf(outcome.error, "end")]).toEqual(["MQB_LOOKUP_TIMEOUT", "retryable"]);
    remote.release();
    expect(await publisher.send(batch("{}"), never)).toBeUndefined();
    expect(sink.messages).toHaveLength(1);
    expect(context.clock.pending).toBe(0);
  });

  it.each(["the signal", "close"])("is aborted by %s, even if the endpoint ignores it", async (by) => {
    const remote = new FakeEndpoint(() => "1");
    remote.hold();
    const { publisher, sink } = await openOutput({ ...CONFIG, concurrency: 2 }, { remote });
    const stop = new AbortController();
    const sending = publisher.send(many(5), stop.signal);
    await remote.sent(2);
    if (by === "close") await publisher.close();
    else stop.abort();
    const outcomes = await sending;
    expect(outcomes!.map((outcome) => outcome.type === "failed" && codeOf(outcome.error))).toEqual(
      new Array(5).fill("MQB_ABORTED"),
    );
    // Queued requests were never sent.
    expect(remote.sends).toHaveLength(2);
    expect(sink.sends).toEqual([]);
  });

  it("flushes and closes the endpoints with the sink", async () => {
    const remote = new FakeEndpoint(() => "1");
    const { publisher, sink } = await openOutput(CONFIG, { remote });
    await publisher.flush!();
    await publisher.close();
    expect([remote.flushes, remote.closes, sink.flushes, sink.closes]).toEqual([1, 1, 1, 1]);
  });

  it("closes the endpoints that are open when another one cannot be opened", async () => {
    const remote = new FakeEndpoint(() => "1");
    const entries = [{ from: { unknown_type: {} }, into: "b" }];
    await expect(openOutput({ ...CONFIG, entries }, { remote })).rejects.toThrow("unknown_type");
    expect(remote.closes).toBe(1);
  });

  it("is unhealthy when one of the endpoints is", async () => {
    const remote = new FakeEndpoint(() => "1");
    Object.assign(remote, { status: () => ({ healthy: false, target: "users", error: "down" }) });
    const { publisher } = await openOutput(CONFIG, { remote });
    expect(publisher.status!()).toMatchObject({
      healthy: false,
      target: "collecting",
      error: "down",
      details: { lookup: { user: { target: "users" } } },
    });
  });
});
