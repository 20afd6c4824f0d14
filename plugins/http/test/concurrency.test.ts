import { createBridge, createRegistry } from "@mqb/core";
import type { InputCapabilities } from "@mqb/core/plugin";
import { batchOf, Message } from "@mqb/sdk";
import type { CopyRequest, RawConfig } from "@mqb/sdk/commands";
import standard from "@mqb/standard";
import { FakeClock, fakePlugin, httpStub, messageBatch, ScriptedConsumer } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { temporaryBaseDir } from "../../../scripts/testing/base-dir.ts";
import { httpSchema } from "../src/config.ts";
import { copy } from "../src/copy.ts";
import plugin from "../src/index.ts";
import { ConcurrencyLimit, concurrencyRange } from "../src/sink/concurrency.ts";
import { forever, sink } from "./support.ts";

/** Returns a function whose calls resolve in groups of `size`, so that a test hangs unless that many are in flight. */
function barrier(size: number): () => Promise<void> {
  const waiting: (() => void)[] = [];
  return () =>
    new Promise((resolve) => {
      if (waiting.push(resolve) === size) for (const release of waiting.splice(0)) release();
    });
}

async function drain(batches: readonly Message[][], output: object, concurrency = 1): Promise<void> {
  const consumer = new ScriptedConsumer();
  for (const messages of batches) consumer.push(batchOf(messages));
  const fakes = fakePlugin({ source: { consumer: consumer.pushEnd(), input: { orderKeys: ["key"] } } });
  const bridge = createBridge({ registry: createRegistry([plugin, standard, fakes]), baseDir: temporaryBaseDir() });
  const config: object = { input: { source: {} }, output, concurrency };
  const route = bridge.route("r", config);
  await route.start();
  await route.done;
}

describe("adaptive_concurrency", () => {
  it("rises with fast responses, falls with slow ones, and stays at its minimum for a minute after a failure", async () => {
    const clock = new FakeClock();
    const limit = new ConcurrencyLimit({ min: 2, max: 8, timeoutMs: 30_000, clock });
    const after = (count: number, ms: number): number => {
      for (let i = 0; i < count; i++) limit.succeeded(clock.monotonic() - ms);
      return limit.perBatch(1);
    };

    expect([after(0, 5), after(3, 5), after(9, 1000)]).toEqual([2, 5, 8]);
    expect([limit.perBatch(2), limit.perBatch(8)]).toEqual([4, 2]);
    expect([after(1, 1001), after(9, 1001), after(9, 5)]).toEqual([7, 2, 8]);
    limit.failed();
    await clock.advance(59_999);
    expect(after(9, 5)).toBe(2);
    await clock.advance(1);
    expect(after(9, 5)).toBe(8);
  });

  it.each<[object, Partial<InputCapabilities>, number, number]>([
    [{}, {}, 20, 20],
    [{ adaptive_concurrency: 100 }, {}, 20, 100],
    [{ adaptive_concurrency: 100, batch_concurrency: 200 }, {}, 200, 200],
    [{ adaptive_concurrency: 100, batch_concurrency: 1 }, {}, 1, 1],
    [{ adaptive_concurrency: 100 }, { keepsOrder: "is an outbox" }, 1, 1],
    [{ adaptive_concurrency: 100 }, { changes: true }, 20, 20],
  ])("with %j from a source with %j ranges from %i to %i", (options, input, min, max) => {
    const config = httpSchema.parse({ url: "http://api", ...options });
    expect(concurrencyRange(config, input as InputCapabilities)).toEqual({ min, max });
  });

  it("adds requests within a batch, and removes them when the server throttles", async () => {
    const [six, two] = [barrier(6), barrier(2)];
    const peaks = { raised: 0, reset: 0 };
    let phase: keyof typeof peaks = "raised";
    let open = 0;
    await using api = await httpStub(async ({ text }) => {
      if (text === "throttled") return { status: 429 };
      peaks[phase] = Math.max(peaks[phase], ++open);
      if (phase === "reset") await two();
      else if (api.requests.length > 4) await six();
      open -= 1;
      return {};
    });
    await using opened = await sink(
      { url: api.url, batch_concurrency: 2, adaptive_concurrency: 6 },
      [],
      new FakeClock(),
    );

    const raised = await opened.end.send(messageBatch(4 + 18), forever());
    await opened.end.send(batchOf([new Message("throttled")]), forever());
    phase = "reset";
    const reset = await opened.end.send(messageBatch(20), forever());

    expect(peaks).toEqual({ raised: 6, reset: 2 });
    expect([...raised!, ...reset!].map(({ type }) => type)).toEqual(new Array(42).fill("replied"));
  });
});

