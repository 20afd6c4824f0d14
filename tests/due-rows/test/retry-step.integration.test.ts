import { httpStub } from "@mqb/testkit";
import { Kafka, logLevel } from "kafkajs";
import { expect, it, onTestFinished, vi } from "vitest";
import { createProject, server, uniqueName } from "./project.ts";

const COUNT = 2000;
const FAILING = 40;

it("a message that waits for a slow retry step holds up neither the others nor a stop", async () => {
  const admin = new Kafka({ brokers: [server("KAFKA")], logLevel: logLevel.NOTHING }).admin();
  const topic = uniqueName();
  await admin.createTopics({ topics: [{ topic, numPartitions: 1 }] });
  onTestFinished(() => admin.deleteTopics({ topics: [topic] }).finally(() => admin.disconnect()));

  const arrived = new Set<number>();
  let failures = 0;
  await using api = await httpStub(({ text }) => {
    const { id } = JSON.parse(text) as { id: number };
    if (id === FAILING) failures += 1;
    else arrived.add(id);
    return { status: id === FAILING ? 500 : 200 };
  });

  const project = await createProject();
  const from = `kafka://${server("KAFKA")}/${topic}`;
  await project.send(
    from,
    Array.from({ length: COUNT }, (_, id) => ({ id })),
  );
  await project.configure({
    [topic]: {
      from,
      steps: [{ retry: { max_attempts: 5, initial_interval_ms: 60_000, max_interval_ms: 3_600_000 } }],
      to: `${api.url}/orders`,
      dead_letter: "rejected.jsonl",
    },
  });

  const mqb = project.serve();
  await vi.waitFor(() => expect(arrived.size).toBe(COUNT - 1), 40_000);
  await mqb.kill("SIGTERM");

  // A stop that used up its grace period would exit with 1.
  expect((await mqb.ended).code, mqb.stderr).toBe(0);
  expect(failures).toBe(1);
  expect(project.read("rejected.jsonl")).toEqual([]);
});
