import { once } from "node:events";
import { copyFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect } from "node:tls";
import { Client, credentials, status } from "@grpc/grpc-js";
import { Message } from "@mqb/core";
import type {} from "@mqb/core/unstable";
import { renewCertificates } from "@mqb/net/unstable";
import { testCertificates } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import type { GrpcConfig } from "../src/index.ts";
import { consume, contextOf, listen, NEVER, openInput, openOutput, PROTO, send, unusedAddress } from "./support.ts";

function sharedScope() {
  const { local, share } = contextOf("input");
  return { local, share };
}

/** A listener whose route has been stopped by a reload. */
async function handedOver(more: Partial<GrpcConfig> = {}) {
  const scope = sharedScope();
  const { host, port } = unusedAddress();
  const config = { url: `${host}:${port}`, server_mode: true, topic: "t", ...more };
  const first = await openInput(config, scope);
  let started = (): void => {};
  first.handOver!(new Promise((resolve) => void (started = resolve)));
  await expect(first.receive(1, NEVER)).rejects.toMatchObject({ kind: "end" });
  await first.close();
  return { scope, config, started };
}

it("a call during a reload waits for the next route", async () => {
  const { scope, config, started } = await handedOver();
  const publisher = await openOutput({ url: config.url, topic: "t" });
  const sending = send(publisher, [new Message("during")]);
  // The listener responds to other topics meanwhile.
  const other = await openOutput({ url: config.url, topic: "other" });
  expect(await send(other, [new Message("")])).toEqual([expect.stringContaining("No route for topic")]);
  consume(await openInput(config, scope));
  started();
  expect(await sending).toEqual(["accepted"]);
});

it("a call whose method has no route after a reload can be retried", async () => {
  const method = { proto_path: PROTO, service_name: "e.S", method_name: "Get" };
  const { config, started } = await handedOver(method);
  const client = new Client(config.url, credentials.createInsecure());
  onTestFinished(() => client.close());
  const call = (path: string) =>
    new Promise((resolve) =>
      client.makeUnaryRequest<Buffer, Buffer>(path, Buffer.from, Buffer.from, Buffer.alloc(0), (error) =>
        resolve(error?.code),
      ),
    );
  await call("/mqbridge.Bridge/Acknowledge");
  const waiting = call("/e.S/Get");
  // A later call on the same connection shows that the first one has arrived.
  await call("/mqbridge.Bridge/Acknowledge");
  started();
  expect(await waiting).toBe(status.UNAVAILABLE);
});

it("a reload opens the listener again if its settings change", async () => {
  const { scope, config } = await handedOver();
  consume(await openInput({ ...config, max_decoding_message_size: 1000 }, scope));
  expect(await send(await openOutput({ url: config.url, topic: "t" }), [new Message("after")])).toEqual(["accepted"]);
});

it("a listener loads a renewed certificate", async () => {
  const folder = mkdtempSync(join(tmpdir(), "mqb-grpc-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const { server, otherName } = testCertificates();
  const tls = { required: true, cert_file: join(folder, "cert"), key_file: join(folder, "key") };
  const install = ({ cert, key }: typeof server): void => {
    copyFileSync(cert, tls.cert_file);
    copyFileSync(key, tls.key_file);
  };
  install(server);
  const scope = sharedScope();
  const { url } = await listen({ url: "https://127.0.0.1:0", tls }, scope);
  const names = async (): Promise<string | undefined> => {
    const port = Number(url.split(":").at(-1));
    const socket = connect({ host: "127.0.0.1", port, rejectUnauthorized: false, ALPNProtocols: ["h2"] });
    await once(socket, "secureConnect");
    const { subjectaltname } = socket.getPeerCertificate();
    socket.destroy();
    return subjectaltname;
  };
  expect(await names()).toContain("DNS:localhost");
  install(otherName);
  await renewCertificates(scope);
  expect(await names()).not.toContain("DNS:localhost");
});
