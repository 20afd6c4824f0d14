import { parsePath } from "@mqb/json";
import { FieldReader } from "@mqb/reducers";
import {
  type CheckContext,
  type Diagnostic,
  defineMiddleware,
  diagnosticOf,
  type InputCapabilities,
  type MqbError,
  type OpenContext,
  sessionKey,
  type StateStore,
  StoredFormat,
  storeScheme,
} from "@mqb/sdk";
import type { StepRequest } from "@mqb/sdk/commands";
import { withComputedFields } from "@mqb/sdk/tables";
import { declareFieldUses, expressionsOf } from "@mqb/sdk/unstable";
import { isLocalStore } from "@mqb/state";
import { Aggregator } from "./aggregator.ts";
import { type AggregateSettings, aggregateSchema } from "./config.ts";
import { Counter } from "./counter.ts";
import { compileEntries } from "./entries.ts";
import { invalidConfig } from "./errors.ts";
import { leaseKey } from "./key.ts";
import { acquireWriterLease } from "./modes/lease.ts";
import { InMemoryMode, type Memory } from "./modes/mode.ts";
import { SharedMode } from "./modes/shared.ts";
import { WriteBehindMode } from "./modes/write-behind.ts";
import { Positions } from "./positions.ts";
import { Handover } from "./redeliveries/handover.ts";
import { Redeliveries } from "./redeliveries/redeliveries.ts";
import { ResultWriter } from "./result.ts";
import { aggregateInput, aggregateOutput, requeuesInvalid } from "./stages.ts";
import { StateCache } from "./states.ts";

/** Covers the states and the writer's lease. */
const FORMAT = new StoredFormat(1);

const MAX_KEYS = 1_000_000;
const MEMORY = sessionKey<Memory>("states");
const REDELIVERIES = sessionKey<Redeliveries>("redeliveries");
const HANDOVER = sessionKey<Handover>("handover");
const WARNED_NOT_ATOMIC = sessionKey("not atomic");

/** The stores with `hasAtomicWrites`. The route's guarantee is derived before any store is open. */
const ATOMIC_STORES = /^(file|memory|sqlite|postgres(ql)?|mysql|mariadb|rediss?(\+sentinel)?)$/;

export const aggregate = defineMiddleware({
  description: "Keeps a running state per key (sums, counts, averages) and writes it into each message",
  schema: aggregateSchema,
  readOnly: true,
  effects: ({ read_only: readOnly, ...settings }) => ({
    writes: {
      ...Object.fromEntries(resultFields(settings).map((name) => [`payload:${name}`, ["generated"]])),
      "metadata:mqb.aggregate.late": ["generated"],
      "metadata:mqb.aggregate.skipped": ["generated"],
    },
    changeHazard: readOnly
      ? undefined
      : { reason: "counts each change of a row as another row", remedy: "aggregate in the target instead" },
    hazard: readOnly
      ? undefined
      : {
          reason: "counts a replayed message again after a crash",
          remedy: "read from Kafka, JetStream or a cursor, and keep the totals in a file, SQL or Redis store",
        },
    storesPositions: !readOnly && ATOMIC_STORES.test(storeScheme(settings.store ?? "") ?? "file"),
  }),
  describe: (table, settings) => withComputedFields(table, resultFields(settings)),
  input: async (inner, settings: AggregateSettings, context) => {
    const skips = settings.on_error === "skip";
    const onError = settings.on_error === "skip" ? undefined : (settings.on_error ?? undefined);
    const continues = skips || context.hasDeadLetter || requeuesInvalid(onError, context);
    const { accounting } = context;
    const stops = !continues && !accounting.requests?.responds && accounting.stopsAtInvalid(onError);
    return aggregateInput(inner, await open(settings, context, stops, context.below), onError, context);
  },
  output: async (inner, settings: AggregateSettings, context) => {
    const stops = context.stopsAtFailure && settings.on_error !== "skip";
    return await aggregateOutput(inner, await open(settings, context, stops), context);
  },
  check,
  commands: {
    copy: copyDefaults,
    state: ({ store, table, consistency }: AggregateSettings) => ({
      namesTableAfterRoute: store != null && table == null && isLocalStore(store),
      store: consistency === "single_writer" ? undefined : (store ?? undefined),
      consequence: "each process aggregates only its own messages",
    }),
  },
});

/** A route keeps its states in a file, and a copy in memory. */
function copyDefaults(written: unknown, { state }: StepRequest): unknown {
  const options: Record<string, unknown> = Object(written);
  if (options["store"] != null || options["read_only"] === true) return written;

  const { path } = state([options["key"], options["into"]]);
  return path === undefined ? { consistency: "single_writer", ...options } : { ...options, store: `file:${path}.json` };
}

