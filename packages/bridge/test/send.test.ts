import { AsyncLocalStorage } from "node:async_hooks";
import {
  ACCEPTED,
  API_VERSION,
  batchOf,
  defineEndpoint,
  definePlugin,
  type EndpointStatus,
  failed,
  type OutputCapabilities,
  type Publisher,
  reply,
} from "@mqb/core/plugin";
import { classify } from "@mqb/core/unstable";
import { ANY_CONFIG, FakeClock } from "@mqb/testkit";
import { describe, expect, it, vi } from "vitest";
import {
  type BridgeOptions,
  createBridge,
  Message,
  MqbError,
  type Outcome,
  openReceiver,
  SendBatchError,
  silentLogger,
  type Target,
} from "../src/index.ts";
import { contents, texts } from "./setup.ts";

const TOPIC = { memory: { topic: "t" } };
const SINK = { sink: { topic: "orders" } } as Target;
const NEVER_FULL = { buffer: { max_messages: 3, max_delay_ms: 3_600_000 } };

const connectionLost = new MqbError("TEST_CONNECTION_LOST", "connection", "connection lost");
const invalid = new MqbError("TEST_INVALID", "permanent", "too large");
const busy = new MqbError("TEST_BUSY", "retryable", "busy");
const FAILURES: Readonly<Record<string, MqbError>> = { lost: connectionLost, invalid, busy };

const tick = () => new Promise(setImmediate);
const rejection = (promise: Promise<unknown>) =>
  promise.then(
    () => expect.unreachable(),
    (error: unknown) => error as MqbError,
  );

/**
 * A bridge with the ordered target `SINK`, which records its calls. It fails the messages that are named in `FAILURES`, and
 * holds a write with the message "slow" until `release`. It ignores signals.
 */
function setUp(capabilities: Partial<OutputCapabilities> = {}, options: BridgeOptions = {}) {
  const events: string[] = [];
  let release = (): void => {};
  const released = new Promise<void>((resolve) => (release = resolve));
  const caller = new AsyncLocalStorage<string>();
  const sink = {
    opened: [] as unknown[],
    status: {} as Partial<EndpointStatus>,
    beforeOpen: async (): Promise<void> => {},
    flush: async (): Promise<void> => {},
    async send(batch) {
      const written = texts(batch);
      events.push(written.join());
      if (written.includes("slow")) await released;
      return written.map((text): Outcome => (FAILURES[text] ? failed(FAILURES[text]) : ACCEPTED));
    },
  } satisfies Record<string, unknown> & Pick<Publisher, "send">;

  const endpoint = defineEndpoint({
    description: "Records its calls",
    schema: ANY_CONFIG,
    output: {
      capabilities: () => capabilities,
      async open(config, { beforeSend }) {
        await sink.beforeOpen();
        sink.opened.push(structuredClone(config));
        const signed = (message: Message) => new Message(message.text() + (caller.getStore() ?? ""));
        beforeSend?.set("test", (batch) => batchOf(Array.from(batch, signed)));
        return {
          send: (batch) => sink.send(batch),
          status: () => ({ healthy: true, target: "orders", ...sink.status }),
          flush() {
            events.push("flush");
            return sink.flush();
          },
          close: async () => void events.push("close"),
        };
      },
    },
  });
  const plugin = definePlugin({ name: "test", apiVersion: API_VERSION, endpoints: { sink: endpoint } });
  return { bridge: createBridge({ plugins: [plugin], log: silentLogger, ...options }), sink, events, release, caller };
}

