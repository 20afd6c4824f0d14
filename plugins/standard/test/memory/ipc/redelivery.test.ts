import { Message, NACK, reply } from "@mqb/core/plugin";
import { eventually, messageBatch, recordingLogger, texts } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { NEVER } from "../../setup.ts";
import { SocketFixture, settle, take, text } from "./setup.ts";

describe("messages that are nacked", () => {
  it("are redelivered before new ones, in their order", async () => {
    await using at = await SocketFixture.create();
    const consumer = await at.consumer();
    const publisher = await at.publisher();
    await publisher.send(text("a", "b", "c"), NEVER);
    await settle(consumer, 3, (message) => (message.text() === "b" ? { type: "ack" } : NACK));
    await publisher.send(text("d"), NEVER);
    await eventually(() => consumer.status?.().pending === 2, "the new message");
    expect(await settle(consumer, 3)).toEqual(["a", "c", "d"]);
  });

  it("are not requeued without `enable_nack`", async () => {
    await using at = await SocketFixture.create();
    const consumer = await at.consumer({ enable_nack: false });
    const publisher = await at.publisher();
    await publisher.send(text("a", "b"), NEVER);
    await settle(consumer, 2, () => NACK);
    await publisher.send(text("c"), NEVER);
    expect(await settle(consumer, 1)).toEqual(["c"]);
  });

  it("are retained for the process's next consumer, with a warning", async () => {
    await using at = await SocketFixture.create();
    const log = recordingLogger();
    const consumer = await at.consumer({}, at.context({ log }));
    const publisher = await at.publisher();
    await publisher.send(text("a", "b", "c"), NEVER);
    const { deliveries } = await take(consumer, 2, 2);
    await eventually(() => consumer.status?.().pending === 1, "the third message");
    await consumer.close();
    expect(log.text()).toContain("3 message(s)");
    await expect(deliveries[0]!.commit()).rejects.toMatchObject({ code: "MQB_CLOSED" });
    expect(await settle(await at.consumer(), 3)).toEqual(["a", "b", "c"]);
  });
});

it("a reply is discarded with one warning", async () => {
  await using at = await SocketFixture.create();
  const log = recordingLogger();
  const consumer = await at.consumer({}, at.context({ log }));
  const publisher = await at.publisher();
  await publisher.send(text("a", "b"), NEVER);
  await settle(consumer, 2, () => reply(new Message("answer")));
  expect(log.entries.filter(({ level }) => level === "warn")).toHaveLength(1);
  expect(log.text()).toContain(`replies to messages of ${at.url} are discarded`);
});

it("a batch is split to the requested size", async () => {
  await using at = await SocketFixture.create();
  const consumer = await at.consumer();
  const publisher = await at.publisher();
  await publisher.send(messageBatch(10), NEVER);
  expect(texts((await consumer.receive(4, NEVER)).batch)).toEqual(["message 0", "message 1", "message 2", "message 3"]);
  expect((await consumer.receive(100, NEVER)).batch.length).toBe(6);
});
