import assert from "node:assert";
import { createBridge, createRegistry, Message, silentLogger } from "@mqb/core";
import { jsonMessage, openReceiver, openSender } from "@mqb/bridge";
import standard from "@mqb/standard";
import { expect, test } from "vitest";
import { price } from "./price.ts";

test("the handler computes the total", async () => {
  const context = { signal: new AbortController().signal, attempt: 1, log: silentLogger };
  const result = await price(jsonMessage({ id: "a", quantity: 3 }), context);

  assert(result instanceof Message); // a handler may also return several messages, or none
  expect(result.json()).toEqual({ id: "a", total: 750 });
});

test("the route delivers a valid order and sets an invalid one aside", async () => {
  const bridge = createBridge({ registry: createRegistry([standard]), log: silentLogger });
  const input = { memory: { topic: "orders" } };
  const output = { memory: { topic: "totals" } };

  const sender = await openSender(bridge, input);
  await sender.send({ id: "a", quantity: 3 });
  await sender.send({ id: "b" });
  await sender.close();

  const config = { input, output, dead_letter: { memory: { topic: "dead" } }, exit_on_empty: true };
  const route = bridge.route("prices", config, { handler: price });
  await route.start();
  expect(await route.done).toMatchObject({ outcome: "completed", accounting: { delivered: 1, deadLettered: 1 } });

  const receiver = await openReceiver(bridge, output);
  const { messages } = await receiver.receive();
  expect(messages.map((message) => message.json())).toEqual([{ id: "a", total: 750 }]);
  await receiver.close();
});
