import { type Claim, type SqlQueue, sqlErrors, type TableInfo } from "@mqb/sql";
import type { Session } from "../client/session.ts";
import { affinityOf } from "../convert.ts";
import { textAsBytes } from "./row-json.ts";

const NOW = "strftime('%Y-%m-%d %H:%M:%f', 'now')";
const LATER = "strftime('%Y-%m-%d %H:%M:%f', 'now', ?)";
const MAX_IDS = 500;

/** Reads a table as a queue. The expiry time of a lease also identifies its owner. */
export function openQueue(session: Session, { sql, columns }: TableInfo): SqlQueue {
  const { target } = session;
  for (const name of ["id", "payload", "locked_until"]) {
    if (columns.some((column) => column.name.toLowerCase() === name)) continue;
    const names = columns.map((column) => column.name);
    throw sqlErrors.NO_COLUMN({ field: "a queue", column: name, target, columns: names });
  }
  const id = columns.find(({ name }) => name.toLowerCase() === "id")!;
  if (affinityOf(id.type) !== "integer") {
    throw sqlErrors.STATEMENT({
      field: "table",
      reason: `a queue needs an integer id, but the id of ${target} is ${id.type}`,
    });
  }
  const free = `locked_until IS NULL OR locked_until <= ${NOW}`;
  const lease = (ms: number): string => `+${(ms / 1000).toFixed(3)} seconds`;
  const updateLeased = async (
    ids: readonly string[],
    token: string,
    statement: (placeholders: string) => string,
    first: unknown[],
  ): Promise<void> => {
    await session.transaction(() => {
      for (let at = 0; at < ids.length; at += MAX_IDS) {
        const chunk = ids.slice(at, at + MAX_IDS).map(BigInt);
        session.prepare(statement(chunk.map(() => "?").join(", "))).run(...first, ...chunk, token);
      }
    });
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
    async peek(max) {
      const select = `SELECT id, ${textAsBytes("payload")} FROM ${sql} WHERE ${free} ORDER BY id LIMIT ?`;
      const rows = (await session.use(() => session.prepare(select).all(BigInt(max)))) as [bigint, unknown][];
      return { ids: rows.map(([item]) => String(item)), payloads: rows.map(([, payload]) => bytesOf(payload)) };
    },
    takeUncertain: () => [],
    remove: ({ token }, ids) =>
      updateLeased(
        ids,
        token,
        (placeholders) => `DELETE FROM ${sql} WHERE id IN (${placeholders}) AND locked_until = ?`,
        [],
      ),
    release: ({ token }, ids) =>
      updateLeased(
        ids,
        token,
        (placeholders) => `UPDATE ${sql} SET locked_until = NULL WHERE id IN (${placeholders}) AND locked_until = ?`,
        [],
      ),
    async renew(claim, ids, leaseMs): Promise<Claim> {
      const [token] = (await session.use(() => session.prepare(`SELECT ${LATER}`).get(lease(leaseMs)))) as [string];
      await updateLeased(
        ids,
        claim.token,
        (placeholders) => `UPDATE ${sql} SET locked_until = ? WHERE id IN (${placeholders}) AND locked_until = ?`,
        [token],
      );
      return { ...claim, token };
    },
    async pending() {
      const [count] = (await session.use(() => session.prepare(`SELECT count(*) FROM ${sql} WHERE ${free}`).get())) as [
        bigint,
      ];
      return Number(count);
    },
  };
}

function bytesOf(value: unknown): Uint8Array {
  if (value instanceof Uint8Array) return value;
  return Buffer.from(value === null || value === undefined ? "" : String(value));
}
