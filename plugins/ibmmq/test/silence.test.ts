import { batchOf, Message } from "@mqb/sdk";
import { fakeContext, isPending } from "@mqb/testkit";
import { expect, it } from "vitest";
import { schema } from "../src/config.ts";
import { createPlugin } from "../src/connector.ts";
import { QueueManager } from "./double.ts";
import { SERVER } from "./endpoints.ts";

it("fails a call that has no response for a minute, and ends its helper", async () => {
  const manager = new QueueManager();
  let isSilent = false;
  let isKilled = false;
  const plugin = createPlugin((...handlers) => {
    const helper = manager.startHelper(...handlers);
    return { send: (request) => isSilent || helper.send(request), kill: () => (isKilled = true) };
  });
  const context = fakeContext({ side: "output" });
  const config = schema.parse({ ...SERVER, queue: manager.define().name });
  const publisher = await plugin.endpoints!["ibmmq"]!.output!.open(config, context);
  await context.clock.advance(600_000);
  isSilent = true;
  const sending = publisher.send(batchOf([new Message("a")]), context.signal);
  await context.clock.advance(59_999);
  expect(await isPending(sending)).toBe(true);
  await context.clock.advance(1);
  expect(await sending).toMatchObject([{ type: "failed", error: { kind: "connection" } }]);
  expect([publisher.status!().error, isKilled]).toEqual([expect.stringContaining("no response for 60000 ms"), true]);
  await publisher.close();
});
