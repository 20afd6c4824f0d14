import { type Claim, claimMethods, retryOnDeadlock, type SqlQueue, sqlErrors, type TableInfo } from "@mqb/sql/unstable";
import { parameterTypes, validateStatement } from "../catalog.ts";
import type { Connections } from "../client/pool.ts";
import { arrayOf, type RawResult, raw, rawRows } from "../client/query.ts";

const field = "select_query";
const BYTEA = 17;
const INTEGERS: readonly number[] = [20, 21, 23];

/**
 * A queue that fetches and leases rows with a `select_query`. A claim's token lists the `locked_until` values that the
 * statement set, so that rows are released only if no other consumer has claimed them.
 */
export async function openSelectedQueue(
  pool: Connections,
  { sql, columns }: TableInfo,
  select: string,
): Promise<SqlQueue> {
  await pool.use((client) => validateStatement(parameterTypes(client, select), field));
  const hasLeases = ["id", "locked_until"].every((wanted) => columns.some(({ name }) => name === wanted));
  const matchesIds = "id = ANY($1::text::int8[])";
  // A transaction gets an id when it writes, so a statement without one has leased nothing.
  const leases = `SELECT array_agg(DISTINCT locked_until::text) FROM ${sql} WHERE ${matchesIds} AND locked_until IS NOT NULL AND txid_current_if_assigned() IS NOT NULL`;
  const run = async (statement: string, values: readonly string[]): Promise<void> => {
    await retryOnDeadlock(() => pool.use((client) => raw(client, statement, values)));
  };
  return {
    repeats: true,
    ...claimMethods(pool, async (client, max) => {
      const rows = rowsOf(await raw(client, select, [max]));
      const [leaseRow] = hasLeases && rows.ids.length > 0 ? await rawRows(client, leases, [arrayOf(rows.ids)]) : [];
      return { ...rows, token: leaseRow?.[0] ?? "" };
    }),
    peek: (max, signal) =>
      pool.transaction(async (client) => {
        await client.query("SAVEPOINT mqb_peek");
        const rows = rowsOf(await raw(client, select, [max]));
        await client.query("ROLLBACK TO SAVEPOINT mqb_peek");
        return rows;
      }, signal),
    remove: (_, ids) => run(`DELETE FROM ${sql} WHERE ${matchesIds}`, [arrayOf(ids)]),
    async release({ token }, ids) {
      if (token === "") return;
      const isLeased = `${matchesIds} AND locked_until::text = ANY($2::text::text[])`;
      await run(`UPDATE ${sql} SET locked_until = NULL WHERE ${isLeased}`, [arrayOf(ids), token]);
    },
    renew: async ({ token }, ids) => ({ token, count: ids.length }),
    // Only the statement defines which rows are pending, and it returned none.
    pending: async () => 0,
  };
}

function rowsOf({ rows, fields }: RawResult): Omit<Claim, "token"> {
  const invalid = (reason: string): Error => sqlErrors.STATEMENT({ field, reason });
  const id = fields.findIndex(({ name }) => name === "id");
  const payload = fields.findIndex(({ name }) => name === "payload");
  if (id < 0 || payload < 0) throw invalid(`it returns no column ${id < 0 ? "id" : "payload"}`);
  if (!INTEGERS.includes(fields[id]!.dataTypeID) || rows.some((row) => row[id] === null))
    throw invalid("it returns an id that is not an integer");
  const isBytes = fields[payload]!.dataTypeID === BYTEA;
  const bytesOf = (text: string): Buffer => (isBytes ? Buffer.from(text.slice(2), "hex") : Buffer.from(text));
  return { ids: rows.map((row) => row[id]!), payloads: rows.map((row) => bytesOf(row[payload] ?? "")) };
}
