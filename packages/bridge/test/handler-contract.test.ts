// The rules that hold for every kind of handler.

import type { SourcePosition } from "@mqb/core";
import {
  ACCEPTED,
  batchOf,
  type Consumer,
  EMPTY_DELIVERY,
  failed,
  Message,
  type MessageBatch,
  onAbort,
} from "@mqb/sdk";
import { FakeClock, fakePlugin, recordingLogger } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import * as z from "zod";
import {
  batchCommand,
  command,
  createBridge,
  type HandlerContext,
  type HandlerWrapper,
  jsonMessage,
  wrapHandler,
} from "../src/index.ts";

type Handle = (message: Message, context: HandlerContext) => unknown;

interface Scenario {
  readonly handle: Handle;
  readonly payloads?: readonly string[];
  readonly timeoutMs?: number;
  readonly wrappers?: readonly HandlerWrapper[];
  /** The sink fails this payload once. */
  readonly failsOnce?: string;
  readonly route?: object;
  readonly responds?: boolean;
}

const KINDS = ["plain", "typed", "batch"] as const;
const TRACEPARENT = `00-${"1".repeat(32)}-${"2".repeat(16)}-01`;
const hang = () => new Promise<never>(() => {});
const texts = (messages: readonly Message[]) => messages.map((message) => message.text());

function toHandler(kind: (typeof KINDS)[number], { handle, wrappers = [] }: Scenario) {
  const call = (message: Message, context: HandlerContext) => handle(message, context) as Promise<Message>;
  if (kind === "typed")
    return wrapHandler(
      command(z.number(), (_, message, context) => call(message, context)),
      ...wrappers,
    );
  if (kind === "plain") return wrapHandler(call, ...wrappers);
  return wrapHandler(
    batchCommand((messages, context) => Promise.all(messages.map((message) => call(message, context)))),
    ...wrappers,
  );
}

/** A log with one batch. It adds each payload that is not nacked to `acked`. */
function logSource(payloads: readonly string[], acked: string[]): Consumer {
  const metadata = { "mqb.id": "order", traceparent: TRACEPARENT, authorization: "Bearer hunter2" };
  const batch = batchOf(payloads.map((payload) => new Message(payload, metadata)));
  batch.positions = (index) => ({ partition: { id: "log", settled: undefined }, offset: BigInt(index) });
  let isRead = false;

  return {
    async receive(_, signal) {
      if (isRead) return await new Promise((resolve) => onAbort(signal, () => resolve(EMPTY_DELIVERY)));
      isRead = true;
      return {
        batch,
        commit: async (given) => void acked.push(...payloads.filter((_, index) => given?.[index]?.type !== "nack")),
      };
    },
    close: async () => {},
  };
}

async function start(kind: (typeof KINDS)[number], scenario: Scenario) {
  const { payloads = ["1"], timeoutMs } = scenario;
  const handler = { run: toHandler(kind, scenario), timeout_ms: timeoutMs };

  const seen = {
    acked: [] as string[],
    sent: [] as Message[],
    letters: [] as Message[],
    positions: [] as (SourcePosition | undefined)[],
  };
  const failing = new Set([scenario.failsOnce]);
  const send = async (batch: MessageBatch) =>
    Array.from(batch, (message, index) => {
      if (failing.delete(message.text())) return failed(new Error("busy"));
      seen.sent.push(message);
      seen.positions.push(batch.positions?.(index));
      return ACCEPTED;
    });
  const endpoints = fakePlugin({
    log: { consumer: logSource(payloads, seen.acked), input: { orderedCommit: true } },
    sink: { publisher: { send, close: async () => {} }, output: { replies: false } },
    dead: { publisher: { send: async (batch) => void seen.letters.push(...batch), close: async () => {} } },
  });

  const [clock, log] = [new FakeClock(), recordingLogger()];
  const bridge = createBridge({ plugins: [endpoints], clock, log });
  const output = { [scenario.responds ? "response" : "sink"]: {} };
  const route = bridge.route<unknown>("orders", { input: { log: {} }, handler, output, ...scenario.route });
  await route.start();

  async function advanceUntil(isDone: () => boolean): Promise<void> {
    for (let step = 0; step < 1000 && !isDone(); step++) await clock.advance(1000);
  }
  async function stop(): Promise<void> {
    void route.stop();
    await advanceUntil(() => route.hasEnded);
  }
  onTestFinished(stop);
  const isOverdue = () => route.status().error?.includes("60 s") === true;
  await advanceUntil(() => route.hasEnded || seen.acked.length > 0 || isOverdue());
  return { ...seen, route, log, stop };
}

