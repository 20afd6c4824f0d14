import { randomUUID } from "node:crypto";
import { Message } from "@mqb/sdk";
import { type Address, testConnector, testManifest } from "@mqb/testkit";
import { describe, it } from "vitest";
import { Acme } from "../src/client.ts";
import plugin from "../src/index.ts";
import { startServer } from "./server.ts";

const server = await startServer();

function configsFor({ host, port }: Address, queue: string) {
  const config = { url: `acme://${host}:${port}`, queue };
  return { input: config, output: config };
}

testManifest({ describe, it }, plugin, new URL("../package.json", import.meta.url));

testConnector(
  { describe, it },
  {
    plugin,
    endpoint: "acme",
    config: configsFor(server.address, "sample"),
    fixture: {
      server: server.address,
      async fresh() {
        const queue = `test-${randomUUID()}`;
        return { queue, ...configsFor(server.address, queue), via: (proxy: Address) => configsFor(proxy, queue) };
      },
      environmentFaults: [
        {
          name: "the queue is paused",
          inject({ queue }) {
            server.pause(queue);
            return () => server.resume(queue);
          },
        },
      ],
      async sendAsClient({ input, queue }, messages) {
        const client = await Acme.connect(input.url);
        const jobs = messages.map(({ payload, metadata }) => ({ body: payload, headers: [...metadata] }));
        await client.put(queue, jobs);
        await client.end();
      },
      rejectedMessage: () => new Message(new Uint8Array(3 << 20)),
      preserves: { ids: false },
      competingReaders: true,
      reportsBacklog: true,
    },
  },
);
