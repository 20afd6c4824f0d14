import { describe, expect, it } from "vitest";
import {
  ACCEPTED,
  DEAD_LETTERED,
  DEDUPLICATED,
  FILTERED,
  failed,
  type Outcome,
  replied,
} from "../../src/contract/disposition.ts";
import { type ErrorKind, MqbError } from "../../src/errors/mqb-error.ts";
import { Message } from "../../src/message/message.ts";
import { FakeConsumer } from "../fakes/consumer.ts";
import { deferred } from "../fakes/deferred.ts";
import { harness } from "../fakes/harness.ts";
import { middleware, sink } from "../fakes/plugin.ts";
import { FakePublisher, type Send } from "../fakes/publisher.ts";
import { until } from "../fakes/until.ts";

async function sending(send: Send, texts = ["a", "b", "c"]) {
  const consumer = new FakeConsumer([texts]);
  const committed = deferred();
  consumer.onCommit = () => committed.resolve();
  const h = harness({ consumer, publisher: new FakePublisher(send), route: { max_attempts: 1 } });
  await h.route.start();
  await h.clock.run(committed.promise);
  await until(() => consumer.commits.length === 1 && h.route.status().inFlight.batches === 0);
  const status = h.route.status();
  return { ...h, consumer, status, dispositions: consumer.commits[0]!.dispositions?.map(({ type }) => type) };
}

const error = (kind: ErrorKind, options = {}) =>
  new MqbError(`MQB_FAKE_${kind.toUpperCase()}`, kind, `${kind} one`, options);

describe("outcomes", () => {
  it("become dispositions by position", async () => {
    const replyMessage = new Message("answer");
    const { consumer, dispositions, status } = await sending(
      () => [
        ACCEPTED,
        replied(replyMessage),
        FILTERED,
        DEAD_LETTERED,
        failed(error("retryable")),
        failed(error("permanent")),
      ],
      ["a", "b", "c", "d", "e", "f"],
    );
    expect(dispositions).toEqual(["ack", "reply", "ack", "ack", "nack", "reject"]);
    expect(consumer.commits[0]!.dispositions![1]).toEqual({ type: "reply", message: replyMessage });
    expect(status.accounting).toEqual({
      received: 6,
      rejected: 0,
      delivered: 1,
      replied: 1,
      filtered: 1,
      deduplicated: 0,
      deadLettered: 2,
      dropped: 0,
      nacked: 1,
      inFlight: 0,
    });
  });

  it("that are all successes become one ack of everything", async () => {
    const { dispositions, status } = await sending(() => [ACCEPTED, FILTERED, DEDUPLICATED]);
    expect(dispositions).toBeUndefined();
    expect(status.accounting).toMatchObject({ delivered: 1, filtered: 1, deduplicated: 1 });
  });
});

const forms: [string, (failure: Error) => Send][] = [
  ["thrown for the batch", (failure) => () => Promise.reject(failure)],
  [
    "thrown at once",
    (failure) => () => {
      throw failure;
    },
  ],
  ["as outcomes", (failure) => (batch) => Array.from(batch, () => failed(failure))],
  ["wrapped", (failure) => () => Promise.reject(new Error("wrapper", { cause: failure }))],
]; // prettier-ignore
describe.each(forms)("an error of the sink, %s,", (_, form) => {
  it("that is retryable nacks, and the route continues", async () => {
    const { dispositions, route } = await sending(form(error("retryable")));
    expect(dispositions).toEqual(["nack", "nack", "nack"]);
    expect(route.state).toBe("running");
  });

  it("of no kind is retryable", async () => {
    const { dispositions, route } = await sending(form(new Error("plain")));
    expect(dispositions).toEqual(["nack", "nack", "nack"]);
    expect(route.state).toBe("running");
  });

  it("that is permanent saves, counted by cause and logged", async () => {
    const { dispositions, status, log, saved } = await sending(form(error("permanent")));
    expect(dispositions).toEqual(["reject", "reject", "reject"]);
    expect(status.drops).toMatchObject([{ code: "MQB_FAKE_PERMANENT", count: 3 }]);
    expect(status.error).toContain("permanent one");
    expect(saved).toHaveLength(3);
    expect(log.at("warn")[0]).toContain("to the dead letters in .mqb/mqb-route-r/dead-letters.jsonl");
  });

  it("that exhausted its retries nacks after the longest backoff", async () => {
    const { dispositions, clock } = await sending(form(error("permanent", { exhausted: true })));
    expect(clock.time).toBeGreaterThanOrEqual(10_000);
    expect(dispositions).toEqual(["nack", "nack", "nack"]);
  });

  it("of the connection nacks and reconnects", async () => {
    const { dispositions, route, clock } = await sending(form(error("connection")));
    expect(dispositions).toEqual(["nack", "nack", "nack"]);
    await until(() => route.state === "reconnecting");
    await clock.run(route.stop());
  });

  it("of the configuration nacks and ends the route as failed", async () => {
    const { dispositions, route, clock } = await sending(form(error("config")));
    expect(dispositions).toEqual(["nack", "nack", "nack"]);
    const result = await clock.run(route.done);
    expect(result).toMatchObject({ outcome: "failed" });
    expect(String((result.error as Error).cause ?? result.error)).toContain("config one");
  });

  it("that ends it, as a closed pipe does, ends the route cleanly", async () => {
    const { dispositions, route, clock } = await sending(form(error("end")));
    expect(dispositions).toEqual(["nack", "nack", "nack"]);
    expect(await clock.run(route.done)).toMatchObject({ outcome: "completed" });
  });
});

