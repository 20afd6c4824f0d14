import {
  type CheckContext,
  type Diagnostic,
  defineMiddleware,
  diagnosticOf,
  type InputCapabilities,
  type MessageEffects,
  type MessagePart,
} from "@mqb/sdk";
import type { ColumnDescription, TableDescription } from "@mqb/sdk/tables";
import { declareFieldUses } from "@mqb/sdk/unstable";
import { isTemporaryStore } from "@mqb/sql/due";
import { checkStore, commands } from "./commands.ts";
import { type WindowSettings, windowSchema } from "./config.ts";
import { windowConsumer } from "./consumer.ts";
import { errors, invalidConfig } from "./errors.ts";
import { checkOptions, type Plan, planOf, WINDOW_START } from "./plan.ts";
import { Store } from "./store.ts";
import { keepMsOf } from "./target.ts";

/** The usual names of a column that each update of its row sets, such as `updated_at` or `LastModified`. */
const UPDATE_COLUMN = /updat|modif|(?<![a-z])(last)?(change|edit|touch|mtime|(row)?version|revision)/;

export const window = defineMiddleware({
  description: "Turns messages into one row of totals per key and time window, such as per sensor and minute",
  schema: windowSchema,
  readOnly: true,
  describesUnknownInput: true,
  check,
  effects,
  inputCapabilities,
  describe: (table, settings) => describeRows(table, planOf(settings)),
  async input(source, settings: WindowSettings, context) {
    const plan = planOf(settings);
    declareFieldUses(context, { consumes: (column) => cellKindOf(plan, column) });
    const store = await Store.open(settings.store!, plan, context);

    // After a reconnect, such a source may continue or start from its beginning, and nothing tells which.
    const { hasEnded, hasCountedWithoutPosition } = store.run;
    if (store.sendsAll && rereadsEverything(context.below) && hasCountedWithoutPosition && !hasEnded) {
      await store.close();
      throw errors.INTERRUPTED({});
    }
    return windowConsumer(source, store, keepMsOf(settings, plan, context.routeOutput), context);
  },
  commands,
});

function check(settings: WindowSettings, { middlewares, path, service }: CheckContext): Diagnostic[] {
  const diagnostics = [...checkOptions(settings), ...checkStore(settings, service)];
  const refuse = (reason: string, hint: string): number =>
    diagnostics.push(diagnosticOf([], invalidConfig(reason, hint)));

  // The source's backlog does not show the rows that are waiting in an earlier window.
  if (middlewares.filter((name) => name === "window").length > 1)
    refuse("a route can have only one window", "write one route for each length");
  if (/^input\.(?!middlewares)/.test(path))
    refuse("it cannot belong to a nested source", "move it to the steps of the route");
  return diagnostics;
}

function effects(settings: WindowSettings): MessageEffects {
  const reads = planOf(settings).paths.list.map((path): MessagePart => `payload:${path[0]}`);
  const hazard = {
    reason: "counts the unacknowledged messages again after a crash",
    summary: "a crash can count messages twice",
    remedy: "read from Kafka, JetStream or a table with a cursor, whose positions it stores with the totals",
  };
  return {
    writes: { payload: reads, id: reads, metadata: [] },
    storesPositions: true,
    losesPositions: true,
    // Totals in memory end with the crash, so nothing is added to them again.
    hazard: isTemporaryStore(settings.store!) ? undefined : hazard,
  };
}

/** Rows come from the store, so they have none of the source's properties, except that it can lose messages. */
function inputCapabilities(source: InputCapabilities, { store, time }: WindowSettings): InputCapabilities {
  const { rereadsRows, cursorColumn: cursor = "" } = source;
  const isTemporary = store == null || isTemporaryStore(store);
  if (source.changes)
    throw invalidConfig(
      "it would count each change of a row as another row",
      "mirror the table, and compute the totals with a query in the target",
    );
  // With that column as the time, the totals are those of the changes, which is what the user has asked for.
  if (rereadsRows && cursor !== time && UPDATE_COLUMN.test(cursor.replace(/(?<=[a-z])(?=[A-Z])/g, "_").toLowerCase()))
    throw invalidConfig(
      `a cursor on ${cursor} reads a row again after each update, so it would be counted again`,
      "use a cursor_column that is set only once, such as an id",
    );
  if (!isTemporary && rereadsEverything(source))
    throw invalidConfig(
      "the source stores no position, so each run would add its messages to the stored totals again",
      'give the source a position, or set store: "memory:"',
    );

  const losesRows = isTemporary && source.advances && !source.isPipe;
  return {
    redelivery: source.redelivery === "durable" && !losesRows ? "durable" : "in-process",
    orderedCommit: false,
    order: "kept",
    positions: "none",
    stableIds: true,
    metadataKeys: [],
    replies: false,
    listener: false,
    changes: false,
    bounded: source.bounded,
    advances: source.advances,
    finishesAtStop: isTemporary || source.finishesAtStop === true,
    ...(source.isPipe && { isPipe: true }),
  };
}

/** Whether each run reads the source from its beginning. */
function rereadsEverything({ advances, bounded, isPipe }: InputCapabilities): boolean {
  return !advances && bounded && !isPipe;
}

/** Lets a CSV source convert local numbers and dates, but not the keys. The time may be a date or a number. */
function cellKindOf({ paths, timeSlot, keys }: Plan, column: string): "number" | "text" | undefined {
  const slot = paths.list.findIndex(([name]) => name === column);
  if (slot === timeSlot) return undefined;
  return slot < 0 || keys.some((key) => key.slot === slot) ? "text" : "number";
}

function describeRows({ columns, untyped }: TableDescription, { keys, totals }: Plan): TableDescription {
  const start: ColumnDescription = {
    name: WINDOW_START,
    type: { kind: "timestamp", precision: 3, utc: true },
    nullable: false,
  };
  return {
    columns: [
      start,
      ...keys.flatMap(({ name, path }) => (path.length === 1 ? columns.filter((column) => column.name === name) : [])),
      ...totals.flatMap(({ name, type }) => (type ? { name, type, nullable: type.kind !== "integer" } : [])),
    ],
    fields: [start, ...keys, ...totals].map(({ name }) => name),
    primaryKey: [],
    untyped,
    partial: true,
    isComplete: true,
  };
}
