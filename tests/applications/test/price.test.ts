import { createBridge, jsonMessage, openReceiver, silentLogger } from "@mqb/bridge";
import { expect, test } from "vitest";
import { price } from "./price.ts";

test("the handler computes the total", async () => {
  const context = { signal: new AbortController().signal, attempt: 1, log: silentLogger };
  const result = await price(jsonMessage({ id: "a", quantity: 3 }), context);

  expect(result).toEqual({ id: "a", total: 750 });
});

test("the route delivers a valid order and sets an invalid one aside", async () => {
  const bridge = createBridge({ log: silentLogger });
  await bridge.sendBatch("memory://orders", [{ id: "a", quantity: 3 }, { id: "b" }]);

  const route = bridge.route("prices", {
    from: "memory://orders",
    handler: price,
    to: "memory://totals",
    dead_letter: "memory://dead",
    exit_on_empty: true,
  });
  await route.start();
  expect(await route.done).toMatchObject({ outcome: "completed", accounting: { delivered: 1, deadLettered: 1 } });

  const receiver = await openReceiver(bridge, "memory://totals");
  const { messages } = await receiver.receive();
  expect(messages.map((message) => message.json())).toEqual([{ id: "a", total: 750 }]);
  await receiver.close();
  await bridge.stop();
});
