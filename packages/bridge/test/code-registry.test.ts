import { batchOf, codeOf, describeError, Message, MqbError } from "@mqb/core/plugin";
import { describe, expect, expectTypeOf, it, vi } from "vitest";
import { type Bridge, type CodeEndpoint, createBridge, EndOfStream } from "../src/index.ts";
import { NEVER, texts } from "./setup.ts";

interface Settings {
  readonly topic: string;
}

/** Returns each batch once, then nothing. */
function listed(...batches: unknown[][]): CodeEndpoint & { words: string[][]; closed: number } {
  const endpoint = {
    words: [] as string[][],
    closed: 0,
    receiveBatch: () => batches.shift() as string[] | undefined,
    commit: (words: readonly string[]) => void endpoint.words.push([...words]),
    close: () => void endpoint.closed++,
  };
  return endpoint;
}

function kept(): CodeEndpoint & { got: string[] } {
  const endpoint = {
    got: [] as string[],
    sendBatch: (messages: readonly Message[]) => void endpoint.got.push(...texts(messages)),
  };
  return endpoint;
}

async function run(bridge: Bridge, route: object) {
  const created = bridge.route("r", { exit_on_empty: true, ...route });
  await created.start().catch(() => {});
  return await created.done;
}

describe("a custom endpoint", () => {
  it("drains a route and calls each factory once with the route and configuration", async () => {
    const bridge = createBridge();
    const calls: unknown[] = [];
    const from = listed([new Message("a"), "b"], [Buffer.from("c"), { d: 1 }]);
    const to = kept();
    bridge.registerEndpoint<Settings>("shelf", (route, config, { side }) => {
      expectTypeOf(config).toEqualTypeOf<Settings>();
      calls.push([route, config, side]);
      return side === "input" ? from : to;
    });
    const result = await run(bridge, {
      input: { shelf: { topic: "in" } },
      output: { custom: { name: "shelf", config: { topic: "out" } } },
    });
    expect(result).toMatchObject({ outcome: "completed", accounting: { received: 4, delivered: 4 } });
    expect(to.got).toEqual(["a", "b", "c", '{"d":1}']);
    expect(from.words).toEqual([
      ["ack", "ack"],
      ["ack", "ack"],
    ]);
    expect(from.closed).toBe(1);
    expect(calls).toEqual([
      ["r", { topic: "out" }, "output"],
      ["r", { topic: "in" }, "input"],
    ]);
  });

  it("reports failures and replies by index", async () => {
    const bridge = createBridge();
    const bad = Object.assign(new Error("bad"), { retryable: false });
    bridge.registerEndpoint("sink", () => ({
      sendBatch: (messages) => messages.map((_, i) => [undefined, bad, new Message("re")][i]),
    }));
    const publisher = await bridge.openPublisher({ sink: {} });
    expect(await publisher.send(batchOf(["a", "b", "c"].map((text) => new Message(text))), NEVER)).toEqual([
      { type: "accepted" },
      { type: "failed", error: bad },
      { type: "replied", message: expect.any(Message) },
    ]);
    await publisher.close();
  });

  it("dead-letters messages after a non-retryable error", async () => {
    const bridge = createBridge();
    bridge.registerEndpoint("from", () => listed(["a", "b"]));
    bridge.registerEndpoint("to", () => ({
      sendBatch() {
        throw Object.assign(new Error("no good"), { retryable: false });
      },
    }));
    const dead = kept();
    bridge.registerEndpoint("dead", () => dead);
    const output = { to: {}, middlewares: [{ dlq: { endpoint: { dead: {} } } }] };
    const result = await run(bridge, { input: { from: {} }, output });
    expect(result.accounting).toMatchObject({ deadLettered: 2, dropped: 0 });
    expect(dead.got).toHaveLength(2);
  });

  it("ends permanently on EndOfStream", async () => {
    const bridge = createBridge();
    const batches = [["a"]];
    bridge.registerEndpoint("from", () => ({
      receiveBatch() {
        const batch = batches.shift();
        if (!batch) throw new EndOfStream();
        return batch;
      },
    }));
    const result = await run(bridge, { input: { from: {} }, exit_on_empty: false });
    expect(result).toMatchObject({ outcome: "completed", accounting: { delivered: 1 } });
  });

  it("receives nacks by index when the sink rejects messages", async () => {
    const bridge = createBridge();
    const from = listed(["a", "b"], ["b"]);
    bridge.registerEndpoint("from", () => from, { input: { orderedCommit: false } });
    const lost = new MqbError("MQB_TEST", "connection", "the connection is lost");
    let times = 0;
    bridge.registerEndpoint("to", () => ({
      sendBatch: (messages) => messages.map((one) => (one.text() === "b" && times++ === 0 ? lost : null)),
    }));
    const result = await run(bridge, { input: { from: {} }, output: { to: {} }, reconnect_interval_ms: 1 });
    expect(from.words).toEqual([["ack", "nack"], ["ack"]]);
    expect(result.accounting).toMatchObject({ delivered: 2, nacked: 1 });
  });

  it("is rejected and closed if it lacks the method for its side", async () => {
    const bridge = createBridge();
    const from = listed();
    bridge.registerEndpoint("shelf", () => from);
    const result = await run(bridge, { input: { shelf: {} }, output: { shelf: {} } });
    expect(result.outcome).toBe("failed");
    expect(codeOf(result.error)).toBe("MQB_BRIDGE_NO_METHOD");
    expect(describeError(result.error)).toContain(
      '"shelf" cannot be an output: the object from its factory has no sendBatch',
    );
    expect(from.closed).toBe(1);
  });

  it.each([
    ["a factory that returns nothing", () => undefined, "MQB_BRIDGE_NO_OBJECT"],
    ["too many messages", () => ({ receiveBatch: () => new Array(513).fill("x") }), "MQB_BRIDGE_TOO_MANY"],
    ["a string instead of a list", () => ({ receiveBatch: () => "abc" }), "MQB_BRIDGE_NO_LIST"],
    ["bytes instead of a list", () => ({ receiveBatch: () => Buffer.from("abc") }), "MQB_BRIDGE_NO_LIST"],
    ["a number instead of a list", () => ({ receiveBatch: () => 3 }), "MQB_BRIDGE_NO_LIST"],
    ["a value that is not a message", () => ({ receiveBatch: () => [() => {}] }), "MQB_CORE_WRONG_TYPE"],
  ])("is rejected for %s", async (_, factory, code) => {
    const bridge = createBridge();
    bridge.registerEndpoint("shelf", factory as never);
    const result = await run(bridge, { input: { shelf: {} } });
    expect(result.outcome).toBe("failed");
    expect(codeOf(result.error)).toBe(code);
  });

  it("aborts a pending receive on close", async () => {
    const bridge = createBridge();
    bridge.registerEndpoint("shelf", () => ({
      receiveBatch: (_, signal) =>
        new Promise((resolve) => signal.addEventListener("abort", () => resolve([]), { once: true })),
    }));
    const consumer = await bridge.openConsumer({ custom: { name: "shelf", config: {} } });
    const waiting = consumer.receive(10, NEVER);
    await consumer.close();
    expect((await waiting).batch.length).toBe(0);
  });

  it("declares its capabilities", () => {
    const bridge = createBridge();
    bridge.registerEndpoint("plain", () => ({}));
    bridge.registerEndpoint("lossy", () => ({}), {
      input: { redelivery: "none" },
      output: { idempotent: { key: ["id"] } },
    });
    const level = (input: object, output: object) => bridge.check("r", { input, output }).plan?.guarantee.level;
    expect(level({ plain: {} }, { plain: {} })).toBe("at_least_once");
    expect(level({ lossy: {} }, { plain: {} })).toBe("at_most_once");
    expect(bridge.check("r", { input: { plain: {} }, output: { lossy: {} } }).plan?.output.output?.idempotent).toEqual({
      key: ["id"],
    });
  });

  it.each([
    ["shelf://letters?size=3", { url: "shelf://letters", size: "3" }],
    ["shelf:", {}],
  ])("can be written as the URI %s", async (uri, expected) => {
    await using bridge = createBridge();
    const factory = vi.fn((_route: string, _config: unknown) => kept());
    bridge.registerEndpoint("shelf", factory);
    await bridge.send(uri, "x");
    expect(factory.mock.calls[0]![1]).toEqual(expected);
  });
});

