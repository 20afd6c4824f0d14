import { testCertificates } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import type { NatsOptions } from "../src/config.ts";
import { Endpoints } from "./endpoints.ts";
import { hasBinary, PrivateServer } from "./private-server.ts";

const pem = testCertificates();

/** Opens an output on a server with this TLS block. */
async function connects(server: string, config: Partial<NatsOptions>, scheme = "tls"): Promise<string[]> {
  await using started = await PrivateServer.start(server);
  await using endpoints = new Endpoints();
  const url = `${scheme}://localhost:${started.port}`;
  await endpoints.output({ url, subject: "a", no_jetstream: true, ...config });
  return endpoints.context.log.entries.map(({ message }) => message);
}

const tls = ({ cert, key }: { cert: string; key: string }, more = ""): string =>
  `tls { cert_file: "${cert}", key_file: "${key}", timeout: 60${more} }`;

describe.skipIf(!hasBinary)("TLS", () => {
  it.each<[string, string, Partial<NatsOptions>, string?]>([
    ["an authority alone", tls(pem.server), { tls: { ca_file: pem.ca } }],
    ["tls.required with nats://", tls(pem.server), { tls: { required: true, ca_file: pem.ca } }, "nats"],
    ["tls_first", tls(pem.server, ", handshake_first: true"), { tls_first: true, tls: { ca_file: pem.ca } }, "nats"],
    ["accept_invalid_certs", tls(pem.expired), { tls: { accept_invalid_certs: true } }],
    [
      "a client certificate with an encrypted key",
      tls(pem.server, `, ca_file: "${pem.ca}", verify: true`),
      {
        tls: {
          ca_file: pem.ca,
          cert_file: pem.client.cert,
          key_file: pem.encryptedKey,
          cert_password: pem.keyPassword,
        },
      },
    ],
  ])("connects with %s", async (_, server, config, scheme) => {
    await connects(server, config, scheme);
  });

  it.each<[string, string, Partial<NatsOptions>, string, string]>([
    ["no authority for it", tls(pem.server), {}, "MQB_TLS_UNTRUSTED", "localhost"],
    ["another authority", tls(pem.server), { tls: { ca_file: pem.otherCa } }, "MQB_TLS_UNTRUSTED", pem.otherCa],
    ["another name", tls(pem.otherName), { tls: { ca_file: pem.ca } }, "MQB_TLS_HOSTNAME_MISMATCH", "localhost"],
    ["an expired certificate", tls(pem.expired), { tls: { ca_file: pem.ca } }, "MQB_TLS_EXPIRED", "localhost"],
    [
      "tls_first and another name",
      tls(pem.otherName, ", handshake_first: true"),
      { tls_first: true, tls: { ca_file: pem.ca } },
      "MQB_TLS_HOSTNAME_MISMATCH",
      "localhost",
    ],
    [
      "tls_first for a server that greets first",
      tls(pem.server),
      { tls_first: true },
      "MQB_INVALID_CONFIG",
      "handshake",
    ],
    ["a missing file", tls(pem.server), { tls: { ca_file: "/none.pem" } }, "MQB_TLS_FILE", "/none.pem"],
    ["a server without TLS", "", { tls: { ca_file: pem.ca } }, "MQB_INVALID_CONFIG", "localhost"],
  ])("fails to start with %s", async (_, server, config, code, named) => {
    await expect(connects(server, config)).rejects.toMatchObject({
      code,
      kind: "config",
      message: expect.stringContaining(named),
    });
  });

  it("accepts an IP address that the certificate lists", async () => {
    await using started = await PrivateServer.start(tls(pem.server));
    await using endpoints = new Endpoints();
    const url = `tls://127.0.0.1:${started.port}`;
    await endpoints.output({ url, subject: "a", no_jetstream: true, tls: { ca_file: pem.ca } });
  });

  it.each([0.2, 60])("suggests tls_first if the server waits %s s for a handshake", async (timeout) => {
    const waiting = tls(pem.server, ", handshake_first: true").replace("timeout: 60", `timeout: ${timeout}`);
    await expect(connects(waiting, { tls: { ca_file: pem.ca } })).rejects.toMatchObject({
      hint: expect.stringContaining("tls_first"),
    });
  });

  it("suggests cert_file if the server requires a client certificate", async () => {
    const verifying = tls(pem.server, `, ca_file: "${pem.ca}", verify: true`);
    await expect(connects(verifying, { tls: { ca_file: pem.ca } })).rejects.toMatchObject({
      hint: expect.stringContaining("cert_file"),
    });
  });
});
