import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer as createSecure } from "node:https";
import type { AddressInfo } from "node:net";
import { createServer, Socket } from "node:net";
import { batchOf, type Clock, Message, type MqbError, systemClock } from "@mqb/core/plugin";
import { fakeContext, freePort, testCertificates } from "@mqb/testkit";
import { describe, expect, it, vi } from "vitest";
import { httpSchema } from "../src/config.ts";
import plugin, { http } from "../src/index.ts";
import { forever, sink, stubServer } from "./support.ts";

const single = batchOf([new Message("x")]);

/** A TCP server with a custom connection handler. */
async function tcp(serve: (socket: Socket, n: number) => void) {
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    socket.on("error", () => {});
    serve(socket, sockets.push(socket));
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  return {
    sockets,
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    async [Symbol.asyncDispose]() {
      for (const socket of sockets) socket.destroy();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

const OK = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";

describe("a connection", () => {
  it("is reused", async () => {
    const sockets = new Set<Socket>();
    await using server = await stubServer((request, _, response) => {
      sockets.add(request.socket);
      response.end();
    });
    await using opened = await sink({ url: `${server.url}/a`, batch_concurrency: 1 });
    for (let i = 0; i < 10; i++) await opened.end.send(batchOf([new Message("x"), new Message("y")]), forever());
    // undici reuses a connection only in the next event loop iteration, so two alternate.
    expect(sockets.size).toBeLessThanOrEqual(2);
  });

  it("is closed after pool_idle_timeout_ms", async () => {
    let closed: Promise<unknown> | undefined;
    await using server = await stubServer((request, _, response) => {
      closed = once(request.socket, "close");
      response.end();
    });
    server.server.keepAliveTimeout = 600_000;
    await using opened = await sink({ url: server.url, pool_idle_timeout_ms: 1 });
    await opened.end.send(single, forever());
    await closed;
  });

  it("uses tcp_keepalive_ms", async () => {
    await using server = await stubServer((_, __, response) => response.end());
    const probes = vi.spyOn(Socket.prototype, "setKeepAlive");
    for (const [tcp_keepalive_ms, expected] of [
      [1234, [[true, 1234]]],
      [0, []],
    ] as const) {
      await using opened = await sink({ url: server.url, tcp_keepalive_ms });
      await opened.end.send(single, forever());
      expect(probes.mock.calls.filter(([isOn]) => isOn)).toEqual(expected);
      probes.mockClear();
    }
    probes.mockRestore();
  });

  it("is shared by outputs with equal settings unless shared is false", async () => {
    const seen = new Set<unknown>();
    await using server = await stubServer((request, _, response) => {
      seen.add(request.socket);
      response.end();
    });
    const { output } = http;
    const context = fakeContext<Clock>({ side: "output", path: "output", clock: systemClock, plugins: [plugin] });
    const open = (shared: boolean) => output!.open(httpSchema.parse({ url: server.url, shared }), context);
    const ends = [await open(true), await open(true)];
    expect(context.scope.held).toHaveLength(1);
    ends.push(await open(false));
    expect(context.scope.held).toHaveLength(1);
    for (const end of ends) await end.send(single, forever());
    await Promise.all(ends.map((end) => end.close()));
    expect(context.scope.held).toEqual([]);
    expect(seen.size).toBeGreaterThanOrEqual(2);
  });

  it("is opened for at most batch_concurrency requests", async () => {
    let open = 0;
    let peak = 0;
    const waiting: (() => void)[] = [];
    await using server = await stubServer((_, __, response) => {
      peak = Math.max(peak, ++open);
      waiting.push(() => {
        open -= 1;
        response.end();
      });
      if (waiting.length % 4 === 0) for (const respond of waiting.splice(0)) respond();
    });
    await using opened = await sink({ url: server.url, batch_concurrency: 4 });
    const messages = Array.from({ length: 20 }, () => new Message("x"));
    expect(await opened.end.send(batchOf(messages), forever())).toHaveLength(20);
    expect(peak).toBe(4);
  });

  it("that closes during an idempotent request is replaced once", async () => {
    const serve = (socket: Socket, n: number): void => {
      socket.once("data", () => {
        if (n === 1) socket.destroy();
        else socket.write(OK);
      });
    };
    for (const [method, type, connections] of [
      ["PUT", "replied", 2],
      ["POST", "failed", 1],
    ] as const) {
      await using server = await tcp(serve);
      await using opened = await sink({ url: server.url, method });
      const [outcome] = (await opened.end.send(single, forever()))!;
      expect([outcome!.type, server.sockets.length], method).toEqual([type, connections]);
      if (outcome!.type === "failed")
        expect(outcome!.error).toMatchObject({ code: "MQB_HTTP_UNREACHABLE", kind: "retryable" });
    }
    await using keyed = await tcp(serve);
    await using opened = await sink({ url: keyed.url, idempotency_key_header: "idempotency-key" });
    expect((await opened.end.send(single, forever()))![0]!.type).toBe("replied");
    await using always = await tcp((socket) => socket.once("data", () => socket.destroy()));
    await using retrying = await sink({ url: always.url, method: "PUT" });
    expect((await retrying.end.send(single, forever()))![0]!.type).toBe("failed");
    expect(always.sockets).toHaveLength(2);
  });

  it("that is refused is a retryable error that names the server", async () => {
    const closedUrl = `http://127.0.0.1:${await freePort()}`;
    await using opened = await sink({ url: `${closedUrl}/x` });
    const [outcome] = (await opened.end.send(single, forever()))!;
    expect(outcome).toMatchObject({ type: "failed", error: { code: "MQB_HTTP_UNREACHABLE", kind: "retryable" } });
    if (outcome!.type === "failed") expect(String(outcome!.error)).toContain(`${closedUrl}/x could not be reached`);
    expect(opened.end.status!()).toMatchObject({ healthy: false });
  });

  it("that closes during the response is reported as interrupted", async () => {
    await using server = await tcp((socket) => {
      socket.once("data", () => socket.end("HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\nhalf"));
    });
    await using opened = await sink({ url: server.url });
    expect((await opened.end.send(single, forever()))![0]).toMatchObject({ error: { code: "MQB_HTTP_INTERRUPTED" } });
  });

  it.each([
    ["no response", "", ""],
    ["an incomplete response", "HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\nhalf", ""],
    ["a slow response", "HTTP/1.1 200 OK\r\nContent-Length: 1000000\r\n\r\n", "x"],
  ])("times out: %s", async (_, start, more) => {
    await using server = await tcp((socket) => {
      socket.once("data", () => {
        socket.write(start);
        if (more === "") return;
        const trickling = setInterval(() => socket.write(more), 5);
        socket.once("close", () => clearInterval(trickling));
      });
    });
    await using opened = await sink({ url: server.url, request_timeout_ms: 40 });
    expect((await opened.end.send(single, forever()))![0]).toMatchObject({
      error: { code: "MQB_REQUEST_TIMEOUT", kind: "retryable" },
    });
  });

  it("fails pending requests on abort and on close", async () => {
    await using server = await tcp(() => {});
    await using opened = await sink({ url: server.url, batch_concurrency: 2 });
    const many = batchOf([new Message("a"), new Message("b"), new Message("c")]);
    const stop = new AbortController();
    const first = opened.end.send(many, stop.signal);
    stop.abort(new Error("grace period"));
    expect((await first)!.map(({ type }) => type)).toEqual(["failed", "failed", "failed"]);
    const second = opened.end.send(many, forever());
    await opened.end.close();
    expect((await second)!.map(({ type }) => type)).toEqual(["failed", "failed", "failed"]);
    await expect(opened.end.send(single, forever())).rejects.toMatchObject({
      code: "MQB_CLOSED",
      kind: "connection",
    });
  });

  it("that returns a malformed response fails only its message", async () => {
    const responses = [
      "HTTP/9.9 what\r\n\r\n",
      "SMTP ready\r\n",
      "HTTP/1.1 200 OK\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nok",
    ];
    for (const response of responses) {
      await using server = await tcp((socket) => socket.once("data", () => socket.end(response)));
      await using opened = await sink({ url: server.url });
      expect((await opened.end.send(single, forever()))![0]!.type, response).toBe("failed");
    }
  });
});

describe("a server with TLS", () => {
  const pem = testCertificates();

  async function secure(identity: { cert: string; key: string }, clientCa?: string) {
    const server = createSecure(
      {
        cert: readFileSync(identity.cert),
        key: readFileSync(identity.key),
        ...(clientCa && { ca: readFileSync(clientCa), requestCert: true, rejectUnauthorized: true }),
      },
      (request, response) => request.resume().on("end", () => response.end("secure")),
    );
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
    return {
      url: `https://localhost:${(server.address() as AddressInfo).port}`,
      async [Symbol.asyncDispose]() {
        server.closeAllConnections();
        await new Promise((resolve) => server.close(resolve));
      },
    };
  }

  it("is accepted with a trusted certificate", async () => {
    await using server = await secure(pem.server);
    await using opened = await sink({ url: server.url, tls: { ca_file: pem.ca } });
    expect((await opened.end.send(single, forever()))![0]!.type).toBe("replied");
  });

  it.each([
    ["an unknown authority", pem.server, {}, "MQB_TLS_UNTRUSTED"],
    ["another name", pem.otherName, { ca_file: pem.ca }, "MQB_TLS_HOSTNAME_MISMATCH"],
    ["another authority", pem.server, { ca_file: pem.otherCa }, "MQB_TLS_UNTRUSTED", pem.otherCa],
    ["an expired certificate", pem.expired, { ca_file: pem.ca }, "MQB_TLS_EXPIRED"],
  ])("is rejected with %s", async (_, identity, tls, code, named = "localhost") => {
    await using server = await secure(identity);
    await using opened = await sink({ url: server.url, tls });
    const [outcome] = (await opened.end.send(single, forever()))!;
    const { error } = outcome as { error: MqbError };
    expect(error).toMatchObject({ code, kind: "connection", message: expect.stringContaining(named) });
  });

  it("is accepted with any certificate if accept_invalid_certs is set", async () => {
    await using server = await secure(pem.expired);
    await using opened = await sink({ url: server.url, tls: { accept_invalid_certs: true } });
    expect((await opened.end.send(single, forever()))![0]!.type).toBe("replied");
  });

  it("receives no plain-text request if it does not support TLS", async () => {
    const requested: string[] = [];
    await using server = await stubServer((request, _, response) => {
      requested.push(request.url!);
      response.end();
    });
    await using opened = await sink({ url: server.url.replace("http:", "https:"), tls: { ca_file: pem.ca } });
    const [outcome] = (await opened.end.send(single, forever()))!;
    expect((outcome as { error: MqbError }).error).toMatchObject({ code: "MQB_TLS_NOT_TLS", kind: "connection" });
    expect(requested).toEqual([]);
  });

  it("receives the client certificate", async () => {
    await using server = await secure(pem.server, pem.ca);
    const identity = { cert_file: pem.client.cert, key_file: pem.encryptedKey, cert_password: pem.keyPassword };
    await using opened = await sink({ url: server.url, tls: { ca_file: pem.ca, ...identity } });
    expect((await opened.end.send(single, forever()))![0]!.type).toBe("replied");
  });
});
