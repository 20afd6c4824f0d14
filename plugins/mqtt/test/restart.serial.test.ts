import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { eventually, testConnector } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import plugin from "../src/index.ts";
import { addressOf, freshTopic, peer, spare, unique } from "./broker.ts";
import { testBridge } from "./routes.ts";

const script = fileURLToPath(new URL("../../../scripts/services", import.meta.url));

async function services(...verbs: string[]): Promise<void> {
  for (const verb of verbs) await promisify(execFile)(script, [verb, "mosquitto-spare"]);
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
      fresh: () => freshTopic(spare),
      server: addressOf(spare),
      restart: () => services("restart"),
      kill: () => services("kill", "up"),
    },
  },
);

it("subscribes again and warns when the broker has lost the session", async () => {
  const { sink, log, start } = testBridge();
  const topic = unique();
  await start(topic, { input: { mqtt: spare } });
  await services("kill", "wipe", "up");
  const client = await peer(spare);
  // Retained, so that it arrives even if it is published before the new subscription.
  await client.publishAsync(topic, "after", { qos: 1, retain: true });
  await client.endAsync();
  await eventually(() => sink.messages.length > 0, "a message", 30_000);
  expect(log.text().match(/no longer has the session/g)).toHaveLength(1);
});
