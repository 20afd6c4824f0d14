import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { gzipSync } from "node:zlib";
import { Message, reply } from "@mqb/core/plugin";
import { eventually } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { forever, listening, sendRequest, source } from "./support.ts";

const MIB = 1024 * 1024;
const NULL = { null: {} };

/** Starts a request and leaves its body incomplete. Resolves when the listener has read the headers. */
async function unfinished(port: number, length: number, sent: Buffer | string, headers = ""): Promise<Socket> {
  const socket = connect(port, "127.0.0.1").on("error", () => {});
  onTestFinished(() => void socket.destroy());
  socket.write(`POST / HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\n${headers}Content-Length: ${length}\r\n\r\n`);
  await once(socket, "data");
  socket.write(sent);
  return socket;
}

describe("slow clients", () => {
  it.each([{}, { receive_streamable: true }])("take no place in concurrency_limit (%j)", async (options) => {
    await using input = await listening({ concurrency_limit: 1, request_timeout_ms: 4000, ...options }, NULL);
    await unfinished(input.port, 10, "a\n", "Content-Type: application/x-ndjson\r\n");
    expect((await sendRequest(input.url, { body: "x" })).status).toBeLessThan(300);
  });

  it("lose their place when they do not read their response", async () => {
    await using opened = await source({ concurrency_limit: 1 });
    const stalled = connect(opened.port, "127.0.0.1").pause();
    onTestFinished(() => void stalled.destroy());
    stalled.write("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
    await (await opened.end.receive(1, forever())).commit([reply(new Message(Buffer.alloc(32 * MIB)))]);
    const next = sendRequest(`http://127.0.0.1:${opened.port}`);
    await (await opened.end.receive(1, forever())).commit();
    expect((await next).status).toBe(202);
  });

  it("are displaced by a valid request when they fill the budget", async () => {
    await using input = await listening({ max_buffered_bytes: MIB }, NULL);
    const slow = await unfinished(input.port, 0.625 * MIB, Buffer.alloc(0.6 * MIB));
    await eventually(() => Number(input.route.status().input!.details!["buffered_bytes"]) > 0.6 * MIB, "the body");
    const rejected = once(slow, "data");
    expect((await sendRequest(input.url, { body: Buffer.alloc(0.5 * MIB) })).status).toBe(202);
    expect(String(await rejected)).toMatch(/^HTTP\/1.1 503 /);
  });
});

describe("the memory of a listener", () => {
  it("limits the ratio of the whole encoding chain", async () => {
    await using input = await listening({}, NULL);
    const body = gzipSync(gzipSync(Buffer.alloc(20 * MIB, "abcdefgh"), { level: 1 }));
    const { status } = await sendRequest(input.url, { body, headers: { "content-encoding": "gzip, gzip" } });
    expect(status).toBe(413);
  });

  it.each([false, true])("counts decoded bodies until the route settles them (fire_and_forget: %s)", async (early) => {
    await using opened = await source({ max_buffered_bytes: 8 * MIB, fire_and_forget: early });
    const url = `http://127.0.0.1:${opened.port}`;
    const large = { body: gzipSync(Buffer.alloc(5 * MIB)), headers: { "content-encoding": "gzip" } };
    const first = sendRequest(url, large);
    const delivery = await opened.end.receive(1, forever());
    expect(await sendRequest(url, large)).toMatchObject({ status: 503, headers: { "retry-after": "1" } });
    await delivery.commit();
    expect((await first).status).toBe(202);
    await eventually(() => opened.end.status!().details!["buffered_bytes"] === 0, "the release");
  });
});