describe("a custom middleware", () => {
  const upper = (messages: readonly Message[]) =>
    messages.map((one) => (one.text().startsWith("x") ? null : one.text().toUpperCase()));

  async function with_(side: "input" | "output", middleware: object, ...batches: string[][]) {
    const bridge = createBridge();
    const from = listed(...batches);
    const to = kept();
    bridge.registerEndpoint("from", () => from);
    bridge.registerEndpoint("to", () => to);
    bridge.registerMiddleware("change", () => middleware);
    const on = (which: string) => (which === side ? { middlewares: [{ change: {} }] } : {});
    const result = await run(bridge, { input: { from: {}, ...on("input") }, output: { to: {}, ...on("output") } });
    return { result, from, to };
  }

  it.each([
    ["input", { onReceive: upper }],
    ["output", { onSend: upper }],
  ] as const)("changes and drops messages of an %s", async (side, middleware) => {
    const { result, from, to } = await with_(side, middleware, ["a", "x1", "b"], ["x2", "x3"], ["c"]);
    expect(to.got).toEqual(["A", "B", "C"]);
    expect(from.words).toEqual([["ack", "ack", "ack"], ["ack", "ack"], ["ack"]]);
    expect(result).toMatchObject({
      outcome: "completed",
      accounting: { received: 6, delivered: 3, filtered: 3, inFlight: 0 },
    });
  });

  it("passes all messages if it has no function for the side", async () => {
    const { to } = await with_("input", { onSend: upper }, ["a", "x"]);
    expect(to.got).toEqual(["a", "x"]);
  });

  it.each([
    ["too short a list", (messages: readonly Message[]) => messages.slice(1)],
    ["nothing", () => undefined],
  ])("fails the route when it returns %s", async (_, onReceive) => {
    const { result, from } = await with_("input", { onReceive }, ["a", "b"]);
    expect(result.outcome).toBe("failed");
    expect(codeOf(result.error)).toBe("MQB_BRIDGE_WRONG_COUNT");
    expect(describeError(result.error)).toContain('onReceive of "change" must return an array of 2');
    expect(from.words).toEqual([]);
  });

  it("is closed once, after the inner endpoint", async () => {
    const bridge = createBridge();
    const order: string[] = [];
    bridge.registerEndpoint(
      "end",
      () => ({ sendBatch() {}, receiveBatch() {}, close: () => void order.push("end") }) as never,
    );
    bridge.registerMiddleware("change", () => ({ close: () => void order.push("change") }));
    const endpoint = { end: {}, middlewares: [{ change: {} }] };
    for (const opened of [await bridge.openPublisher(endpoint), await bridge.openConsumer(endpoint)]) {
      await Promise.all([opened.close(), opened.close()]);
      expect(order.splice(0)).toEqual(["end", "change"]);
    }
  });

  it.each([
    ["id", "input", {}, "at_least_once"],
    ["id", "input", { keepIds: true }, "at_least_once"],
    ["id", "input", { deterministic: true }, "at_least_once"],
    ["id", "input", { deterministic: true, keepIds: true }, "effectively_once"],
    ["id", "output", { deterministic: true, keepIds: true }, "at_least_once"],
    ["position", "input", {}, "at_least_once"],
    ["position", "input", { deterministic: true }, "effectively_once"],
    ["payload", "output", {}, "at_least_once"],
    ["payload", "output", { deterministic: true }, "effectively_once"],
  ] as const)("with a sink keyed by %s, on the %s with %j, is %s", (key, side, options, level) => {
    const bridge = createBridge();
    bridge.registerEndpoint("from", () => ({}), { input: { stableIds: true, positions: "replayable" } });
    bridge.registerEndpoint("to", () => ({}), { output: { idempotent: { key: [key] } } });
    bridge.registerMiddleware("change", () => ({ onReceive: upper }), options);
    const on = (which: string) => (which === side ? { middlewares: [{ change: {} }] } : {});
    const { plan } = bridge.check("r", { input: { from: {}, ...on("input") }, output: { to: {}, ...on("output") } });
    expect(plan?.guarantee.level).toBe(level);
  });

  it("works with a sink that names by position", () => {
    const bridge = createBridge();
    bridge.registerEndpoint("from", () => ({}), { input: { positions: "replayable" } });
    bridge.registerEndpoint("to", () => ({}), {
      output: { idempotent: { key: ["position"] }, requiresPositions: "name_by: position" },
    });
    bridge.registerMiddleware("change", () => ({ onReceive: upper }));
    const input = { from: {}, middlewares: [{ change: {} }] };
    const { plan, problems } = bridge.check("r", { input, output: { to: {} } });
    expect([problems, plan?.guarantee.level]).toEqual([[], "at_least_once"]);
  });

  it.each([true, false])("gives replacements the original id with keepIds: %s", async (keepIds) => {
    const bridge = createBridge();
    const sent = [new Message("a"), new Message("b"), new Message("c")];
    const own = new Message("B", new Map([["own", "yes"]]));
    bridge.registerEndpoint("from", () => listed(sent));
    bridge.registerMiddleware("change", () => ({ onReceive: ([a]) => [a, own, null] as const }), { keepIds });
    const consumer = await bridge.openConsumer({ from: {}, middlewares: [{ change: {} }] });
    const { batch } = await consumer.receive(10, NEVER);
    const got = [...batch];
    expect(texts(got)).toEqual(["a", "B"]);
    expect(got.map(({ id }) => id)).toEqual([sent[0]!.id, keepIds ? sent[1]!.id : own.id]);
    expect([...got[1]!.metadata]).toEqual([["own", "yes"]]);
    await consumer.close();
  });

  it("keeps the id and the metadata of a message whose payload it changes", async () => {
    const bridge = createBridge();
    bridge.registerMiddleware("change", (route, config, { path }) => {
      expect([route, config, path]).toEqual(["direct", { by: 1 }, "output.middlewares[0].change"]);
      return { onSend: async (messages) => messages.map(() => "new") };
    });
    const got: Message[] = [];
    bridge.registerEndpoint("to", () => ({ sendBatch: (messages) => void got.push(...messages) }));
    const publisher = await bridge.openPublisher({ to: {}, middlewares: [{ change: { by: 1 } }] });
    const sent = new Message("old", new Map([["k", "v"]]));
    await publisher.send(batchOf([sent]), NEVER);
    expect(got[0]!.id).toBe(sent.id);
    expect([...got[0]!.metadata]).toEqual([["k", "v"]]);
    expect(got[0]!.text()).toBe("new");
  });
});

