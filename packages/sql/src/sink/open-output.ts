import {
  errors as commonErrors,
  Destination,
  kindOf,
  type MessageBatch,
  type OpenContext,
  type Outcome,
  type Publisher,
  sessionKey,
  wrapPublisher,
} from "@mqb/sdk";
import { CHANGE_METADATA, changeToApply, declareEmptiness, declareUpserts, isOneTimeCopy } from "@mqb/sdk/tables";
import type { SqlxConfig } from "../options/config.ts";
import type { SqlDatabase } from "../contract/database.ts";
import type { Dialect } from "../contract/dialect.ts";
import type { SchemaDialect } from "../contract/schema-dialect.ts";
import { changeMetadata, offerCopyPipe } from "../copy-pipe.ts";
import { driverFor, openDatabase } from "../connection/database.ts";
import { errors, invalidConfig, rejected } from "../errors.ts";
import { tableLocation } from "../identity.ts";
import { ROUTE_SOURCE } from "../route-source.ts";
import { rejectShadowedTables } from "./shadowed-tables.ts";
import { requireBoundColumns } from "./bound-fields.ts";
import { lacksRows } from "./emptiness.ts";
import { DatabaseLoad } from "./load/database-load.ts";
import { loadedTable, loadPublisher, openLoad } from "./load/load-publisher.ts";
import { reportingLockWaits } from "./lock-status.ts";
import { changeModeOf, followsSourceTables, isLoad, isTemplated, writesColumns } from "./mode.ts";
import { openTable, type TableState, upsertsRows } from "./open-table.ts";
import { offersCopyPipe } from "./pipe.ts";
import { PositionStore } from "./position/position-store.ts";
import type { SqlPublisher } from "./publisher.ts";
import { rejectRepeatedCopy, warnOfRepeatedCopy } from "./repeated-copy.ts";
import { RoutingPublisher, type RoutingSetup } from "./routing-publisher.ts";
import { nameProblem } from "./schema/names.ts";
import { TableRegistry } from "./schema/registry.ts";
import { SequenceReconciler } from "./sequences.ts";
import { ChangeSink, TABLE_SINKS, type TableSink } from "./table-sink.ts";
import { TableVersions } from "./table-versions.ts";
import { mirrorTableName, parseTableName, type TableName, tryParseTableName } from "../options/table-name.ts";

const TABLE_STATES = sessionKey<Map<string, TableState>>("table states");
/** A message must not be able to address system catalogs or mqb's own tables. */
const RESERVED =
  /^(?:pg_|information_schema$|sqlite_|mqb_(?:state|applied_changes|cursors_|positions|tables|load_|outbox_generations|rebuilt|switchovers))/i;

type Routing = Pick<RoutingSetup, "resolve" | "expected" | "prepare" | "tableOf">;
/** Returns why a message must not address a table. */
type TableValidator = (name: TableName) => string | undefined;

/** An upsert would leave each row as it is, and the relay would then delete its only copy. */
function rejectOwnOutbox(config: SqlxConfig, context: OpenContext): void {
  const { outbox } = ROUTE_SOURCE.of(context);
  if (outbox !== undefined && writesColumns(config) && outbox === tableLocation(config, context))
    throw invalidConfig("the target is the outbox itself, whose rows are deleted", { hint: "name another table" });
}

