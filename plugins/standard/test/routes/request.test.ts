import { createBridge, createRegistry } from "@mqb/core";
import { CollectingPublisher, fakePlugin, messageBatch, within } from "@mqb/testkit";
import { expect, it } from "vitest";
import standard from "../../src/index.ts";
import { busy } from "../failures.ts";
import { NEVER } from "../setup.ts";

it("neither retries nor forwards a failed request when a reply is expected", async () => {
  const remote = new CollectingPublisher();
  const archive = new CollectingPublisher();
  remote.failWhen(() => busy);
  const fakes = fakePlugin({
    remote: { publisher: remote },
    archive: { publisher: archive, output: { replies: false } },
  });
  const bridge = createBridge({ registry: createRegistry([standard, fakes]) });
  // The fanout replies because one leg does. The other leg must not receive the request.
  const next = { fanout: [{ archive: {} }, { response: {} }] };
  const route = bridge.route("r", {
    input: { memory: { topic: "ask" } },
    output: { request: { to: { remote: {} }, forward_to: next } },
  });
  await route.start();
  const requester = await bridge.openPublisher({ memory: { topic: "ask", request_reply: true } });
  const outcomes = await within(requester.send(messageBatch(1), NEVER), "the failure");
  expect(outcomes).toEqual([expect.objectContaining({ type: "failed" })]);
  expect([remote.sends.length, archive.sends.length]).toEqual([1, 0]);
  await bridge.stop();
});
