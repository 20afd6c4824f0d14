import { describe, expect, it } from "vitest";
import { type BatchHandler, type HandlerOptions, type Message, MqbError } from "../../src/index.ts";
import { FakeConsumer } from "../fakes/consumer.ts";
import { harness, runToEnd } from "../fakes/harness.ts";
import { sink } from "../fakes/plugin.ts";
import { FakePublisher } from "../fakes/publisher.ts";

const invalid = new MqbError("X", "permanent", "invalid");
const withDeadLetter = { dead_letter: { dead: {} }, max_attempts: 3 };

async function run(texts: string[], batch: BatchHandler["batch"], options: HandlerOptions = {}, route = {}) {
  const calls: string[] = [];
  const dead = new FakePublisher();
  const recording: BatchHandler["batch"] = (messages, context) => {
    calls.push(messages.map((message) => message.text()).join(" "));
    return batch(messages, context);
  };
  const h = harness({
    consumer: new FakeConsumer([texts], { ends: true }),
    endpoints: { dead: sink(() => dead) },
    route: { exit_on_empty: true, ...route },
    handler: { run: { batch: recording }, ...options },
  });
  return { ...h, calls, dead, result: await runToEnd(h) };
}

const has = (messages: readonly Message[], text: string) => messages.some((message) => message.text() === text);

describe("a batch handler", () => {
  it("is called once, and acks everything if it returns nothing", async () => {
    const { calls, consumer, publisher } = await run(["a", "b"], () => {});
    expect([calls, consumer.acked, publisher.sent]).toEqual([["a b"], ["a", "b"], []]);
  });

  it("gives each message its own result", async () => {
    const { consumer, publisher, result } = await run(["a", "b", "c", "d"], ([a]) => [
      a,
      null,
      invalid,
      new Error("x"),
    ]);
    expect([publisher.texts, consumer.nacked, result.accounting.deadLettered]).toEqual([["a"], ["d"], 1]);
  });

  it("retries only the messages for which it returned a retryable error", async () => {
    const batch = (all: readonly Message[]) => all.map((one, index) => (index === 1 ? new Error("busy") : one));
    const { calls, publisher } = await run(["a", "b", "c"], batch, {}, withDeadLetter);
    expect(calls).toEqual(["a b c", "b"]);
    expect(publisher.texts).toEqual(["a", "c", "b"]);
  });

  it.each([
    ["permanent", invalid, ["a b c d", "a b", "c d", "c", "d"]],
    ["unclassified", new Error("constraint"), ["a b c d", "a b", "c d", "c", "d", "c", "c"]],
  ])("isolates the message behind a %s exception", async (_, error, expected) => {
    const batch = (all: readonly Message[]) => (has(all, "c") ? Promise.reject(error) : all);
    const { calls, dead, publisher, consumer } = await run(["a", "b", "c", "d"], batch, {}, withDeadLetter);
    expect([calls, dead.texts, publisher.texts]).toEqual([expected, ["c"], ["a", "b", "d"]]);
    expect(consumer.nacked).toEqual([]);
  });

  it("nacks the whole batch after a connection exception", async () => {
    const { calls, consumer } = await run(["a", "b"], () => Promise.reject(new MqbError("X", "connection", "down")));
    expect([calls, consumer.nacked]).toEqual([["a b"], ["a", "b"]]);
  });

  it("repeats the whole batch after a retryable exception", async () => {
    let failures = 1;
    const busy = Object.assign(new Error("busy"), { retryable: true });
    const { calls, consumer } = await run(["a", "b"], (all) => (failures-- > 0 ? Promise.reject(busy) : all));
    expect([calls, consumer.acked]).toEqual([
      ["a b", "a b"],
      ["a", "b"],
    ]);
  });

  it("fails the route without another call if the number of results is wrong", async () => {
    const { calls, consumer, result } = await run(["a", "b"], ([a]) => [a], {}, withDeadLetter);
    expect(result).toMatchObject({ outcome: "failed", error: { code: "MQB_CORE_BATCH_RESULT" } });
    expect([calls, consumer.acked]).toEqual([["a b"], []]);
  });

  it("with a key, repeats the successors of a message that it retries", async () => {
    let fails = 1;
    const batch = (all: readonly Message[]) =>
      all.map((one) => (one.text() === "a1" && fails-- > 0 ? new Error("x") : one));
    const { calls, publisher } = await run(["a1", "b1", "a2"], batch, { key: (one) => one.text()[0] });
    expect(calls).toEqual(["a1 b1 a2", "a1 a2"]);
    expect(publisher.texts).toEqual(["b1", "a1", "a2"]);
  });

  it("with a key, calls nothing after a message that stops the route", async () => {
    const batch = (all: readonly Message[]) => (has(all, "a2") ? Promise.reject(invalid) : all);
    const options = { key: () => "a" };
    const { calls, consumer, result } = await run(["a1", "a2", "a3", "a4"], batch, options, { on_error: "fail" });
    expect([calls, consumer.acked]).toEqual([["a1 a2 a3 a4", "a1 a2", "a1", "a2"], ["a1"]]);
    expect(result).toMatchObject({ outcome: "failed", error: { code: "MQB_CORE_MESSAGE_FAILED" } });
    expect(result.error).toMatchObject({ hint: expect.stringContaining("give the route a `dead_letter`") });
  });
});