describe("a malformed result from the sink", () => {
  const malformedResults: [string, unknown][] = [
    ["too few outcomes", [ACCEPTED]],
    ["too many outcomes", [ACCEPTED, ACCEPTED, ACCEPTED, ACCEPTED]],
    ["none at all", []],
    ["a hole", [ACCEPTED, undefined, ACCEPTED]],
    ["an outcome of an unknown type", [ACCEPTED, { type: "maybe" }, ACCEPTED]],
  ];
  it.each(malformedResults)("%s: the batch is nacked and the route reconnects", async (_, replyMessage) => {
    const { dispositions, status, route, clock } = await sending(() => replyMessage as Outcome[]);
    expect(dispositions).toEqual(["nack", "nack", "nack"]);
    expect(status.accounting).toMatchObject({ received: 3, nacked: 3, inFlight: 0 });
    await until(() => route.state === "reconnecting");
    await clock.run(route.stop());
  });

  it("names the sink and the numbers", async () => {
    const { route, clock, log } = await sending(() => [ACCEPTED]);
    await until(() => route.state === "reconnecting");
    expect(log.at("warn").join()).toContain("sink returned 1 outcomes for 3 messages");
    await clock.run(route.stop());
  });
});

describe("a source that cannot redeliver", () => {
  it.each(["retryable", "connection"] as const)("saves a message that is nacked for a %s error", async (kind) => {
    const consumer = new FakeConsumer([["a", "b"]]);
    const publisher = new FakePublisher(() => [ACCEPTED, failed(error(kind))]);
    const h = harness({ consumer, publisher, input: { redelivery: "none" }, route: { max_attempts: 1 } });
    await h.route.start();
    await until(() => consumer.commits.length === 1 && h.route.status().inFlight.batches === 0);
    expect(h.route.status().accounting).toMatchObject({ delivered: 1, deadLettered: 1, nacked: 0 });
    expect(h.saved).toEqual(["b"]);
    expect(h.route.status().drops).toEqual([{ code: error(kind).code, count: 1, cause: `${kind} one`, saved: true }]);
    // The source still gets the nack, so that it can report it.
    expect(consumer.commits[0]!.dispositions?.map(({ type }) => type)).toEqual(["ack", "nack"]);
    await h.route.stop();
  });

  it("has a batch dead-lettered that an input middleware still holds at a stop", async () => {
    const holding = middleware({
      input: (inner) => ({
        async receive(max, signal) {
          await inner.receive(max, signal);
          return await inner.receive(max, signal);
        },
        close: () => inner.close(),
      }),
    });
    const dead = new FakePublisher();
    const { route, clock, publisher } = harness({
      consumer: new FakeConsumer([["a", "b"]]),
      input: { redelivery: "none" },
      middlewares: { holding },
      endpoints: { dead: sink(() => dead) },
      route: { input: { source: {}, middlewares: [{ holding: {} }] }, dead_letter: { dead: {} } },
    });
    await route.start();
    await clock.advance(100);
    const { accounting } = await clock.run(route.stop());

    expect([publisher.texts, dead.texts]).toEqual([[], ["a", "b"]]);
    expect(accounting).toMatchObject({ received: 2, deadLettered: 2, dropped: 0, nacked: 0, inFlight: 0 });
  });
});
