import { Message } from "@mqb/core/plugin";
import { type ConnectorFixture, freePort, testConnector } from "@mqb/testkit";
import { Agent, request as send } from "undici";
import { describe, it } from "vitest";
import type { HttpOptions } from "../src/index.ts";
import plugin from "../src/index.ts";

interface Variant {
  readonly name: string;
  readonly input?: Partial<HttpOptions>;
  readonly output?: Partial<HttpOptions>;
}

const variants: readonly Variant[] = [
  { name: "defaults" },
  {
    name: "with credentials, compression and ids",
    input: {
      basic_auth: ["user", "s3cret-word"],
      compression_enabled: true,
      idempotency_key_header: "idempotency-key",
    },
    output: { basic_auth: ["user", "s3cret-word"], compression: "zstd", idempotency_key_header: "message-id" },
  },
];

const invalidConfigs: ConnectorFixture["invalidConfigs"] = [
  { name: "no address", side: "input", config: { url: "somewhere" } },
  { name: "an invalid port", side: "input", config: { url: "127.0.0.1:70000" } },
  { name: "an address of another machine", side: "input", config: { url: "192.0.2.1:1" } },
  { name: "TLS without a certificate", side: "input", config: { url: "127.0.0.1:1", tls: { required: true } } },
  { name: "a scheme of another protocol", side: "output", config: { url: "ftp://127.0.0.1/x" } },
  { name: "tls.required with an http:// URL", side: "output", config: { url: "http://h/x", tls: { required: true } } },
  {
    name: "a missing file",
    side: "output",
    config: { url: "https://h/x", tls: { required: true, ca_file: "/nowhere/ca.pem" } },
  },
  {
    name: "a header with a line break",
    side: "output",
    config: { url: "http://h", custom_headers: { a: "b\r\nc: d" } },
  },
];

for (const { name, input, output } of variants) {
  testConnector(
    { describe: (title, body) => describe(`${title}, ${name}`, body), it },
    {
      plugin,
      endpoint: "http",
      config: { input: { url: "127.0.0.1:1", ...input }, output: { url: "http://127.0.0.1:1", ...output } },
      fixture: {
        environmentFaults: {
          none: "the sink conformance test injects them; this fixture has no server between the two sides",
        },
        ephemeral: true,
        invalidConfigs,
        // Metadata that cannot be a header is omitted with a warning.
        preserves: { nonAsciiMetadata: false, metadataCase: false, metadataSpaces: false },
        sharesConnection: ["output"],
        async sendAsClient(target, messages) {
          const agent = new Agent();
          const credentials = input?.basic_auth && { authorization: `Basic ${btoa(input.basic_auth.join(":"))}` };
          for (const { payload, metadata } of messages) {
            const valid = [...metadata].filter(([, value]) => !value.includes("\0"));
            const headers = { ...Object.fromEntries(valid), ...credentials };
            const url = `http://${(target.input as HttpOptions).url}/`;
            const response = await send(url, {
              method: "POST",
              body: Buffer.from(payload),
              headers,
              dispatcher: agent,
            });
            await response.body.dump();
          }
          await agent.close();
        },
        listenAddress: (target) => ({
          host: "127.0.0.1",
          port: Number(/\d+$/.exec((target.input as HttpOptions).url)![0]),
        }),
        async fresh() {
          const port = await freePort();
          return {
            input: { url: `127.0.0.1:${port}`, ...input },
            output: { url: `http://127.0.0.1:${port}/`, ...output },
            async request(message) {
              const agent = new Agent();
              try {
                const credentials = input?.basic_auth?.join(":");
                const headers = credentials && { authorization: `Basic ${btoa(credentials)}` };
                const response = await send(`http://127.0.0.1:${port}/`, {
                  method: "POST",
                  body: Buffer.from(message.payload),
                  dispatcher: agent,
                  ...(headers && { headers }),
                });
                return new Message(Buffer.from(await response.body.arrayBuffer()));
              } finally {
                await agent.close();
              }
            },
          };
        },
      },
    },
  );
}
