import { batchOf, Message, type Publisher } from "@mqb/core/plugin";
import { CollectingPublisher, lineBatch } from "@mqb/testkit";
import * as api from "@opentelemetry/api";
import { isTracingSuppressed } from "@opentelemetry/core";
import { describe, expect, it } from "vitest";
import { tracedPublisher } from "../src/middleware.ts";
import {
  installContextManager,
  never,
  parentOf,
  SPAN,
  SpanRecorder,
  summarize,
  TRACE,
  traceparentOf,
} from "./support.ts";

const ATTRIBUTES = { "mqb.route": "orders", "messaging.operation.name": "send", "messaging.operation.type": "send" };

const message = (text: string) => new Message(text, new Map([["traceparent", `00-${TRACE}-${SPAN}-01`]]));

describe("a span for each sent message", () => {
  it("continues the trace, ends with the outcome and is injected into the metadata", async () => {
    await using recorded = new SpanRecorder();
    const sink = new CollectingPublisher();
    sink.failAt([1], new Error("refused"));
    const batch = batchOf([message("a"), message("b"), new Message("c")]);
    const outcomes = await tracedPublisher(sink, recorded.tracing, "message").send(batch, never);
    expect(outcomes!.map(({ type }) => type)).toEqual(["accepted", "failed", "accepted"]);
    expect(recorded.spans.map(summarize)).toEqual([
      {
        name: "orders send",
        kind: "PRODUCER",
        error: undefined,
        attributes: { ...ATTRIBUTES, "messaging.message.id": batch.id(0) },
        parent: `${TRACE}-${SPAN}`,
        links: [],
      },
      expect.objectContaining({ error: "refused", parent: `${TRACE}-${SPAN}` }),
      expect.objectContaining({ error: undefined, parent: undefined }),
    ]);
    expect(Array.from(sink.sends[0]!, parentOf)).toEqual(recorded.spans.map(traceparentOf));
    // The message itself is not changed.
    expect(parentOf(batch.at(0))).toBe(`00-${TRACE}-${SPAN}-01`);
  });

  it("has an error status if the whole send fails", async () => {
    await using recorded = new SpanRecorder();
    const sink = new CollectingPublisher();
    sink.rejectNext(new Error("gone"));
    const sending = tracedPublisher(sink, recorded.tracing, "message").send(lineBatch(2), never);
    await expect(sending).rejects.toThrow("gone");
    expect(recorded.spans.map((span) => summarize(span).error)).toEqual(["gone", "gone"]);
  });

  it.each([
    ["kafka", 1, false],
    ["kafka", 2, true],
    ["http", 1, true],
  ])("suppresses an instrumented %s client for %i message(s): %s", async (system, count, expected) => {
    await using recorded = new SpanRecorder();
    using _ = installContextManager();
    let isSuppressed: boolean | undefined;
    const sink = new CollectingPublisher();
    sink.failWhen(() => void (isSuppressed = isTracingSuppressed(api.context.active())));

    const tracing = { ...recorded.tracing, endpoint: { attributes: { "messaging.system": system } } };
    await tracedPublisher(sink, tracing, "message").send(lineBatch(count), never);
    expect(isSuppressed).toBe(expected);
  });

  it("is active during the send of a single message", async () => {
    await using recorded = new SpanRecorder();
    using _ = installContextManager();
    let inside: string | undefined;
    const sink: Publisher = {
      async send() {
        await Promise.resolve();
        inside = api.trace.getActiveSpan()?.spanContext().spanId;
        return undefined;
      },
      close: async () => {},
    };
    await tracedPublisher(sink, recorded.tracing, "message").send(lineBatch(1), never);
    expect(inside).toBe(recorded.spans[0]!.spanContext().spanId);
  });
});

describe("a span for each sent batch", () => {
  it("is linked to the traces of its messages, is active in the sink, and reports the number of failures", async () => {
    await using recorded = new SpanRecorder();
    using _ = installContextManager();
    const sink = new CollectingPublisher();
    let inside: string | undefined;
    sink.failWhen((_message, index) => {
      inside = api.trace.getActiveSpan()?.spanContext().spanId;
      return index > 0 ? new Error("refused") : undefined;
    });
    const other = new Message("b", new Map([["traceparent", `00-${"1".repeat(32)}-${"2".repeat(16)}-00`]]));
    await tracedPublisher(sink, recorded.tracing, "batch").send(
      batchOf([message("a"), other, new Message("c")]),
      never,
    );
    const [span, ...others] = recorded.spans;
    expect(others).toEqual([]);
    expect(summarize(span!)).toEqual({
      name: "orders send",
      kind: "PRODUCER",
      error: "2 messages failed: refused",
      attributes: { ...ATTRIBUTES, "messaging.batch.message_count": 3, "error.type": "Error" },
      parent: undefined,
      links: [`${TRACE}-${SPAN}`, `${"1".repeat(32)}-${"2".repeat(16)}`],
    });
    expect(new Set(Array.from(sink.sends[0]!, parentOf))).toEqual(new Set([traceparentOf(span!)]));
    expect(inside).toBe(span!.spanContext().spanId);
  });
});
