import { Message } from "@mqb/core/plugin";
import { type ConnectorFixture, testConnector } from "@mqb/testkit";
import type { IPublishPacket } from "mqtt";
import { describe, it } from "vitest";
import plugin from "../src/index.ts";
import { addressOf, deny, freshTopic, main, peer, type Topic, unique } from "./broker.ts";

function withRequests(target: Topic, isV3: boolean): Topic {
  return {
    ...target,
    async request(message) {
      const client = await peer(main);
      const responseTopic = unique();
      await client.subscribeAsync(responseTopic, { qos: 1 });
      const replied = new Promise<IPublishPacket>((resolve) => client.on("message", (...args) => resolve(args[2])));
      const envelope = { message_id: message.id, payload: message.text(), metadata: { reply_to: responseTopic } };
      if (isV3) await client.publishAsync(target.topic, JSON.stringify(envelope), { qos: 1 });
      else await client.publishAsync(target.topic, message.text(), { qos: 1, properties: { responseTopic } });
      const { payload } = await replied;
      await client.endAsync();
      return new Message(payload);
    },
  };
}

function conformance(settings: Record<string, unknown>, subset?: "smoke"): void {
  const sample = { url: "mqtt://localhost", ...settings };
  const fixture: ConnectorFixture<Topic> = {
    fresh: async () => withRequests(await freshTopic(main, settings), settings["protocol"] === "v3"),
    server: addressOf(main),
    silence: { shorten: (config) => ({ ...config, keep_alive_seconds: 1 }) },
    async sendAsClient({ topic }, messages) {
      const client = await peer(main);
      for (const message of messages) {
        // The broker disconnects a client that sends NUL.
        const valid = [...message.metadata].filter(([, value]) => !value.includes("\0"));
        const userProperties = Object.fromEntries([["sender", "hostile"], ...valid]);
        await client.publishAsync(topic, message.text(), { qos: 1, properties: { userProperties } });
      }
      await client.endAsync();
    },
    environmentFaults: [{ name: "permission revoked", inject: ({ topic }) => deny(topic) }],
    rejectedMessage: () => new Message(Buffer.alloc(5 * 1024 * 1024)),
    invalidConfigs: [
      { name: "unknown scheme", side: "input", config: { url: "http://localhost", topic: "a" } },
      { name: "misplaced wildcard", side: "input", config: { ...sample, topic: "a/#/b" } },
      { name: "wildcard in an output", side: "output", config: { ...sample, topic: "a/+" } },
    ],
  };
  const config = { input: sample, output: sample };
  testConnector({ describe, it }, { plugin, endpoint: "mqtt", config, fixture, ...(subset && { subset }) });
}

describe("MQTT 5, QoS 1", () => conformance({}));
describe("MQTT 5, QoS 2", () => conformance({ qos: 2 }, "smoke"));
describe("MQTT 3.1.1, QoS 1", () => conformance({ protocol: "v3", max_packet_size: 4 * 1024 * 1024 }, "smoke"));
