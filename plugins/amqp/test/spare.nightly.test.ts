import { execFile } from "node:child_process";
import { setTimeout } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { Message } from "@mqb/core";
import { eventually, isPending, testConnector } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import plugin from "../src/index.ts";
import { openOutput, SPARE_URL, takeBodies, uniqueName } from "./broker.ts";
import { fixture } from "./fixture.ts";

const run = promisify(execFile);
const services = (verb: string) =>
  run(fileURLToPath(new URL("../../../scripts/services", import.meta.url)), [verb, "rabbitmq-spare"]);
const sample = { url: SPARE_URL, queue: "q" };

function setMemoryWatermark(fraction: number) {
  const [command, ...args] = process.env["MQB_TEST_RABBITMQ_SPARE_CALL"]!.split(" ");
  return run(command!, [...args, "-a", `vm_memory_monitor set_vm_memory_high_watermark [${fraction}]`]);
}

it("waits and reports the reason while a memory alarm blocks publishers", async () => {
  const queue = uniqueName();
  const { publisher, send } = await openOutput({ url: SPARE_URL, queue });
  onTestFinished(async () => void (await setMemoryWatermark(0.6)));
  await setMemoryWatermark(0.00001);
  const blocked = () => publisher.status!().details?.["blocked"];
  // The alarm reaches the connection asynchronously, so some sends can still succeed.
  let sent = 0;
  let wasBlocked = false;
  const sending = (async () => {
    while (!blocked()) {
      expect(await send(new Message(String(sent++)))).toEqual([{ type: "accepted" }]);
      if (wasBlocked) return;
    }
    expect(await send(new Message(String(sent++)))).toEqual([{ type: "accepted" }]);
  })();
  await eventually(() => blocked() !== undefined, "the blocked status", 30_000);
  wasBlocked = true;
  expect(blocked()).toBe("blocked by broker: low on memory");
  expect(await isPending(sending, 200)).toBe(true);
  await setMemoryWatermark(0.6);
  await sending;
  expect(blocked()).toBeUndefined();
  expect(await takeBodies(queue, SPARE_URL)).toEqual(Array.from({ length: sent }, (_, n) => String(n)));
}, 60_000);

testConnector(
  { describe, it },
  {
    plugin,
    endpoint: "amqp",
    config: { input: sample, output: sample },
    subset: "restart",
    fixture: {
      ...fixture(SPARE_URL, { "x-queue-type": "quorum" }),
      timeoutMs: 300_000,
      waitTimeoutMs: 120_000,
      restart: async () => void (await services("restart")),
      async kill() {
        // RabbitMQ saves its list of quorum queues 500 ms after a change. Killed before that, it loses the new queue.
        await setTimeout(3000);
        await services("kill");
        await services("up");
      },
    },
  },
);
