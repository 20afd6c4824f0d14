import { randomUUID } from "node:crypto";
import { readdir, readFile } from "node:fs/promises";
import { setTimeout as delay } from "node:timers/promises";
import { eventually, integer, type RunningProcess, randomFrom, TempDir } from "@mqb/testkit";
import { Kafka, logLevel, type Message } from "kafkajs";
import { expect, onTestFinished, vi } from "vitest";
import { startCli } from "./cli.ts";
import { createDatabase, serverUrl } from "./databases.ts";

const DEADLINE_MS = 120_000;
const PARTITIONS = 4;

/** A topic that is created and written with kafkajs. */
export async function createTopic(numPartitions = 1) {
  const [url, topic] = [serverUrl("kafka"), `once-${randomUUID()}`];
  const kafka = new Kafka({ brokers: [url], logLevel: logLevel.NOTHING, retry: { retries: 20, initialRetryTime: 50 } });
  const [admin, producer] = [kafka.admin(), kafka.producer({ allowAutoTopicCreation: false })];
  await Promise.all([admin.connect(), producer.connect()]);
  onTestFinished(async () => {
    await admin.deleteTopics({ topics: [topic] });
    await Promise.all([admin.disconnect(), producer.disconnect()]);
  });
  const create = async (): Promise<void> => {
    const topics = [{ topic, numPartitions }];
    await eventually(() => admin.createTopics({ topics, waitForLeaders: false }), "the topic", DEADLINE_MS);
    // The producer resends a whole request if one partition is not ready, which would duplicate the others' records.
    await vi.waitFor(() => admin.fetchTopicOffsets(topic), { timeout: DEADLINE_MS });
  };
  await create();
  return {
    input: (options: object = {}) => ({ kafka: { url, topic, group_id: topic, ...options } }),
    send: (messages: Message[]) => producer.send({ topic, messages }),
    async recreate(): Promise<void> {
      await admin.deleteTopics({ topics: [topic] });
      await create();
    },
    /** Makes the group start at the oldest record again. */
    rewind: () => admin.deleteGroups([topic]),
  };
}

export interface FaultRun {
  /** Where `filter` and `split` are. With them, the route also has a `dlq` and `concurrency: 4`. */
  readonly middlewares: "none" | "input" | "output";
  /** Kills and suspensions alternate. */
  readonly faults: number;
  readonly sessionTimeoutMs: number;
}

/** A record has up to three parts. Every fifth record is filtered, and the table rejects one part of every seventh. */
function recordOf(n: number) {
  const parts = Array.from({ length: 1 + (n % 3) }, (_, part) => ({ n, part, valid: n % 7 > 0 || part > 0 }));
  return { n, keep: n % 5 > 0, parts };
}

