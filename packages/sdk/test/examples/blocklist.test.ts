import { readFile } from "node:fs/promises";
import { batchOf, Message } from "@mqb/sdk";
import { CollectingPublisher, fakeContext, httpStub, ScriptedConsumer, testMiddleware, texts } from "@mqb/testkit";
import { afterAll, describe, expect, it } from "vitest";
import { never } from "../support.ts";
import plugin from "./blocklist.ts";

const service = await httpStub(() => ({ json: ["mallory"] }));
afterAll(() => service[Symbol.asyncDispose]());

const config = { url: service.url };
const middleware = plugin.middlewares!["blocklist"]!;
const mixed = () => batchOf([new Message("b", new Map([["sender", "mallory"]])), new Message("a")]);

testMiddleware({ describe, it }, { plugin, middleware: "blocklist", config, inspectsMessages: true });

it("rejects only the blocked message on an input", async () => {
  const source = new ScriptedConsumer().push(mixed());
  const context = fakeContext({});
  const delivery = await (await middleware.input!(source, config, context)).receive(10, never);
  expect(texts(delivery.batch)).toEqual(["a"]);
  await delivery.commit();
  expect(source.commits[0]!.dispositions).toMatchObject([{ type: "reject" }, { type: "ack" }]);
  expect(context.accounting.get("rejected")).toBe(1);
});

it("fails only the blocked message on an output", async () => {
  const sink = new CollectingPublisher();
  const publisher = await middleware.output!(sink, config, fakeContext({ side: "output" }));
  const outcomes = await publisher.send(mixed(), never);
  expect(outcomes).toMatchObject([{ error: { code: "MQB_REJECTED" } }, { type: "accepted" }]);
  expect(texts(sink.messages)).toEqual(["a"]);
});

it("has under 40 lines, as the guide says", async () => {
  const source = await readFile(new URL("./blocklist.ts", import.meta.url), "utf8");
  expect(source.split("\n").length).toBeLessThan(40);
});
