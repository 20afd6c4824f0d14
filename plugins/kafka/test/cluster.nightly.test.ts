import { setTimeout } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { services } from "../../../scripts/testing/server-control.ts";
import { committedTotal, kafkajsClient, withAdmin } from "./admin.ts";
import { sendAll } from "./open.ts";
import { readAll } from "./records.ts";
import { kafka, startRoute } from "./routes.ts";
import { freshName, withKafka } from "./server.ts";

const BROKERS = [1, 2, 3];
const NODES = BROKERS.map((id) => `kafka-broker-${id}`);
const url = BROKERS.map((id) => process.env[`MQB_TEST_KAFKA_BROKER_${id}_URL`] ?? `127.0.0.1:${28290 + id}`).join();
/** Well below the five minutes after which stale metadata would expire by itself. */
const POLL = { timeout: 120_000, interval: 200 };

async function partitionsOf(topics: string[]) {
  const metadata = await withAdmin((admin) => admin.fetchTopicMetadata({ topics }), url);
  return metadata.topics.flatMap(({ partitions }) => partitions);
}

async function untilInSync(): Promise<void> {
  const lagging = async () => (await partitionsOf([])).filter(({ isr, replicas }) => isr.length < replicas.length);
  await expect.poll(lagging, POLL).toEqual([]);
}

/** Runs a plain and a transactional copy under live traffic while `disrupt` runs, then compares the topics. */
async function copyDuring(
  assignment: readonly number[][],
  disrupt: (topics: string[], untilCaughtUp: (step: string) => Promise<void>) => Promise<void>,
): Promise<void> {
  const topics = ["from", "plain", "exact"].map((stem) => freshName(stem));
  const [from, plain, exact] = topics as [string, string, string];
  const replicaAssignment = assignment.map((replicas, partition) => ({ partition, replicas }));
  await withAdmin(
    (admin) =>
      admin.createTopics({
        topics: topics.map((topic) => ({ topic, replicaAssignment })),
        waitForLeaders: false,
        timeout: 30_000,
      }),
    url,
  );
  await expect.poll(() => partitionsOf(topics), POLL).toHaveLength(3 * assignment.length);
  const copy = (to: string, options = {}) =>
    startRoute({
      reconnect_interval_ms: undefined,
      input: kafka(from, { url, group_id: to }),
      output: kafka(to, { url, ...options }),
    });
  const routes = [await copy(plain), await copy(exact, { transactional_id: exact })];

  const producer = kafkajsClient(url).producer({ retry: { retries: 200, maxRetryTime: 500 } });
  await producer.connect();
  let isProducing = true;
  onTestFinished(() => void (isProducing = false));
  let rounds = 0;
  const producing = (async () => {
    for (; isProducing; await setTimeout(100)) {
      const messages = Array.from({ length: 12 }, (_, key) => ({ key: `${key}`, value: `${rounds}` }));
      // A failed or repeated send does no harm: the copies are compared with what the source topic holds.
      await producer.send({ topic: from, messages }).then(
        () => rounds++,
        () => {},
      );
    }
    await producer.disconnect();
  })();
  const untilCommitted = async (count: number): Promise<void> => {
    for (const group of [plain, exact])
      await expect.poll(() => committedTotal(group, url), POLL).toBeGreaterThanOrEqual(count);
  };
  const untilCaughtUp = async (step: string): Promise<void> => {
    const [began, before] = [Date.now(), rounds];
    await expect.poll(() => rounds, POLL).toBeGreaterThan(before + 1);
    const writable = Date.now();
    const ends = await vi.waitFor(() => withAdmin((admin) => admin.fetchTopicOffsets(from), url), POLL);
    await untilCommitted(ends.reduce((sum, { high }) => sum + Number(high), 0));
    const reconnects = routes.map((route) => route.status().reconnects);
    process.stdout.write(
      `${step}: cluster writable after ${writable - began} ms, routes caught up ${Date.now() - writable} ms later, reconnects ${reconnects}\n`,
    );
  };

  await untilCaughtUp("start");
  await disrupt(topics, untilCaughtUp);
  isProducing = false;
  await producing;
  // The sort is stable, so it keeps the order within each key.
  const read = async (topic: string) =>
    (await readAll(topic, url))
      .sort((a, b) => a.message.key!.compare(b.message.key!))
      .map(({ message }) => `${message.key}=${message.value}`);
  const source = await read(from);
  await untilCommitted(source.length);
  expect(await read(exact)).toEqual(source);
  expect([...new Set(await read(plain))]).toEqual([...new Set(source)]);
}

await withKafka(() => {
  describe("a three-broker cluster", { timeout: 900_000 }, () => {
    const spread = [
      [1, 2, 3],
      [2, 3, 1],
      [3, 1, 2],
    ];
    beforeAll(() => services("up", "kafka-quorum", ...NODES), 300_000);
    afterAll(async () => {
      for (const verb of ["kill", "wipe"]) await services(verb, ...NODES, "kafka-quorum");
    }, 120_000);

    it.each([
      [{}, 3],
      [{ replication_factor: 2 }, 2],
    ])("a topic created with %o has %i replicas", async (options, replicas) => {
      const topic = freshName();
      await sendAll({ url, topic, partitions: 1, ...options }, ["a"]);
      expect((await partitionsOf([topic]))[0]!.replicas).toHaveLength(replicas);
    });

    it("routes follow a reassignment from brokers 1 and 2 to 2 and 3", () =>
      copyDuring([[1, 2]], async (topics, untilCaughtUp) => {
        const moves = topics.map((topic) => ({ topic, partitionAssignment: [{ partition: 0, replicas: [2, 3] }] }));
        await withAdmin((admin) => admin.alterPartitionReassignments({ topics: moves }), url);
        await expect
          .poll(async () => (await partitionsOf(topics)).map(({ leader }) => leader), POLL)
          .toEqual([2, 2, 2]);
        await untilCaughtUp("reassignment");
      }));

    it.each([
      ["kill", "killed"],
      ["down", "restarted"],
    ])("routes continue during a rolling %s, in which each broker is %s", (verb) =>
      copyDuring(spread, async (_, untilCaughtUp) => {
        for (const node of NODES) {
          await services(verb, node);
          await untilCaughtUp(`${verb} ${node}`);
          await services("up", node);
          await untilInSync();
        }
      }),
    );
  });
});
