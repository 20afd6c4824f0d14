import {
  codeOf,
  errors as commonErrors,
  describeError,
  kindOf,
  type MessageBatch,
  type OpenContext,
  type Publisher,
} from "@mqb/sdk";
import type { SqlxConfig } from "../../options/config.ts";
import { driverFor, openDatabase } from "../../connection/database.ts";
import { errors, invalidConfig } from "../../errors.ts";
import { insertedColumns } from "../../statement/insert.ts";
import { parseStatement } from "../../statement/parse.ts";
import { parseTableName } from "../../options/table-name.ts";
import { reportingLockWaits } from "../lock-status.ts";
import { openTable } from "../open-table.ts";
import { declareColumns } from "../stored-kinds.ts";
import type { TableSetup } from "../table-setup.ts";
import type { TableLoad } from "./contract.ts";
import { beginLoad } from "./table-load.ts";

/** The name of the table that `load_mode` writes, if the configuration has one. */
export function loadedTable({ table, insert_query: insert }: SqlxConfig): string | undefined {
  return (
    (insert == null ? undefined : insertedColumns(parseStatement(insert, "insert_query"))?.table) ?? table ?? undefined
  );
}

/** Opens the sink of `load_mode`. */
export async function openLoad(config: SqlxConfig, context: OpenContext): Promise<Publisher> {
  const driver = driverFor(config.url, context.service);
  const table = parseTableName(loadedTable(config), "table");
  const target = `${driver.target(config.url)} ${table.written}`;
  const shared = await openDatabase(driver, config, context);
  const release = (): Promise<void> => shared.release();
  try {
    if (!config.auto_create_table && !(await shared.value.describe(table, context.signal)))
      throw errors.NO_TABLE({ target }, { hint: "create it first, or set auto_create_table: true" });
    declareColumns(shared.value, config, context);
    const setup = { config, context, database: shared.value, dialect: driver.dialect, table, target, release };
    const load = await beginLoad({ ...setup, config: { ...config, add_columns: false } }, { mode: "replace" });
    const publisher = loadPublisher(load, {
      ...setup,
      prepare: (batch) => addColumns(setup, batch),
      finish: async () => await driver.dialect.reconcileSequences?.(shared.value, table, config, context),
    });
    return reportingLockWaits(publisher, shared.value, context);
  } catch (error) {
    await release();
    throw error;
  }
}

interface PublisherSetup extends Pick<TableSetup, "config" | "context" | "target" | "release"> {
  /** Runs before the first batch is written. */
  readonly prepare?: (batch: MessageBatch) => Promise<void>;
  /** Runs after the load is committed. */
  readonly finish: () => Promise<void>;
}

/** One load, which the route commits. A failure that no row caused ends it, because its rows may have been written. */
export function loadPublisher(load: TableLoad, setup: PublisherSetup): Publisher {
  const { config, context, target } = setup;
  if (!context.acks.load)
    throw invalidConfig(
      `load_mode applies only to the route's target in a run with --drain, so it cannot write to ${target} here`,
    );

  let isEmpty = true;
  let failure: unknown;
  const fail = (cause: unknown): unknown =>
    (failure ??=
      kindOf(cause, "retryable") === "retryable"
        ? errors.LOAD({ target, reason: describeError(cause) }, { cause })
        : cause);
  context.acks.load.onCommit(async (signal) => {
    if (failure) throw failure;
    if (isEmpty) context.log.warn(`the source has no rows, so all rows of ${target} are removed`);
    await load.commit(signal);
    await setup.finish();
  });
  return {
    async send(batch, signal) {
      if (failure) throw failure;
      if (isEmpty) await setup.prepare?.(batch).catch((error: unknown) => Promise.reject(fail(error)));
      isEmpty = false;
      const outcomes = await load.send(batch, signal).catch((error: unknown) => Promise.reject(fail(error)));
      const first = outcomes?.find((outcome) => outcome.type === "failed" && endsLoad(outcome.error));
      if (first?.type === "failed") throw fail(first.error);
      return outcomes;
    },
    async close() {
      await load.close();
      await setup.release();
    },
    status: () => ({ healthy: failure === undefined, target, details: { load_mode: config.load_mode } }),
  };
}

/** Call it before the load starts: it may write to a staging table, and in MySQL DDL would commit its transaction. */
async function addColumns(setup: TableSetup, batch: MessageBatch): Promise<void> {
  if (setup.config.add_columns && (await setup.database.describe(setup.table)))
    await openTable(setup, new Map()).prepare(batch);
}

/** A message is not attempted only after a rejected one, whose error the route reports. */
function endsLoad(error: unknown): boolean {
  return kindOf(error, "retryable") !== "permanent" && codeOf(error) !== commonErrors.NOT_ATTEMPTED.code;
}
