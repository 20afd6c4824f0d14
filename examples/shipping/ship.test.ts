import assert from "node:assert/strict";
import { mock, test } from "node:test";
import { createBridge, event, silentLogger } from "@mqb/bridge";
import { order, ship } from "./ship.ts";

await test("ships a valid order and sets an invalid one aside", async () => {
  const bridge = createBridge({ log: silentLogger });
  await bridge.sendBatch("memory://orders", [{ id: "a" }, { id: 7 }]);

  const spy = mock.fn(ship);
  const route = bridge.route("ship", {
    from: "memory://orders",
    handler: event(order, spy),
    dead_letter: "memory://dead",
    exit_on_empty: true,
  });
  await route.start();
  const { accounting } = await route.done;
  await bridge.stop();

  assert.equal(spy.mock.callCount(), 1);
  assert.equal(accounting.deadLettered, 1);
});
