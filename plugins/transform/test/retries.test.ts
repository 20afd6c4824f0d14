import { createBridge, createRegistry, silentLogger } from "@mqb/core";
import { ACCEPTED, batchOf, errors, failed, Message, type MessageBatch } from "@mqb/sdk";
import standard from "@mqb/standard";
import { fakePlugin, TempDir } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import transform from "../src/index.ts";

interface Setup {
  readonly payloads: readonly string[];
  readonly middlewares?: readonly object[];
  /** The body of the handler, after it has recorded its call. */
  readonly code?: string;
  /** The error of the sink's nth write, from 0. */
  readonly errorOf?: (write: number) => Error | undefined;
}

const HANDLER = { handler: "h.mjs" };

async function start({ payloads, middlewares = [HANDLER], code = "return message", errorOf }: Setup) {
  const dir = await TempDir.create();
  onTestFinished(() => dir[Symbol.asyncDispose]());
  const [calls, sent, dead]: [string[], string[], string[]] = [[], [], []];
  Object.assign(globalThis, { [dir.path]: calls });
  const record = `globalThis[${JSON.stringify(dir.path)}].push(message.text())`;
  await dir.write("h.mjs", `export default (message) => { ${record}; ${code} }`);

  const sinkOf = (texts: string[], fault?: Setup["errorOf"]) => {
    let writes = 0;
    const send = async (batch: MessageBatch) =>
      Array.from(batch, (message) => {
        const error = fault?.(writes++);
        if (!error) texts.push(message.text());
        return error ? failed(error) : ACCEPTED;
      });
    return { publisher: { send, close: async () => {} } };
  };
  const registry = createRegistry([
    standard,
    transform,
    fakePlugin({ sink: sinkOf(sent, errorOf), dead: sinkOf(dead) }),
  ]);
  const bridge = createBridge({ registry, baseDir: dir.path, log: silentLogger });
  onTestFinished(async () => void (await bridge.stop()));

  const input = { memory: { topic: "in", enable_nack: true } };
  const policy = { dead_letter: { dead: {} }, max_attempts: 3, reconnect_interval_ms: 0 };
  await bridge.route<unknown>("r", { input, output: { sink: {}, middlewares }, ...policy }).start();

  const messages = payloads.map((text) => new Message(text, new Map([["mqb.src.mqtt_topic", "t"]])));
  await (await bridge.openPublisher(input)).send(batchOf(messages), AbortSignal.timeout(10_000));
  return { calls, sent, dead };
}

it.each([
  ["transient failure", new Error("HTTP 500")],
  ["lost connection", errors.CONNECTION_LOST({ target: "the sink" })],
])("does not call a handler behind another middleware again after a %s", async (_, error) => {
  const { calls, sent } = await start({
    payloads: ['{"id":1}', '{"id":2}'],
    middlewares: [HANDLER, { edit: { set: { a: 1 } } }],
    errorOf: (write) => (write < 4 ? error : undefined),
  });

  await expect.poll(() => sent).toHaveLength(2);
  expect(calls).toHaveLength(2);
});

it("sends only the failed part of a split message again", async () => {
  const errorOf = (write: number) => (write === 1 ? new Error("HTTP 500") : undefined);
  const { sent } = await start({ payloads: ["[1,2,3]"], middlewares: [{ split: {} }], errorOf });

  await expect.poll(() => sent).toEqual(["1", "3", "2"]);
});

it("writes a letter for each of several equal messages between the successes of a handler that returns nothing", async () => {
  const payloads = Array.from({ length: 10 }, (_, index) => (index % 2 ? "bad" : "good"));
  const { dead } = await start({ payloads, code: 'if (message.text() === "bad") throw new Error("bad")' });

  await expect.poll(() => dead).toHaveLength(5);
});
