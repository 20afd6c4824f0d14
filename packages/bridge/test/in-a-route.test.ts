import { uris } from "@mqb/config/uri";
import { findMqbError } from "@mqb/core/plugin";
import standard from "@mqb/standard";
import { expect, it, onTestFinished, vi } from "vitest";
import * as z from "zod";
import {
  batchCommand,
  command,
  createBridge,
  event,
  handlerByKind,
  jsonMessage,
  Message,
  silentLogger,
} from "../src/index.ts";
import { contents, texts, through } from "./setup.ts";

it("a command publishes, an event acknowledges, and invalid messages are saved and counted", async () => {
  const seen: number[] = [];
  const handler = handlerByKind({
    double: command(z.object({ n: z.number() }), ({ n }) => ({ n: 2 * n })),
    note: event(z.object({ n: z.number() }), ({ n }) => void seen.push(n)),
  });
  const sent = [
    jsonMessage({ n: 1 }, { kind: "double" }),
    jsonMessage({ n: 2 }, { kind: "note" }),
    jsonMessage({ n: "3" }, { kind: "double" }),
    new Message("no json", new Map([["kind", "note"]])),
    jsonMessage({ n: 5 }, { kind: "double" }),
  ];
  const { result, out } = await through(handler, sent);
  expect(texts(out)).toEqual(['{"n":2}', '{"n":10}']);
  expect(seen).toEqual([2]);
  expect(result.accounting).toMatchObject({ received: 5, delivered: 3, deadLettered: 2 });
  expect(result.drops.map(({ code }) => code).sort()).toEqual(["MQB_BRIDGE_INVALID", "MQB_CORE_NOT_JSON"]);
});

it("dead-letters the original of an invalid message and of one whose handler keeps failing", async () => {
  const calls: number[] = [];
  const handler = command(z.object({ amount: z.number() }), ({ amount }) => {
    calls.push(amount);
    if (amount === 2) throw new Error("always fails");
    return { paid: amount };
  });
  const deadLetter = { memory: { topic: "letters" } };
  const sent = [1, "oops", 2, 3].map((amount) => jsonMessage({ amount }));
  const { bridge, result, out } = await through(handler, sent, { dead_letter: deadLetter, max_attempts: 3 });
  expect(texts(out)).toEqual(['{"paid":1}', '{"paid":3}']);
  expect(calls).toEqual([1, 2, 3, 2, 2]);
  expect(result.accounting).toMatchObject({ deadLettered: 2, dropped: 0 });
  const deadLetters = await contents(bridge, deadLetter);
  expect(deadLetters.map(({ id, payload }) => [id, payload])).toEqual(
    sent.slice(1, 3).map(({ id, payload }) => [id, payload]),
  );
  expect(deadLetters[1]!.metadata.get("mq_bridge.dlq.error")).toContain("always fails");
});

it.each([
  ["a string", "answer", "answer"],
  ["bytes", Buffer.from([1, 2]), "\x01\x02"],
  ["an object", { total: 3 }, '{"total":3}'],
  ["a list", [1, 2], "[1,2]"],
  ["a number", 7, "7"],
  ["false", false, "false"],
])("publishes %s of any handler with the input's id and metadata", async (_, returned, payload) => {
  const sent = jsonMessage(1, { metadata: { tenant: "t" } });
  for (const handler of [() => returned, command(z.number(), () => returned), batchCommand(() => [returned])]) {
    const { out } = await through(handler, [sent]);
    expect(out.map((message) => [message.text(), message.id, message.metadata.get("tenant")])).toEqual([
      [payload, sent.id, "t"],
    ]);
  }
});

it("fails the route if a result cannot be converted to a message", async () => {
  const message = jsonMessage(1);
  const circular: Record<string, unknown> = {};
  circular["self"] = circular;
  const opaque = [new Map([[1, 2]]), { tags: new Set([1]) }, [Promise.resolve(1)], [1].values()];

  for (const invalid of [() => {}, circular, [message, { a: 1 }], { event: message }, ...opaque]) {
    const { result } = await through(() => invalid, [message]);
    expect([result.outcome, findMqbError(result.error, ({ code }) => code === "MQB_CORE_WRONG_TYPE")?.kind]).toEqual([
      "failed",
      "config",
    ]);
  }
});

it("fails only the message of an invalid entry of a batch", async () => {
  const handler = batchCommand(z.number(), (numbers) => numbers.map((n) => 2 / n));
  const { result, out } = await through(
    handler,
    [1, 0, 2].map((n) => jsonMessage(n)),
  );
  expect([texts(out), result.accounting.deadLettered]).toEqual([["2", "1"], 1]);
});

it.each([
  ["a function", (message: Message) => ({ ...(message.json() as object) })],
  ["a typed command", command(z.unknown(), (value) => value as object)],
])("passes large integers through %s unchanged", async (_, handler) => {
  const payload = '{"id":-9007199254740993,"s":"\\"9007199254740993","n":[100000000000000000000,0.1234567890123456]}';
  expect(texts((await through(handler, [new Message(payload)])).out)).toEqual([payload]);
});

it.each([
  ["invalid JSON", "not json", (message: Message) => message.json() as object],
  ["invalid UTF-8", '"\xff"', (message: Message) => message.json() as object],
  ["an integer that would be rounded", "9007199254740993", command(z.number(), (n) => n)],
  ["a result with NaN", "1", () => ({ n: Number.NaN })],
])("dead-letters %s after one call", async (_, payload, handle) => {
  const handler = vi.fn(handle);
  const sent = [new Message(Buffer.from(payload, "latin1"))];
  const { result } = await through(handler, sent, { dead_letter: { memory: { topic: "letters" } } });
  expect([result.accounting.deadLettered, handler.mock.calls.length]).toEqual([1, 1]);
});

it("starts, handles a message and stops under fake timers", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const bridge = createBridge();
  let handler = (_message: Message): void => {};
  const handled = new Promise<Message>((resolve) => (handler = resolve));

  await bridge.route("orders", { from: "memory://orders", handler }).start();
  await bridge.send("memory://orders", "a");
  expect((await handled).text()).toBe("a");
  expect(await bridge.stop()).toMatchObject([{ accounting: { delivered: 1 } }]);
});

it("retries and ends a drain under fake timers that vi.waitFor advances", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const bridge = createBridge({ log: silentLogger });
  const handler = vi.fn().mockRejectedValueOnce(new Error("busy"));
  await bridge.send("memory://orders", "a");

  const route = bridge.route("orders", { from: "memory://orders", handler, exit_on_empty: true });
  await route.start();
  await vi.waitFor(() => expect(route.hasEnded).toBe(true), 10_000);
  expect(handler).toHaveBeenCalledTimes(2);
});

it("accepts the plugins that it includes anyway", () => {
  const bridge = createBridge({ plugins: [standard, uris] });
  expect(bridge.check("r", { from: "memory://a", to: "memory://b" }).plan).toBeDefined();
});

it("counts the attempts of a message without returning it to its broker", async () => {
  const handler = command((_, { attempt }) => (attempt < 3 ? Promise.reject(new Error("busy")) : attempt));
  const input = { memory: { topic: "in", enable_nack: true } };
  const { result, out } = await through(handler, [jsonMessage(1)], { input });
  expect([texts(out), result.accounting.nacked]).toEqual([["3"], 0]);
});
