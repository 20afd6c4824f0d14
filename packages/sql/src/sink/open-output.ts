import { type OpenContext, type Publisher, sessionKey } from "@mqb/sdk";
import { declareEmptiness, declareUpserts } from "@mqb/sdk/tables";
import { driverFor, openDatabase } from "../connection/database.ts";
import type { SqlDatabase } from "../contract/database.ts";
import { offerCopyPipe } from "../copy-pipe.ts";
import { invalidConfig } from "../errors.ts";
import { tableLocation } from "../identity.ts";
import type { SqlxConfig } from "../options/config.ts";
import { parseTableName, type TableName, tryParseTableName } from "../options/table-name.ts";
import { ROUTE_SOURCE } from "../route-source.ts";
import { requireBoundColumns } from "./bound-fields.ts";
import { lacksRows } from "./emptiness.ts";
import { loadOfTables } from "./load/load-of-tables.ts";
import { loadedTable, openLoad } from "./load/load-publisher.ts";
import { reportingLockWaits } from "./lock-status.ts";
import { changeModeOf, followsSourceTables, isLoad, isTemplated, writesColumns } from "./mode.ts";
import { openTable } from "./open-table.ts";
import type { TableState } from "./table-setup.ts";
import { upsertsRows } from "./upsert-key.ts";
import { offersCopyPipe } from "./pipe.ts";
import { PositionStore } from "./position/position-store.ts";
import { rejectRepeatedCopy } from "./repeated-copy.ts";
import { RoutingPublisher } from "./routing-publisher.ts";
import { TableRegistry } from "./schema/registry.ts";
import { SequenceReconciler } from "./sequences.ts";
import { sequentialIfStopping } from "./sequential-publisher.ts";
import { rejectShadowedTables } from "./shadowed-tables.ts";
import { declareColumns } from "./stored-kinds.ts";
import { bySourceTable, byTemplate, type Routing, tableValidator } from "./table-routing.ts";
import { ChangeSink, TABLE_SINKS, type TableSink } from "./table-sink.ts";
import { TableVersions } from "./table-versions.ts";

const TABLE_STATES = sessionKey<Map<string, TableState>>("table states");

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
    declareColumns(shared.value, config, context);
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

function hasSeveralTables(config: SqlxConfig): boolean {
  return followsSourceTables(config) || isTemplated(config);
}

/** A sink with several tables watches their definitions together. */
function sharedVersions(config: SqlxConfig, { clock }: OpenContext, database: SqlDatabase): TableVersions | undefined {
  if (!hasSeveralTables(config)) return undefined;
  return new TableVersions((tables, signal) => database.schemaVersions(tables, signal), clock);
}
