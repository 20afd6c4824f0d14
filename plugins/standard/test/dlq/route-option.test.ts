import { checkRoute, createBridge, createRegistry } from "@mqb/core";
import { DEDUPLICATED, FILTERED, Message } from "@mqb/core/plugin";
import { fromLetterRecord } from "@mqb/sdk/commands";
import { DeadLetterWriter } from "@mqb/sdk/unstable";
import { CollectingPublisher, fakeContext, fakePlugin, ScriptedConsumer } from "@mqb/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import standard from "../../src/index.ts";
import { DEAD_LETTERED } from "../failures.ts";

const ROUTE = { input: { source: {} }, dead_letter: { letters: {} }, exit_on_empty: true, max_attempts: 2 };

function setUp(mirrors = false) {
  const source = new ScriptedConsumer();
  const letters = new CollectingPublisher();
  const fakes = fakePlugin({ source: { consumer: source, input: { mirrors } }, letters: { publisher: letters } });
  const context = fakeContext({});
  const failure = { message: new Message("a"), error: new Error("invalid"), attempts: 1, location: undefined };
  // A reconnect creates a new writer in the same session.
  const write = () =>
    new DeadLetterWriter(letters, context, { writesRecords: false }).write("output", [failure], context.signal);
  return { source, letters, registry: createRegistry([standard, fakes]), log: context.log, write };
}

it("a handler's letter has its failure and no credentials, and the log has the stack", async () => {
  const { source, letters, registry } = setUp();
  const stderr = vi.spyOn(console, "error").mockReturnValue();
  onTestFinished(() => stderr.mockRestore());
  const metadata = { authorization: "Bearer hunter2", cookie: "id=hunter2", http_query: "a=1&access_token=hunter2" };
  source.push([new Message("a", metadata)]).pushEnd();
  function priceOrder(): never {
    throw new Error("no price");
  }
  const route = createBridge({ registry }).route<unknown>("orders", { ...ROUTE, handler: priceOrder });
  await route.start();
  await letters.collected(1);
  await route.stop();

  const stored = Object.fromEntries(letters.messages[0]!.metadata);
  expect(JSON.stringify(stored)).not.toContain("hunter2");
  expect(stored).toMatchObject({
    http_query: "a=1",
    "mq_bridge.dlq.route": "orders",
    "mq_bridge.dlq.timestamp_ms": expect.any(String),
    "mqb.dlq.code": "MQB_CORE_HANDLER_FAILED",
    "mqb.dlq.attempts": "2",
    "mqb.dlq.step": "handler",
  });
  expect(stderr.mock.calls.join()).toContain("priceOrder");
});

it("unpack continues after a letter although the route has on_error: fail", async () => {
  const { source, letters, registry, log } = setUp();
  source.push([new Message("invalid 1"), new Message("invalid 2")]);
  const config = { ...ROUTE, input: { source: {}, middlewares: [{ unpack: {} }] }, on_error: "fail" };
  const route = createBridge({ registry, log }).route<unknown>("orders", config);
  await route.start();
  await letters.collected(1);
  await route.stop();
  expect(letters.messages).toHaveLength(2);
});

it("a redelivered message gets no second letter", async () => {
  const { letters, write } = setUp();
  await write();
  expect(await write()).toEqual([DEAD_LETTERED]);
  expect(letters.messages).toHaveLength(1);
});

it("a letter that the endpoint discards is not written", async () => {
  const { letters, write } = setUp();
  vi.spyOn(letters, "send").mockResolvedValueOnce([FILTERED]);
  expect(await write()).toMatchObject([{ type: "failed", error: { kind: "connection" } }]);
});

it("a letter whose id the endpoint has already is written as a record", async () => {
  const { letters, write } = setUp();
  vi.spyOn(letters, "send").mockResolvedValueOnce([DEDUPLICATED]);
  expect(await write()).toEqual([DEAD_LETTERED]);
  expect(fromLetterRecord(letters.messages[0]!)?.text()).toBe("a");
});

it("a mirror rejects dead_letter", () => {
  const { problems } = checkRoute(setUp(true).registry, "orders", ROUTE);
  expect(problems).toMatchObject([{ level: "error", code: "MQB_CONFIG_DEAD_LETTER", path: ["dead_letter"] }]);
});