describe("names", () => {
  const isKnown = (bridge: Bridge, output: object) =>
    bridge.check("r", { input: { static: "x" }, output }).plan !== undefined;

  it("cannot be registered twice", () => {
    const bridge = createBridge();
    bridge.registerEndpoint("shelf", () => ({}));
    for (const name of ["shelf", "memory", "custom"]) {
      expect(() => bridge.registerEndpoint(name, () => ({})), name).toThrow(MqbError);
    }
    expect(() => bridge.registerMiddleware("retry", () => ({}))).toThrow(/"retry" is provided by two/);

    // An endpoint and a middleware may have one name.
    bridge.registerMiddleware("shelf", () => ({}));
    expect(isKnown(bridge, { shelf: {}, middlewares: [{ shelf: {} }] })).toBe(true);
  });

  it("can be unregistered, which reports whether they existed", () => {
    const bridge = createBridge();
    bridge.registerEndpoint("shelf", () => ({}));
    bridge.registerMiddleware("mask", () => ({}));
    expect(bridge.unregisterEndpoint("mask")).toBe(false);
    expect(bridge.unregisterEndpoint("memory")).toBe(false);
    expect(bridge.unregisterEndpoint("shelf")).toBe(true);
    expect(bridge.unregisterEndpoint("shelf")).toBe(false);
    expect(bridge.unregisterMiddleware("mask")).toBe(true);
    expect(isKnown(bridge, { shelf: {} })).toBe(false);
    bridge.registerEndpoint("shelf", () => ({}));
    expect(isKnown(bridge, { shelf: {} })).toBe(true);
  });

  it("need a function", () => {
    const bridge = createBridge();
    expect(() => bridge.registerEndpoint("a", {} as never)).toThrow(TypeError);
    expect(() => bridge.registerMiddleware("a", undefined as never)).toThrow(TypeError);
    expect(isKnown(bridge, { a: {} })).toBe(false);
  });
});
