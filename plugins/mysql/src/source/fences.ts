import type { ColumnInfo, Fences } from "@mqb/sql/unstable";
import type { Connections, Isolation } from "../client/pool.ts";
import { quoteName } from "../literal.ts";

/** Small enough that a busy table rarely changes within it between two queries. */
const CHUNK_ROWS = 50_000;

/** A select list whose result changes with the values of these columns in any row. */
export function checksumOf(columns: readonly ColumnInfo[]): string {
  const row = columns.map(({ name }) => `IFNULL(CRC32(CAST(${quoteName(name)} AS BINARY)), '')`).join(", ");
  return `COUNT(*), SUM(CRC32(CONCAT_WS(',', ${row})))`;
}

/** Queries on a range of cursor values. */
export interface CursorRanges {
  /** Returns the cursor value that follows `rows` rows after `after`, unless it is greater than `upTo`. */
  skip(after: string | undefined, upTo: string, rows: number, signal: AbortSignal): Promise<string | undefined>;
  /** A query for one row that changes with the rows in this inclusive range. */
  checksumQuery(first: string | undefined, last: string): string;
}

/**
 * MySQL lists open transactions only with the PROCESS privilege, and not their tables. But READ UNCOMMITTED shows their
 * rows: a range is complete if a later committed read finds the same rows. This takes no locks and needs only SELECT.
 */
export async function prepareFences(
  pool: Pick<Connections, "target" | "use" | "transaction">,
  preparing: AbortSignal,
  ranges: CursorRanges,
): Promise<Fences> {
  const checksum = async (sql: string, isolation: Isolation, signal: AbortSignal): Promise<string> =>
    String((await pool.transaction((session) => session.query(sql), signal, isolation)).rows[0]);
  const { rows } = await pool.use((session) => session.query("SELECT CONCAT(@@read_only)"), preparing);
  const isReplica = !["0", "OFF"].includes(String(rows[0]?.[0]));
  return {
    limitation: isReplica ? `${pool.target} is read-only, and a replica does not see open transactions` : undefined,
    async create({ from, upTo }) {
      let verified = from;
      return async (signal) => {
        while (verified !== upTo) {
          const last = (await ranges.skip(verified, upTo, CHUNK_ROWS, signal)) ?? upTo;
          const sql = ranges.checksumQuery(verified, last);
          const uncommitted = await checksum(sql, "READ UNCOMMITTED", signal);
          if (uncommitted !== (await checksum(sql, "READ COMMITTED", signal)))
            return { description: `an open transaction that has changed rows up to ${last}`, kind: "writer" };
          verified = last;
        }
        return undefined;
      };
    },
  };
}