export async function openOutput(config: SqlxConfig, context: OpenContext): Promise<Publisher> {
  rejectOwnOutbox(config, context);
  requireBoundColumns(config.insert_query, context);
  const driver = driverFor(config.url, context.service);
  const { dialect } = driver;
  if (offersCopyPipe(config, context, dialect)) offerCopyPipe(context);
  if (isLoad(config, context) && !followsSourceTables(config)) return openLoad(config, context);
  const target = driver.target(config.url);
  const states = context.session.ensure(TABLE_STATES, () => new Map());
  const shared = await openDatabase(driver, config, context);
  const positions = await PositionStore.open(shared.value, config, context).catch(async (error: unknown) => {
    await shared.release();
    throw error;
  });
  const database = positions?.connection ?? shared.value;
  let changes: ChangeSink | undefined;
  let registered: TableSink | undefined;
  const sequenceTables = new Map<string, TableName>();
  const sequences = new SequenceReconciler(
    // A mirror copies its tables without `open`, and may have done so in an earlier run that was killed.
    () => [...sequenceTables.values(), ...(changes?.controller?.tableNames() ?? [])],
    (table) => dialect.reconcileSequences?.(shared.value, table, config, context),
  );
  const release = async (): Promise<void> => {
    if (registered) TABLE_SINKS.of(context).delete(registered);
    await positions?.close();
    // Also after a failure, because the earlier batches are committed.
    if (!changes || config.advance_sequences) await sequences.close();
    return shared.release();
  };
  const versions = sharedVersions(config, context, database);
  const open = (table: TableName, connection: SqlDatabase = database) => {
    if (config.advance_sequences && hasSeveralTables(config)) sequenceTables.set(table.written, table);
    const setup = { config, context, database: connection, pool: shared.value, dialect, table, release };
    return openTable(
      {
        ...setup,
        versions: connection === database ? versions : undefined,
        target: `${target} ${table.written}`.trim(),
        managed: changes?.controller?.manage(table),
      },
      states,
    );
  };
  const chooseRouting = (validate: ReturnType<typeof tableValidator>) =>
    followsSourceTables(config)
      ? bySourceTable(config, context, TableRegistry.forWrites(database, shared.value), dialect, target, validate)
      : byTemplate(config, context, shared.value, validate);
  try {
    const mode = changeModeOf(config, context);
    let tableFor = (_source: string): TableName =>
      config.table == null ? { table: "", written: "" } : parseTableName(config.table, "table");
    const checkNames = (names: readonly TableName[]) => rejectShadowedTables(config, shared.value, names);
    let openTables: () => Publisher;
    let tables: Publisher;
    if (hasSeveralTables(config)) {
      const stopsAtFailure = context.stopsAtFailure === true;
      const validate = tableValidator(await shared.value.schemaDialect());
      const routing = chooseRouting(validate);
      const isRepeatable = mode === "apply" || config.key != null;
      const expected: Routing["expected"] = async () => {
        // A controller creates the tables itself.
        const described = changes?.controller ? [] : await routing.expected();
        const names = described.map(([name]) => name);
        await checkNames(names);
        await rejectRepeatedCopy({ config, context, database: shared.value }, names);
        return described;
      };
      tableFor = routing.tableOf ?? tableFor;
      const setup = { ...routing, target, open, release, stopsAtFailure, isRepeatable, expected };
      openTables = () => new RoutingPublisher(setup);
      tables = isLoad(config, context)
        ? loadOfTables(config, context, shared.value, { ...setup, finish: () => sequences.reconcile() }, open)
        : openTables();
    } else {
      const table = tableFor("");
      const publisher = open(table);
      await publisher.validate(context.signal, writesColumns(config) && config.auto_create_table === true);
      declareUpserts(context, () => upsertsRows({ config, context, database: shared.value, table }));
      openTables = () => open(table);
      tables = publisher;
      const written = tryParseTableName(loadedTable(config) ?? "");
      if (written) sequenceTables.set(written.written, written);
      if (written && writesColumns(config))
        declareEmptiness(context, `${target} ${written.written}`, () =>
          lacksRows(shared.value, written, config, context),
        );
    }
    const isTarget = writesColumns(config) && !isTemplated(config);
    if (isTarget && positions && mode === "apply") {
      const forget = ({ written }: TableName): void => void states.delete(written);
      changes = new ChangeSink({ config, context, positions, tables, openTables, forget });
    }
    if (isTarget) TABLE_SINKS.of(context).add((registered = { database: shared.value, tableFor, checkNames, changes }));
    const publisher = changes?.publisher ?? positions?.wrap(tables) ?? sequentialIfStopping(tables, context, target);
    const advancesAtFlush = config.advance_sequences && context.drain !== undefined && !isLoad(config, context);
    return reportingLockWaits(advancesAtFlush ? sequences.afterFlush(publisher) : publisher, shared.value, context);
  } catch (error) {
    await release();
    throw error;
  }
}

