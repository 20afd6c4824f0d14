import { once } from "node:events";
import { connect as connectH2 } from "node:http2";
import { connect } from "node:net";
import { Message } from "@mqb/core/plugin";
import { FakeClock } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { forever, sendRequest, source } from "./support.ts";

const active = (opened: Awaited<ReturnType<typeof source>>): unknown => opened.end.status!().details!["requests"];

describe("queued requests", () => {
  it.each([
    ["are rejected", { webhook_signature: { scheme: "github", secret: "s" } as const }, /^HTTP\/1.1 401 /],
    ["are accepted", { fire_and_forget: true, internal_buffer_size: 10_000 }, /^HTTP\/1.1 202 /],
  ])("%s in sequence, even if there are thousands", async (_, options, expected) => {
    const count = 5000;
    await using opened = await source({ ...options, concurrency_limit: 50 }, new FakeClock());
    const slow = connectH2(`http://127.0.0.1:${opened.port}`);
    for (let i = 0; i < 50; i++) slow.request({ ":method": "POST" }).on("error", () => {});
    await expect.poll(() => active(opened)).toBe(50);
    const many = connect(opened.port, "127.0.0.1");
    let text = "";
    const responded = new Promise<void>((resolve) => {
      many.on("data", (chunk: Buffer) => {
        text += chunk.toString();
        if (text.length > count * 80 && text.split("HTTP/1.1 ").length - 1 === count) resolve();
      });
    });
    many.write("GET / HTTP/1.1\r\nHost: h\r\n\r\n".repeat(count));
    await once(many, "connect");
    slow.destroy();
    await responded;
    expect(text).toMatch(expected);
    await expect.poll(() => active(opened)).toBe(0);
    many.destroy();
  });

  it("are bounded, and further ones get 503 immediately", async () => {
    await using opened = await source({ concurrency_limit: 1 }, new FakeClock());
    const first = connect(opened.port, "127.0.0.1");
    first.write("GET / HTTP/1.1\r\nHost: h\r\n\r\n".repeat(1001));
    await once(first, "connect");
    const delivery = await opened.end.receive(1, forever());
    expect(await sendRequest(`http://127.0.0.1:${opened.port}`)).toMatchObject({ status: 503 });
    await delivery.commit();
    first.destroy();
  });

  it("free their slots when they are reset, including HEAD requests", async () => {
    await using opened = await source({ concurrency_limit: 1 }, new FakeClock());
    const first = sendRequest(`http://127.0.0.1:${opened.port}`, { body: "first" });
    const delivery = await opened.end.receive(1, forever());
    const session = connectH2(`http://127.0.0.1:${opened.port}`);
    const half = session.request({ ":method": "POST", "content-length": "5" });
    half.write("he");
    const head = session.request({ ":method": "HEAD" });
    const pinged = (): Promise<void> => new Promise((resolve) => session.ping(() => resolve()));
    await pinged();
    half.close(8);
    await pinged();
    await delivery.commit();
    await first;
    expect((await opened.end.receive(1, forever())).batch.metadata(0).get("http_method")).toBe("HEAD");
    head.close(8);
    await expect.poll(() => active(opened)).toBe(0);
    session.destroy();
  });

  it("wait for unread responses until those time out", async () => {
    await using opened = await source({ concurrency_limit: 1, request_timeout_ms: 100 });
    const stalled = connect(opened.port, "127.0.0.1").pause();
    stalled.write("GET / HTTP/1.1\r\nHost: h\r\n\r\n");
    const delivery = await opened.end.receive(1, forever());
    await delivery.commit([{ type: "reply", message: new Message(Buffer.alloc(64 * 1024 * 1024)) }]);
    expect(active(opened)).toBe(1);
    await expect.poll(() => active(opened)).toBe(0);
    stalled.destroy();
  });

  it("wait for unread HTTP/2 responses while other streams continue", async () => {
    await using opened = await source({ concurrency_limit: 2, request_timeout_ms: 100 });
    const session = connectH2(`http://127.0.0.1:${opened.port}`);
    const stalled = session.request({ ":method": "GET" }).pause();
    const ended = once(stalled, "close");
    stalled.on("error", () => {});
    const delivery = await opened.end.receive(1, forever());
    await delivery.commit([{ type: "reply", message: new Message(Buffer.alloc(8 * 1024 * 1024)) }]);
    expect(active(opened)).toBe(1);
    await expect.poll(() => active(opened)).toBe(0);
    await ended;
    expect(stalled.rstCode).toBe(8);
    const next = session.request({ ":method": "GET" });
    await (await opened.end.receive(1, forever())).commit();
    expect((await once(next, "response"))[0]).toMatchObject({ ":status": 202 });
    session.destroy();
  });

  it("free their slots when their pipelined connection closes", async () => {
    const clock = new FakeClock();
    await using opened = await source({ request_timeout_ms: 1000 }, clock);
    const client = connect(opened.port, "127.0.0.1");
    client.write("GET / HTTP/1.1\r\nHost: h\r\n\r\nPOST /b HTTP/1.1\r\nHost: h\r\nContent-Length: 5\r\n\r\nab");
    await expect.poll(() => active(opened)).toBe(2);
    client.destroy();
    // Node does not close a response that is queued behind another, so the request timeout frees the second slot.
    await clock.advance(2000);
    await expect.poll(() => active(opened)).toBe(0);
  });
});