/** @param source On an input, its capabilities. */
async function open(
  settings: AggregateSettings,
  context: OpenContext,
  stopsAtInvalid = false,
  source?: InputCapabilities,
): Promise<Counter> {
  const { store, consistency, on_error, read_only, max_keys } = settings;
  const [onError, readOnly] = [on_error ?? "drop", read_only ?? false];
  // Without a store, an evicted total would restart from zero.
  const max = max_keys ?? (store == null ? 0 : MAX_KEYS);
  const rethrow = (error: MqbError): never => {
    throw error;
  };
  const { entries, paths, timeSlot } = compileEntries(settings, context.clock, rethrow, () => expressionsOf(context));
  // An expression does not tell which fields it reads.
  const hasExpression = [settings, ...(settings.entries ?? [])].some(({ expression }) => expression != null);
  declareFieldUses(context, { reads: [{ paths: hasExpression ? [[]] : paths.list }] });
  const aggregator = new Aggregator(entries, new FieldReader(paths), {
    onError,
    stopsAtInvalid,
    timeSlot,
    readOnly,
    clock: context.clock,
  });
  const writer = new ResultWriter(entries, onError);
  const redeliveries = readOnly
    ? undefined
    : context.session.ensure(REDELIVERIES, () => new Redeliveries(aggregator, context, source));
  if (store == null) {
    const mode = new InMemoryMode(aggregator, writer, getMemory(context, entries.length, max), context.log);
    return new Counter({ mode, positions: new Positions(settings, context), redeliveries });
  }

  const table = settings.table ?? `mqb_aggregate_${context.route.replace(/[^A-Za-z0-9_]/g, "_")}`;
  const prefix = isLocalStore(store) ? `${table}/` : "";
  const openStore = () => context.openStore(store, { purpose: "aggregate", namespace: context.route });
  const handover =
    redeliveries &&
    context.session.ensure(HANDOVER, () => new Handover(redeliveries, settings, context, { prefix, openStore }));
  const opened = await openStore();
  try {
    await FORMAT.checkEntries(`the aggregate store of route ${context.route}`, opened, prefix);
    checkAtomicWrites(opened, context);
    const positions = new Positions(settings, context, { store: opened, prefix });

    const writesBehind = consistency === "single_writer" && !readOnly && !context.readOnly;
    const keys = entries.map(({ into }) => leaseKey(prefix, into));
    const lease = writesBehind ? await acquireWriterLease(opened, keys, context) : undefined;
    const mode = lease
      ? new WriteBehindMode(aggregator, writer, opened, lease, prefix, max)
      : new SharedMode(aggregator, writer, opened, prefix);

    handover?.open(opened, context);
    return new Counter({ mode, positions, redeliveries, handover, lease, store: opened });
  } catch (error) {
    await opened.close();
    throw error;
  }
}

/** Reports a store that turns out unable to keep the route's guarantee, such as a Redis cluster. */
function checkAtomicWrites(store: StateStore, { acks, path, readOnly, tables, session, log }: OpenContext): void {
  if (store.hasAtomicWrites || readOnly || !acks.positionLink?.steps?.has(path)) return;

  const problem = "aggregate.store has no atomic writes, so unacknowledged messages are counted again after a crash";
  const hint = "use a SQL database, or Redis without a cluster";
  if (tables.requiredDelivery === "effectively_once") throw invalidConfig(problem, { hint });
  if (session.first(WARNED_NOT_ATOMIC)) log.warn(`${problem}; ${hint}`);
}

/** The in-memory states, which survive reconnects. */
function getMemory({ session }: OpenContext, count: number, max: number): Memory {
  const caches = (): StateCache[] => Array.from({ length: count }, () => new StateCache(max));
  return session.ensure(MEMORY, () => ({ caches: caches(), positions: new Map() }));
}

/** Validates without opening the store. */
function check(settings: AggregateSettings, context: CheckContext): readonly Diagnostic[] {
  const diagnostics: Diagnostic[] = [];
  const report = (error: MqbError, path: Diagnostic["path"]): void => void diagnostics.push(diagnosticOf(path, error));
  const { store, consistency, read_only: readOnly } = settings;
  if (store == null) {
    if (readOnly) report(invalidConfig("aggregate.read_only needs a store to read states from"), ["read_only"]);
    else if (consistency !== "single_writer")
      report(
        invalidConfig(
          "aggregate.store is missing: states are kept in a store, or in this process only with consistency: single_writer",
          { hint: "set `store`, or `consistency: single_writer` when the states may be lost with the process" },
        ),
        [],
      );
  }
  if (settings.table != null && (store == null || !isLocalStore(store)))
    report(
      invalidConfig("aggregate.table is the name of states in a file: or memory: store", {
        hint: "name a database's table in its URL: postgres://host/database/table",
      }),
      ["table"],
    );
  compileEntries(settings, { now: Date.now, monotonic: () => 0, timer: () => () => {} }, report, () =>
    expressionsOf(context),
  );
  return diagnostics;
}

/** The top-level fields that the results are written to. */
function resultFields({ into, entries }: Pick<AggregateSettings, "into" | "entries">): string[] {
  const paths = [into, ...(entries ?? []).map((entry) => entry.into)];
  return paths.flatMap((path) => (path == null ? [] : String(parsePath(path)[0])));
}
