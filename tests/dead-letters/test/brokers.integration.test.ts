import { randomUUID } from "node:crypto";
import { fileURLToPath } from "node:url";
import { createHost, operations } from "@mqb/host";
import { TempDir } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";

const installation = {
  version: "0.0.0",
  folder: fileURLToPath(new URL("..", import.meta.url)),
  importPlugin: (name: string) => import(name),
};

const ENDPOINTS = {
  Kafka: (topic: string) => ({ kafka: { url: process.env["MQB_TEST_KAFKA_URL"], topic, partitions: 3 } }),
  Redis: (stream: string) => ({ redis_streams: { url: process.env["MQB_TEST_REDIS_URL"], stream } }),
};

/** More than one batch, and not JSON, so that the schema rejects each. */
const LINES = Array.from({ length: 600 }, (_, index) => `line ${index}`);

it.each(Object.entries(ENDPOINTS))("lists and replays dead letters in %s", async (_, endpointFor) => {
  const dir = await TempDir.create();
  onTestFinished(() => dir.remove());
  await dir.write("in.txt", `${LINES.join("\n")}\n`);
  const dlq = { dlq: { endpoint: endpointFor(`mqb-dead-${randomUUID()}`) } };
  const hostWith = (middlewares: object[]) => {
    const input = { file: { path: "in.txt", format: "raw" } };
    const output = { file: { path: "out.txt", format: "raw" }, middlewares };
    const text = JSON.stringify({ routes: { orders: { input, output, startup_timeout_ms: 60_000 } } });
    return createHost({ installation, cwd: dir.path, environment: {}, source: { text } });
  };
  const [broken, fixed] = [hostWith([{ transform: { schema: { type: "object" } } }, dlq]), hostWith([dlq])];
  const route = "orders";
  const list = async () => (await fixed.execute(operations.dlqList, { route, limit: 1000 })).letters;

  expect(await list()).toEqual([]);
  await broken.supervisor.run({ signal: new AbortController().signal, drain: true, metrics: false });
  const letters = await list();
  expect(letters.map(({ payload }) => payload).sort()).toEqual(LINES.toSorted());
  expect(letters[0]).toMatchObject({ reason: expect.stringMatching(/^MQB_/), attempts: 1 });

  const ids = letters.slice(0, 2).map(({ id }) => id);
  expect(await broken.execute(operations.dlqReplay, { route, ids })).toMatchObject({ replayed: 0, failed: 2 });
  expect(await fixed.execute(operations.dlqReplay, { route, ids })).toMatchObject({ replayed: 2, missing: [] });
  expect(await fixed.execute(operations.dlqReplay, { route })).toMatchObject({ replayed: 598, failed: 0 });
  expect(await list()).toEqual([]);
  expect((await dir.read("out.txt")).trimEnd().split("\n").sort()).toEqual(LINES.toSorted());
});