/** Returns the sink of `load_mode` for all tables of the input. */
function loadOfTables(
  config: SqlxConfig,
  context: OpenContext,
  database: SqlDatabase,
  routing: RoutingSetup & { readonly finish: () => Promise<void> },
  open: (table: TableName, connection: SqlDatabase) => SqlPublisher,
): Publisher {
  const load = new DatabaseLoad({
    database,
    tables: async () => (await routing.expected()).map(([table]) => table),
    createTables: () => new RoutingPublisher(routing).flush(),
    // The transaction may have locked the tables, so nothing else must look at them.
    openTables: (connection, missing) =>
      new RoutingPublisher({
        ...routing,
        open: (table) => open(table, connection),
        expected: async () => [],
        prepare: connection.hasTransactionalDdl ? routing.prepare : creatingFromRows(routing, missing),
      }),
  });
  const { release, finish } = routing;
  return loadPublisher(load, { config, context, target: database.target, release, finish });
}

/** Creates each of these tables from its first rows, outside the load's transaction, which DDL would commit in MySQL. */
function creatingFromRows(routing: RoutingSetup, tables: readonly TableName[]): RoutingSetup["prepare"] {
  const missing = new Set(tables.map(({ written }) => written));
  return async (batch) => {
    await routing.prepare?.(batch);
    if (missing.size === 0) return;

    const indices = Array.from({ length: batch.length }, (_, index) => index);
    const targets = indices.map((index) => routing.resolve(batch, index));
    for (const table of new Set(targets)) {
      if (!missing.has(table.written)) continue;

      const rows = indices.filter((index) => targets[index] === table);
      if (await routing.open(table).prepare(batch.select(Uint32Array.from(rows)))) missing.delete(table.written);
    }
  };
}

function hasSeveralTables(config: SqlxConfig): boolean {
  return followsSourceTables(config) || isTemplated(config);
}

/** A sink with several tables watches their definitions together. */
function sharedVersions(config: SqlxConfig, { clock }: OpenContext, database: SqlDatabase): TableVersions | undefined {
  if (!hasSeveralTables(config)) return undefined;
  return new TableVersions((tables, signal) => database.schemaVersions(tables, signal), clock);
}

function tableValidator(dialect: SchemaDialect): TableValidator {
  return ({ table, schema = table }) => {
    if (RESERVED.test(table) || RESERVED.test(schema)) return "the name is reserved";
    return nameProblem(table, dialect) ?? nameProblem(schema, dialect);
  };
}

