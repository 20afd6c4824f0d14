import { type Claim, claimMethods, queueTypes, retryOnDeadlock, type SqlQueue } from "@mqb/sql/unstable";
import type { MysqlTable } from "../catalog.ts";
import type { Connections } from "../client/pool.ts";
import type { Session } from "../client/session.ts";
import { textLiteral } from "../literal.ts";

/** Reads a table as a queue. The expiry time of a lease, in UTC, also identifies its owner. */
export function openQueue(pool: Connections, table: MysqlTable, lastId?: bigint): SqlQueue {
  const { sql, columns } = table;
  const isInteger = (type: string): boolean => /^(?:tinyint|smallint|mediumint|int|bigint)\b/.test(type);
  const types = queueTypes(columns, pool.target, { isInteger, ignoresCase: true });
  const precision = /\((\d)\)/.exec(types.lockedUntil)?.[1] ?? "0";
  const expiryAfter = (ms: number): string =>
    `CAST(UTC_TIMESTAMP(6) + INTERVAL ${Math.round(ms)} * 1000 MICROSECOND AS DATETIME(${precision}))`;
  const unleased = "locked_until IS NULL OR locked_until < UTC_TIMESTAMP(6)";
  const free = lastId === undefined ? unleased : `(${unleased}) AND id <= ${lastId}`;
  const isLeased = (ids: readonly string[], token: string): string =>
    `id IN (${ids.map(digits).join(",")}) AND locked_until = ${textLiteral(token)}`;
  const run = (statement: string): ReturnType<Session["query"]> =>
    retryOnDeadlock(() => pool.use((session) => session.query(statement)));
  const read = async (where: string, max: number): Promise<Claim> =>
    claimOf((await run(`SELECT id, payload FROM ${sql} WHERE ${where} ORDER BY id LIMIT ${max}`)).rows);
  return {
    ...claimMethods<Session>(pool, async (session, max, leaseMs, lock) => {
      const select = `SELECT id, payload, ${expiryAfter(leaseMs)} FROM ${sql} WHERE ${free} ORDER BY id LIMIT ${max} ${lock}`;
      const claim = claimOf((await session.query(select)).rows);
      if (claim.ids.length > 0) {
        const ids = claim.ids.map(digits).join(",");
        await session.query(`UPDATE ${sql} SET locked_until = ${textLiteral(claim.token)} WHERE id IN (${ids})`);
      }
      return claim;
    }),
    upTo: (id) => openQueue(pool, table, id),
    peek: (max) => read(free, max),
    browse: (after, max) => read(after === undefined ? "true" : `id > ${after}`, max),
    async remove({ token }, ids) {
      if (ids.length > 0) await run(`DELETE FROM ${sql} WHERE ${isLeased(ids, token)}`);
    },
    async release({ token }, ids) {
      if (ids.length > 0) await run(`UPDATE ${sql} SET locked_until = NULL WHERE ${isLeased(ids, token)}`);
    },
    async renew(claim, ids, leaseMs) {
      const { rows } = await run(`SELECT ${expiryAfter(leaseMs)}`);
      const token = String(rows[0]![0]);
      const { affectedRows } = await run(
        `UPDATE ${sql} SET locked_until = ${textLiteral(token)} WHERE ${isLeased(ids, claim.token)}`,
      );
      return { token, count: affectedRows };
    },
    async leases(withinMs) {
      const isRunning = `locked_until BETWEEN UTC_TIMESTAMP(6) AND ${expiryAfter(withinMs)}`;
      const { rows } = await run(`SELECT COUNT(*), MAX(locked_until) FROM ${sql} WHERE ${isRunning}`);
      return { count: Number(rows[0]?.[0]), expiry: String(rows[0]?.[1]) };
    },
    async pending() {
      const { rows } = await run(`SELECT COUNT(*) FROM ${sql} WHERE ${free}`);
      return Number(rows[0]![0]);
    },
  };
}

function claimOf(rows: Awaited<ReturnType<Session["query"]>>["rows"]): Claim {
  return {
    ids: rows.map(([id]) => String(id)),
    payloads: rows.map(([, payload]) => Buffer.from(payload ?? "")),
    token: String(rows[0]?.[2] ?? ""),
  };
}

/** Ids are interpolated into statements. */
function digits(id: string): string {
  return BigInt(id).toString();
}
