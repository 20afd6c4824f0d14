import {
  ACK,
  batchOf,
  type Closing,
  type Delivery,
  type InputCapabilities,
  Message,
  type MessageBatch,
  MqbError,
  NACK,
  type OffsetRange,
  type Publisher,
  type StateStore,
} from "@mqb/core/plugin";
import { ACCEPTED, failed } from "@mqb/sdk";
import { type FakeContext, integer, type Random, randomFrom, ScriptedConsumer } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import type { AggregateConfig } from "../src/index.ts";
import { batchFrom, byK, contextWith, definition, endRoute, never, storeOf } from "./setup.ts";

const SEEDS = process.env["MQB_TEST_NIGHTLY"] ? 500 : 25;
const COUNT = 60;
const KEYS = 3;
const BUSY = new MqbError("MQB_TEST_BUSY", "retryable", "busy");

const MODES = {
  "in memory": { consistency: "single_writer" },
  shared: { consistency: "shared", store: "memory:" },
  "write-behind": { consistency: "single_writer", store: "memory:" },
} as const;

/** By what a redelivered message can be recognized. */
const SOURCES = {
  positions: { orderedCommit: true, stableIds: false },
  locations: { orderedCommit: true, stableIds: false },
  ids: { orderedCommit: false, stableIds: true },
  payloads: { orderedCommit: false, stableIds: false },
} as const;

const ENDINGS = ["stop", "other", "reconnect"] as const;

type Kind = keyof typeof SOURCES;
type Side = "input" | "output";

/** Many messages have the same payload. */
const ROWS = Array.from({ length: COUNT }, (_, n) => ({ k: n % KEYS, v: n % 4 }));
const IDS = ROWS.map(() => new Message("").id);

/** A log, which goes back to its first unacknowledged message or further, or a queue. */
class Source {
  private readonly kind: Kind;
  private readonly acked = new Set<number>();
  private ready = ROWS.map((_, n) => n);
  /** The position that the last stop has stored. */
  private stored = 0;
  private partition = { id: "p", settled: { from: 0n, to: 0n } as OffsetRange };

  constructor(kind: Kind) {
    this.kind = kind;
  }

  get isDone(): boolean {
    return this.acked.size === COUNT && this.ready.length === 0;
  }

  read(max: number): { numbers: number[]; batch: MessageBatch } {
    const { kind, partition } = this;
    const numbers = this.ready.splice(0, max);
    const batch = batchOf(
      numbers.map((n) => new Message(JSON.stringify(ROWS[n]), undefined, kind === "ids" ? IDS[n] : undefined)),
    );
    if (kind === "positions") batch.positions = (index) => ({ partition, offset: BigInt(numbers[index]!) });
    if (kind === "locations") batch.locate = (index) => `record ${numbers[index]}`;
    return { numbers, batch };
  }

  ack(n: number): void {
    this.acked.add(n);
    let end = Number(this.partition.settled.to);
    while (this.acked.has(end)) end++;
    this.partition.settled = { ...this.partition.settled, to: BigInt(end) };
  }

  stop(): void {
    this.stored = Number(this.partition.settled.to);
  }

  /** Call it while nothing is in flight. A log goes back by `lag` more messages. */
  redeliver(lag = 0): void {
    const all = ROWS.map((_, n) => n);
    if (!SOURCES[this.kind].orderedCommit) {
      this.ready = all.filter((n) => !this.acked.has(n));
      return;
    }
    const from = Math.max(this.stored, Number(this.partition.settled.to) - lag);
    this.ready = all.slice(from);
    for (const n of this.ready) this.acked.delete(n);
    this.partition = { id: "p", settled: { from: BigInt(from), to: BigInt(from) } };
  }
}

/** Fails some writes of totals, and lets another writer get ahead of others. */
function unreliable(store: StateStore, random: Random, losesResponses: boolean): StateStore {
  return {
    ...store,
    async putMany(writes, options) {
      if (!options?.atomic) return await store.putMany(writes);
      if (random() < 0.1) throw BUSY;
      const [current] = await store.getMany([writes.at(-1)!.key]);
      if (current && random() < 0.15) await store.putMany([{ key: current.key, value: current.value }]);
      const results = await store.putMany(writes, options);
      if (losesResponses && random() < 0.1) throw BUSY;
      return results;
    },
  };
}

