import { createBridge, createRegistry, silentLogger } from "@mqb/core";
import { ACCEPTED, batchOf, failed, Message, type MessageBatch, type OpenContext } from "@mqb/sdk";
import standard from "@mqb/standard";
import { fakePlugin, TempDir } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import transform from "../src/index.ts";

const textsOf = (batch: MessageBatch) => Array.from(batch, (message) => message.text());

/** Runs a route from a queue through a module, which logs to the array `calls`, until `count` messages are settled. */
async function run(
  code: string,
  options: object,
  list: (handler: object) => object[],
  count: number,
  failedLetters = 0,
) {
  const dir = await TempDir.create();
  onTestFinished(() => dir[Symbol.asyncDispose]());
  const calls: string[] = [];
  Object.assign(globalThis, { [dir.path]: calls });
  await dir.write("h.mjs", `const calls = globalThis[${JSON.stringify(dir.path)}];\n${code}`);
  const [sent, dead]: [string[], string[]] = [[], []];
  let failures = failedLetters;
  const written = (texts: string[]) => ({
    publisher: {
      async send(batch: MessageBatch) {
        if (texts === dead && failures-- > 0) throw new Error("full");
        return void texts.push(...textsOf(batch));
      },
      close: async () => {},
    },
  });
  const registry = createRegistry([standard, transform, fakePlugin({ sink: written(sent), dead: written(dead) })]);
  const bridge = createBridge({ registry, baseDir: dir.path, log: silentLogger });
  const queue = { memory: { topic: "in", enable_nack: true } };
  const publisher = await bridge.openPublisher(queue);
  const messages = ["a1", "b1", "a2", "b2", "a3", "b3"].map((text) => new Message(text, new Map([["k", text[0]!]])));
  const route = bridge.route<unknown>("r", {
    input: queue,
    output: { sink: {}, middlewares: list({ handler: { file: "h.mjs", ...options } }) },
    batch_size: 4,
    concurrency: 4,
    reconnect_interval_ms: 0,
  });
  await route.start();
  await publisher.send(batchOf(messages), AbortSignal.timeout(10_000));
  await expect.poll(() => sent.length + dead.length).toBe(count);
  await Promise.all([route.stop(), publisher.close()]);
  return { calls, sent, dead };
}

const dlq = { dlq: { endpoint: { dead: {} } } };
const ofKey = (texts: readonly string[]) => texts.filter((text) => text.startsWith("a"));
const KEYED = { key: "${metadata:k}", concurrency: 4 };
const retry = (attempts: number) => ({ retry: { max_attempts: attempts, initial_interval_ms: 1 } });
const failing = (times: number) => `let failures = ${times};
  export default async (message) => {
    calls.push(message.text());
    if (message.text() === "a1" && failures-- > 0) throw new Error("busy");
    return message;
  }`;

it("calls a batch function once per batch, and dead-letters only the message that makes it throw", async () => {
  const code = `export default (messages) => {
    const texts = messages.map((message) => message.text());
    calls.push(texts.join(" "));
    if (texts.includes("a2")) throw new Error("constraint");
    return texts.map((text) => text.toUpperCase());
  }`;
  const { calls, sent, dead } = await run(code, { batch: true }, (handler) => [handler, retry(1), dlq], 6);
  expect(calls.sort()).toEqual(["a1 b1", "a1 b1 a2 b2", "a2", "a2 b2", "a3 b3", "b2"]);
  expect([sent.toSorted(), dead]).toEqual([["A1", "A3", "B1", "B2", "B3"], ["a2"]]);
});

it("limits the calls over all batches", async () => {
  const code = `let running = 0;
  export default async (message) => {
    calls.push(String(++running));
    await new Promise((resolve) => setTimeout(resolve, 5));
    running -= 1;
    return message;
  }`;
  const { calls } = await run(code, { concurrency: 3 }, (handler) => [handler], 6);
  expect(Math.max(...calls.map(Number))).toBe(3);
});

it.each([
  ["no dlq", (handler: object) => [handler, retry(2)]],
  ["a dlq that does not cover the handler", (handler: object) => [dlq, handler]],
])("keeps the order of a key and repeats no success across retries, with %s", async (_, list) => {
  const { calls, sent } = await run(failing(3), KEYED, list, 6);
  expect(ofKey(calls)).toEqual(["a1", "a1", "a1", "a1", "a2", "a3"]);
  expect(ofKey(sent)).toEqual(["a1", "a2", "a3"]);
  expect(calls).toHaveLength(9);
});

it("dead-letters a message of a key without its successors", async () => {
  const { calls, dead } = await run(failing(100), KEYED, (handler) => [handler, retry(2), dlq], 6);
  expect([ofKey(calls), dead]).toEqual([["a1", "a1", "a2", "a3"], ["a1"]]);
});

it("holds back the successors of a message whose dead letter was not written", async () => {
  const { sent } = await run(failing(2), KEYED, (handler) => [handler, retry(2), dlq], 6, 1);
  expect(ofKey(sent)).toEqual(["a1", "a2", "a3"]);
});

it("rejects a key that is not a template", async () => {
  await expect(run("", { key: "customer_id" }, (handler) => [handler], 0)).rejects.toThrow("${payload:customer_id}");
});

it("keeps the order of each key in a sink that makes concurrent requests", async () => {
  const dir = await TempDir.create();
  onTestFinished(() => dir[Symbol.asyncDispose]());
  await dir.write("h.mjs", "export default (message) => message");

  const sends: string[][] = [];
  const publisher = (_config: unknown, context: OpenContext) => {
    context.slowStep(16);
    const send = async (batch: MessageBatch) => {
      const isFirst = sends.push(textsOf(batch)) === 1;
      return isFirst ? [failed(new Error("HTTP 500")), ACCEPTED] : undefined;
    };
    return { send, close: async () => {} };
  };
  const api = fakePlugin({ api: { publisher, output: { ordered: false } } });
  const bridge = createBridge({
    registry: createRegistry([standard, transform, api]),
    baseDir: dir.path,
    log: silentLogger,
  });
  onTestFinished(async () => void (await bridge.stop()));

  const input = { memory: { topic: "in", enable_nack: true } };
  const output = { api: {}, middlewares: [{ handler: { file: "h.mjs", ...KEYED } }] };
  const messages = ["a1", "b1", "a2", "b2", "a3"].map((text) => new Message(text, new Map([["k", text[0]!]])));
  await bridge.route<unknown>("r", { input, output }).start();
  await (await bridge.openPublisher(input)).send(batchOf(messages), AbortSignal.timeout(10_000));

  await expect.poll(() => sends).toEqual([["a1", "b1"], ["a1"], ["a2", "b2"], ["a3"]]);
});
