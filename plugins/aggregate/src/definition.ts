import { parsePath } from "@mqb/json";
import { FieldReader } from "@mqb/reducers";
import {
  type CheckContext,
  type Diagnostic,
  defineMiddleware,
  diagnosticOf,
  inputStage,
  type MqbError,
  type OpenContext,
  outputStage,
  sessionKey,
  StoredFormat,
} from "@mqb/sdk";
import type { StepRequest } from "@mqb/sdk/commands";
import { withComputedFields } from "@mqb/sdk/tables";
import { declareFieldUses, expressionsOf } from "@mqb/sdk/unstable";
import { isLocalStore } from "@mqb/state";
import { Aggregator } from "./aggregator.ts";
import { type AggregateSettings, aggregateSchema } from "./config.ts";
import { compileEntries } from "./entries.ts";
import { invalidConfig } from "./errors.ts";
import { leaseKey } from "./key.ts";
import { acquireWriterLease } from "./modes/lease.ts";
import type { Mode } from "./modes/mode.ts";
import { InMemoryMode } from "./modes/mode.ts";
import { SharedMode } from "./modes/shared.ts";
import { WriteBehindMode } from "./modes/write-behind.ts";
import { ResultWriter } from "./result.ts";
import { AggregateInput, aggregateOutput, requeuesInvalid } from "./stages.ts";
import { StateCache } from "./states.ts";

/** Covers the states and the writer's lease. */
const FORMAT = new StoredFormat(1);

const MAX_KEYS = 1_000_000;
const CACHES = sessionKey<readonly StateCache[]>("states");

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
      : { reason: "counts a replayed message again", remedy: "aggregate in the target instead" },
  }),
  describe: (table, settings) => withComputedFields(table, resultFields(settings)),
  input: inputStage(async (settings: AggregateSettings, context) => {
    const skips = settings.on_error === "skip";
    const onError = settings.on_error === "skip" ? undefined : (settings.on_error ?? undefined);
    const continues = skips || context.hasDeadLetter || requeuesInvalid(onError, context);
    const { accounting } = context;
    const stops = !continues && !accounting.requests?.responds && accounting.stopsAtInvalid(onError);
    return new AggregateInput(await open(settings, context, stops), onError, context);
  }),
  output: outputStage(async (settings: AggregateSettings, context) => {
    const stops = context.stopsAtFailure && settings.on_error !== "skip";
    return aggregateOutput(await open(settings, context, stops), context);
  }),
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

async function open(settings: AggregateSettings, context: OpenContext, stopsAtInvalid = false): Promise<Mode> {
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
  if (store == null) return new InMemoryMode(aggregator, writer, getCaches(context, entries.length, max), context.log);
  const table = settings.table ?? `mqb_aggregate_${context.route.replace(/[^A-Za-z0-9_]/g, "_")}`;
  const prefix = isLocalStore(store) ? `${table}/` : "";
  const opened = await context.openStore(store, { purpose: "aggregate", namespace: context.route });
  try {
    await FORMAT.checkEntries(`the aggregate store of route ${context.route}`, opened, prefix);
    if (consistency !== "single_writer" || readOnly || context.readOnly)
      return new SharedMode(aggregator, writer, opened, prefix, readOnly);

    const keys = entries.map(({ into }) => leaseKey(prefix, into));
    const lease = await acquireWriterLease(opened, keys, context);
    return new WriteBehindMode(aggregator, writer, opened, lease, prefix, max);
  } catch (error) {
    await opened.close();
    throw error;
  }
}

/** The in-memory states, which survive reconnects. */
function getCaches({ session }: OpenContext, count: number, max: number): readonly StateCache[] {
  return session.ensure(CACHES, () => Array.from({ length: count }, () => new StateCache(max)));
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
