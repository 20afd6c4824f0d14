import { createBridge, createRegistry } from "@mqb/core";
import {
  API_VERSION,
  definePlugin,
  failed,
  Message,
  type MessageBatch,
  MqbError,
  type Outcome,
  type Publisher,
  reply,
} from "@mqb/core/plugin";
import { ANY_CONFIG, CollectingPublisher, fakePlugin } from "@mqb/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import { openReceiver, openSender } from "../src/index.ts";
import { bridgeOf, contents } from "./setup.ts";

const TOPIC = { memory: { topic: "t" } };

it("sends messages, strings, bytes and values", async () => {
  const bridge = bridgeOf();
  await using sender = await openSender(bridge, TOPIC);
  await sender.send("text");
  await sender.send(Buffer.from("bytes"));
  await sender.send({ a: 1 });
  await sender.sendBatch([new Message("message"), [1, 2]]);
  expect(await sender.sendBatch([])).toEqual([]);
  expect((await contents(bridge, TOPIC)).map((message) => message.text())).toEqual([
    "text",
    "bytes",
    '{"a":1}',
    "message",
    "[1,2]",
  ]);
  expect(await sender.status()).toMatchObject({ healthy: true, target: "t" });
});

it("goes through the middlewares of its configuration, and finds endpoints of the bridge by name", async () => {
  const bridge = bridgeOf();
  bridge.endpoint("jobs", TOPIC);
  await using sender = await openSender(bridge, { ref: "jobs" });
  await sender.send("x");
  expect(await contents(bridge, TOPIC)).toHaveLength(1);
});

it("returns the reply to a request", async () => {
  const bridge = bridgeOf();
  await using sender = await openSender(bridge, { memory: { topic: "t", request_reply: true } });
  await using receiver = await openReceiver(bridge, TOPIC);
  const pendingReply = sender.request("question");
  const batch = await receiver.receive();
  await batch.commit([reply(new Message(`answer to ${batch.messages[0]!.text()}`))]);
  expect((await pendingReply).text()).toBe("answer to question");

  const none = sender.request("question");
  await (await receiver.receive()).ack();
  await expect(none).rejects.toMatchObject({ code: "MQB_BRIDGE_NO_REPLY" });
});

/** A scripted sink. */
function sinks(behaviours: ((batch: MessageBatch) => Promise<readonly Outcome[] | undefined>)[]) {
  const opened: { closed: boolean; flushed: number }[] = [];
  const bridge = {
    async openPublisher(): Promise<Publisher> {
      const state = { closed: false, flushed: 0 };
      const send = behaviours[opened.length]!;
      opened.push(state);
      return {
        send: (batch) => send(batch),
        async flush() {
          state.flushed++;
        },
        async close() {
          state.closed = true;
        },
      };
    },
  };
  return { bridge, opened };
}

const connectionLost = new MqbError("TEST_CONNECTION_LOST", "connection", "connection lost");
const bad = new MqbError("TEST_BAD", "permanent", "bad");

it("rejects a failed message and reports batch outcomes by index", async () => {
  const { bridge, opened } = sinks([
    async (batch) => Array.from(batch, (one) => (one.text() === "bad" ? failed(bad) : { type: "accepted" })),
  ]);
  const sender = await openSender(bridge, TOPIC);
  await expect(sender.send("bad")).rejects.toBe(bad);
  await sender.send("good");
  expect(await sender.sendBatch(["good", "bad"])).toEqual([{ type: "accepted" }, failed(bad)]);
  await sender.close();
  expect(opened).toEqual([{ closed: true, flushed: 1 }]);
});

it("opens the sink again after its connection was lost", async () => {
  const { bridge, opened } = sinks([
    () => Promise.reject(connectionLost),
    async () => [failed(connectionLost)],
    async () => undefined,
  ]);
  const sender = await openSender(bridge, TOPIC);
  await expect(sender.send("a")).rejects.toBe(connectionLost);
  await expect(sender.send("b")).rejects.toBe(connectionLost);
  await sender.send("c");
  expect(opened.map(({ closed }) => closed)).toEqual([true, true, false]);
  await sender.close();
  expect(opened.map(({ closed }) => closed)).toEqual([true, true, true]);
});

it("rejects after close, which is idempotent", async () => {
  const sender = await openSender(bridgeOf(), TOPIC);
  await Promise.all([sender.close(), sender.close()]);
  await expect(sender.send("x")).rejects.toMatchObject({ code: "MQB_BRIDGE_CLOSED" });
});

it.each([[["failed"]], [[{ type: "error" }]], [[]], [false]])(
  "does not read the outcomes %j as a success",
  async (outcomes) => {
    const open = () => ({ send: async () => outcomes as never, close: async () => {} });
    const broken = { description: "", schema: ANY_CONFIG, output: { capabilities: () => ({}), open } };
    const plugin = definePlugin({ name: "broken", apiVersion: API_VERSION, endpoints: { broken } });
    await using sender = await openSender(bridgeOf(createRegistry([plugin])), { broken: {} } as never);
    await expect(sender.send("a")).rejects.toThrow(/valid outcome/);
  },
);