function bySourceTable(
  config: SqlxConfig,
  context: OpenContext,
  registry: TableRegistry,
  dialect: Dialect,
  target: string,
  validate: TableValidator,
): Routing {
  const mode = changeModeOf(config, context);
  const hasSchemas = dialect.namespaces === "schemas" && config.schema == null;
  const tables = new Map<string, TableName>();
  const sources = new Map<string, string>();
  // The tables of a CDC input are part of the configuration. With any other input, a sender chooses them.
  const isForwarded = !context.routeInput?.changes || context.routeInput.forwardsChanges === true;
  const keyOf = ({ written }: TableName): string =>
    dialect.tableCase === "insensitive" ? written.toLowerCase() : written;
  /** Without schemas, several source tables have one name. The first keeps the table, also after a restart. */
  const claimTables = async (batch: MessageBatch): Promise<void> => {
    for (let index = 0; index < batch.length; index++) {
      const source = batch.metadata(index).get(CHANGE_METADATA.table);
      if (source === undefined || tables.has(source)) continue;
      const table = mirrorTableName(source, dialect, config.schema);
      const key = keyOf(table);
      if (sources.has(key) || validate(table) !== undefined) continue;
      sources.set(key, await registry.claim({ ...table, table: key }, source));
    }
  };
  const tableOf = (source: string | undefined): TableName => {
    if (source === undefined) throw errors.NO_DESTINATION({ target });
    let table = tables.get(source);
    if (table) return table;
    table = mirrorTableName(source, dialect, config.schema);
    const reason = isForwarded ? validate(table) : undefined;
    if (reason) throw invalidDestination(target, reason);
    const key = keyOf(table);
    const other = sources.get(key) ?? source;
    if (other !== source && isForwarded)
      throw invalidDestination(
        target,
        `${table.written} already receives the changes of ${other}, not of ${source}; set table to write them to this or another table`,
      );
    if (other !== source)
      throw invalidConfig(`${other} and ${source} would both be written to the table ${table.written} of ${target}`, {
        hint:
          config.schema == null
            ? "mirror each schema into a database of its own"
            : "remove schema from the target, or exclude one of the tables, as in tables=*.*,!SCHEMA.TABLE",
      });
    sources.set(key, source);
    tables.set(source, table);
    return table;
  };
  return {
    tableOf,
    prepare: isForwarded && mode === "apply" && !hasSchemas ? claimTables : undefined,
    resolve(batch, index) {
      const metadata = changeMetadata(batch, index);
      if (mode === "reject") changeToApply(metadata, mode);
      const source = metadata.get(CHANGE_METADATA.table);
      if (source !== undefined) return tableOf(source);
      throw invalidDestination(target, `it has no metadata ${CHANGE_METADATA.table}, and table is not set`);
    },
    expected: async () =>
      (isForwarded ? [] : await context.tables.describeInput()).map((description) => [
        tableOf(description.name),
        description,
      ]),
  };
}

function invalidDestination(target: string, reason: string): Error {
  return rejected(`the message names no valid table of ${target}: ${reason}`);
}

function byTemplate(
  config: SqlxConfig,
  context: OpenContext,
  database: SqlDatabase,
  validate: TableValidator,
): Routing {
  const template = config.table ?? "";
  const { target } = database;
  const literal = template.replace(/\$\{[^}]*\}/g, "x");
  // The name of a source table includes its schema. Any other value must stay within the schema of the template.
  const mayQualify = template.includes(`\${metadata:${CHANGE_METADATA.table}}`) || literal.includes(".");
  const destination = new Destination(template, { clock: context.clock, target }, (name) => {
    const table = tryParseTableName(name);
    if (!table || (table.schema !== undefined && !mayQualify)) return "a value contains a dot or a quote";
    return validate(table);
  });
  const resolve: Routing["resolve"] = (batch, index) => parseTableName(destination.resolve(batch, index), "table");
  return {
    resolve,
    prepare: isOneTimeCopy(context)
      ? (batch) => warnOfRepeatedCopy({ config, context, database }, batch, resolve)
      : undefined,
    expected: async () => [],
  };
}

/**
 * Extends `OpenContext.stopsAtFailure` to concurrent batches. A source with a position redelivers every batch after a
 * failed row, so the next run would collide with the rows of those that had already been inserted.
 */
function sequentialIfStopping(inner: Publisher, context: OpenContext, target: string): Publisher {
  const { stopsAtFailure, routeInput, declared, accounting } = context;
  if (!stopsAtFailure || !routeInput?.orderedCommit || declared?.ordered || declared?.idempotent) return inner;
  let previous: Promise<unknown> = Promise.resolve();
  let hasStopped = false;
  return wrapPublisher(inner, {
    send(batch, signal) {
      // A route continues after an invalid message of a quorum queue, but its source opens after this target.
      if (!accounting.stopsAtInvalid()) return inner.send(batch, signal);

      const sending = previous.then(async () => {
        if (hasStopped) throw commonErrors.NOT_ATTEMPTED({ target });
        const outcomes = await inner.send(batch, signal);
        hasStopped = outcomes?.some(isInvalid) ?? false;
        return outcomes;
      });
      previous = sending.catch((error: unknown) => {
        hasStopped ||= kindOf(error, "retryable") !== "retryable";
      });
      return sending;
    },
  });
}

function isInvalid(outcome: Outcome): boolean {
  return outcome.type === "failed" && kindOf(outcome.error, "retryable") === "permanent";
}
