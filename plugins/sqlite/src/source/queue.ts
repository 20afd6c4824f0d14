import { type Claim, chunks, queueTypes, type SqlQueue, type TableInfo } from "@mqb/sql/unstable";
import type { Access } from "../client/session.ts";
import { affinityOf } from "../convert.ts";
import { textAsBytes } from "./row-json.ts";

const NOW = "strftime('%Y-%m-%d %H:%M:%f', 'now')";
const LATER = "strftime('%Y-%m-%d %H:%M:%f', 'now', ?)";
const MAX_IDS = 500;

/** Reads a table as a queue. The expiry time of a lease also identifies its owner. */
export function openQueue(session: Access, table: TableInfo, lastId?: bigint): SqlQueue {
  const { sql, columns } = table;
  queueTypes(columns, session.target, { isInteger: (type) => affinityOf(type) === "integer", ignoresCase: true });
  const unleased = `locked_until IS NULL OR locked_until <= ${NOW}`;
  const free = lastId === undefined ? unleased : `(${unleased}) AND id <= ${lastId}`;
  const lease = (ms: number): string => `+${(ms / 1000).toFixed(3)} seconds`;
  /** Runs an UPDATE or DELETE for the rows that still have this lease, and counts them. */
  const changeLeased = (statement: string, values: readonly string[], ids: readonly string[], token: string) =>
    session.transaction(() => {
      let count = 0;
      for (const chunk of chunks(ids.map(BigInt), MAX_IDS)) {
        const isLeased = `id IN (${chunk.map(() => "?").join(", ")}) AND locked_until = ?`;
        count += Number(session.prepare(`${statement} WHERE ${isLeased}`).run(...values, ...chunk, token).changes);
      }
      return count;
    });
  const read = async (where: string, max: number, ...values: bigint[]): Promise<Omit<Claim, "token">> => {
    const select = `SELECT id, ${textAsBytes("payload")} FROM ${sql} WHERE ${where} ORDER BY id LIMIT ?`;
    const rows = (await session.use(() => session.prepare(select).all(...values, BigInt(max)))) as [bigint, unknown][];
    return { ids: rows.map(([item]) => String(item)), payloads: rows.map(([, payload]) => bytesOf(payload)) };
  };
  return {
    async claim(max, leaseMs) {
      // Checking first avoids taking the write lock for an empty queue.
      const any = await session.use(() => session.prepare(`SELECT 1 FROM ${sql} WHERE ${free} LIMIT 1`).get());
      if (!any) return { ids: [], payloads: [], token: "" };
      return session.transaction(() => {
        const [token] = session.prepare(`SELECT ${LATER}`).get(lease(leaseMs)) as [string];
        const rows = session
          .prepare(
            `UPDATE ${sql} SET locked_until = ? WHERE id IN (SELECT id FROM ${sql} WHERE ${free} ORDER BY id LIMIT ?) RETURNING id, ${textAsBytes("payload")}`,
          )
          .all(token, BigInt(max)) as [bigint, unknown][];
        rows.sort(([a], [b]) => (a < b ? -1 : 1));
        return {
          ids: rows.map(([item]) => String(item)),
          payloads: rows.map(([, payload]) => bytesOf(payload)),
          token,
        };
      });
    },
    upTo: (id) => openQueue(session, table, id),
    peek: (max) => read(free, max),
    browse: (after, max) => (after === undefined ? read("true", max) : read("id > ?", max, after)),
    takeUncertain: () => [],
    async remove({ token }, ids) {
      await changeLeased(`DELETE FROM ${sql}`, [], ids, token);
    },
    async release({ token }, ids) {
      await changeLeased(`UPDATE ${sql} SET locked_until = NULL`, [], ids, token);
    },
    async renew(claim, ids, leaseMs) {
      const [token] = (await session.use(() => session.prepare(`SELECT ${LATER}`).get(lease(leaseMs)))) as [string];
      const count = await changeLeased(`UPDATE ${sql} SET locked_until = ?`, [token], ids, claim.token);
      return { token, count };
    },
    async leases(withinMs) {
      const select = `SELECT count(*), max(locked_until) FROM ${sql} WHERE locked_until > ${NOW} AND locked_until <= ${LATER}`;
      const [count, expiry] = (await session.use(() => session.prepare(select).get(lease(withinMs)))) as unknown[];
      return { count: Number(count), expiry: String(expiry) };
    },
    async pending() {
      const [count] = (await session.use(() => session.prepare(`SELECT count(*) FROM ${sql} WHERE ${free}`).get())) as [
        bigint,
      ];
      return Number(count);
    },
  };
}

export function bytesOf(value: unknown): Uint8Array {
  if (value instanceof Uint8Array) return value;
  return Buffer.from(value === null || value === undefined ? "" : String(value));
}
