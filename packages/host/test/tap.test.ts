import { createRedactor } from "@mqb/config";
import { batchOf, Message, type MessageBatch } from "@mqb/core/plugin";
import { FakeClock } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { toMessageView } from "../src/operations/messages.ts";
import { MAX_PAYLOAD_BYTES, Tap } from "../src/supervisor/tap.ts";

function attachedTap(text?: string) {
  const clock = new FakeClock();
  const observers = new Set<(batch: MessageBatch) => void>();
  const tap = new Tap(clock, text === undefined ? undefined : { text, confirm: () => true });
  tap.attach({
    observe(observer) {
      observers.add(observer);
      return () => void observers.delete(observer);
    },
  });
  const emit = (count: number, payload: Uint8Array | string = "x"): void => {
    for (const observer of observers) observer(batchOf(Array.from({ length: count }, () => new Message(payload))));
  };
  const read = (after?: number, waitMs = 0) => tap.read(after, waitMs, new AbortController().signal);
  return { clock, observers, emit, read };
}

describe("a tap", () => {
  it("limits its rate and its size, and counts what a viewer misses", async () => {
    const { clock, emit, read } = attachedTap();
    emit(1000);
    emit(1000);
    expect(await read(0)).toMatchObject({ samples: { length: 50 }, cursor: 2000, skipped: 1950 });
    for (let second = 0; second < 10; second++) {
      await clock.advance(1000);
      emit(100);
    }
    expect(await read(2000)).toMatchObject({ samples: { length: 200 }, cursor: 3000, skipped: 800 });
  });

  it("filters before it samples, and limits the number of searches", async () => {
    const { emit, read } = attachedTap("needle");
    emit(1000);
    emit(1, "a needle");
    emit(20_000);
    emit(1, "a needle beyond the limit");
    expect((await read(0)).samples.map(({ sequence }) => sequence)).toEqual([1001]);
  });

  it("wakes a waiting viewer with a copy of the payload", async () => {
    const { emit, read } = attachedTap();
    const pending = read(undefined, 5000);
    const payload = Buffer.from("first");
    emit(1, payload);
    payload.fill(0);
    expect((await pending).samples.map(({ bytes }) => String(bytes))).toEqual(["first"]);
  });

  it("detaches and releases its samples when it is not polled", async () => {
    const { clock, observers, emit, read } = attachedTap();
    emit(1);
    await clock.advance(15_000);
    expect(observers.size).toBe(0);
    expect(await read()).toEqual({ samples: [], cursor: 1, skipped: 0 });
  });
});

describe("a displayed message", () => {
  const redactor = createRedactor();
  redactor.add("planted-secret");
  const view = (...parts: (string | number[])[]) =>
    toMessageView(Buffer.concat(parts.map((part) => Buffer.from(part))), new Map([["Cookie", "a=b"]]), redactor);

  it("hides secrets in binary payloads, in headers and at the point of truncation", () => {
    expect(view([0xff], "planted-secret")).toMatchObject({ payload: "\ufffd***", metadata: { Cookie: "***" } });
    expect(view("x".repeat(MAX_PAYLOAD_BYTES - 7), "planted-secret", "x".repeat(5000)).payload).not.toContain("plant");
  });

  it("hides the mark that repeats a sender's credential", () => {
    const metadata = new Map([["mqb.src.received.api-key", "hidden"]]);
    expect(Object.values(toMessageView(Buffer.alloc(0), metadata, redactor).metadata)).toEqual(["***"]);
  });

  it("is truncated between characters, and is base64 unless it is UTF-8", () => {
    expect(view("€".repeat(10_000))).toMatchObject({ encoding: "utf8", truncated: true, size: 30_000 });
    expect(view([0xff, 0])).toMatchObject({ payload: "/wA=", encoding: "base64", truncated: false });
  });
});
