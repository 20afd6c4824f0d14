import { describeError, kindOf } from "@mqb/sdk";
import { changeToApply, isOneTimeCopy } from "@mqb/sdk/tables";
import { explainUnappended } from "@mqb/sdk/unstable";
import { changeMetadata } from "../copy-pipe.ts";
import { errors } from "../errors.ts";
import { AddedColumns } from "./added-columns.ts";
import type { BatchWriter } from "./attempt.ts";
import { changeModeOf, logsChanges, writesColumns } from "./mode.ts";
import { SqlPublisher } from "./publisher.ts";
import { reclassify } from "./reclassify.ts";
import { Halves } from "./rows/halves.ts";
import { type Loaded, SchemaCache } from "./schema-cache.ts";
import { TableSchema } from "./schema/table-schema.ts";
import type { TableSetup, TableState } from "./table-setup.ts";
import { loadWriter } from "./table-writer.ts";
import { Warnings } from "./warnings.ts";

const MAX_TABLE_STATES = 10_000;

/** Creates the publisher for one table, without any I/O. */
export function openTable(setup: TableSetup, states: Map<string, TableState>): SqlPublisher {
  const { config, context, database, dialect, table, target, release } = setup;
  const state: TableState = states.get(table.written) ?? {
    warnings: new Warnings(context.log, target),
    sourceTables: new Set<string>(),
    addedColumns: new AddedColumns(),
    schemaState: { inferred: new Map() },
    halves: new Halves(context.clock, target),
  };
  if (states.size < MAX_TABLE_STATES) states.set(table.written, state);
  const mode = changeModeOf(config, context);
  const schema = new TableSchema({ ...setup, ...state, mode, isOneTime: isOneTimeCopy(setup.context) });
  const sink = { ...setup, ...state, mode, schema };
  // `TableSchema` records the faults of single messages. No message may be rejected for an error that it throws.
  const asEnvironmentFault = (cause: unknown): never => {
    if (kindOf(cause, "retryable") !== "permanent") throw cause;
    throw errors.ENVIRONMENT({ target, reason: describeError(cause) }, { cause });
  };
  let needsQueueTable = config.auto_create_table === true && !writesColumns(config);
  const load = async (signal: AbortSignal): Promise<Loaded<BatchWriter>> => {
    if (needsQueueTable) await database.createQueueTable(table);
    needsQueueTable = false;
    return await loadWriter(sink, signal).catch(asEnvironmentFault);
  };
  // A statement may use any table.
  const versions = config.insert_query == null && config.lookup_query == null ? setup.versions : undefined;
  let foreignKeys: boolean | undefined;
  return new SqlPublisher({
    writers: new SchemaCache(load, context.clock, target, versions && { table, versions }),
    target,
    details: () => ({ driver: dialect.name, ...state.warnings.counts }),
    reclassify: (cause, batch) => reclassify(sink, cause, batch),
    explain: logsChanges(config, context)
      ? (error, batch, index) => explainUnappended(error, changeMetadata(batch, index))
      : undefined,
    release,
    screen: mode === "reject" ? (batch, index) => changeToApply(changeMetadata(batch, index), mode) : undefined,
    stopsAtFailure: context.stopsAtFailure,
    schema: {
      prepare: (input) => schema.prepare(input).catch(asEnvironmentFault),
      mayWiden: () => state.schemaState.inferred.size > 0,
      evolve: (batch) => schema.evolve(batch).catch(asEnvironmentFault),
      rejectionWithoutTable: (batch, index) => schema.rejectionWithoutTable(batch, index),
      describeInput: async () =>
        writesColumns(config) && config.auto_create_table && !state.schemaState.writes
          ? context.tables.describeInput()
          : [],
      hasForeignKeys: async () =>
        !setup.managed && (foreignKeys ??= (await database.describe(table))?.hasForeignKeys === true),
    },
  });
}
