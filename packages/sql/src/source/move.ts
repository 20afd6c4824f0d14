/** `where` with `delete_after_read`: a scan that deletes each row after the output has accepted it. */
import { compileFields, FieldKind, numberText, readString } from "@mqb/json";
import {
  type Consumer,
  type Disposition,
  kindOf,
  type MessageBatch,
  Mutex,
  type OpenContext,
  orAborted,
} from "@mqb/sdk";
import type { SqlxConfig } from "../config.ts";
import type { ColumnInfo, Dialect, SqlConnection, SqlDatabase, TableInfo } from "../contract.ts";
import { errors } from "../errors.ts";
import { MOVED_TABLE, tableIdentity } from "../move-guard.ts";
import { chunks } from "../state/batches.ts";
import { parseTableName } from "../table-name.ts";
import { valueOptionsOf } from "../value-format.ts";
import { type Cascade, cascadeQuery, cascadesOf, widerHeir } from "./cascades.ts";
import { retryOnDeadlock } from "./claims.ts";
import { findColumn } from "./keyset.ts";
import { checkWhere } from "./selection.ts";

/** SQLite limits the depth of a condition to 1000. */
const ROWS_PER_STATEMENT = 500;
const NUMBER = /^-?\d+(?:\.\d+)?(?:e[+-]?\d+)?$/i;

/**
 * Makes the commits of a scan delete its rows. Takes ownership of `database`, which must not be the scan's own.
 * @param openScan Called once the table is known to allow a move.
 * @throws A `config` error if the rows cannot be deleted. `receive` reports a cascade that would lose other rows.
 */
export async function openMove(
  config: SqlxConfig,
  context: OpenContext,
  database: SqlDatabase,
  openScan: () => Promise<Consumer>,
): Promise<Consumer> {
  let connection: SqlConnection | undefined;
  const release = async (): Promise<void> => {
    MOVED_TABLE.of(context).identity = undefined;
    await connection?.close();
    await database.close();
  };
  try {
    connection = await database.reserve(context.signal);
    const remover = await RowRemover.open(config, connection, context.signal);
    MOVED_TABLE.of(context).identity = await tableIdentity(database, parseTableName(config.table, "table"));
    const scan = await openScan();
    let checked: Promise<void> | undefined;
    return {
      ...scan,
      async receive(max, signal) {
        await orAborted((checked ??= remover.checkCascades(context.signal)), signal);
        const { batch, commit, commitPart } = await scan.receive(max, signal);
        const rows = payloadsOf(batch);
        let settled: readonly unknown[] = [];
        const remove = (isDone: (index: number) => boolean): Promise<void> =>
          remover.remove(rows.filter((_, index) => !settled[index] && isDone(index)));
        return {
          batch,
          async commit(dispositions) {
            await remove((index) => isAccepted(dispositions?.[index]));
            await commit(dispositions);
          },
          async commitPart(dispositions) {
            const finished = [...dispositions];
            await remove((index) => finished[index] !== undefined && isAccepted(finished[index]));
            settled = finished;
            await commitPart?.(finished);
          },
        };
      },
      async close() {
        try {
          await scan.close();
        } finally {
          await release();
        }
      },
    };
  } catch (error) {
    await release();
    throw error;
  }
}

function unmovable(reason: string, hint: string): Error {
  return errors.STATEMENT({ field: "delete_after_read", reason }, { hint });
}

function payloadsOf(batch: MessageBatch): Buffer[] {
  return Array.from({ length: batch.length }, (_, index) => Buffer.from(batch.payload(index)));
}

/** A row that the route has dropped stays in the table. */
function isAccepted(disposition: Disposition | undefined): boolean {
  return disposition?.type !== "nack" && disposition?.type !== "reject";
}

/**
 * Deletes rows by their key, one transaction at a time. Each row is locked and read again first, so that an update that
 * the output has not received is never deleted. Nor is a row that a cascade would take other rows with.
 */
class RowRemover {
  private readonly config: SqlxConfig;
  private readonly connection: SqlConnection;
  private readonly info: TableInfo;
  private readonly key: readonly ColumnInfo[];
  private readonly finder: ReturnType<typeof compileFields>;
  private readonly mutex = new Mutex();
  private cascades: readonly Cascade[] = [];

