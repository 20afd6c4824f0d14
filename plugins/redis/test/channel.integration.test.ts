import { expect, it } from "vitest";
import { adminClient, REDIS_URL, testBridge, uniqueName } from "./servers.ts";

const admin = await adminClient(REDIS_URL);

it("a stop saves the messages that Redis has buffered for a paused subscriber", async () => {
  const count = 7000;
  const channel = uniqueName();
  const { sink, start } = testBridge();
  sink.stall();
  const route = await start({ input: { redis_streams: { url: REDIS_URL, channel } } });
  await Promise.all(Array.from({ length: count }, (_, n) => admin.publish(channel, String(n).padEnd(200))));
  await expect.poll(() => route.status().input?.pending).toBeGreaterThanOrEqual(4096);

  const { accounting } = await route.stop({ graceMs: 50 });
  expect(accounting).toMatchObject({ received: count, deadLettered: count, dropped: 0 });
});
