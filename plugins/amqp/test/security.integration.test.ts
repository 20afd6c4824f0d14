import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type AddressInfo, connect } from "node:net";
import { join } from "node:path";
import { createServer } from "node:tls";
import { Message } from "@mqb/core";
import { systemClock } from "@mqb/core/plugin";
import { fakeContext, TempDir, testCertificates } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import {
  addressOf,
  amqp,
  BROKER_URL,
  createQueue,
  drain,
  endpoint,
  openOutput,
  parse,
  takeBodies,
  uniqueName,
  urlAt,
  withChannel,
} from "./broker.ts";

const TLS_URL = process.env["MQB_TEST_RABBITMQ_TLS_URL"]!;
const { host, port } = addressOf(BROKER_URL);
const RESTRICTED = { username: "restricted", password: "test-password" };
const PASSWORD = "p@ss#1:%$^/x";

async function expectDelivery(config: object): Promise<void> {
  const queue = await createQueue();
  await (await openOutput({ queue, ...config })).send(new Message("a"));
  expect(await takeBodies(queue)).toEqual(["a"]);
}

describe("authentication", () => {
  it.each([
    ["the URL", { url: `amqp://svc:${encodeURIComponent(PASSWORD)}@${host}:${port}/%2Fteam%20a` }],
    ["fields", { url: `${BROKER_URL}/%2Fteam%20a`, username: "svc", password: PASSWORD }],
  ])("accepts special characters in %s", async (_name, config) => {
    const { send } = await openOutput({ ...config, exchange: "amq.fanout", subscribe_mode: true });
    expect(await send(new Message("a"))).toEqual([{ type: "accepted" }]);
  });

  it.each([
    ["a wrong password", { password: "wrong-secret" }, "MQB_AUTH_FAILED"],
    ["an unknown virtual host", { url: `${BROKER_URL}/unknown` }, "MQB_PERMISSION_DENIED"],
    ["a queue that the user cannot create", RESTRICTED, "MQB_PERMISSION_DENIED"],
  ])("reports %s as an environment fault", async (_name, config, code) => {
    const error: unknown = await openOutput({ queue: uniqueName("allowed"), ...config }).catch(
      (cause: unknown) => cause,
    );
    expect(error).toMatchObject({ code, kind: "connection" });
    expect(String(error)).not.toMatch(/wrong-secret|test-password/);
  });

  it("reports a missing write permission as an environment fault", async () => {
    const { send } = await openOutput({ queue: await createQueue(), ...RESTRICTED });
    expect(await send(new Message("a"))).toMatchObject([{ error: { code: "MQB_PERMISSION_DENIED" } }]);
  });

  it("consumes an existing queue without the configure permission", async () => {
    const queue = await createQueue({}, ["a"], "allowed");
    expect(await drain({ input: amqp({ queue, ...RESTRICTED }) })).toHaveLength(1);
  });
});

describe("the minimal permissions", () => {
  const reader = { username: "reader", password: "test-password" };
  const writer = { username: "writer", password: "test-password" };

  it.each(["classic", "quorum", "stream"])("suffice to write and read a %s queue", async (type) => {
    const queue = await createQueue({ "x-queue-type": type }, [], "allowed");
    const { send } = await openOutput({ queue, ...writer });
    expect(await send(new Message("a"))).toEqual([{ type: "accepted" }]);

    const messages = await drain({ input: amqp({ queue, stream_offset: "first", ...reader }) });
    expect(messages.map((message) => message.text())).toEqual(["a"]);
  });

  it("suffice for an existing binding, and the error for a denied one says how", async () => {
    const queue = await createQueue({}, [], "allowed");
    await withChannel(async (channel) => {
      await channel.exchangeDeclare(queue, "topic");
      await channel.queueBind(queue, queue, "key");
    });
    const binding = { exchange: queue, routing_key: "key" };
    await (await openOutput({ ...binding, ...writer })).send(new Message("a"));

    const config = parse({ queue, ...binding, ...reader });
    const opening = endpoint.input!.open(config, fakeContext({ side: "input", clock: systemClock }));
    await expect(opening).rejects.toMatchObject({ hint: expect.stringContaining("set no_declare_queue") });
    expect(await drain({ input: amqp({ queue, ...binding, ...reader, no_declare_queue: true }) })).toHaveLength(1);
  });
});

describe("TLS", () => {
  const certificates = testCertificates();

  /** Terminates TLS in front of the broker and requires a client certificate. */
  async function mutualTlsUrl(): Promise<string> {
    const [ca, cert, key] = [certificates.ca, certificates.server.cert, certificates.server.key].map((path) =>
      readFileSync(path),
    );
    const server = createServer({ ca, cert, key, requestCert: true }, (socket) => {
      const upstream = connect(port, host).on("error", () => socket.destroy());
      socket
        .on("error", () => upstream.destroy())
        .pipe(upstream)
        .pipe(socket);
    });
    onTestFinished(() => void server.close());
    await once(server.listen(0, host), "listening");
    return urlAt({ host, port: (server.address() as AddressInfo).port }, "amqps");
  }

  it("is enabled by the scheme or by tls.required", async () => {
    const ca_file = process.env["MQB_TEST_CA_FILE"];
    await expectDelivery({ url: TLS_URL, tls: { ca_file } });
    await expectDelivery({ url: TLS_URL.replace("amqps", "amqp"), tls: { required: true, ca_file } });
  });

  it("rejects an untrusted certificate, even with accept_invalid_certs", async () => {
    const tls = { ca_file: certificates.otherCa, accept_invalid_certs: true };
    await expect(openOutput({ url: TLS_URL, tls })).rejects.toMatchObject({
      code: expect.stringContaining("UNTRUSTED"),
    });
  });

  it("presents a client certificate from PEM or PKCS#12 files", async () => {
    const url = await mutualTlsUrl();
    const { ca: ca_file, client, encryptedKey, keyPassword: cert_password } = certificates;
    await expect(openOutput({ url, tls: { ca_file } })).rejects.toThrow();
    await expectDelivery({ url, tls: { ca_file, cert_file: client.cert, key_file: encryptedKey, cert_password } });
    await using dir = await TempDir.create();
    const cert_file = join(dir.path, "client.p12");
    const files = ["-in", client.cert, "-inkey", client.key, "-out", cert_file];
    execFileSync("openssl", ["pkcs12", "-export", ...files, "-passout", `pass:${cert_password}`]);
    await expectDelivery({ url, tls: { ca_file, cert_file, cert_password } });
    await expect(openOutput({ url, tls: { ca_file, cert_file } })).rejects.toMatchObject({ kind: "config" });
  });
});

describe("doctor", () => {
  const probe = (config: object) => endpoint.commands!.probe!(parse(config), fakeContext({ clock: systemClock }));

  it("reports the backlog, a missing queue and wrong credentials, and creates nothing", async () => {
    expect((await probe({ queue: await createQueue({}, ["a"]) })).at(-1)?.detail).toContain("1 ready messages");
    const queue = uniqueName();
    expect((await probe({ queue })).at(-1)).toMatchObject({
      ok: true,
      detail: expect.stringContaining("will be created"),
    });
    expect((await probe({ queue, no_declare_queue: true })).at(-1)).toMatchObject({ check: "exists", ok: false });
    expect(await probe({ queue, password: "wrong" })).toMatchObject([{ check: "credentials", ok: false }]);
  });
});
