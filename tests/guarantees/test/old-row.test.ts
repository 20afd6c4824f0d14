import { batchOf, createBridge, createRegistry, endOfInput, type Handler, Message, silentLogger } from "@mqb/core";
import { CollectingPublisher, fakePlugin } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { plugins } from "./plugins.ts";
import { scratchDir } from "./support.ts";

const OLD_ROW = "mqb.change.old_row";
const ENCRYPTION = { encryption: { key: Buffer.alloc(32, 7).toString("base64") } };
const UPDATE = new Message('{"id":1,"secret":"new secret","items":[1]}', {
  "mqb.change.operation": "update",
  [OLD_ROW]: '{"id":1,"secret":"old secret","items":[0]}',
});

/** @param oldRows Whether the route's own input has `old_values`; otherwise a broker has carried the old row. */
async function pass(message: Message, route: { input?: object; output?: object; handler?: Handler }, oldRows = true) {
  const queue = [message];
  const consumer = {
    async receive() {
      if (queue.length === 0) throw endOfInput();
      return { batch: batchOf(queue.splice(0)), async commit() {} };
    },
    async close() {},
  };
  const publisher = new CollectingPublisher();
  const endpoints = fakePlugin({ from: { consumer, input: { oldRows } }, to: { publisher } });
  const registry = createRegistry([...plugins, endpoints]);
  const bridge = createBridge({ registry, log: silentLogger, baseDir: scratchDir() });
  const input = { from: {}, middlewares: route.input ? [route.input] : [] };
  const output = { to: {}, middlewares: route.output ? [route.output] : [] };
  const running = bridge.route<unknown>("r", { input, output, handler: route.handler, exit_on_empty: true });
  await running.start();
  await running.done;
  await bridge.stop();
  return publisher.messages[0]!;
}

describe("a key that is the whole row", () => {
  const keys = { "mqb.change.key": UPDATE.text(), "mqb.change.previous_key": '{"id":1,"secret":"old secret"}' };
  const keyless = UPDATE.with({
    metadata: { ...keys, "mqb.change.is_row_key": "true", "postgres.key": '[1,"new secret",[1]]' },
  });

  it.each([ENCRYPTION, { split: { path: "items" } }])("does not reveal what %j hides", async (output) => {
    expect([...(await pass(keyless, { output })).metadata.values()].join()).not.toContain("secret");
  });

  it.each([[[]], [["mqb.change.key"]]])("is restored by decryption with authenticate_metadata %j", async (names) => {
    const step = { encryption: { ...ENCRYPTION.encryption, authenticate_metadata: names } };
    const decrypted = await pass(await pass(keyless, { output: step }), { input: step });
    expect(Object.fromEntries(decrypted.metadata)).toMatchObject(keys);
  });
});

describe("the old row of a change event", () => {
  it.each([
    [{ edit: { remove: ["secret"] } }, '{"id":1,"items":[0]}'],
    [{ edit: { set: { secret: "none" } } }, '{"id":1,"secret":"none","items":[0]}'],
    [{ transform: { mapping: { id: "$.id", first: "$.items[0]" } } }, '{"first":0,"id":1}'],
    [{ transform: { expression: "{ id: id }" } }, '{"id":1}'],
    [{ split: { path: "items" } }, undefined],
    [{ compression: {} }, UPDATE.metadata.get(OLD_ROW)],
  ])("after %j is %s", async (output, expected) => {
    const oldRow = (await pass(UPDATE, { output })).metadata.get(OLD_ROW);
    expect(oldRow && JSON.parse(oldRow)).toEqual(expected && JSON.parse(expected));
  });

  it.each([
    { edit: { mask: ["secret"] } },
    { edit: { hash: ["secret"], hash_key: "a key that is long enough" } },
    { transform: { mapping: { id: "$.id" } } },
    ENCRYPTION,
  ])("does not reveal what %j hides, also after a broker", async (output) => {
    for (const oldRows of [true, false])
      expect([...(await pass(UPDATE, { output }, oldRows)).metadata.values()].join()).not.toContain("old secret");
  });

  it("is decrypted with the payload", async () => {
    const decrypted = await pass(await pass(UPDATE, { output: ENCRYPTION }), { input: ENCRYPTION });
    expect(decrypted.metadata).toEqual(UPDATE.metadata);
  });

  it.each([
    ["a new message", () => new Message("{}"), undefined],
    ["a new payload", (message: Message) => message.with({ payload: "{}" }), undefined],
    ["its own old row", (message: Message) => message.with({ payload: "{}", metadata: { [OLD_ROW]: "{}" } }), "{}"],
    ["the same message", (message: Message) => message, UPDATE.metadata.get(OLD_ROW)],
  ])("after a handler that returns %s", async (_, handler, expected) => {
    const { metadata } = await pass(UPDATE, { handler });
    expect([metadata.get("mqb.change.operation"), metadata.get(OLD_ROW)]).toEqual(["update", expected]);
  });
});
