import { messageBatch } from "@mqb/testkit";
import { expect, it } from "vitest";
import { NEVER, TestBridge } from "../setup.ts";

it("replies to each message with itself", async () => {
  const publisher = await new TestBridge().publisher({ response: {} });
  const batch = messageBatch(3, { metadata: true });
  expect(await publisher.send(batch, NEVER)).toEqual([...batch].map((message) => ({ type: "replied", message })));
});

it("replies to the sender through a topic", async () => {
  const bridge = new TestBridge();
  const requester = await bridge.publisher({ memory: { topic: "t", request_reply: true } });
  const consumer = await bridge.consumer({ memory: { topic: "t" } });
  const responder = await bridge.publisher({ response: {} });
  const pending = requester.send(messageBatch(1), NEVER);
  const delivery = await consumer.receive(10, NEVER);
  const outcomes = await responder.send(delivery.batch, NEVER);
  await delivery.commit(
    outcomes!.map((one) => (one.type === "replied" ? { type: "reply", message: one.message } : { type: "ack" })),
  );
  const [outcome] = (await pending)!;
  expect(outcome?.type === "replied" && outcome.message.text()).toBe("message 0");
});
