import aggregate from "@mqb/aggregate";
import compression from "@mqb/compression";
import { createBridge, createRegistry, type RouteResult } from "@mqb/core";
import { describeError, type Message, type Plugin } from "@mqb/core/plugin";
import dedup from "@mqb/dedup";
import encryption from "@mqb/encryption";
import expression from "@mqb/expression";
import lookup from "@mqb/lookup";
import standard from "@mqb/standard";
import { FakeClock, fakePlugin, integer, type Random, randomFrom } from "@mqb/testkit";
import transform from "@mqb/transform";
import { busy, Faults, poisonError } from "./faults.ts";
import { OrderedSource } from "./ordered-source.ts";
import { FILTERED_KIND, generatePipeline, PARTS, type Pipeline, POISON, STUCK } from "./pipeline.ts";
import { Sink } from "./sink.ts";
import { Queue, type Row, rowOf, type Source } from "./source.ts";

const PLUGINS = [standard, expression, transform, compression, encryption, dedup, aggregate, lookup];
const MAX_FAULTS = 40;
const MAX_RUNS = 60;

export interface PipelineOutcome {
  readonly pipeline: Pipeline;
  /** The violations found; empty if every message is accounted for. */
  readonly problems: readonly string[];
}

export interface PipelineMore {
  /** Replaces parts of the generated pipeline. */
  readonly overrides?: Partial<Pipeline>;
  readonly plugins?: readonly Plugin[];
}

/** Generates a pipeline, drains it with failures and restarts, and accounts for every message. */
export async function runPipeline(seed: number, more: PipelineMore = {}): Promise<PipelineOutcome> {
  const random = randomFrom(seed);
  const pipeline = { ...generatePipeline(random), ...more.overrides };
  const world = new World(pipeline, random, more.plugins);
  const problems: string[] = [];
  let kills = pipeline.kills;
  let last = "";
  for (let run = 0; world.source.waiting > 0 || run === 0; run++) {
    if (run > MAX_RUNS) return { pipeline, problems: [...problems, `not at its end after ${run} runs: ${last}`] };
    const result = await world.run("main", kills > 0 ? integer(random, 0, 12) : undefined);
    if (kills > 0) kills -= 1;
    last = describeError(result.error);
    problems.push(...imbalances("main", result));
  }
  // An abort before the first delivery ends a drain. The topic keeps its messages.
  for (let run = 0, ended = pipeline.wire.out.length === 0; !ended && run < MAX_RUNS; run++) {
    const result = await world.run("reader", undefined);
    problems.push(...imbalances("reader", result));
    ended = result.outcome === "completed";
  }
  return { pipeline, problems: [...problems, ...world.source.violations, ...findViolations(pipeline, world)] };
}

class World {
  readonly source: Source;
  readonly sink: Sink;
  readonly other: Sink;
  readonly dead: Sink;
  private readonly clock = new FakeClock();
  private readonly bridge;
  private readonly routes: Readonly<Record<"main" | "reader", unknown>>;

  constructor(pipeline: Pipeline, random: Random, plugins: readonly Plugin[] = []) {
    const faults = new Faults(random, MAX_FAULTS);
    this.source = new (pipeline.ordered ? OrderedSource : Queue)(pipeline, faults, random);
    const errorOf = ({ id, part }: Row): Error | undefined => {
      if (id % POISON === 0 && [part].flat().includes(0)) return poisonError();
      return pipeline.hasStuck && id % STUCK === 0 && [part].flat().includes(1) ? busy() : undefined;
    };
    this.sink = new Sink(faults, pipeline.faults, errorOf);
    this.other = new Sink(faults, pipeline.faults, errorOf);
    this.dead = new Sink(faults, { busy: 0, disconnect: pipeline.faults.disconnect / 2 });

    const output = pipeline.keyed ? { ordered: true, keepsOrder: "replaces records by key" } : {};
    const fakes = fakePlugin({
      source: {
        consumer: (_, { keepsOrder = false }) => this.source.open(keepsOrder),
        input: { orderedCommit: pipeline.ordered },
      },
      sink: { publisher: () => this.sink.open(), output },
      other: { publisher: () => this.other.open(), output },
      dead: { publisher: () => this.dead.open() },
    });
    const registry = createRegistry([...PLUGINS, ...plugins, fakes]);
    this.bridge = createBridge({ registry, clock: this.clock });
    this.routes = routesOf(pipeline, handlerOf(pipeline, faults));
  }

  /** Runs until the source is empty or the route is aborted. */
  async run(name: "main" | "reader", abortAfter: number | undefined): Promise<RouteResult> {
    const route = this.bridge.route(name, this.routes[name], { letterFile: false });
    const started = route.start().catch(() => {});
    if (abortAfter !== undefined) {
      for (let tick = 0; tick < abortAfter; tick++) await new Promise(setImmediate);
      void route.stop({ graceMs: 0 });
    }
    const result = await this.clock.runUntil(route.done, undefined, 30_000);
    await started;
    return result;
  }
}

function handlerOf(pipeline: Pipeline, faults: Faults) {
  const run = async (message: Message): Promise<Message> => {
    if (faults.shouldFail(pipeline.faults.busy)) throw busy();
    return message;
  };

  const handlers = { none: undefined, plain: run, keyed: { run, key: (message: Message) => rowOf(message).k } };
  return handlers[pipeline.handler];
}

