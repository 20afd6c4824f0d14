import { randomBytes } from "node:crypto";
import { isRewritten, type SnapshotReader } from "@mqb/cdc";
import { sourceTableName } from "@mqb/sql/unstable";
import type pg from "pg";
import { rawRows } from "../../client/query.ts";
import type { Resources } from "../open/resources.ts";
import { tableSql } from "../server/catalog.ts";
import { classifyCdcError, codeOf } from "../server/classify.ts";
import { findSelectedTables, type SelectedTable } from "../server/selected-tables.ts";
import { createSlot } from "../server/slot.ts";
import { beginSnapshot, snapshotReader } from "./reader.ts";

/** Below the default `deadlock_timeout`, so that a conflict with a migration does not abort the migration. */
const LOCK_TIMEOUT_MS = 500;
/** A lock timeout, a deadlock, and a table or schema that no longer exists. */
const UNAVAILABLE: ReadonlySet<unknown> = new Set(["55P03", "40P01", "42P01", "3F000"]);

/** Begins the snapshots of a mirror, one at a time. A temporary slot is the only way to learn their exact log position. */
export class ExactSnapshots {
  private readonly resources: Resources;
  /** Set while the slot is being created. */
  private pending: { readonly slot: string; readonly monitor: pg.Client } | undefined;

  constructor(resources: Resources) {
    this.resources = resources;
  }

  /** Omits the tables that cannot be locked, or whose definition is no longer the given one. */
  begin(wanted: readonly SelectedTable[]): Promise<SnapshotReader> {
    const { resources } = this;
    const { config, context, target } = resources;
    const slot = `mqb_snapshot_${randomBytes(8).toString("hex")}`;
    return resources.withConnection(async (monitor) => {
      const replication = await resources.connect(true);
      this.pending = { slot, monitor };
      const creating = createSlot(
        replication,
        { slot, exports: true, isTemporary: true, isOnStandby: resources.isOnStandby },
        target,
        context,
      );
      const { lsn, snapshot } = await creating.finally(() => (this.pending = undefined));
      const client = await beginSnapshot(resources, { client: replication, name: snapshot!, lsn });
      const locked = new Map<string, SelectedTable>();
      for (const table of wanted) if (await tryLock(client, table)) locked.set(sourceTableName(table), table);
      // A table that was rewritten after the snapshot began looks empty in it.
      const tables = (await findSelectedTables(monitor, config)).tables.filter((table) => {
        const before = locked.get(sourceTableName(table));
        return before?.definition === table.definition && !isRewritten(before.versions, table.versions);
      });
      await resources.loadTypes(monitor, tables);
      const names = new Set(tables.map(sourceTableName));
      return {
        ...snapshotReader(resources, client, tables, lsn),
        omits: (table) => !names.has(sourceTableName(table)),
      };
    });
  }

  /** A slot that waits for a transaction becomes consistent only after that transaction has ended. */
  async isWaiting(): Promise<boolean> {
    const { pending } = this;
    if (!pending) return false;
    const sql = `SELECT FROM pg_replication_slots s JOIN pg_stat_activity a ON a.pid = s.active_pid
      WHERE s.slot_name = $1 AND a.wait_event = 'transactionid' AND cardinality(pg_blocking_pids(a.pid)) > 0`;
    try {
      return (await rawRows(pending.monitor, sql, [pending.slot])).length > 0;
    } catch (error) {
      throw classifyCdcError(error, this.resources.target);
    }
  }
}

/** Keeps the table from being altered until the transaction ends, as pg_dump does. */
async function tryLock(client: pg.Client, table: SelectedTable): Promise<boolean> {
  const lock = `LOCK TABLE ${table.isPartitioned ? "" : "ONLY "}${tableSql(table)} IN ACCESS SHARE MODE`;
  try {
    await client.query(
      `SAVEPOINT mqb; SET LOCAL lock_timeout = ${LOCK_TIMEOUT_MS}; ${lock}; SET LOCAL lock_timeout = 0; RELEASE mqb`,
    );
    return true;
  } catch (error) {
    if (!UNAVAILABLE.has(codeOf(error))) throw error;
    await client.query("ROLLBACK TO mqb; RELEASE mqb");
    return false;
  }
}
