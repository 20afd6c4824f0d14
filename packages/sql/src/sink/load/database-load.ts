import { describeError, kindOf, type MessageBatch, type Outcome, type Publisher } from "@mqb/sdk";
import type { SqlConnection, SqlDatabase } from "../../contract/database.ts";
import type { TableInfo } from "../../contract/table.ts";
import { errors } from "../../errors.ts";
import type { TableName } from "../../options/table-name.ts";
import type { TableLoad } from "./contract.ts";
import { findForeignKeyViolation, foreignKeysOf } from "./foreign-keys.ts";

interface DatabaseLoadSetup {
  readonly database: SqlDatabase;
  /** The target of each table of the input, also of those without rows. */
  readonly tables: () => Promise<readonly TableName[]>;
  readonly createTables: () => Promise<void>;
  /**
   * Returns a publisher that writes each message to its table.
   * @param missing The route computes some of the columns of these tables, so their first rows create them.
   */
  readonly openTables: (connection: SqlConnection, missing: readonly TableName[]) => Publisher;
}

interface Started {
  readonly connection: SqlConnection;
  readonly publisher: Publisher;
  /** The tables whose foreign keys are suspended until the commit. */
  readonly unchecked: readonly TableName[];
}

/**
 * Loads all tables of a one-time copy in one transaction, so that readers never see old and new tables together.
 *
 * idle → started → closed. The first `send` or `commit` starts the load, because only an open input can list its tables.
 * Missing tables are created before the transaction, which could not contain DDL in MySQL.
 */
export class DatabaseLoad implements TableLoad {
  private readonly setup: DatabaseLoadSetup;
  private connection: SqlConnection | undefined;
  private starting: Promise<Started> | undefined;

  constructor(setup: DatabaseLoadSetup) {
    this.setup = setup;
  }

  async send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    const { publisher } = await this.started(signal);
    return await publisher.send(batch, signal);
  }

  async commit(signal: AbortSignal): Promise<void> {
    const { connection, unchecked } = await this.started(signal);
    if (unchecked.length > 0) {
      const problem = await findForeignKeyViolation(connection, unchecked, signal);
      if (problem !== undefined) throw errors.LOAD({ target: connection.target, reason: problem });
    }

    signal.throwIfAborted();
    await connection.commit();
  }

  async close(): Promise<void> {
    await this.connection?.close().catch(() => {});
    // The start may still have been waiting for its connection.
    await this.starting?.catch(() => {});
    await this.connection?.close().catch(() => {});
  }

  private started(signal: AbortSignal): Promise<Started> {
    return (this.starting ??= this.start(signal).catch((cause: unknown) => {
      // No particular message has caused the failure, so none may be rejected for it.
      if (kindOf(cause, "retryable") !== "permanent") throw cause;
      throw errors.LOAD({ target: this.setup.database.target, reason: describeError(cause) }, { cause });
    }));
  }

  private async start(signal: AbortSignal): Promise<Started> {
    const { database, openTables } = this.setup;
    const tables = await this.setup.tables();
    await this.setup.createTables();

    // Rows arrive table by table, so a foreign key holds only at the end. Suspending it also keeps the DELETE from cascading.
    const hasForeignKeys = (await foreignKeysOf(database, tables)).length > 0;
    const connection = (this.connection = await database.reserve(signal));
    if (hasForeignKeys) await connection.actAsReplica();

    await connection.begin(signal);
    const missing: TableName[] = [];
    for (const table of tables) {
      const info = await connection.describe(table);
      if (info) await this.prepare(connection, table, info);
      else missing.push(table);
    }
    return { connection, publisher: openTables(connection, missing), unchecked: hasForeignKeys ? tables : [] };
  }

  private async prepare(connection: SqlConnection, table: TableName, info: TableInfo): Promise<void> {
    const refusal = (reason: string, hint: string) =>
      errors.LOAD({ target: `${connection.target} ${table.written}`, reason }, { hint });
    if (info.nonTransactionalEngine !== undefined)
      throw refusal(
        `its engine ${info.nonTransactionalEngine} has no transactions`,
        `run ALTER TABLE ${info.sql} ENGINE = InnoDB`,
      );
    if ((await connection.traits(table))?.hidesRows)
      throw refusal("row-level security may keep the user from deleting its rows", "connect as a user with BYPASSRLS");

    // A DELETE that waits for another load might not see that load's rows.
    const rows = info.ownRows ?? info.sql;
    const lock = (await connection.schemaDialect()).lockForWriting?.(rows);
    if (lock !== undefined) await connection.execute(lock, []);
    await connection.execute(`DELETE FROM ${rows}`, []);
  }
}
