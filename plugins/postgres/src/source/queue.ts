import {
  type Claim,
  claimMethods,
  queueTypes,
  retryOnDeadlock,
  type SqlQueue,
  type TableInfo,
} from "@mqb/sql/unstable";
import type { Connections } from "../client/pool.ts";
import { arrayOf, lastRows, type RawResult, raw } from "../client/query.ts";
import { withoutQuotes } from "../convert.ts";

/** Reads a table as a queue. The expiry time of a lease also identifies its owner. */
export function openQueue(pool: Connections, table: TableInfo, lastId?: bigint): SqlQueue {
  const { sql, columns } = table;
  const unquoted = columns.map(({ name, type }) => ({ name, type: withoutQuotes(type) }));
  const types = queueTypes(unquoted, pool.target, { isInteger: (type) => /^pg_catalog\.int[248]$/.test(type) });
  const bytes = types.payload === "pg_catalog.bytea" ? "t.payload" : "convert_to(t.payload::text, 'UTF8')";
  const unleased = "locked_until IS NULL OR locked_until < now()";
  const free = lastId === undefined ? unleased : `(${unleased}) AND id <= ${lastId}`;
  const claimSql = (max: number, leaseMs: number, lock: string): string =>
    `WITH picked AS (SELECT id FROM ${sql} WHERE ${free} ORDER BY id LIMIT ${max} ${lock}) UPDATE ${sql} AS t SET locked_until = now() + interval '${leaseMs} milliseconds' FROM picked WHERE t.id = picked.id RETURNING t.id, encode(${bytes}, 'base64'), t.locked_until::text`;
  const isLeased = "id = ANY($1::text::int8[]) AND locked_until::text = $2";
  const run = (statement: string, values: readonly unknown[]): Promise<Awaited<ReturnType<typeof raw>>> =>
    retryOnDeadlock(() => pool.use((client) => raw(client, statement, values)));
  const read = async (where: string, max: number): Promise<Claim> => {
    const select = `SELECT t.id, encode(${bytes}, 'base64') FROM ${sql} AS t WHERE ${where} ORDER BY id LIMIT ${max}`;
    return claimOf((await run(select, [])).rows);
  };
  return {
    ...claimMethods(pool, async (client, max, leaseMs, lock) =>
      claimOf(await lastRows(client, claimSql(max, leaseMs, lock))),
    ),
    upTo: (id) => openQueue(pool, table, id),
    peek: (max) => read(free, max),
    browse: (after, max) => read(after === undefined ? "true" : `id > ${after}`, max),
    async remove({ token }, ids) {
      await run(`DELETE FROM ${sql} WHERE ${isLeased}`, [arrayOf(ids), token]);
    },
    async release({ token }, ids) {
      await run(`UPDATE ${sql} SET locked_until = NULL WHERE ${isLeased}`, [arrayOf(ids), token]);
    },
    async renew(claim, ids, leaseMs) {
      const update = `UPDATE ${sql} SET locked_until = now() + $3::text::interval WHERE ${isLeased} RETURNING locked_until::text`;
      const { rows } = await run(update, [arrayOf(ids), claim.token, `${leaseMs} milliseconds`]);
      return { token: rows[0]?.[0] ?? claim.token, count: rows.length };
    },
    async leases(withinMs) {
      const isRunning = `locked_until BETWEEN now() AND now() + interval '${withinMs} milliseconds'`;
      const { rows } = await run(`SELECT count(*), max(locked_until)::text FROM ${sql} WHERE ${isRunning}`, []);
      return { count: Number(rows[0]?.[0]), expiry: String(rows[0]?.[1]) };
    },
    async pending() {
      const { rows } = await run(`SELECT count(*) FROM ${sql} WHERE ${free}`, []);
      return Number(rows[0]![0]);
    },
  };
}

function claimOf(rows: RawResult["rows"]): Claim {
  const sorted = [...rows].sort(([a], [b]) => (BigInt(a!) < BigInt(b!) ? -1 : 1));
  return {
    ids: sorted.map(([id]) => id!),
    // This is the transfer encoding of the query, not a value. The server wraps its lines, which `readBase64` rejects.
    payloads: sorted.map(([, payload]) => Buffer.from(payload ?? "", "base64")),
    token: sorted[0]?.[2] ?? "",
  };
}
