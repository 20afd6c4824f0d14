import { once } from "node:events";
import { type AddressInfo, createServer as createPlainServer, type Server } from "node:net";
import { connect, createServer } from "node:tls";
import { codeOf } from "@mqb/core/plugin";
import { testCertificates } from "@mqb/testkit";
import { afterEach, describe, expect, it } from "vitest";
import { readTls, type TlsConfig, tlsFailure } from "../src/index.ts";

const pem = testCertificates();
const servers: Server[] = [];

afterEach(() => {
  for (const server of servers.splice(0)) server.close();
});

describe("a client", () => {
  it("connects to a server trusted by ca_file", async () => {
    const port = await listen(pem.server);
    expect(await handshake(port, { ca_file: pem.ca })).toBe("connected");
  });

  it("rejects an unknown authority and names ca_file", async () => {
    const port = await listen(pem.server);
    expect(await handshake(port, {})).toMatchObject({ code: "MQB_TLS_UNTRUSTED", kind: "config" });
    const wrong = await handshake(port, { ca_file: pem.otherCa });
    expect(wrong).toMatchObject({ code: "MQB_TLS_UNTRUSTED", message: expect.stringContaining(pem.otherCa) });
  });

  it("rejects a certificate for another name", async () => {
    const port = await listen(pem.otherName);
    expect(await handshake(port, { ca_file: pem.ca })).toMatchObject({
      code: "MQB_TLS_HOSTNAME_MISMATCH",
      message: expect.stringContaining("elsewhere.example"),
    });
  });

  it("rejects an expired certificate", async () => {
    const port = await listen(pem.expired);
    expect(await handshake(port, { ca_file: pem.ca })).toMatchObject({ code: "MQB_TLS_EXPIRED" });
  });

  it("accepts any certificate with accept_invalid_certs", async () => {
    const port = await listen(pem.expired);
    expect(await handshake(port, { accept_invalid_certs: true })).toBe("connected");
  });

  it("presents its certificate, with a plain or encrypted key", async () => {
    const port = await listen(pem.server, pem.ca);
    const identity = { cert_file: pem.client.cert, key_file: pem.encryptedKey, cert_password: pem.keyPassword };
    expect(await handshake(port, { ca_file: pem.ca, ...identity })).toBe("connected");
  });

  it("reports that the server requires a certificate", async () => {
    const port = await listen(pem.server, pem.ca);
    expect(await handshake(port, { ca_file: pem.ca })).toMatchObject({
      code: "MQB_TLS_HANDSHAKE_REJECTED",
      hint: expect.stringContaining("tls.cert_file"),
    });
  });

  it("reports a port without TLS", async () => {
    const server = createPlainServer((socket) => socket.on("error", () => {}).end("HTTP/1.1 400 Bad Request\r\n\r\n"));
    expect(await handshake(await portOf(server), { ca_file: pem.ca })).toMatchObject({ code: "MQB_TLS_NOT_TLS" });
  });

  it("classifies a handshake failure during a write", () => {
    const text =
      "write EPROTO 80CC:error:0A00010B:SSL routines:ssl3_get_record:wrong version number:ssl3_record.c:350:";
    const error = tlsFailure(Object.assign(new Error(text), { code: "EPROTO" }), "localhost:1");
    expect(error).toMatchObject({ code: "MQB_TLS_NOT_TLS", message: expect.stringMatching(/: wrong version number$/) });
    const broken = Object.assign(new Error("write EPROTO"), { code: "EPROTO" });
    expect(tlsFailure(broken, "localhost:1")).toBeUndefined();
  });

  it("does not treat a closed connection as a configuration error", async () => {
    const port = await portOf(createPlainServer((socket) => socket.destroy()));
    expect(await handshake(port, { ca_file: pem.ca })).toBe("lost");
  });
});

async function listen(identity: { cert: string; key: string }, clientCa?: string): Promise<number> {
  const tls = {
    required: true,
    cert_file: identity.cert,
    key_file: identity.key,
    ...(clientCa && { ca_file: clientCa }),
  };
  const material = await readTls(tls, { baseDir: "/", path: "input.http.tls", role: "listener" });
  const server = createServer(material ?? {}, (socket) => socket.on("error", () => {}).write("hello"));
  return portOf(server.on("tlsClientError", () => {}));
}

async function portOf(server: Server): Promise<number> {
  servers.push(server);
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  return (server.address() as AddressInfo).port;
}

/** Connects and returns the classified error, if any. TLS 1.3 rejects a client certificate only after the handshake. */
async function handshake(port: number, tls: TlsConfig): Promise<unknown> {
  const material = await readTls({ required: true, ...tls }, { baseDir: "/", path: "output.x.tls", role: "client" });
  const socket = connect({ port, host: "127.0.0.1", ...material });
  try {
    await once(socket, "data");
    return "connected";
  } catch (error) {
    const failure = tlsFailure(new Error("driver's own", { cause: error }), `127.0.0.1:${port}`, tls);
    expect(failure === undefined || codeOf(failure)?.startsWith("MQB_TLS_")).toBe(true);
    return failure ?? "lost";
  } finally {
    socket.destroy();
  }
}