describe("a send", () => {
  it("takes messages, strings, bytes and values, and a URI, a configuration or a name", async () => {
    await using bridge = createBridge({ endpoints: { jobs: TOPIC } });
    await bridge.send("memory://t", "text");
    await bridge.send(TOPIC, Buffer.from("bytes"));
    await bridge.send({ ref: "jobs" }, { a: 1 });
    await bridge.sendBatch(TOPIC, [new Message("message"), [1, 2]]);
    await bridge.sendBatch(TOPIC, []);
    expect(texts(await contents(bridge, TOPIC))).toEqual(["text", "bytes", '{"a":1}', "message", "[1,2]"]);
  });

  it("shares the connection of an equal target, even if its object is changed later", async () => {
    const { bridge, sink } = setUp();
    const reused = { sink: { topic: "a", size: 1 } };
    await bridge.send(reused as Target, "x");
    reused.sink.topic = "b";
    await bridge.send(reused as Target, "x");
    await bridge.send({ sink: { size: 1, topic: "a" } } as Target, "x");
    expect(sink.opened).toMatchObject([{ topic: "a" }, { topic: "b" }]);
  });

  it("names the target and the cause, but no secret", async () => {
    const { bridge } = setUp({}, { redact: (text) => text.replace("large", "***") });
    const error = await rejection(bridge.send({ sink: { url: "x://u:hunter2@h?k=hunter2" } } as Target, "invalid"));
    expect(error).toMatchObject({ code: "MQB_BRIDGE_SEND_FAILED", cause: invalid });
    expect(error.message).toBe('cannot send to sink "x://u:***@h": too ***');

    const unknown = await rejection(bridge.send("amqp://u:hunter2@h/q?password=hunter2", "x"));
    expect(unknown).toMatchObject({ kind: "config", message: expect.stringContaining("amqp://u:***@h/q: ") });
    expect(unknown.message).not.toContain("hunter2");
  });

  it.each([undefined, null, "", {}])("to the target %j rejects, instead of discarding the message", async (target) => {
    const error = await rejection(setUp().bridge.send(target as Target, "x"));
    expect(error).toMatchObject({ kind: "config", cause: { code: "MQB_BRIDGE_NO_TARGET" } });
  });

  it.each([
    [["invalid"], "invalid"],
    [["busy"], "transient"],
    [["lost"], "outage"],
    [["invalid", "busy"], "transient"],
  ])("of %j fails as %s", async (bodies, expected) => {
    expect(classify(await rejection(setUp().bridge.sendBatch(SINK, bodies)))).toBe(expected);
  });

  it("of a batch rejects if any message has failed", async () => {
    const error = await rejection(setUp().bridge.sendBatch(SINK, ["a", "invalid", "b"]));
    expect(error).toBeInstanceOf(SendBatchError);
    expect(error).toMatchObject({
      message: '1 of 3 messages failed: cannot send to sink "orders": too large',
      cause: invalid,
      outcomes: [ACCEPTED, failed(invalid), ACCEPTED],
    });
  });

  it.each([[["failed"]], [[{ type: "error" }]], [[]], [false]])("does not read %j as a success", async (outcomes) => {
    const { bridge, sink } = setUp();
    sink.send = async () => outcomes as never;
    await expect(bridge.send(SINK, "a")).rejects.toThrow(/valid outcome/);
  });

  it("that loses its connection in a handler is retried, even if the source cannot redeliver", async () => {
    const { bridge, events } = setUp();
    await bridge.send(TOPIC, "x");
    const handler = (_: Message, { attempt }: { attempt: number }) => bridge.send(SINK, attempt < 2 ? "lost" : "sent");
    const route = bridge.route("r", { input: TOPIC, handler, max_attempts: 1 }, { limit: 1 });
    await route.start();
    expect((await route.done).accounting).toMatchObject({ delivered: 1, dropped: 0, nacked: 0 });
    expect(events.at(-1)).toBe("sent");
  });
});

describe("overlapping sends", () => {
  it.each([true, false])(
    "are written together in call order, with their own results (ordered: %s)",
    async (ordered) => {
      const { bridge, events, release } = setUp({ ordered });
      const results = Promise.allSettled(["slow", "a", "invalid", "b"].map((text) => bridge.send(SINK, text)));
      await tick();
      release();
      expect((await results).map(({ status }) => status)).toEqual(["fulfilled", "fulfilled", "rejected", "fulfilled"]);
      expect(events).toEqual(["slow", "a,invalid,b"]);
    },
  );

  it("are prepared in the async context of their own caller", async () => {
    const { bridge, events, caller } = setUp();
    await Promise.all(["1", "2", "3"].map((name) => caller.run(name, () => bridge.send(SINK, "from "))));
    expect(events).toEqual(["from 1", "from 2,from 3"]);
  });

  it("all get the error of a failed write", async () => {
    const { bridge, sink } = setUp();
    sink.send = () => Promise.reject(busy);
    const errors = await Promise.all(["a", "b", "c"].map((text) => rejection(bridge.send(SINK, text))));
    expect(errors.map(({ cause }) => cause)).toEqual([busy, busy, busy]);
  });

  it("are not combined for a target that replies", async () => {
    const { bridge, events } = setUp({ replies: true, ordered: false });
    void bridge.send(SINK, "slow");
    await Promise.all([bridge.send(SINK, "a"), bridge.send(SINK, "b")]);
    expect(events).toEqual(["slow", "a", "b"]);
  });

  it.each(["directly", "by name"])("fill the buffer of a target that is given %s", async (how) => {
    const buffered = { ...(SINK as object), middlewares: [NEVER_FULL] };
    const { bridge, events } = setUp({}, { endpoints: { buffered } });
    const target = how === "directly" ? buffered : { ref: "buffered" };
    await Promise.all(["a", "b", "c"].map((text) => bridge.send(target, text)));
    expect(events).toEqual(["a,b,c"]);
  });

  it("are aborted separately, and one that still waits is not written", async () => {
    const { bridge, events, release } = setUp();
    const abort = new AbortController();
    const send = (text: string, signal?: AbortSignal) => bridge.send(SINK, text, { signal });
    const kept = [send("first"), send("slow")];
    const aborted = [send("joined", abort.signal)];
    await tick();
    aborted.push(send("waiting", abort.signal));
    kept.push(send("last"));
    await tick();

    abort.abort();
    for (const error of await Promise.all(aborted.map(rejection))) expect(error).toBe(abort.signal.reason);
    release();
    await Promise.all(kept);
    expect(events).toEqual(["first", "slow,joined", "last"]);
  });
});

