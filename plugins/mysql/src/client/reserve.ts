import { IDLE_TRANSACTION_SECONDS, Reservation, type SqlConnection, type SqlDatabase } from "@mqb/sql/unstable";
import { execute } from "../sink/statement.ts";
import { classify } from "./classify.ts";
import type { Connections, MysqlPool } from "./pool.ts";
import type { Session } from "./session.ts";

/** MySQL has no timeout for idle transactions alone. A transaction of `begin` gets at least the usual default of 8 hours. */
const TIMEOUTS = {
  short: String(IDLE_TRANSACTION_SECONDS),
  long: "CAST(GREATEST(@@GLOBAL.wait_timeout, 28800) AS UNSIGNED)",
};

/**
 * Implements `SqlDatabase.reserve`.
 * @param pool Has one connection, whose settings this function changes. It is closed with the result.
 */
export function reserve(pool: MysqlPool, databaseOn: (connections: Connections) => SqlDatabase): SqlConnection {
  const { target } = pool;
  let isReplica = false;
  const applied = new WeakMap<Session, string>();
  const configure = async (session: Session, timeout: string): Promise<void> => {
    const settings = `SET SESSION wait_timeout = ${timeout}${isReplica ? ", foreign_key_checks = 0" : ""}`;
    if (applied.get(session) === settings) return;
    if (!applied.has(session)) {
      // Avoids gap locks, which would block unrelated writers.
      await session.query("SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED");
      await session.disableTimeouts();
    }
    await session.query(settings);
    applied.set(session, settings);
  };
  const configured =
    <T>(work: (session: Session) => Promise<T>) =>
    async (session: Session): Promise<T> => {
      await configure(session, TIMEOUTS.long);
      return await work(session);
    };
  const reservation = new Reservation<Session>({
    target,
    hasTransactionalDdl: false,
    replacesSavepoints: true,
    hold: (work, signal) => pool.use(work, signal),
    async begin(session, isShort) {
      await configure(session, isShort ? TIMEOUTS.short : TIMEOUTS.long);
      await session.query("START TRANSACTION");
    },
    command: (session, sql) => session.query(sql),
    commit: (session) => session.query("COMMIT"),
    destroy: (session) => session.destroy(),
    classify: (error) => classify(error, target),
    close: () => pool.close(),
  });
  /** The session of the operation that runs within the open transaction. */
  let joined: Session | undefined;
  const joining =
    <T>(work: (session: Session) => Promise<T>) =>
    (session: Session): Promise<T> => {
      joined = session;
      return work(session).finally(() => (joined = undefined));
    };
  const connections: Connections = {
    target,
    use: (work, signal) => reservation.run(joining(work), () => pool.use(configured(work), signal), signal),
    transaction: (work, signal, isolation) =>
      reservation.run(joining(work), () => pool.transaction(configured(work), signal, isolation), signal),
    overwrite: (work, signal) => connections.transaction(work, signal),
    inTransaction: (session, work) => (session === joined ? work(session) : pool.inTransaction(session, work)),
    define: (work) => reservation.runOutside("a statement that commits implicitly", () => pool.use(configured(work))),
    single: () => pool.single(),
    lockWait: () => pool.lockWait(),
    close: () => reservation.close(),
  };
  return reservation.connection(
    databaseOn(connections),
    (session, sql, values) => execute(session, sql, values, target),
    async () => {
      if (isReplica) return;
      isReplica = true;
      await connections.use((session) => session.query("SET SESSION foreign_key_checks = 0"));
    },
  );
}
