import type { SourcePartition, SourcePosition } from "@mqb/sdk";
import { integer, type Random, randomFrom } from "@mqb/testkit";
import { expect, it } from "vitest";
import { type Interceptor, MemoryStore } from "./memory-bucket.ts";
import { openLake } from "./open-lake.ts";

const PARTITIONS = [0, 1];
const MESSAGES = 14;
const FAULTS = ["fails", "succeeds but reports a failure", "crashes", "crashes afterward", "stalls"] as const;

interface Row {
  readonly p: number;
  readonly offset: number;
  readonly part: number;
  readonly f: number;
}

/** A source with gaps in its offsets, whose messages are filtered (no rows) or split (several). */
class Topic {
  readonly logs: { readonly offset: number; readonly rows: readonly Row[] }[][];
  /** For each partition, the number of acked messages. */
  readonly committed = PARTITIONS.map(() => 0);

  constructor(random: Random) {
    this.logs = PARTITIONS.map((p) =>
      Array.from({ length: MESSAGES }, (_, index) => {
        const offset = 3 * index + integer(random, 0, 2);
        const length = [0, 1, 1, 1, 3][integer(random, 0, 4)]!;
        return {
          offset,
          rows: Array.from({ length }, (_row, part) => ({ p, offset, part, f: integer(random, 0, 2) })),
        };
      }),
    );
  }

  rows(counts = PARTITIONS.map(() => MESSAGES)): Row[] {
    return this.logs.flatMap((log, p) => log.slice(0, counts[p]).flatMap(({ rows }) => rows));
  }

  assign(p: number): SourcePartition {
    const endOf = (count: number): bigint => BigInt(count === 0 ? 0 : this.logs[p]![count - 1]!.offset + 1);
    const { committed } = this;
    const from = endOf(committed[p]!);
    return {
      id: `topic/${p}`,
      get settled() {
        return { from, to: endOf(committed[p]!) };
      },
    };
  }
}

const storedRows = (store: MemoryStore): Row[] =>
  store.files().flatMap(([, content]) =>
    content
      .trimEnd()
      .split("\n")
      .map((line) => JSON.parse(line) as Row),
  );
const nameOf = ({ p, offset, part }: Row): string => `${p}/${offset}/${part}`;

/** One process: reads partitions from their committed offsets, in batches that may end between the parts of a message. */
async function consume(topic: Topic, store: MemoryStore, partitions: number[], random: Random, run?: Interceptor) {
  const lake = await openLake(store.view(run), {
    partition_by: "f",
    roll_bytes: 150,
    max_open_files: integer(random, 2, 3),
  });
  const queues = partitions.map((p) => {
    const partition = topic.assign(p);
    return topic.logs[p]!.flatMap(({ offset, rows }, index, log) =>
      index < topic.committed[p]!
        ? []
        : rows.map((row) => {
            const previous = index > 0 ? BigInt(log[index - 1]!.offset) : undefined;
            const part = row.part > 0 ? { split: "split", index: row.part } : undefined;
            const position: SourcePosition = { partition, offset: BigInt(offset), previous, part };
            return { row, position, index };
          }),
    );
  });
  while (queues.some((queue) => queue.length > 0)) {
    const items = queues.flatMap((queue) => queue.splice(0, integer(random, 0, 4)));
    await lake.send(
      items.map(({ row }) => row),
      items.map(({ position }) => position),
    );
    if (random() < 0.6 && queues.some((queue) => queue.length > 0)) continue;
    await lake.complete();
    const read = PARTITIONS.map((p) =>
      partitions.includes(p) ? (queues[partitions.indexOf(p)]![0]?.index ?? MESSAGES) : 0,
    );
    expect(storedRows(store).map(nameOf)).toEqual(expect.arrayContaining(topic.rows(read).map(nameOf)));
    // Most acks are lost, so that the next process gets a long replay.
    if (random() < 0.3) for (const p of partitions) topic.committed[p] = Math.max(topic.committed[p]!, read[p]!);
  }
  await lake.writer.close();
}

/** Returns `false` if the first process needs fewer operations. */
async function scenario(seed: number, faultAt: number, fault: (typeof FAULTS)[number]): Promise<boolean> {
  const random = randomFrom(seed);
  const topic = new Topic(random);
  const store = new MemoryStore();
  let [count, resume, interrupt] = [0, () => {}, () => {}];
  const resumed = new Promise<void>((resolve) => (resume = resolve));
  const interrupted = new Promise<void>((resolve) => (interrupt = resolve));
  const faulty: Interceptor = async (_operation, _key, effect) => {
    const index = count++;
    const isDown = index >= faultAt && !fault.includes("fail");
    if (index === faultAt && ["succeeds but reports a failure", "crashes afterward"].includes(fault)) effect();
    if (isDown) interrupt();
    if (isDown) await (fault === "stalls" ? resumed : new Promise(() => {}));
    else if (index === faultAt) throw new Error("injected");
    return effect();
  };
  const expectOutage = (error: unknown) => expect(error).toMatchObject({ kind: "connection" });
  const first = consume(topic, store, PARTITIONS, random, faulty).catch(expectOutage);
  await Promise.race([first, interrupted]);
  if (count <= faultAt) return false;

  // Two successors share the partitions, and a stalled process continues while they work.
  const later = randomFrom(seed * 1000 + faultAt);
  let remaining = integer(later, 0, 25);
  const counting: Interceptor = async (_operation, _key, effect) => {
    if (remaining-- === 0) resume();
    return effect();
  };
  await Promise.all(PARTITIONS.map((p) => consume(topic, store, [p], later, counting).catch(expectOutage)));
  resume();
  if (fault === "stalls") await first;
  await consume(topic, store, PARTITIONS, later);

  const context = `seed ${seed}: operation ${faultAt} ${fault}`;
  const stored = storedRows(store);
  expect(stored.map(nameOf).sort(), context).toEqual(topic.rows().map(nameOf).sort());
  const bySequence = (rows: Row[]) => rows.toSorted((a, b) => a.f - b.f || a.p - b.p).map(nameOf);
  expect(bySequence(stored), context).toEqual(bySequence(topic.rows()));
  expect(store.objects.get("lake/_mqb/positions.state")!.bytes.length, context).toBeLessThan(1000);
  return true;
}

const SEEDS = Number(process.env["MQB_TEST_SEEDS"] ?? 1);

it.each(FAULTS)(
  "stores each record once and in order if any bucket operation %s",
  { timeout: 600_000 },
  async (fault) => {
    for (let seed = 1; seed <= SEEDS; seed++) {
      let operations = 0;
      while (await scenario(seed + 100 * FAULTS.indexOf(fault), operations, fault)) operations++;
      expect(operations).toBeGreaterThan(15);
    }
  },
);