describe("the connection", () => {
  it("is replaced after a connection error, before the sends that wait", async () => {
    const { bridge, events } = setUp();
    const [lost, ...waiting] = ["lost", "a", "b"].map((text) => bridge.send(SINK, text));
    await Promise.all([rejection(lost!), ...waiting]);
    expect(events).toEqual(["lost", "flush", "close", "a,b"]);
  });

  it.each([
    ["once if it becomes unhealthy while idle", { healthy: false }, 2],
    ["never while it retries accepted messages", { healthy: false, pending: 1 }, 1],
  ])("is replaced %s", async (_, status, connections) => {
    const { bridge, sink } = setUp();
    await bridge.send(SINK, "a");
    sink.status = status;
    for (const text of ["b", "c", "d"]) await bridge.send(SINK, text);
    expect(sink.opened).toHaveLength(connections);
  });

  it.each(["first", "next"])("is attempted again at once if the %s one cannot be opened", async (which) => {
    const { bridge, sink } = setUp();
    if (which === "next") await rejection(bridge.send(SINK, "lost"));
    sink.beforeOpen = vi.fn(async () => {}).mockRejectedValueOnce(connectionLost);
    expect(await rejection(bridge.send(SINK, "a"))).toMatchObject({ cause: connectionLost, outage: "unreachable" });
    await bridge.send(SINK, "b");
  });

  it("has a time limit for opening", async () => {
    const clock = new FakeClock();
    const { bridge, sink } = setUp({}, { clock });
    sink.beforeOpen = () => new Promise(() => {});
    const error = rejection(bridge.send(SINK, "a"));
    await clock.advance(10_000);
    expect(await error).toMatchObject({ cause: { code: "MQB_BRIDGE_OPEN_TIMEOUT" } });
  });
});

it("a request returns its reply, and fails without one", async () => {
  await using bridge = createBridge();
  await using receiver = await openReceiver(bridge, TOPIC);
  const target = { memory: { topic: "t", request_reply: true } };
  const pendingReply = bridge.request(target, "question");
  const batch = await receiver.receive();
  await batch.commit([reply(new Message(`answer to ${batch.messages[0]!.text()}`))]);
  expect((await pendingReply).text()).toBe("answer to question");

  const none = bridge.request(target, "question");
  await (await receiver.receive()).ack();
  await expect(none).rejects.toMatchObject({ code: "MQB_BRIDGE_NO_REPLY" });
});

describe("stop", () => {
  it("waits for the pending sends, flushes and closes once, and rejects later sends", async () => {
    const { bridge, events, release } = setUp({}, { clock: new FakeClock() });
    const sends = ["slow", "a"].map((text) => bridge.send(SINK, text));
    const stops = [bridge.stop({ graceMs: Infinity }), bridge.stop()];
    setImmediate(release);
    await Promise.all([...sends, ...stops]);

    await expect(bridge.send(SINK, "b")).rejects.toThrow('cannot send to sink "orders": the bridge has stopped');
    expect(events).toEqual(["slow", "a", "flush", "close"]);
  });

  it.each([[[]], [[NEVER_FULL]]])(
    "lets a handler send to a new target with the middlewares %j",
    async (middlewares) => {
      const { bridge, events } = setUp();
      let stopping: Promise<unknown> | undefined;
      const handler = async () => {
        stopping = bridge.stop({ graceMs: 60_000 });
        await tick();
        await bridge.send({ ...(SINK as object), middlewares }, "late");
      };
      const route = bridge.route("r", { input: TOPIC, handler });
      await route.start();
      await bridge.send(TOPIC, "x");

      expect((await route.done).accounting).toMatchObject({ delivered: 1 });
      await stopping;
      expect(events.filter((event) => event !== "flush")).toEqual(["late", "close"]);
    },
  );

  it.each(["sending", "connecting", "reconnecting"])("abandons a call that hangs while %s", async (phase) => {
    const { bridge, sink } = setUp({}, { graceMs: 1 });
    if (phase === "reconnecting") await rejection(bridge.send(SINK, "lost"));
    if (phase !== "sending") sink.beforeOpen = () => new Promise(() => {});

    const error = rejection(bridge.send(SINK, "slow"));
    await bridge.stop();
    expect(await error).toMatchObject({ cause: { code: "MQB_BRIDGE_ABANDONED" } });
  });

  it.each(["current", "replaced"])("closes a %s connection that cannot be flushed, and rejects", async (which) => {
    const { bridge, sink, events } = setUp();
    sink.flush = () => Promise.reject(busy);
    await bridge.send(SINK, "accepted");
    if (which === "replaced") await rejection(bridge.send(SINK, "lost"));

    await expect(bridge.stop()).rejects.toMatchObject({ code: "MQB_BRIDGE_NOT_FLUSHED", cause: busy });
    expect(events.at(-1)).toBe("close");
  });

  it("does not wait forever for a flush", async () => {
    const clock = new FakeClock();
    const { bridge, sink } = setUp({}, { clock });
    sink.flush = () => new Promise(() => {});
    await bridge.send(SINK, "accepted");

    const error = rejection(bridge.stop());
    await tick();
    await clock.advance(5000);
    expect((await error).message).toContain('sink "orders" did not flush in time');
  });
});