function routesOf(pipeline: Pipeline, handler: unknown): Readonly<Record<"main" | "reader", unknown>> {
  const { input, output, wire, shape, concurrency, batchSize } = pipeline;
  const options = {
    concurrency,
    batch_size: batchSize,
    exit_on_empty: true,
    reconnect_interval_ms: 1,
    ...(pipeline.deadLetters === "route" && { dead_letter: { dead: {} }, max_attempts: 3 }),
    startup_timeout_ms: 24 * 60 * 60 * 1000,
  };
  const main = { ...options, input: { source: {}, middlewares: input }, handler };
  const topic = { memory: { topic: "wire", capacity: 10_000, enable_nack: true } };
  const whole = { sink: {}, middlewares: output };
  if (wire.out.length > 0) {
    // Sink failures are injected in the second route only.
    return {
      main: { ...main, output: { ...topic, middlewares: wire.out } },
      reader: { ...options, input: { ...topic, middlewares: wire.in }, output: whole },
    };
  }
  const cases = [{ if: "k == 1", to: { other: {} } }];
  const shapes = {
    plain: whole,
    switch: { switch: { when: cases, default: { sink: {} } }, middlewares: output },
    nested: {
      fanout: [
        { switch: { when: [{ if: "k == 1", to: { sink: {} } }], default: { sink: {}, middlewares: pipeline.branch } } },
        { other: {} },
      ],
      middlewares: output,
    },
    fanout: { fanout: [{ sink: {} }, { other: {} }], middlewares: output },
  };
  return { main: { ...main, output: shapes[shape] }, reader: undefined };
}

function imbalances(name: string, { accounting }: RouteResult): string[] {
  const { received, inFlight, delivered, replied, filtered, deduplicated, deadLettered, dropped, nacked } = accounting;
  const ended = delivered + replied + filtered + deduplicated + deadLettered + accounting.rejected + dropped + nacked;
  if (received === ended + (accounting.merged ?? 0) && inFlight === 0) return [];
  return [`route ${name}: received ${received}, ended ${ended}, in flight ${inFlight}: ${JSON.stringify(accounting)}`];
}

/** Finds messages that were acknowledged but lost, misrouted, reordered, or delivered too often. */
function findViolations(pipeline: Pipeline, world: World): string[] {
  const { source } = world;
  const problems: string[] = [];
  for (const { id, k, message } of source.entries) {
    if (!source.wasAcked(message)) problems.push(`message ${id} was never acknowledged`);
    else problems.push(...PARTS.flatMap((part) => misplaced(pipeline, world, { id, k, part })));
  }
  if (keepsOrder(pipeline)) problems.push(...staleKeys(world.sink, world.dead), ...staleKeys(world.other, world.dead));
  return isFaultFree(pipeline) ? [...problems, ...repeated(pipeline, world)] : problems;
}

function misplaced(
  pipeline: Pipeline,
  { sink, other, dead }: World,
  { id, k, part }: Record<"id" | "k" | "part", number>,
): string[] {
  const at = [sink, other].filter((target) => target.count(id, part) > 0).length;
  if (pipeline.filters && k === FILTERED_KIND) return at > 0 ? [`message ${id} passed the filter`] : [];
  if (id % POISON === 0 && (part === 0 || !pipeline.splits)) {
    if (at > 0) return [`message ${id} was accepted by a sink that should reject it`];
    const isKept = pipeline.deadLetters === "none" || dead.count(id, part) > 0;
    return isKept ? [] : [`message ${id} was refused and has no dead letter`];
  }
  const needed = pipeline.shape === "fanout" || pipeline.shape === "nested" ? 2 : 1;
  return at >= needed || dead.count(id, part) > 0 ? [] : [`message ${id} was acknowledged and is nowhere`];
}

/** The first of two routes writes to a topic, which needs no order. */
function keepsOrder({ keyed, handler, wire }: Pipeline): boolean {
  return wire.out.length === 0 && (keyed || handler === "keyed");
}

/** Finds keys whose last write is older than an earlier one. A dead letter gives up its position in the order. */
function staleKeys(sink: Sink, dead: Sink): string[] {
  const rows = sink.rows.filter(({ id }) => !dead.rows.some((letter) => letter.id === id));
  const versionOf = ({ n, part }: Row): number => n + (typeof part === "number" ? part / 10 : 0);

  return [...new Set(rows.map(({ k }) => k))].flatMap((key) => {
    const versions = rows.filter(({ k }) => k === key).map(versionOf);
    return versions.at(-1) === Math.max(...versions) ? [] : `key ${key} ends at an old version: ${versions.join(" ")}`;
  });
}

/** Without failures there must be no duplicates. */
function isFaultFree({ faults, kills }: Pipeline): boolean {
  return kills === 0 && Object.values(faults).every((chance) => chance === 0);
}

function repeated(pipeline: Pipeline, { source, sink, other, dead }: World): string[] {
  const problems: string[] = [];
  for (const target of [sink, other, dead]) {
    for (const id of new Set(target.rows.map((row) => row.id))) {
      const times = Math.max(...PARTS.map((part) => target.count(id, part)));
      const expectedCount = pipeline.deduplicates ? 1 : source.entries.filter((one) => one.id === id).length;
      if (times !== expectedCount) problems.push(`message ${id} came ${times} times, not ${expectedCount}`);
    }
  }
  return problems;
}
