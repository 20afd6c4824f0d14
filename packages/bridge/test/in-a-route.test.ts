import { Message } from "@mqb/core/plugin";
import { expect, it } from "vitest";
import * as z from "zod";
import { command, event, handlerByKind, jsonMessage } from "../src/index.ts";
import { contents, context, through } from "./setup.ts";

it("a command publishes, an event acknowledges, and invalid messages are dropped and counted", async () => {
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
  const { result, out } = await through({ handler, limit: 3 }, sent);
  expect(out.map((message) => message.text())).toEqual(['{"n":2}', '{"n":10}']);
  expect(seen).toEqual([2]);
  expect(result.accounting).toMatchObject({ received: 5, delivered: 3, dropped: 2 });
  expect(result.drops.map(({ code }) => code).sort()).toEqual(["MQB_BRIDGE_INVALID", "MQB_BRIDGE_NOT_JSON"]);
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
  const { bridge, result, out } = await through({ handler }, sent, { dead_letter: deadLetter, max_attempts: 3 });
  expect(out.map((message) => message.text())).toEqual(['{"paid":1}', '{"paid":3}']);
  expect(calls).toEqual([1, 2, 3, 2, 2]);
  expect(result.accounting).toMatchObject({ deadLettered: 2, dropped: 0 });
  const deadLetters = await contents(bridge, deadLetter);
  expect(deadLetters.map(({ id, payload }) => [id, payload])).toEqual(
    sent.slice(1, 3).map(({ id, payload }) => [id, payload]),
  );
  expect(deadLetters[1]!.metadata.get("mq_bridge.dlq.error")).toContain("always fails");
});

it("passes large integers through a typed command unchanged", async () => {
  const payload = '{"id":-9007199254740993,"s":"\\"9007199254740993","n":[100000000000000000000,0.1234567890123456]}';
  const result = await command(z.unknown(), (value) => value as object)(new Message(payload), context);
  expect((result as Message).text()).toBe(payload);
});

it.each([
  ["a rounded integer", z.object({ n: z.number() }), '{"n":9007199254740993}', 1],
  ["invalid UTF-8", z.unknown(), '"\xff"', 1],
  ["NaN written as null", z.unknown(), "1", Number.NaN],
])("fails the message instead of producing %s", (_, schema, payload, n) => {
  const handler = command<unknown>(schema, () => ({ n }));
  expect(() => handler(new Message(Buffer.from(payload, "latin1")), context)).toThrow(
    expect.objectContaining({ kind: "permanent" }),
  );
});

it("counts the attempts of a message without returning it to its broker", async () => {
  const handler = command((_, { attempt }) => (attempt < 3 ? Promise.reject(new Error("busy")) : attempt));
  const input = { memory: { topic: "in", enable_nack: true } };
  const { result, out } = await through({ handler }, [jsonMessage(1)], { input });
  expect([out.map((message) => message.text()), result.accounting.nacked]).toEqual([["3"], 0]);
});