/** Two CLI processes copy a topic to a PostgreSQL table without a key, while they are killed and suspended. */
export async function copyThroughFaults({ middlewares, faults, sessionTimeoutMs }: FaultRun) {
  await using dir = await TempDir.create();
  const topic = await createTopic(PARTITIONS);
  const database = await createDatabase(
    "postgres",
    "CREATE TABLE t (n int NOT NULL, part int NOT NULL DEFAULT 0, valid boolean CHECK (valid), writer text DEFAULT current_setting('application_name'))",
    // Many faults then hit an open transaction, or a commit whose response is lost.
    "CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(0.01); RETURN NULL; END'",
    "CREATE TRIGGER slow AFTER INSERT ON t EXECUTE FUNCTION slow()",
    "CREATE CONSTRAINT TRIGGER slow_commit AFTER INSERT ON t INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION slow()",
  );
  const consumer_options = [
    ["session.timeout.ms", `${sessionTimeoutMs}`],
    ["heartbeat.interval.ms", `${sessionTimeoutMs / 6}`],
  ];
  const names = new Map<RunningProcess, string>();
  const start = (): RunningProcess => {
    const name = `process-${names.size}`;
    const reshape = [{ split: { path: "parts" } }, { filter: "keep" }];
    const dlq = { dlq: { endpoint: { file: { path: dir.file(`${name}.dead`), format: "raw" } } } };
    const route = {
      input: { ...topic.input({ consumer_options }), middlewares: middlewares === "input" ? reshape : [] },
      output: {
        sqlx: { url: `${database.url}?application_name=${name}`, table: "t", columns: "auto", exactly_once: true },
        middlewares: { none: [], input: [dlq], output: [dlq, ...reshape] }[middlewares],
      },
      batch_size: 8,
      concurrency: middlewares === "none" ? 1 : 4,
      required_delivery: "effectively_once",
      reconnect_interval_ms: 100,
    };
    const started = startCli(dir.path, "run", "--no-metrics", "--config-str", JSON.stringify({ routes: { r: route } }));
    names.set(started, name);
    return started;
  };
  const count = async (where = "true") => Number((await database.query(`SELECT count(*) FROM t WHERE ${where}`))[0]);
  const writes = async (replica: RunningProcess): Promise<void> => {
    const own = `writer = '${names.get(replica)}'`;
    const before = await count(own);
    await eventually(async () => (await count(own)) > before, `a row from ${names.get(replica)}`, DEADLINE_MS);
  };

  let produced = 0;
  let isProducing = true;
  const producing = (async () => {
    while (isProducing) {
      const records = Array.from({ length: PARTITIONS }, (_, i) => recordOf(produced + i));
      await topic.send(records.map((record, partition) => ({ value: JSON.stringify(record), partition })));
      produced += records.length;
      // The triggers take 10 ms per row, and a split yields more rows. One process alone must be able to catch up.
      await delay(middlewares === "none" ? 80 : 160);
    }
  })();
  const stopProducing = (): Promise<void> => {
    isProducing = false;
    return producing;
  };
  const logs = (): string => Array.from(names, ([{ stderr }, name]) => `${name}\n${stderr}`).join("\n");
  try {
    const random = randomFrom(faults);
    const replicas = [start(), start()];
    for (let fault = 0; fault < faults; fault++) {
      for (const replica of replicas) await writes(replica);
      await delay(integer(random, 0, 100));
      const index = integer(random, 0, 1);
      const victim = replicas[index]!;
      if (fault % 2 === 0) {
        await victim.kill("SIGKILL");
        replicas[index] = start();
        continue;
      }
      // It resumes only when the other process has written a new record of every partition.
      process.kill(victim.pid!, "SIGSTOP");
      const partitions = `SELECT count(DISTINCT n % ${PARTITIONS}) FROM t WHERE n >= ${produced + PARTITIONS}`;
      await eventually(
        async () => (await database.query(partitions))[0] === `${PARTITIONS}`,
        "a takeover",
        DEADLINE_MS,
      );
      process.kill(victim.pid!, "SIGCONT");
    }
    for (const replica of replicas) await writes(replica);
    await stopProducing();

    const records = Array.from({ length: produced }, (_, n) => recordOf(n));
    const parts = records.flatMap(({ n, keep, parts }) => {
      if (middlewares === "none") return [{ n, part: 0, valid: true }];
      return keep ? parts : [];
    });
    const keysOf = (isValid: boolean) =>
      parts.filter(({ valid }) => valid === isValid).map(({ n, part }) => `${n}|${part}`);
    const deadLetters = async (): Promise<Set<string>> => {
      const files = (await readdir(dir.path)).filter((name) => name.endsWith(".dead"));
      const text = (await Promise.all(files.map((name) => readFile(dir.file(name), "utf8")))).join("\n");
      return new Set(Array.from(text.matchAll(/"n":(\d+),"part":(\d+)/g), ([, n, part]) => `${n}|${part}`));
    };
    const [valid, invalid] = [keysOf(true), keysOf(false)];
    const distinct = async () => Number((await database.query("SELECT count(DISTINCT (n, part)) FROM t"))[0]);
    const isComplete = async () => (await distinct()) >= valid.length && (await deadLetters()).size >= invalid.length;
    await eventually(isComplete, "all records", DEADLINE_MS);
    for (const replica of replicas) expect(await replica.kill("SIGTERM")).toMatchObject({ code: 0 });
    expect(await database.query("SELECT n, part FROM t ORDER BY n, part")).toEqual(valid);
    expect(await deadLetters()).toEqual(new Set(invalid));
    const replays = logs().split("skipping redelivered messages").length - 1;
    const [epochs] = await database.query("SELECT sum(epoch), max(length(last_position)) FROM mqb_positions");
    const summary = `${faults} faults, ${produced} records, ${valid.length} rows, each once; ${invalid.length} dead letters; ${replays} connections skipped a replay; epochs|longest position: ${epochs}`;
    return { replays, summary };
  } catch (error) {
    process.stderr.write(`${logs()}\n`);
    throw error;
  } finally {
    await stopProducing();
    for (const replica of names.keys()) await replica[Symbol.asyncDispose]();
  }
}