it.each([
  [true, 1],
  [false, 3],
])("a sink with ordered: %s gets %i of three concurrent sends at a time", async (ordered, peak) => {
  const publisher = new CollectingPublisher();
  const registry = createRegistry([fakePlugin({ sink: { publisher, output: { ordered } } })]);
  await using sender = await openSender(createBridge({ registry }), { custom: { name: "sink", config: {} } });

  publisher.stall();
  const sends = ["a", "b", "c"].map((text) => sender.send(text));
  await new Promise(setImmediate);
  publisher.release();
  await Promise.all(sends);
  expect([publisher.maxInFlight, publisher.messages.map((message) => message.text())]).toEqual([peak, ["a", "b", "c"]]);
});

/** A sink whose first connection fails "fails" and holds "slow" until `finishSlow`. It ignores signals. */
function withSlowSend(ordered: boolean) {
  const events: string[] = [];
  let finishSlow = (): void => {};
  const slow = new Promise<void>((resolve) => {
    finishSlow = resolve;
  });
  const publisher = {
    ordered,
    async send([message]: MessageBatch) {
      if (message!.text() === "fails") throw connectionLost;
      if (message!.text() === "slow") await slow;
      events.push(message!.text());
      return undefined;
    },
    close: async () => void events.push("close"),
  };
  return { bridge: { openPublisher: async () => publisher }, events, finishSlow };
}

it.each([
  [false, ["next", "close", "slow", "close"]],
  [true, ["slow", "close", "next", "close"]],
])("every close waits for the sends of a replaced connection (ordered: %s)", async (ordered, expected) => {
  const { bridge, events, finishSlow } = withSlowSend(ordered);
  const sender = await openSender(bridge, TOPIC);
  const slow = sender.send("slow");
  await expect(sender.send("fails")).rejects.toBe(connectionLost);
  const next = sender.send("next");

  void sender.close({ graceMs: Infinity });
  setImmediate(finishSlow);
  await sender.close();
  expect(events).toEqual(expected);
  await Promise.all([slow, next]);
});

it.each(["sending", "connecting"])("close abandons a call that hangs while %s", async (phase) => {
  const { bridge } = withSlowSend(false);
  const sender = await openSender(bridge, TOPIC);
  await expect(sender.send("fails")).rejects.toBe(connectionLost);
  if (phase === "connecting") bridge.openPublisher = () => new Promise(() => {});

  const failure = sender.request("slow").catch((error: unknown) => error);
  await sender.close({ graceMs: 1 });
  expect(await failure).toMatchObject({ code: "MQB_BRIDGE_ABANDONED" });
});

it.each([
  ["waits while sends complete", {}, undefined, 3],
  ["keeps to an explicit graceMs", { graceMs: 5000 }, undefined, 1],
  ["does not wait for a series of timeouts", {}, [failed(new Error("timed out"))], 1],
])("close %s", async (_name, options, outcomes, settled) => {
  vi.useFakeTimers({ toFake: ["performance", "setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const { bridge } = sinks([
    (batch) => new Promise((resolve) => setTimeout(() => resolve(outcomes), Number(batch.at(0).text()))),
  ]);
  const sender = await openSender(bridge, TOPIC);
  const sends = ["4000", "8000", "12000", "18000"].map((ms) => sender.send(ms).catch((error: MqbError) => error.code));

  await Promise.all([sender.close(options), vi.advanceTimersByTimeAsync(20_000)]);
  expect((await Promise.all(sends)).indexOf("MQB_BRIDGE_ABANDONED")).toBe(settled);
});

it("close reports accepted messages that a replaced connection could not flush", async () => {
  const { bridge } = withSlowSend(false);
  const publisher = { ...(await bridge.openPublisher()), flush: () => Promise.reject(bad) };
  const sender = await openSender({ openPublisher: async () => publisher }, TOPIC);
  await sender.send("accepted");
  await expect(sender.send("fails")).rejects.toBe(connectionLost);
  await expect(sender.close()).rejects.toBe(bad);
});

it("a send that is aborted in the queue of an ordered sink rejects at once, and is not written", async () => {
  const publisher = new CollectingPublisher();
  const registry = createRegistry([fakePlugin({ sink: { publisher, output: { ordered: true } } })]);
  await using sender = await openSender(createBridge({ registry }), { custom: { name: "sink", config: {} } });

  publisher.stall();
  const first = sender.send("a");
  await expect(sender.send("b", { signal: AbortSignal.timeout(1) })).rejects.toMatchObject({ name: "TimeoutError" });
  publisher.release();
  await Promise.all([first, sender.send("c")]);
  expect(publisher.messages.map((message) => message.text())).toEqual(["a", "c"]);
});

it("unreachable: keep does not hide an invalid configuration", async () => {
  const opening = openSender(bridgeOf(), { memroy: {} } as never, { unreachable: "keep" });
  await expect(opening).rejects.toMatchObject({ kind: "config" });
});