/** Uses the step on an input until the source has nothing more, or the connection fails. */
async function runInput(source: Source, config: AggregateConfig, context: FakeContext, random: Random) {
  const inner = new ScriptedConsumer();
  const consumer = await definition.input!(inner, config, context);
  const inFlight: { numbers: number[]; delivery: Delivery }[] = [];
  let hasNacked = false;
  while (random() > 0.05) {
    const { numbers, batch } = source.read(inFlight.length < 3 && random() < 0.6 ? integer(random, 1, 8) : 0);
    if (numbers.length > 0) {
      inner.push(batch);
      inFlight.push({ numbers, delivery: await context.clock.runUntil(consumer.receive(100, never)) });
      continue;
    }

    const oldest = inFlight.shift();
    if (!oldest) continue;
    const losesAcks = random() < 0.03;
    if (losesAcks) inner.failNextCommit(BUSY);
    const { delivery } = oldest;
    await delivery.commit(Array.from(delivery.batch, () => (random() < 0.05 ? NACK : ACK))).catch(() => {});
    if (losesAcks) break;

    const { dispositions } = inner.commits.at(-1)!;
    for (const [index, n] of oldest.numbers.entries()) {
      if (dispositions?.[index]?.type === "nack") hasNacked = true;
      else source.ack(n);
    }
    if (hasNacked && inFlight.length === 0) source.redeliver();
  }
  await consumer.close();
}

/** The same on an output, where the route sends a failed message again after others. */
async function runOutput(source: Source, config: AggregateConfig, context: FakeContext, random: Random) {
  const sink: Publisher = {
    send: async (batch) => Array.from(batch, () => (random() < 0.15 ? failed(BUSY) : ACCEPTED)),
    async close() {},
  };
  const publisher = await definition.output!(sink, config, context);
  const waiting: { numbers: number[]; batch: MessageBatch }[] = [];
  while (random() > 0.07) {
    const { numbers, batch } = (random() < 0.4 && waiting.shift()) || source.read(integer(random, 1, 8));
    const outcomes = numbers.length > 0 ? await publisher.send(batch, never) : [];
    const failures = [...numbers.keys()].filter((index) => outcomes?.[index]?.type === "failed");
    for (const [index, n] of numbers.entries()) if (!failures.includes(index)) source.ack(n);
    if (failures.length > 0)
      waiting.push({
        numbers: failures.map((index) => numbers[index]!),
        batch: batch.select(Uint32Array.from(failures)),
      });
  }
  await publisher.close();
}

async function simulate(mode: keyof typeof MODES, kind: Kind, side: Side, seed: number): Promise<unknown[]> {
  const random = randomFrom(seed);
  const config: AggregateConfig = { ...byK, ...MODES[mode], fields: { n: "count", total: "sum(v)" } };
  const base = contextWith();
  const input: InputCapabilities = { ...base.below, ...SOURCES[kind] };
  const steps = new Set(kind === "positions" ? [side] : []);
  let reason: Closing["reason"] = "reconnect";
  const newProcess = (): FakeContext =>
    contextWith({
      clock: base.clock,
      path: side,
      below: SOURCES[kind],
      routeInput: input,
      closing: () => ({ reason }),
      acks: { positionLink: { steps, isIntact: false, isRequired: false, leader: undefined, sinks: new Set() } },
      openStore: async () => unreliable(storeOf(base).view(), random, kind === "positions"),
    });

  const source = new Source(kind);
  let context = newProcess();
  while (!source.isDone) {
    // A route can also be stopped while it waits to reconnect.
    const restarts = config.store !== undefined && random() < 0.5;
    reason = restarts ? ENDINGS[integer(random, 0, ENDINGS.length - 1)]! : "reconnect";
    await (side === "input" ? runInput : runOutput)(source, config, context, random);

    // Only a failure loses acknowledgments.
    if (reason === "stop" && kind !== "positions") source.stop();
    source.redeliver(random() < 0.3 ? integer(random, 0, 10) : 0);
    if (!restarts) continue;

    // Stored positions also survive a crash.
    if (kind !== "positions") await endRoute(context);
    context = newProcess();
  }

  const totals: unknown[] = [];
  const probe: Publisher = {
    send: async (batch) => void totals.push(...Array.from(batch, (message) => (message.json() as { a: unknown }).a)),
    async close() {},
  };
  const reliable = { ...context, openStore: async () => storeOf(base).view() };
  const publisher = await definition.output!(probe, { ...config }, reliable);
  await publisher.send(batchFrom(ROWS.slice(0, KEYS).map(({ k }) => `{"k":${k},"v":0,"last":true}`)), never);
  await publisher.close();
  return totals;
}

describe.each(Object.keys(MODES) as (keyof typeof MODES)[])(
  "%s, through nacks, reconnects, restarts and conflicts",
  (mode) => {
    // One more message of each key reads the totals.
    const expected = ROWS.slice(0, KEYS).map(({ k }) => {
      const rows = ROWS.filter((row) => row.k === k);
      return { n: rows.length + 1, total: rows.reduce((sum, { v }) => sum + v, 0) };
    });
    const cases = (Object.keys(SOURCES) as Kind[]).flatMap((kind) => [
      [kind, "input"] as const,
      [kind, "output"] as const,
    ]);

    it.each(cases)("counts each message once by %s, on an %s", async (kind, side) => {
      for (let seed = 1; seed <= SEEDS; seed++)
        expect(await simulate(mode, kind, side, seed), `seed ${seed}`).toEqual(expected);
    });
  },
);
