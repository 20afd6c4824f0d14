import { IDLE_TRANSACTION_SECONDS, Reservation, type SqlConnection, type SqlDatabase, sqlErrors } from "@mqb/sql";
import type pg from "pg";
import { classify } from "./classify.ts";
import { destroyConnection } from "./connect.ts";
import { beginStatement, type Connections, type PostgresPool } from "./pool.ts";
import { execute } from "./query.ts";

const INSUFFICIENT_PRIVILEGE = "42501";
const AS_REPLICA = "SET LOCAL session_replication_role = replica";

/**
 * Implements `SqlDatabase.reserve`. All settings are local to a transaction, so it works behind a pooler.
 * @param pool Has one connection, and is closed with the result.
 */
export function reserve(pool: PostgresPool, databaseOn: (connections: Connections) => SqlDatabase): SqlConnection {
  const { target } = pool;
  let isReplica = false;
  const reservation = new Reservation<pg.PoolClient>({
    target,
    hasTransactionalDdl: true,
    hold: (work, signal) => pool.hold(work, signal),
    begin(client, isShort) {
      const begin = beginStatement(client, isShort ? IDLE_TRANSACTION_SECONDS : undefined);
      return client.query(isReplica ? `${begin}; ${AS_REPLICA}` : begin);
    },
    command: (client, sql) => client.query(sql),
    async commit(client) {
      // The server reports no error if the transaction has already failed.
      if ((await client.query("COMMIT")).command !== "COMMIT") throw new Error("the transaction was rolled back");
    },
    watchConstraints: (client) => () => client.query("SET CONSTRAINTS ALL IMMEDIATE; SET CONSTRAINTS ALL DEFERRED"),
    destroy: destroyConnection,
    classify: (error) => classify(error, target),
    close: () => pool.close(),
  });
  const joining =
    (method: "use" | "transaction"): Connections["use"] =>
    (work, signal) => {
      const asReplica: typeof work = (client) => client.query(AS_REPLICA).then(() => work(client));
      const whenIdle = () => (isReplica ? pool.transaction(asReplica, signal) : pool[method](work, signal));
      return reservation.run(work, whenIdle, signal);
    };
  const connections: Connections = {
    target,
    use: joining("use"),
    transaction: joining("transaction"),
    single: () => pool.single(),
    close: () => reservation.close(),
  };
  return reservation.connection(databaseOn(connections), execute, async () => {
    if (isReplica) return;
    await connections.transaction((client) =>
      client.query(AS_REPLICA).catch((cause: { readonly code?: unknown }) => {
        if (cause.code !== INSUFFICIENT_PRIVILEGE) throw cause;
        const reason =
          "the user may not set session_replication_role, which keeps triggers and foreign keys from firing";
        const hint =
          "connect as a superuser, or from PostgreSQL 15 run GRANT SET ON PARAMETER session_replication_role TO the user";
        throw sqlErrors.ENVIRONMENT({ target, reason }, { cause, hint });
      }),
    );
    isReplica = true;
  });
}
