import { PassThrough } from "node:stream";
import { FakeClock, FaultProxy, httpStub } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { HttpClient } from "../src/http-client/index.ts";
import { watchSockets } from "../src/index.ts";

describe("watchSockets", () => {
  const createSocket = () => Object.assign(new PassThrough(), { bytesRead: 0, bytesWritten: 0 });
  type Socket = ReturnType<typeof createSocket>;

  it.each<[string, (socket: Socket) => unknown, boolean]>([
    ["receives data", (socket) => socket.bytesRead++, false],
    ["advances an upload", (socket) => (socket.bytesWritten += 10_000), false],
    ["is paused", (socket) => socket.pause(), false],
    ["only sends further requests", (socket) => (socket.bytesWritten += 100), true],
  ])("decides on a socket that %s", async (_name, act, isDestroyed) => {
    const clock = new FakeClock();
    const socket = createSocket();
    const stop = watchSockets(() => [socket], { clock, target: "the server" });
    for (let second = 0; second < 40; second += 5) {
      act(socket);
      await clock.advance(5000);
    }
    expect(socket.errored).toEqual(isDestroyed ? expect.objectContaining({ code: "MQB_TIMEOUT" }) : null);
    stop();
    expect(clock.pending).toBe(0);
  });
});

describe("HttpClient", () => {
  async function open(url: string, clock = new FakeClock()) {
    const options = { url, target: "the API", path: "output", idleTimeoutMs: 600_000 };
    const client = await HttpClient.open(options, { baseDir: ".", clock });
    onTestFinished(() => client.close());
    return client;
  }

  it("does not use the other pooled connections after one has gone silent", async () => {
    await using stub = await httpStub(() => ({ body: "ok" }));
    stub.server.keepAliveTimeout = 600_000;
    await using proxy = await FaultProxy.to({ host: "127.0.0.1", port: stub.port });
    const clock = new FakeClock();
    const client = await open(`http://127.0.0.1:${proxy.address.port}`, clock);
    await Promise.all([1, 2, 3, 4].map(() => client.request({})));
    await clock.advance(0);
    proxy.abandon();
    const deadline = { ms: 1000, error: () => new Error("too late") };
    const request = { method: "GET", path: "/", headers: [], body: undefined, isRepeatable: true, maxResponseBytes: 9 };
    const failing = expect(client.exchange({ ...request, deadline })).rejects.toThrow("too late");
    await clock.advance(1000);
    await failing;
    const responses = await Promise.all([1, 2, 3, 4].map(() => client.request({})));
    expect(responses.map(({ status }) => status)).toEqual([200, 200, 200, 200]);
  });

  it("sends a large body in slices, unchanged and with its length", async () => {
    await using stub = await httpStub(() => ({ body: "ok" }));
    const body = "é1234".repeat(200_000);
    await (await open(stub.url)).request({ method: "POST", body });
    const [{ headers, text }] = stub.requests as [(typeof stub.requests)[0]];
    expect([headers["content-length"], text === body]).toEqual(["1200000", true]);
  });
});