  private constructor(config: SqlxConfig, connection: SqlConnection, info: TableInfo, key: readonly ColumnInfo[]) {
    this.config = config;
    this.connection = connection;
    this.info = info;
    this.key = key;
    this.finder = compileFields(key.map(({ name }) => [name]));
  }

  static async open(config: SqlxConfig, connection: SqlConnection, signal: AbortSignal): Promise<RowRemover> {
    const target = `${connection.target} ${config.table}`;
    const name = parseTableName(config.table, "table");
    const info = await connection.describe(name, signal);
    if (!info) throw errors.NO_TABLE({ target });
    const invalid = (reason: string, hint: string): Error => unmovable(`${target} ${reason}`, hint);
    const key = info.primaryKey?.length
      ? info.primaryKey
      : info.uniqueKeys.find((names) => names.every((name) => findColumn(info.columns, name)?.notNull));
    if (!key)
      throw invalid(
        "has no primary key that identifies the copied rows",
        "add one, or copy the rows without delete_after_read and then DELETE them in SQL, with a condition whose rows do not change in between",
      );
    if (info.nonTransactionalEngine !== undefined)
      throw invalid("has no transactions", `run ALTER TABLE ${info.sql} ENGINE=InnoDB`);
    await connection
      .keyedTable(info, key)
      .transaction(({ write }) => write([`DELETE FROM ${info.sql} WHERE 1 = 0`]), signal)
      .catch((cause: Error) => {
        const isDenied = (cause as { code?: string }).code === errors.ENVIRONMENT.code;
        throw isDenied ? invalid(`is not writable: ${cause.message}`, "grant DELETE and UPDATE on the table") : cause;
      });
    const heir = await widerHeir(connection, info);
    if (heir !== undefined)
      throw invalid(
        `includes the rows of ${heir}, whose other columns would be lost`,
        "move the rows of each table that inherits from it, or copy without delete_after_read",
      );
    const columns = key.map((column) => findColumn(info.columns, column)!);
    await checkWhere(config, connection, info);
    return new RowRemover(config, connection, info, columns);
  }

  /**
   * Must resolve before `remove` is called. It is not part of `open`, because it can outlast the startup timeout: it
   * searches the child tables, and MariaDB finds them by opening every table of the server, which waits for their DDL.
   * @throws A `config` error if deleting the selected rows would delete others.
   */
  async checkCascades(signal: AbortSignal): Promise<void> {
    const { config, connection, info } = this;
    const name = parseTableName(config.table, "table");
    this.cascades = await retryOnDeadlock(() => cascadesOf(connection, name, info));
    const loss = await this.cascadeLoss(`(${config.where}\n)`, signal);
    if (loss === undefined) return;
    throw unmovable(
      `${connection.target} ${config.table} cannot be moved: ${loss}`,
      "move or delete those rows first, or include them in where if they are in the same table",
    );
  }

  /** Describes the other rows that would be deleted with those that match. */
  private async cascadeLoss(where: string, signal: AbortSignal): Promise<string | undefined> {
    const table = this.connection.keyedTable(this.info, []);
    for (const cascade of this.cascades) {
      const rows = await table.transaction(({ query }) => query([cascadeQuery(cascade, this.info.sql, where)]), signal);
      if (rows.length > 0) return `ON DELETE CASCADE would also delete rows of ${cascade.child} that are not copied`;
    }
    return undefined;
  }

  /** @throws A `permanent` error if a row remains, after the others were deleted. */
  remove(rows: readonly Buffer[]): Promise<void> {
    return this.mutex.run(async () => {
      const { connection, config } = this;
      const target = `${connection.target} ${config.table}`;
      const { signal } = new AbortController();
      const changed: Buffer[] = [];
      for (const chunk of chunks(rows, ROWS_PER_STATEMENT)) {
        const attempt = () => connection.atomically(() => this.removeUnchanged(chunk, signal), signal);
        // A failed commit would make the route deliver the rows again.
        const remaining = await retryOnDeadlock(attempt).catch((cause: Error) => {
          const isTransient = ["connection", "retryable"].includes(kindOf(cause, "connection"));
          throw isTransient ? cause : errors.NOT_MOVED({ target, reason: cause.message }, { cause });
        });
        changed.push(...remaining);
      }
      if (changed.length === 0) return;
      const reason = `${changed.length} changed or disappeared after they were read, such as ${this.condition(changed.slice(0, 1))}`;
      throw errors.NOT_MOVED({ target, reason });
    });
  }

