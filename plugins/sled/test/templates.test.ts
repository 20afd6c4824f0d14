import { createBridge, createRegistry } from "@mqb/core";
import { batchOf, Message } from "@mqb/sdk";
import { TempDir } from "@mqb/testkit";
import { expect, it } from "vitest";
import plugin from "../src/index.ts";

it("writes each message to the tree that its template names", async () => {
  await using dir = await TempDir.create();
  const bridge = createBridge({ registry: createRegistry([plugin]), baseDir: dir.path });
  const { signal } = new AbortController();
  const templated = { sled: { path: "db", tree: "${payload:to}" } };
  await expect(bridge.openConsumer(templated)).rejects.toThrow(/only a target/);
  const publisher = await bridge.openPublisher(templated);
  await publisher.send(batchOf([new Message('{"to":"a"}'), new Message('{"to":"b"}')]), signal);
  await publisher.close();
  const consumer = await bridge.openConsumer({ sled: { path: "db", tree: "b", read_from_start: true } });
  expect(Array.from((await consumer.receive(5, signal)).batch, (one) => one.text())).toEqual(['{"to":"b"}']);
  await consumer.close();
});
