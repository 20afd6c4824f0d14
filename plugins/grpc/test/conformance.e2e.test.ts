import { randomUUID } from "node:crypto";
import { Client, credentials, Metadata, type ServerWritableStream, status } from "@grpc/grpc-js";
import { Message } from "@mqb/core";
import { type Address, type EnvironmentFault, type TestTarget, testConnector } from "@mqb/testkit";
import { afterAll, describe, it } from "vitest";
import { TOPIC_KEY } from "../src/config.ts";
import plugin from "../src/index.ts";
import { ACKED, bridgePath, CONSUMER_KEY, entryValue, wire } from "../src/protocol.ts";
import { rawServer, unusedAddress } from "./support.ts";

describe("a server with a Bridge output as its client", () => {
  const sides = (url: string) => ({ input: { url, server_mode: true }, output: { url } });
  testConnector<TestTarget & { address: Address }>(
    { describe, it },
    {
      plugin,
      endpoint: "grpc",
      config: sides("127.0.0.1:1"),
      fixture: {
        ephemeral: true,
        environmentFaults: { none: "the next suite injects them" },
        listenAddress: (target) => (target as TestTarget & { address: Address }).address,
        // A client addresses one of the server's routes with it.
        enabledControlKeys: [TOPIC_KEY],
        async sendAsClient({ address }, messages) {
          const client = new Client(`${address.host}:${address.port}`, credentials.createInsecure());
          const same = (bytes: Buffer): Buffer => bytes;
          for (const { id, payload, metadata } of messages) {
            const entries = [...metadata].map(([key, value]) => ({ key, value }));
            const request = Buffer.from(wire.message.encode({ id, payload, metadata: entries }));
            await new Promise((resolve, reject) =>
              client.makeUnaryRequest(bridgePath("Publish"), same, same, request, (error, response) =>
                error ? reject(error) : resolve(response),
              ),
            );
          }
          client.close();
        },
        invalidConfigs: [
          { name: "an address of another machine", side: "input", config: { url: "192.0.2.1:1", server_mode: true } },
          { name: "TLS without a certificate", side: "input", config: { url: "https://h:1", server_mode: true } },
          { name: "a missing CA file", side: "output", config: { url: "https://h", tls: { ca_file: "/missing.pem" } } },
        ],
        async fresh() {
          const address = unusedAddress();
          return { address, ...sides(`${address.host}:${address.port}`) };
        },
      },
    },
  );
});

/** A topic of a Bridge server that, unlike the servers of mqb and mq-bridge, stores messages until they are acked. */
interface Queue {
  readonly messages: { readonly id: string; readonly bytes: Buffer }[];
  subscriber?: ServerWritableStream<Buffer, Uint8Array>;
  failure?: status | undefined;
}

const queues = new Map<string, Queue>();
const server = await rawServer({
  [bridgePath("PublishBatch")]: {
    bidi: (call) => {
      call.on("end", () => call.end());
      call.on("data", (bytes: Buffer) => {
        const { id, metadata } = wire.message.decode(bytes);
        const queue = queues.get(entryValue(metadata, TOPIC_KEY)!)!;
        if (!call.writable) return;
        if (queue.failure) return void call.emit("error", { code: queue.failure, details: "injected" });
        queue.messages.push({ id, bytes });
        queue.subscriber?.write(bytes);
        call.write(wire.response.encode({ result: { case: "ack", value: { id, status: ACKED } } }));
      });
    },
  },
  [bridgePath("Subscribe")]: {
    serverStream: (call) => {
      const queue = queues.get(wire.subscribe.decode(call.request).topic)!;
      queue.subscriber = call;
      call.sendMetadata(new Metadata());
      for (const { bytes } of queue.messages) call.write(bytes);
    },
  },
  [bridgePath("Acknowledge")]: {
    unary: ({ request }, done) => {
      const { id, metadata } = wire.ack.decode(request);
      const { messages } = queues.get(entryValue(metadata, CONSUMER_KEY)!)!;
      const index = messages.findIndex((message) => message.id === id);
      if (index >= 0) messages.splice(index, 1);
      done(null, wire.ackResponse.encode({ success: index >= 0 }));
    },
  },
});
afterAll(server.stop);

describe("a subscriber and a Bridge output as clients of a queue", () => {
  type Target = TestTarget & { queue: Queue };
  const sides = (url: string, topic: string) => ({
    input: { url, topic, consumer_id: topic },
    output: { url, topic },
  });
  const fault = (name: "UNAUTHENTICATED" | "PERMISSION_DENIED" | "UNIMPLEMENTED"): EnvironmentFault<Target> => ({
    name,
    inject({ queue }) {
      queue.failure = status[name];
      return () => (queue.failure = undefined);
    },
  });
  testConnector<Target>(
    { describe, it },
    {
      plugin,
      endpoint: "grpc",
      config: sides("127.0.0.1:1", "t"),
      fixture: {
        server: { host: "127.0.0.1", port: server.port },
        sharesConnection: ["output"],
        silence: {
          shorten: (config) => ({ ...config, http2_keepalive_interval_ms: 200, http2_keepalive_timeout_ms: 1000 }),
        },
        rejectedMessage: () => new Message(Buffer.alloc(5 << 20)),
        environmentFaults: [fault("UNAUTHENTICATED"), fault("PERMISSION_DENIED"), fault("UNIMPLEMENTED")],
        async fresh() {
          const topic = randomUUID();
          const queue: Queue = { messages: [] };
          queues.set(topic, queue);
          return { queue, ...sides(server.url, topic), via: ({ host, port }) => sides(`${host}:${port}`, topic) };
        },
      },
    },
  );
});
