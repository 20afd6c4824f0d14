import { FakeClock, messageBatch } from "@mqb/testkit";
import { expect, it } from "vitest";
import { NEVER } from "../setup.ts";
import { setUp } from "./setup.ts";

/** Drains `requests` requests against an unbounded memory topic that holds `queued` messages. */
async function drain(requests: number, queued: number) {
  const clock = new FakeClock();
  const { source, bridge } = setUp({ clock, drainIdleMs: 1_000 });
  const publisher = await bridge.openPublisher({ memory: { topic: "t", capacity: 100 } });
  if (queued > 0) await publisher.send(messageBatch(queued), NEVER);
  source
    .push(messageBatch(requests, { from: 100 }))
    .pushEnd()
    .pushEnd();
  const output = { reader: { memory: { topic: "t" } } };
  const route = bridge.route("r", { input: { source: {} }, output, exit_on_empty: true });
  await route.start();
  return clock.runUntil(route.done, 300_000);
}

it("a drain ends when the topic has a message for every request", async () => {
  expect(await drain(2, 3)).toMatchObject({ outcome: "completed", accounting: { received: 2, inFlight: 0 } });
});

it.each([0, 1])("a drain ends when the topic has %d messages for two requests", async (queued) => {
  const result = await drain(2, queued);
  expect(result.accounting).toMatchObject({ received: 2, inFlight: 0, nacked: 2 - queued });
});
