import { hash, randomUUID } from "node:crypto";
import { codeOf, describeError, type Logger, StoredFormat } from "@mqb/sdk";
import type { SqlDatabase } from "../../contract/database.ts";
import type { KeyedTable, TableTransaction } from "../../contract/keyed-table.ts";
import type { TableInfo } from "../../contract/table.ts";
import { errors } from "../../errors.ts";
import { chunks } from "../../state/batches.ts";
import type { TableName } from "../../options/table-name.ts";
import type { Change } from "./change-reader.ts";
import { OrderedRun } from "./ordered-run.ts";

const FORMAT = new StoredFormat(1);

const TABLE = "mqb_applied_changes";
const COLUMNS =
  "sink CHAR(32) NOT NULL, seq BIGINT NOT NULL, writer CHAR(36) NOT NULL, last_change VARCHAR(8) NOT NULL, digests TEXT NOT NULL, PRIMARY KEY (sink, seq, writer)";
const RETAINED_EVENTS = 100_000;
const PRUNE_EVERY_EVENTS = 1000;
/** Fits a MySQL TEXT column. */
const DIGESTS_PER_ROW = 2000;

/** The column `digests`. */
interface Entry {
  readonly digests: readonly string[];
  /** If the events continue an `OrderedRun`: the order at which it then ends. */
  readonly end: string | undefined;
}

export interface JournalSetup {
  readonly database: SqlDatabase;
  readonly name: TableName;
  readonly info: TableInfo;
  readonly table: KeyedTable;
  readonly route: string;
  readonly log: Logger;
}

/**
 * Records the most recent change events in the transaction that applies them, so that a replay can skip them. It is
 * used only where the sink stores no positions, as for events that a broker forwards.
 *
 * Upserts and deletes alone converge when replayed, but an event that omits unchanged columns depends on the stored
 * row: replaying a swap of two keys would swap those values back. The journal stores digests instead of the highest
 * position because events can arrive out of order, and a watermark would then skip events that were never applied.
 */
export class Journal {
  private readonly setup: JournalSetup;
  private readonly sink: string;
  /** Keeps rows distinct when several processes run the same route. */
  private readonly writer = randomUUID();
  /** The journal's table; `undefined` if it is unavailable. */
  private sql: string | undefined;
  private readonly applied = new Set<string>();
  private readonly run = new OrderedRun(RETAINED_EVENTS);
  private sequence = 0;
  private prunedAt = RETAINED_EVENTS;
  private hasSkipped = false;
  /** A failure to read the target table must not disable the journal. */
  private isReadingTarget = false;

  private constructor(setup: JournalSetup) {
    this.setup = setup;
    this.sink = hash("sha256", `${setup.route}\0${setup.name.table}`).slice(0, 32);
  }

  /** Creates the table if necessary. Without the privileges for it, returns a journal that records nothing. */
  static async open(setup: JournalSetup, signal: AbortSignal): Promise<Journal> {
    const journal = new Journal(setup);
    try {
      await journal.load(signal);
    } catch (error) {
      if (codeOf(error) !== "MQB_SQL_ENVIRONMENT" || journal.isReadingTarget) throw error;
      setup.log.info(`cannot use the table ${TABLE}, so redelivered events are applied again: ${describeError(error)}`);
    }
    return journal;
  }

  /** Throws if the change would take another row's values when it is redelivered, and the journal cannot prevent that. */
  checkRepeatable(change: Change): void {
    if (this.sql !== undefined || change.type !== "write" || !change.isPartial || !change.previous) return;
    throw errors.CHANGE({
      operation: "update",
      reason: `it may change its key and omits unchanged columns, so it cannot be applied safely without the table ${TABLE}`,
      hint: `allow the user to create and write ${TABLE}`,
    });
  }

  /** Removes the leading changes that were applied before the journal was opened, and later repeats in an ordered stream. */
  skipApplied(changes: readonly Change[]): readonly Change[] {
    const first = changes.findIndex(({ digest }) => digest === undefined || !this.applied.has(digest));
    const remaining = first < 0 ? [] : this.run.withoutRepeats(changes.slice(first));
    if (remaining.length === changes.length) return changes;
    if (!this.hasSkipped) this.setup.log.info(`skipping redelivered change events that ${TABLE} lists as applied`);
    this.hasSkipped = true;
    return remaining;
  }

  async record(transaction: TableTransaction, changes: readonly Change[]): Promise<void> {
    const { sql, sink } = this;
    if (sql === undefined) return;
    const end = this.run.endAfter(changes);

    for (const digests of chunks(
      changes.flatMap(({ digest }) => digest ?? []),
      DIGESTS_PER_ROW,
    )) {
      this.sequence += digests.length;
      const entry = FORMAT.stringify({ digests, end } satisfies Entry);
      const values = [sink, `${this.sequence}`, this.writer, changes.at(-1)!.type, entry];
      await transaction.query([
        `INSERT INTO ${sql} VALUES `,
        ...values.flatMap((text, i) => [i === 0 ? "(" : ", ", { text }]),
        ")",
      ]);
    }
    if (this.sequence - this.prunedAt < PRUNE_EVERY_EVENTS) return;
    await transaction.query([
      `DELETE FROM ${sql} WHERE sink = '${sink}' AND seq <= `,
      { text: `${this.sequence - RETAINED_EVENTS}` },
    ]);
    this.prunedAt = this.sequence;
  }

  /** Call after a commit. A new event may be older than the applied ones, so from now on only those of the run are skipped. */
  committed(changes: readonly Change[]): void {
    this.applied.clear();
    const digests = changes.flatMap(({ digest }) => digest ?? []);
    this.run.add(digests, this.run.endAfter(changes));
  }

  private async load(signal: AbortSignal): Promise<void> {
    const { database, name, info, table } = this.setup;
    // The schema as the catalog resolved it, which may differ in case from the configured one.
    const sql = name.schema === undefined ? TABLE : `${/^(?:"[^"]*")+|^(?:`[^`]*`)+/.exec(info.sql)![0]}.${TABLE}`;
    if (!(await database.describe({ ...name, table: TABLE }, signal)))
      await database.execute(`CREATE TABLE IF NOT EXISTS ${sql} (${COLUMNS})`, []);
    const from = `FROM ${sql} WHERE sink = '${this.sink}'`;
    const rows = await table.transaction(async ({ query }) => {
      const stored = await query([`SELECT seq, last_change, digests ${from} ORDER BY seq`]);
      const store = `the journal of ${name.table} in ${TABLE} of ${database.target} (the rows with sink = '${this.sink}')`;
      const entries = stored.map(([seq, lastChange, text]) => ({
        seq,
        lastChange,
        ...FORMAT.parse<Entry>(store, String(text)),
      }));
      if (entries.at(-1)?.lastChange !== "write") return entries;
      this.isReadingTarget = true;
      const hasRows = (await query([`SELECT 1 FROM ${info.sql} LIMIT 1`])).length > 0;
      this.isReadingTarget = false;
      if (hasRows) return entries;
      // The table was emptied by another client, so the events must be applied again.
      await query([`DELETE ${from}`]);
      return [];
    }, signal);
    for (const { digests, end } of rows) {
      for (const digest of digests) this.applied.add(digest);
      this.run.add(digests, end);
    }
    this.sequence = Number(rows.at(-1)?.seq ?? 0);
    this.sql = sql;
  }
}