describe.each(KINDS)("a %s handler", (kind) => {
  it("publishes several results with their own identities, and retries only the one that fails", async () => {
    let calls = 0;
    const handle: Handle = (message) => {
      calls += 1;
      return message.text() === "1"
        ? [message.with({ payload: "a" }), message.with({ payload: "b" }), jsonMessage(3)]
        : [];
    };
    const { sent, acked, positions } = await start(kind, { handle, payloads: ["1", "2"], failsOnce: "3" });

    expect([texts(sent), acked, calls]).toEqual([["a", "b", "3"], ["1", "2"], 2]);
    expect(new Set(sent.map(({ id }) => id)).size).toBe(3);
    expect(sent.map(({ metadata }) => metadata.get("mqb.id"))).toEqual(["order#0", "order#1", "order#2"]);
    expect(positions.map((position) => position?.part?.index)).toEqual([undefined, 1, 2]);
    expect(sent[2]?.metadata.get("traceparent")).toBe(TRACEPARENT);
  });

  it.each([
    ["a map", { handle: () => new Map() }],
    ["a mixed array", { handle: (message) => [message, { a: 1 }] }],
    ["several replies", { handle: (message) => [message, message], responds: true }],
    [
      "a wrapper that loses the result",
      { handle: (message) => message, wrappers: [async (next) => void (await next()) as never] },
    ],
  ] satisfies [string, Scenario][])("fails the route and keeps its input for %s", async (_, scenario) => {
    const { route, sent, acked, letters } = await start(kind, { ...scenario, route: { dead_letter: { dead: {} } } });
    expect([route.state, sent, acked, letters]).toEqual(["failed", [], [], []]);
    expect(route.status().failure?.step).toBe("handler");
  });

  it("aborts a call that times out, discards its late result and counts the attempts", async () => {
    const attempts: number[] = [];
    const handle: Handle = async (_, { signal, attempt }) => {
      if (attempt < 3) await new Promise<void>((resolve) => onAbort(signal, resolve));
      attempts.push(attempt);
      return jsonMessage(attempt);
    };
    const { sent, acked } = await start(kind, { handle, timeoutMs: 100 });
    expect([attempts, texts(sent), acked]).toEqual([[1, 2, 3], ["3"], ["1"]]);
  });

  it("dead-letters only the message that hangs, without its credentials", async () => {
    const { sent, letters } = await start(kind, {
      handle: (message) => (message.text() === "3" ? hang() : message),
      payloads: ["1", "2", "3", "4", "5"],
      timeoutMs: 100,
      route: { dead_letter: { dead: {} }, max_attempts: 2 },
    });
    expect([texts(sent).sort(), texts(letters)]).toEqual([["1", "2", "4", "5"], ["3"]]);
    expect(letters[0]?.metadata.get("mq_bridge.dlq.error")).toContain("timed out after 100 ms");
    expect(letters[0]?.metadata.has("authorization")).toBe(false);
  });

  it("is named if it hangs without a timeout, and aborted at the end of a stop", async () => {
    const signals: AbortSignal[] = [];
    const handle: Handle = (_, { signal }) => {
      signals.push(signal);
      return hang();
    };
    const { route, stop, acked } = await start(kind, { handle });
    expect(route.status()).toMatchObject({ healthy: false, failure: { step: "handler" } });
    expect(signals[0]?.aborted).toBe(false);

    await stop();
    expect([signals[0]?.aborted, acked]).toEqual([true, []]);
  });

  it("runs inside its wrappers, which log with the name of the route", async () => {
    const logging =
      (name: string): HandlerWrapper =>
      (next, messages, context) => {
        context.log.warn(`${name} ${texts(messages).join()}`);
        return next();
      };
    const { sent, log } = await start(kind, {
      handle: (message) => message,
      wrappers: [logging("outer"), logging("inner")],
    });
    expect(texts(sent)).toEqual(["1"]);
    expect(log.entries.filter(({ level }) => level === "warn")).toMatchObject([
      { message: "outer 1", fields: { route: "orders" } },
      { message: "inner 1" },
    ]);
  });
});