  /** Returns the rows that are no longer as they were read. */
  private async removeUnchanged(rows: readonly Buffer[], signal: AbortSignal): Promise<Buffer[]> {
    const { connection, info } = this;
    const table = connection.keyedTable(info, []);
    const where = this.condition(rows);
    // A transaction of SQLite locks the whole file.
    if (connection.dialect !== "sqlite")
      await table.transaction(({ query }) => query([`SELECT 1 FROM ${info.sql} WHERE ${where} FOR UPDATE`]), signal);
    const current = new Set<string>();
    const scan = await connection.prepareScan({ from: info, where, ...valueOptionsOf(this.config) });
    await scan.run(async ({ bytes, starts, ends }) => {
      for (const [index, start] of starts.entries()) current.add(bytes.toString("latin1", start, ends[index]));
    }, signal);
    const isUnchanged = (row: Buffer): boolean => current.has(row.toString("latin1"));
    const unchanged = rows.filter(isUnchanged);
    if (unchanged.length > 0) {
      const condition = this.condition(unchanged);
      const loss = await this.cascadeLoss(condition, signal);
      if (loss !== undefined) throw errors.STATEMENT({ field: "DELETE", reason: loss });
      const statement = `DELETE FROM ${info.sql} WHERE ${condition}`;
      const deleted = await table.transaction(({ write }) => write([statement]), signal);
      // A cascade within the table may have deleted some of the rows first.
      if (deleted > unchanged.length || (deleted < unchanged.length && !info.hasForeignKeys))
        throw errors.STATEMENT({ field: "DELETE", reason: `it matched ${deleted} of ${unchanged.length} rows` });
    }
    return rows.filter((row) => !isUnchanged(row));
  }

  /** Uses literals, because a scan takes no parameters. */
  private condition(rows: readonly Buffer[]): string {
    const { finder, key, connection } = this;
    const names = key.map(({ name }) => name).map(connection.keyedTable(this.info, []).quote);
    const tuples = rows.map((row) => {
      finder.find(row, 0, row.length);
      return key.map((column, i) => {
        const [kind, start, end] = [finder.kinds[i], finder.starts[i]!, finder.ends[i]!];
        if (kind === FieldKind.string) return literalOf(readString(row, start, end), column, connection.dialect);
        const text = kind === FieldKind.number ? numberText(row, start, end) : row.toString("utf8", start, end);
        return /^(?:true|false|null)$/.test(text) || NUMBER.test(text) ? text : "NULL";
      });
    });
    if (names.length === 1) return `${names[0]} IN (${tuples.join(", ")})`;
    return tuples.map((tuple) => `(${tuple.map((value, i) => `${names[i]} = ${value}`).join(" AND ")})`).join(" OR ");
  }
}

function literalOf(value: string, { neutral }: ColumnInfo, dialect: Dialect): string {
  const hex = neutral?.kind === "binary" ? /^(?:\\x)?((?:[\da-f]{2})*)$/i.exec(value)?.[1] : undefined;
  if (dialect === "postgres") return `E'${(hex === undefined ? value : `\\x${hex}`).replace(/['\\]/g, "$&$&")}'`;
  if (hex !== undefined) return `X'${hex}'`;
  // MySQL compares a string with a number as doubles.
  if (dialect === "mysql" && /^(?:integer|decimal)$/.test(neutral?.kind ?? "") && NUMBER.test(value)) return value;
  if (/^[\w .:+-]*$/.test(value)) return `'${value}'`;
  const bytes = `X'${Buffer.from(value).toString("hex")}'`;
  return dialect === "mysql" ? `_utf8mb4 ${bytes}` : `CAST(${bytes} AS TEXT)`;
}
