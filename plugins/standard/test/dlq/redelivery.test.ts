import { batchOf, failed, Message } from "@mqb/core/plugin";
import { messageBatch, messages } from "@mqb/testkit";
import { expect, it } from "vitest";
import { busy, DEAD_LETTERED, rejected } from "../failures.ts";
import { NEVER } from "../setup.ts";
import { setUp } from "./setup.ts";

const byText = (rules: Record<string, unknown>) => (message: Message) => rules[message.text()];

it("dead-letters a message once, however often its batch is redelivered", async () => {
  const { sink, letters, publisher } = await setUp();
  const batch = messageBatch(5);
  sink.failWhen(byText({ "message 2": rejected, "message 4": busy }));
  for (let i = 0; i < 4; i++) {
    const outcomes = await publisher.send(batch, NEVER);
    expect([outcomes![2], outcomes![4]]).toEqual([DEAD_LETTERED, failed(busy)]);
  }
  sink.failWhen(byText({ "message 2": rejected }));
  expect((await publisher.send(batch, NEVER))![2]).toEqual(DEAD_LETTERED);
  expect(letters.messages.map((message) => message.text())).toEqual(["message 2"]);
});

it("remembers it across a reconnect", async () => {
  const first = await setUp();
  const batch = messageBatch(1);
  first.sink.failAt([0], rejected);
  await first.publisher.send(batch, NEVER);
  const second = await setUp({}, first.session);
  second.sink.failAt([0], rejected);
  expect(await second.publisher.send(batch, NEVER)).toEqual([DEAD_LETTERED]);
  expect(second.letters.messages).toEqual([]);
});

it("identifies a message without an id by its source position", async () => {
  const { sink, letters, publisher } = await setUp();
  sink.failAt([0], rejected);
  const read = (offset: string) =>
    batchOf(
      messages(1).map((message) =>
        message.with({ metadata: { "mqb.src.file_offset": offset, other: Math.random().toString() } }),
      ),
    );
  await publisher.send(read("0"), NEVER);
  await publisher.send(read("0"), NEVER);
  expect(letters.messages).toHaveLength(1);
  await publisher.send(read("17"), NEVER);
  expect(letters.messages).toHaveLength(2);
});

it.each(["mqb.src.http_authorization", "mqb.src.nats_subject"])("does not treat %s as a position", async (name) => {
  const { sink, letters, publisher } = await setUp();
  sink.failAt([0], rejected);
  for (let i = 0; i < 2; i++) await publisher.send(batchOf([new Message("same", new Map([[name, "x"]]))]), NEVER);
  expect(letters.messages).toHaveLength(2);
});

it("distinguishes messages with the same id and different payloads", async () => {
  const { sink, letters, publisher } = await setUp();
  sink.failAt([0], rejected);
  const [message] = messages(1);
  await publisher.send(batchOf([message!]), NEVER);
  await publisher.send(batchOf([message!.with({ payload: Buffer.from("changed") })]), NEVER);
  expect(letters.messages).toHaveLength(2);
});

it("treats a replayed dead letter that fails again as new", async () => {
  const { sink, letters, clock, publisher } = await setUp();
  sink.failAt([0], rejected);
  await publisher.send(messageBatch(1), NEVER);
  await clock.advance(1_000);
  await publisher.send(batchOf([letters.messages[0]!]), NEVER);
  expect(letters.messages).toHaveLength(2);
});

it("does not record a letter that failed", async () => {
  const { sink, letters, publisher } = await setUp();
  sink.failAt([0], rejected);
  letters.rejectNext(busy);
  const batch = messageBatch(1);
  await publisher.send(batch, NEVER);
  expect(await publisher.send(batch, NEVER)).toEqual([DEAD_LETTERED]);
  expect(letters.messages).toHaveLength(1);
});

it("records a bounded number of letters", async () => {
  const { sink, letters, publisher } = await setUp();
  sink.failWhen(() => rejected);
  const old = messageBatch(1);
  await publisher.send(old, NEVER);
  await publisher.send(messageBatch(20_000, { from: 1 }), NEVER);
  await publisher.send(old, NEVER);
  expect(letters.messages).toHaveLength(20_002);
});
