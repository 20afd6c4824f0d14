import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { Message } from "@mqb/core/plugin";
import { freePort, type TestTarget, testCertificates, testConnector, within } from "@mqb/testkit";
import { afterAll, describe, it } from "vitest";
import { WebSocket } from "ws";
import plugin from "../src/index.ts";
import { Relay } from "./relay.ts";
import { TestPeer } from "./support.ts";

const { ca, server } = testCertificates();
const identity = { cert_file: server.cert, key_file: server.key };
/** A frame carries only a payload. */
const preserves = { metadata: false, ids: false };

/** The nightly run has the full suite for the variants of which CI runs a subset. */
const IS_NIGHTLY = Boolean(process.env["MQB_TEST_NIGHTLY"]);

for (const scheme of IS_NIGHTLY ? ["wss"] : ["ws", "wss"]) {
  const secure = scheme === "wss";
  const relay = await Relay.start(secure);
  const client = secure ? { tls: { ca_file: ca } } : {};
  const listener = secure ? { tls: { ...identity, required: true } } : {};
  const variant = secure && !IS_NIGHTLY ? { subset: "smoke" as const } : {};
  afterAll(() => relay.stop());
  let pathCount = 0;
  const environmentFaults = [403, 404].map((status) => ({
    name: `the server responds with ${status}`,
    inject: ({ output }: TestTarget) => relay.deny(new URL((output as { url: string }).url).pathname, status),
  }));

  describe(`a listening input and an output connected through a relay, ${scheme}://`, () => {
    testConnector(
      { describe, it },
      {
        plugin,
        endpoint: "websocket",
        ...variant,
        config: { input: { url: "127.0.0.1:9" }, output: { url: "ws://127.0.0.1:9" } },
        fixture: {
          environmentFaults,
          preserves,
          async fresh() {
            const port = await freePort();
            const path = `/relayed/${pathCount++}`;
            const feeder = relay.forward(path, port);
            return {
              input: { url: `127.0.0.1:${port}`, path, ...listener },
              output: { url: `${scheme}://localhost:${relay.address.port}${path}`, ...client },
              request: (message) => sendRequest(`${scheme}://localhost:${port}${path}`, message),
              cleanup: () => feeder.stop(),
            };
          },
          // A client can send metadata only as the headers of its handshake.
          async sendAsClient(target, messages) {
            const { url, path } = target.input as { url: string; path: string };
            for (const { payload, metadata } of messages) {
              const headers = Object.fromEntries([...metadata].filter(([, value]) => !value.includes("\0")));
              const socket = new WebSocket(`${scheme}://localhost:${url.split(":")[1]}${path}`, {
                headers,
                ca: await readFile(ca),
              });
              await once(socket, "open");
              socket.send(payload);
              socket.close();
              await once(socket, "close");
            }
          },
          listenAddress: (target) => {
            const [host = "", port] = (target.input as { url: string }).url.split(":");
            return { host, port: Number(port) };
          },
        },
      },
    );
  });

  describe(`an output to an independent server, ${scheme}://`, () => {
    testConnector(
      { describe, it },
      {
        plugin,
        endpoint: "websocket",
        ...variant,
        config: { output: { url: "ws://127.0.0.1:9" } },
        fixture: {
          environmentFaults,
          preserves,
          server: relay.address,
          async fresh() {
            const path = `/kept/${pathCount++}`;
            const at = (port: number) => ({ url: `${scheme}://localhost:${port}${path}`, ...client });
            return {
              output: at(relay.address.port),
              via: ({ port }) => ({ output: at(port) }),
              read: async () => relay.at(path).map(({ data }) => new Message(data)),
            };
          },
        },
      },
    );
  });
}

/** Sends one message and waits for the reply. */
async function sendRequest(url: string, message: Message): Promise<Message> {
  const peer = await TestPeer.connect(url, { ca: await readFile(ca) });
  try {
    const replied = once(peer.socket, "message");
    peer.socket.send(message.payload);
    const [data] = (await within(replied, "a reply")) as [Buffer];
    return new Message(data);
  } finally {
    peer.socket.terminate();
  }
}
