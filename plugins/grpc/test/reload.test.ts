import { once } from "node:events";
import { copyFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect } from "node:tls";
import { Message } from "@mqb/core";
import { renewCertificates } from "@mqb/net";
import { testCertificates } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import { consume, contextOf, listen, NEVER, openInput, openOutput, send, unusedAddress } from "./support.ts";

function sharedScope() {
  const { local, share } = contextOf("input");
  return { local, share };
}

/** A listener whose route has been stopped by a reload. */
async function handedOver() {
  const scope = sharedScope();
  const { host, port } = unusedAddress();
  const config = { url: `${host}:${port}`, server_mode: true, topic: "t" };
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