describe("order_by_key", () => {
  const RETRY = { retry: { max_attempts: 3, initial_interval_ms: 1 } };
  const keyed = (text: string): Message => new Message(text, new Map([["key", text[0]!]]));

  const OUTPUTS = {
    alone: (target: object) => target,
    "with retry": (target: object) => ({ ...target, middlewares: [RETRY] }),
    "in a fan-out": (target: object) => ({ fanout: [{ null: null }, target] }),
    "in a switch": (target: object) => ({ switch: { metadata_key: "key", cases: { a: target }, default: target } }),
    "in a request": (target: object) => ({
      request: { to: { ...target, middlewares: [RETRY] }, forward_to: { null: null } },
    }),
  };

  it.each([
    [500, "alone", 1],
    [429, "alone", 1],
    [500, "alone", 4],
    [500, "with retry", 1],
    [500, "in a fan-out", 1],
    [429, "in a fan-out", 4],
    [500, "in a switch", 1],
    [429, "in a switch", 4],
    [500, "in a request", 1],
  ] as const)("keeps each key in order across a %i, %s and at concurrency %i", async (status, place, concurrency) => {
    const failing = new Set(["a0", "b3", "c5"]);
    const applied: Record<string, string> = { a: "", b: "", c: "" };
    await using api = await httpStub(({ text }) => {
      if (failing.delete(text)) return { status };
      applied[text[0]!] += text[1]!;
      return {};
    });
    const batches = ["0123", "4567"].map((versions) =>
      [...versions].flatMap((version) => [..."abc"].map((key) => keyed(key + version))),
    );

    await drain(batches, OUTPUTS[place]({ http: { url: api.url, order_by_key: true } }), concurrency);
    expect(applied).toEqual({ a: "01234567", b: "01234567", c: "01234567" });
  });

  it.each([
    [500, 1],
    [429, 4],
  ])("sends packed messages in order across a %i, at concurrency %i", async (status, concurrency) => {
    const failing = new Set(["a0", "a4"]);
    const applied: string[] = [];
    await using api = await httpStub(({ text }) => {
      const members = text.match(/a\d/g)!;
      if (failing.delete(members[0]!)) return { status };
      applied.push(...members);
      return {};
    });
    const batches = ["0123", "4567"].map((versions) => [...versions].map((version) => keyed(`a${version}`)));
    const pack = { format: "benthos_binary", max_messages: 2 };

    await drain(batches, { http: { url: api.url, order_by_key: true }, middlewares: [{ pack }] }, concurrency);
    expect(applied.join(" ")).toBe("a0 a1 a2 a3 a4 a5 a6 a7");
  });

  it("continues with other keys while one waits for its response", async () => {
    const others = Promise.withResolvers<void>();
    await using api = await httpStub(async ({ text }) => {
      if (text === "a0") await others.promise;
      if (text === "b2") others.resolve();
      return {};
    });

    await drain([["a0", "b0", "a1", "b1", "b2"].map(keyed)], { http: { url: api.url, order_by_key: true } });
    expect(api.requests.map(({ text }) => text).filter((text) => text !== "a0")).toEqual(["b0", "b1", "b2", "a1"]);
  });

  it("sends the later messages of a key after one that the server rejects", async () => {
    await using api = await httpStub(({ text }) => (text === "a1" ? { status: 422 } : {}));
    await drain([["a0", "a1", "a2", "a3"].map(keyed)], { http: { url: api.url, order_by_key: true } });
    expect(api.requests.map(({ text }) => text)).toEqual(["a0", "a1", "a2", "a3"]);
  });

  it("has one message of a key in flight if a request has several", async () => {
    await using api = await httpStub(() => ({}));
    const messages = [0, 1, 2].map((version) => new Message(`{"v":${version}}`, new Map([["key", "a"]])));
    await drain([messages], { http: { url: api.url, order_by_key: true, batch_size: 2, body_format: "ndjson" } });
    expect(api.requests.map(({ text }) => text.trim())).toEqual(['{"v":0}', '{"v":1}', '{"v":2}']);
  });

  it.each([
    [true, [keyed("a0"), keyed("b0"), new Message("x"), new Message("x")]],
    [false, [keyed("a0"), keyed("a1"), keyed("a2"), keyed("a3")]],
  ])("set to %s sends independent messages at the same time", async (isOrdered, messages) => {
    const all = barrier(messages.length);
    await using api = await httpStub(() => all().then(() => ({})));
    await drain([messages], { http: { url: api.url, order_by_key: isOrdered } });
    expect(api.requests).toHaveLength(messages.length);
  });
});

it.each<[RawConfig, Partial<CopyRequest>, number | undefined, boolean | undefined]>([
  [{}, {}, 100, true],
  [{ adaptive_concurrency: 50, order_by_key: false }, {}, 50, false],
  [{ batch_concurrency: 8 }, {}, undefined, true],
  [{ pass_through_status: true }, {}, undefined, true],
  [{ batch_size: 100 }, {}, undefined, undefined],
  [{ custom_headers: { "content-type": "application/x-ndjson" } }, {}, undefined, undefined],
  [{}, { nesting: "branch" }, 100, true],
  [{ method: "GET" }, { nesting: "part" }, 100, undefined],
  [{}, { peer: { replies: true } }, undefined, undefined],
])("the short form %j with %j has adaptive_concurrency %s and order_by_key %s", (written, request, ...expected) => {
  const { config } = copy.target!({ url: "http://api/in", ...written }, { peer: {}, ...request } as CopyRequest);
  expect([config["adaptive_concurrency"], config["order_by_key"]]).toEqual(expected);
});
