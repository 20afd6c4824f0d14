import { eventually, FaultProxy, testConnector } from "@mqb/testkit";
import { afterAll, describe, expect, it } from "vitest";
import { lockServer, services } from "../../../scripts/testing/server-control.ts";
import plugin from "../src/index.ts";
import { addressOf, freshTopic, peer, spare, unique } from "./broker.ts";
import { testBridge } from "./routes.ts";

const SERVER = "mosquitto-spare";
const { restart } = lockServer(SERVER);

const proxy = await FaultProxy.to(addressOf(spare));
afterAll(() => proxy.close());

/**
 * Mosquitto sends PUBACK first and saves its database at the end of that event loop iteration, so a SIGKILL in between loses
 * a confirmed message with any client. This withholds further confirmations, and kills it once the earlier ones are saved.
 */
async function killAfterSave(): Promise<void> {
  proxy.stall();
  // Accepting a connection and responding to it takes two iterations.
  await (await peer(spare)).endAsync();
  await services("kill", SERVER);
  proxy.disconnect();
  proxy.resume();
  await services("up", SERVER);
}

const sample = { url: "mqtt://localhost" };
testConnector(
  { describe, it },
  {
    plugin,
    endpoint: "mqtt",
    config: { input: sample, output: sample },
    subset: "restart",
    fixture: {
      async fresh() {
        const topic = await freshTopic(spare);
        return { ...topic, ...topic.via!(proxy.address) };
      },
      server: addressOf(spare),
      restart,
      kill: killAfterSave,
    },
  },
);

it("subscribes again and counts a loss when the broker has lost the session", async () => {
  const { sink, log, start } = testBridge();
  const topic = unique();
  const route = await start(topic, { input: { mqtt: spare } });
  for (const command of ["kill", "wipe", "up"]) await services(command, SERVER);
  const client = await peer(spare);
  // Retained, so that it arrives even if it is published before the new subscription.
  await client.publishAsync(topic, "after", { qos: 1, retain: true });
  await client.endAsync();
  await eventually(() => sink.messages.length > 0, "a message", 30_000);
  expect(log.at("error").filter((line) => line.includes("no longer has the session"))).toHaveLength(1);
  expect(route.status().accounting.dropped).toBe(1);
});
