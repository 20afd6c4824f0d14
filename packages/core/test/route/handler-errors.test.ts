import { describe, expect, it, vi } from "vitest";
import { createBridge, createRegistry, type Message, MqbError } from "../../src/index.ts";
import { FakeConsumer } from "../fakes/consumer.ts";
import { harness, runToEnd } from "../fakes/harness.ts";
import { plugin, sink, source } from "../fakes/plugin.ts";
import { FakePublisher } from "../fakes/publisher.ts";

const invalid = new MqbError("X", "permanent", "amount is not a number");

function setUp(error: Error, deadLetters: FakePublisher, texts = ["bad", "good"]) {
  const handler = vi.fn((message: Message) => (message.text() === "bad" ? Promise.reject(error) : message));
  const h = harness({
    consumer: new FakeConsumer([texts], { ends: true }),
    endpoints: { deadLetters: sink(() => deadLetters) },
    route: { exit_on_empty: true, dead_letter: { deadLetters: {} }, max_attempts: 3 },
    handler,
  });
  return { ...h, handler };
}

describe("a handler error policy", () => {
  it.each([
    ["permanent", 1, invalid],
    ["retryable", 3, new Error("busy")],
  ])("dead-letters the original message after a %s error and %i attempt(s)", async (_, attempts, error) => {
    const causes: unknown[] = [];
    const deadLetters = new FakePublisher((batch) => void causes.push(batch.metadata(0).get("mq_bridge.dlq.error")));
    const h = setUp(error, deadLetters);
    expect(await runToEnd(h)).toMatchObject({ outcome: "completed", accounting: { delivered: 1, deadLettered: 1 } });
    expect(h.handler).toHaveBeenCalledTimes(attempts + 1);
    expect([deadLetters.texts, causes]).toEqual([["bad"], [expect.stringContaining(error.message)]]);
    expect(h.consumer.acked).toEqual(["bad", "good"]);
  });

  it.each([
    ["the dead-letter write fails", invalid, new FakePublisher(() => Promise.reject(invalid))],
    ["the handler reports an environment fault", new MqbError("X", "connection", "down"), new FakePublisher()],
  ])("nacks the message if %s", async (_, error, deadLetters) => {
    const h = setUp(error, deadLetters, ["bad"]);
    expect(await runToEnd(h)).toMatchObject({ outcome: "failed", accounting: { deadLettered: 0, dropped: 0 } });
    expect(h.consumer.nacked).toEqual(["bad"]);
  });
});

it("a bridge without a logger reports dropped messages on stderr", async () => {
  const write = vi.spyOn(console, "error").mockReturnValue();
  const endpoints = { a: source(() => new FakeConsumer([["x"]], { ends: true })), b: sink(() => new FakePublisher()) };
  const bridge = createBridge({ registry: createRegistry([plugin({ endpoints })]) });
  const config = { input: { a: {} }, output: { b: {} }, handler: () => Promise.reject(invalid) };
  const route = bridge.route("r", config, { letterFile: false });
  await route.start();
  await route.done;
  expect(write).toHaveBeenCalledWith(expect.stringContaining(invalid.message));
});
