import { describe, expect, it } from "vitest";
import type { OpenContext } from "../../src/contract/context.ts";
import { ACCEPTED, failed } from "../../src/contract/disposition.ts";
import { MqbError } from "../../src/errors/mqb-error.ts";
import { FakeConsumer } from "../fakes/consumer.ts";
import { type HarnessOptions, harness, runToEnd } from "../fakes/harness.ts";
import { FakePublisher } from "../fakes/publisher.ts";
import { until } from "../fakes/until.ts";

const INVALID = new MqbError("MQB_FAKE_INVALID", "permanent", "too negative", { hint: "widen the column" });
const FAIL = { route: { on_error: "fail" } };

/** A route with two batches, whose sink rejects the message `bad`. */
function setUp(options: HarnessOptions<FakeConsumer, FakePublisher>) {
  const consumer = new FakeConsumer([["a", "bad", "b"], ["c"]]);
  const publisher = new FakePublisher((batch) =>
    Array.from(batch, (message) => (message.text() === "bad" ? failed(INVALID) : ACCEPTED)),
  );
  const dispositions = () => consumer.commits[0]!.dispositions?.map(({ type }) => type);
  return { ...harness({ consumer, publisher, ...options }), dispositions };
}

async function continuing(options: HarnessOptions<FakeConsumer, FakePublisher>) {
  const h = setUp(options);
  await h.route.start();
  await until(() => h.consumer.commits.length === 2);
  return { ...h, status: h.route.status() };
}

describe("drop", () => {
  it("is the default, saves the message, settles it as reject and fails a drain's exit code", async () => {
    const { dispositions, status, saved } = await continuing({});
    expect(saved).toEqual(["bad"]);
    expect(dispositions()).toEqual(["ack", "reject", "ack"]);
    expect(status.drops).toEqual([{ code: INVALID.code, count: 1, cause: INVALID.message, saved: true }]);
  });

  it("is tolerated if the route asks for it, also where changes are applied", async () => {
    const { status } = await continuing({ route: { on_error: "drop" }, output: { appliesChanges: true } });
    expect(status.drops).toMatchObject([{ count: 1, tolerated: true }]);
  });
});

it("halves a send that is rejected as a whole, and rejects only the invalid message", async () => {
  const consumer = new FakeConsumer([["a", "b", "bad", "c"]]);
  const publisher = new FakePublisher((batch) =>
    Array.from(batch).some((message) => message.text() === "bad") ? Promise.reject(INVALID) : undefined,
  );
  const { route, clock } = harness({ consumer, publisher });
  await route.start();
  await clock.advance(0);

  expect(publisher.sent.map((texts) => texts.join(" "))).toEqual(["a b bad c", "a b", "bad c", "bad", "c"]);
  expect(consumer.commits[0]!.dispositions?.map(({ type }) => type)).toEqual(["ack", "ack", "reject", "ack"]);
});

describe("fail", () => {
  it.each([
    ["is configured", FAIL, "ack"],
    // This route is ordered, so it acks nothing behind the message that stays at the source.
    ["is the default of an output that applies changes", { output: { appliesChanges: true } }, "nack"],
  ])("nacks the message and sends no later batch if it %s", async (_, options, successor) => {
    const h = setUp(options);
    const result = await runToEnd(h);
    expect(result).toMatchObject({ outcome: "failed", error: { code: "MQB_CORE_MESSAGE_FAILED", cause: INVALID } });
    expect((result.error as MqbError).hint).toBe("widen the column");
    expect(h.dispositions()).toEqual(["ack", "nack", successor]);
    expect(h.consumer.commits[0]!.dispositions).toMatchObject([{}, { error: INVALID }, {}]);
    expect(h.consumer.commits[0]!.dispositions![2]).toEqual({ type: successor });
    expect(h.publisher.texts).not.toContain("c");
    expect(result.accounting).toMatchObject({ dropped: 0, inFlight: 0 });
  });

  it("returns the error to the caller of a listener, which stays healthy and does not back off", async () => {
    const { consumer, status } = await continuing({ ...FAIL, input: { listener: true } });
    expect(consumer.commits[0]!.dispositions![1]).toEqual({ type: "nack", error: INVALID });
    expect(status).toMatchObject({ healthy: true, drops: [], accounting: { delivered: 3, nacked: 1 } });
  });

  it("saves the message of an input that cannot redeliver, and does not tolerate it", async () => {
    const { status } = await continuing({ ...FAIL, input: { redelivery: "none" } });
    expect(status.drops).toEqual([{ code: INVALID.code, count: 1, cause: INVALID.message, saved: true }]);
  });

  it.each([
    [true, FAIL],
    [false, {}],
    [false, { ...FAIL, input: { listener: true } }],
  ])("tells the sink whether to stop at a failure: %s", async (expected, options) => {
    let seen: OpenContext | undefined;
    const publisher = (context: OpenContext) => {
      seen = context;
      return new FakePublisher();
    };
    await harness({ ...options, publisher }).route.start();
    expect(seen!.stopsAtFailure).toBe(expected);
  });
});
