// Tests the features of the connector that the conformance suite does not cover.
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { batchOf, Message } from "@mqb/sdk";
import { type Address, fakeContext, testCertificates, testConnector } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { Acme } from "../src/client.ts";
import { schema } from "../src/config.ts";
import plugin from "../src/index.ts";
import minimal from "../src/minimal.ts";
import { startServer } from "./server.ts";

const { ca, otherCa, server: identity } = testCertificates();
const plain = await startServer();
const secure = await startServer({ cert: readFileSync(identity.cert), key: readFileSync(identity.key) });

const urlOf = ({ host, port }: Address) => `acme://${host}:${port}`;

function smokeSuite(options: object) {
  const configs = () => {
    const config = { ...options, queue: randomUUID() };
    return { input: config, output: config };
  };
  const fixture = { fresh: async () => configs(), preserves: { ids: false, metadata: false } };
  return { endpoint: "acme", subset: "smoke", config: configs(), fixture } as const;
}

async function openSink(config: object) {
  return await plugin.endpoints!["acme"]!.output!.open(schema.parse(config), fakeContext({ side: "output" }));
}

describe("the smallest connector", () => {
  testConnector({ describe, it }, { plugin: minimal, ...smokeSuite({ url: urlOf(plain.address) }) });
});

describe("TLS", () => {
  const url = urlOf(secure.address);

  testConnector({ describe, it }, { plugin, ...smokeSuite({ url, tls: { required: true, ca_file: ca } }) });

  it("reports an untrusted server as a configuration error", async () => {
    const opening = openSink({ url, queue: "orders", tls: { required: true, ca_file: otherCa } });

    await expect(opening).rejects.toMatchObject({ kind: "config" });
  });
});

it("sets the priority and headers of each job, and rejects a message with an invalid priority", async () => {
  const url = urlOf(plain.address);
  const options = { priority: "${payload:urgency}", headers: { tenant: "${payload:tenant}" } };
  const sink = await openSink({ url, queue: "orders", ...options });
  const messages = [7, 10].map((urgency) => new Message(JSON.stringify({ urgency, tenant: "north" })));

  await sink.send(batchOf(messages), new AbortController().signal);
  await sink.close();

  const client = await Acme.connect(url);
  expect(await client.reserve("orders", 10)).toMatchObject([{ priority: 7, headers: [["tenant", "north"]] }]);
  await client.end();
});
