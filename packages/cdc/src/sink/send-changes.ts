import {
  ACCEPTED,
  codeOf,
  errors as commonErrors,
  describeError,
  type MessageBatch,
  type Outcome,
  type Publisher,
} from "@mqb/sdk";
import { CHANGE_METADATA } from "@mqb/sdk/tables";
import { sqlErrors as errors, type SqlDatabase } from "@mqb/sql/unstable";
import type { MirroredTable } from "./mirrored-table.ts";
import { isRejection, withTable } from "./table-copy.ts";

interface StreamSetup {
  /** The connection of the batch's transaction. */
  readonly database: SqlDatabase;
  readonly tableFor: (source: string) => MirroredTable;
  readonly stopsAtFailure: boolean;
}

/** In a route that reshapes its rows, every event of its kind has this fault, so a copy would not help for long. */
const ROUTE_FAULTS: readonly unknown[] = [errors.CHANGE.code, errors.KEY_MISSING.code, errors.NOT_AN_OBJECT.code];

/**
 * Applies a batch of a mirror's changes within its transaction. A table that cannot take a change becomes stale, and the
 * other tables continue. The events of a stale table are accepted, because its next copy includes them.
 */
export async function sendChanges(
  setup: StreamSetup,
  inner: Publisher,
  batch: MessageBatch,
  signal: AbortSignal,
): Promise<readonly Outcome[] | undefined> {
  const { database } = setup;
  const bySource = new Map<string, MirroredTable>();
  const tables = Array.from({ length: batch.length }, (_, index) => {
    const source = batch.metadata(index).get(CHANGE_METADATA.table);
    if (source !== undefined && !bySource.has(source)) bySource.set(source, setup.tableFor(source));
    return bySource.get(source!);
  });
  for (const [source, table] of bySource) await table.check(database, source);
  const staleTables = () => [...new Set(bySource.values())].filter(({ stale }) => stale !== undefined);

  const results = new Map<number, Outcome>();
  let pending = Uint32Array.from(tables.keys());
  for (let staleCount = -1; staleCount < staleTables().length; ) {
    staleCount = staleTables().length;
    for (const index of pending) results.delete(index);
    pending = pending.filter((index) => tables[index]?.stale === undefined);
    if (pending.length === 0) break;
    const outcomes = await inner.send(pending.length === batch.length ? batch : batch.select(pending), signal);
    if (!outcomes) break;
    for (const [i, index] of pending.entries()) results.set(index, outcomes[i]!);
    pending = pending.filter((_, i) => outcomes[i]!.type === "failed");
    const examined = new Set<MirroredTable>();
    for (const index of pending) {
      const [table, outcome] = [tables[index], results.get(index)!];
      if (!table || examined.has(table) || outcome.type !== "failed") continue;
      if (codeOf(outcome.error) === commonErrors.NOT_ATTEMPTED.code) continue;
      examined.add(table);
      await examine(setup, table, batch.metadata(index).get(CHANGE_METADATA.table)!, outcome);
    }
  }
  for (const table of staleTables()) await table.saveStale(database);
  if (results.size === 0) return undefined;
  return tables.map((table, index) => {
    const outcome = results.get(index) ?? ACCEPTED;
    return table ? withTable(outcome, table.target) : outcome;
  });
}

/** Decides whether a failure makes the table stale. */
async function examine(
  { database, stopsAtFailure }: StreamSetup,
  table: MirroredTable,
  source: string,
  outcome: Extract<Outcome, { type: "failed" }>,
): Promise<void> {
  // After a lost connection, the failure itself is the better report.
  await table.check(database, source, true).catch(() => {});
  if (table.stale !== undefined || !isRejection(outcome)) return;
  const { record } = table;
  if (!stopsAtFailure) return record.hasGaps ? undefined : await table.update(database, { hasGaps: true });
  // The source may have been migrated, or the value corrected. If not, the copy fails at the same row.
  if (table.isExclusive && (record.isDescribed || !ROUTE_FAULTS.includes(codeOf(outcome.error))))
    table.stale = `the target rejected a change: ${describeError(outcome.error)}`;
}
