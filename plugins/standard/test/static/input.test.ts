import { ACK, isEndOfInput, NACK } from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";
import { texts } from "@mqb/testkit";
import { expect, it } from "vitest";
import { NEVER, TestBridge } from "../setup.ts";

const bridge = new TestBridge();

it("emits the requested number of copies of the body", async () => {
  const consumer = await bridge.consumer({ static: "hi" });
  for (const max of [3, 1_000, 3]) {
    const { batch } = await consumer.receive(max, NEVER);
    expect(texts(batch)).toEqual(new Array(max).fill("hi"));
  }
  const { batch } = await consumer.receive(2, NEVER);
  expect(batch.id(0)).not.toBe(batch.id(1));
  expect(batch.unsafeSlab?.bytes.toString()).toBe("hi\nhi\n");
});

it("renders a template per message with an increasing counter", async () => {
  const consumer = await bridge.consumer({ static: { body: '{"n":${gen:counter}}', metadata: { k: "v" } } });
  const first = (await consumer.receive(2, NEVER)).batch;
  const second = (await consumer.receive(1, NEVER)).batch;
  expect([...texts(first), ...texts(second)]).toEqual(['{"n":0}', '{"n":1}', '{"n":2}']);
  expect(first.metadata(1).get("k")).toBe("v");
});

it("emits empty bodies and bodies with newlines", async () => {
  for (const body of ["a\nb", ""]) {
    const consumer = await bridge.consumer({ static: body });
    expect(texts((await consumer.receive(3, NEVER)).batch)).toEqual([body, body, body]);
  }
});

it("emits one batch in a drain, then ends", async () => {
  const context = bridge.context({ drain: {} });
  const consumer = await bridge.consumer({ static: "hi" }, context);
  const first = await consumer.receive(5, NEVER);
  expect(first.batch.length).toBe(5);
  await first.commit();
  await expect(consumer.receive(5, NEVER)).rejects.toSatisfy(isEndOfInput);

  const again = await bridge.consumer({ static: "hi" }, context);
  await expect(again.receive(5, NEVER)).rejects.toSatisfy(isEndOfInput);
});

it("redelivers the nacked messages of a drain, then ends", async () => {
  const context = bridge.context({ drain: {} });
  const consumer = await bridge.consumer({ static: "n${gen:counter}" }, context);
  await (await consumer.receive(3, NEVER)).commit([NACK, ACK, NACK]);
  const second = await consumer.receive(3, NEVER);
  expect(texts(second.batch)).toEqual(["n0", "n2"]);
  await second.commit();
  await expect(consumer.receive(3, NEVER)).rejects.toSatisfy(isEndOfInput);
});

it("redelivers the unsettled batch of a drain after a reconnect", async () => {
  const context = bridge.context({ drain: {} });
  const endpoint = { static: "n${gen:counter}" };
  const first = await (await bridge.consumer(endpoint, context)).receive(2, NEVER);
  await first.commit([NACK, NACK]);
  const second = await (await bridge.consumer(endpoint, context)).receive(2, NEVER);
  expect(texts(second.batch)).toEqual(["n2", "n3"]);
});

it("does not fill the memory for a huge batch size", async () => {
  for (const endpoint of [{ static: "x".repeat(1_000) }, { static: "${gen:counter}" }]) {
    const { batch } = await (await bridge.consumer(endpoint)).receive(100_000_000, NEVER);
    expect(batch.length).toBe(100_000);
    expect(batch.unsafeSlab!.bytes.length).toBeLessThan(5_000_000);
  }
});

it("stops with its signal", async () => {
  const consumer = await bridge.consumer({ static: "hi" });
  expect((await consumer.receive(5, AbortSignal.abort())).batch.length).toBe(0);
});
