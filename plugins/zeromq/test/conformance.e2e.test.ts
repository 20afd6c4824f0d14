import { Message } from "@mqb/sdk";
import { type ConnectorFixture, testConnector } from "@mqb/testkit";
import { describe, it } from "vitest";
import { Push, Request } from "zeromq";
import plugin from "../src/index.ts";
import { freshUrl } from "./sockets.ts";

async function request(url: string, message: Message): Promise<Message> {
  const socket = new Request({ linger: 0 });
  try {
    socket.connect(url);
    await socket.send(message.text());
    const [reply] = JSON.parse(String(await socket.receive())) as { payload: string }[];
    return new Message(reply!.payload);
  } finally {
    socket.close();
  }
}

function conformance(input: object, output: object, format: string, subset?: "smoke"): void {
  const sides = (url: string) => ({ input: { url, format, bind: true, ...input }, output: { url, format, ...output } });
  const sample = sides("tcp://127.0.0.1:5555");
  const fixture: ConnectorFixture = {
    async fresh() {
      const url = freshUrl();
      return { ...sides(url), request: (message) => request(url, message) };
    },
    ephemeral: true,
    async sendAsClient({ input }, messages) {
      const socket = new Push({ linger: 60_000 });
      socket.connect((input as { url: string }).url);
      for (const one of messages) await socket.send([JSON.stringify(Object.fromEntries(one.metadata)), one.text()]);
      socket.close();
    },
    environmentFaults: { none: "ZeroMQ has no server that could reject a message; without a peer a send waits" },
    preserves: { metadata: format !== "raw" },
    reportsOmittedMetadata: format === "raw",
    invalidConfigs: [
      { name: "an output's socket type", side: "input", config: { ...sample.input, socket_type: "push" } },
      { name: "no transport", side: "output", config: { url: "localhost:5555" } },
    ],
    waitTimeoutMs: 60_000,
  };
  testConnector({ describe, it }, { plugin, endpoint: "zeromq", config: sample, fixture, ...(subset && { subset }) });
}

describe("push and pull, raw_framed", () => conformance({}, {}, "raw_framed"));
describe("push and pull, raw", () => conformance({}, {}, "raw", "smoke"));
describe("push and pull, json", () => conformance({}, {}, "json", "smoke"));
describe("req and rep", () => conformance({ socket_type: "rep" }, { socket_type: "req" }, "raw_framed", "smoke"));
