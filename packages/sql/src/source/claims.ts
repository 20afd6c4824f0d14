import { kindOf, sleep, systemClock } from "@mqb/core/plugin";
import type { Claim, SqlQueue } from "../contract/queue.ts";
import type { ColumnInfo } from "../contract/table.ts";
import { errors } from "../errors.ts";

const MAX_ATTEMPTS = 5;
const RETRY_DELAY_MS = 50;
const OUTBOX_HINT = "to relay and delete the rows of an outbox, set outbox_order to the column that orders them";

interface Transactional<Connection> {
  transaction<T>(work: (connection: Connection) => Promise<T>, signal?: AbortSignal): Promise<T>;
}

/** How a database names the columns and types of a queue table. */
interface QueueDialect {
  readonly isInteger: (type: string) => boolean;
  /** Column names are not case-sensitive. */
  readonly ignoresCase?: boolean;
}

/**
 * Returns the types of the columns that a queue needs.
 * @throws A `config` error if one is missing, or if `id` is not an integer.
 */
export function queueTypes(
  columns: readonly Pick<ColumnInfo, "name" | "type">[],
  target: string,
  { isInteger, ignoresCase }: QueueDialect,
): { readonly payload: string; readonly lockedUntil: string } {
  const typeOf = (wanted: string): string => {
    const column = columns.find(({ name }) => (ignoresCase ? name.toLowerCase() : name) === wanted);
    if (column) return column.type;
    const names = columns.map(({ name }) => name);
    const hint = `it has ${names.join(", ")}; ${OUTBOX_HINT}`;
    throw errors.NO_COLUMN({ field: "a queue", column: wanted, target, columns: names }, { hint });
  };
  const id = typeOf("id");
  if (!isInteger(id))
    throw errors.STATEMENT(
      { field: "table", reason: `a queue needs an integer id, but the id of ${target} is ${id}` },
      { hint: OUTBOX_HINT },
    );
  return { payload: typeOf("payload"), lockedUntil: typeOf("locked_until") };
}

/**
 * Implements the claim methods of a queue on a database server.
 * @param lease Leases rows in an open transaction. `lock` is the locking clause of its SELECT.
 */
export function claimMethods<Connection>(
  pool: Transactional<Connection>,
  lease: (connection: Connection, max: number, leaseMs: number, lock: string) => Promise<Claim>,
): Pick<SqlQueue, "claim" | "takeUncertain"> {
  const uncertain: Claim[] = [];
  return {
    async claim(max, leaseMs, signal, inOrder) {
      const lock = inOrder ? "FOR UPDATE" : "FOR UPDATE SKIP LOCKED";
      // Commits only after the rows have arrived, so that rows lost in transit are free again immediately.
      return retryOnDeadlock(async () => {
        let claim: Claim | undefined;
        try {
          return await pool.transaction(
            async (connection) => (claim = await lease(connection, max, leaseMs, lock)),
            signal,
          );
        } catch (error) {
          // The server may have committed.
          if (claim && claim.ids.length > 0) uncertain.push(claim);
          throw error;
        }
      });
    },
    takeUncertain: () => uncertain.splice(0),
  };
}

/** Retries after a deadlock or another `retryable` error. */
export async function retryOnDeadlock<T>(work: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await work();
    } catch (error) {
      if (attempt === MAX_ATTEMPTS || kindOf(error, "connection") !== "retryable") throw error;
    }
    await sleep(systemClock, RETRY_DELAY_MS);
  }
}
