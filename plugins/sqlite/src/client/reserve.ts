import { Reservation, rejectedStatement, type SqlConnection, type SqlDatabase } from "@mqb/sql/unstable";
import { classify } from "./classify.ts";
import { type Access, execute, type Session } from "./session.ts";

/**
 * Implements `SqlDatabase.reserve`. An open transaction holds the write lock of the whole file.
 * @param close Releases `session`.
 */
export function reserve(
  session: Session,
  close: () => Promise<void>,
  databaseOn: (access: Access) => SqlDatabase,
): SqlConnection {
  const { target } = session;
  const violations = (): bigint =>
    (session.prepare("SELECT count(*) FROM pragma_foreign_key_check").get() as [bigint])[0];
  const reservation = new Reservation<Session>({
    target,
    hasTransactionalDdl: true,
    hold: (work) => session.hold(() => work(session)),
    begin: () => session.begin(),
    command: async (_session, sql) => session.exec(sql),
    commit: () => session.commit(),
    watchConstraints() {
      const before = violations();
      return async () => {
        if (violations() > before) throw rejectedStatement({ target, reason: "FOREIGN KEY constraint failed" });
      };
    },
    // Statements are synchronous, and the waits for a lock time out.
    destroy: () => {},
    classify: (error) => classify(error, target),
    close,
  });
  const joining =
    (method: "use" | "write" | "transaction") =>
    <T>(work: () => T | Promise<T>): Promise<T> =>
      reservation.run(
        async () => work(),
        async () => session[method](work),
      );
  const access: Access = {
    target,
    isReserved: true,
    prepare: (sql) => session.prepare(sql),
    use: joining("use"),
    write: joining("write"),
    transaction: joining("transaction"),
    close: () => reservation.close(),
  };
  let isReplica = false;
  return reservation.connection(
    databaseOn(access),
    async (_session, sql, values) => execute(session, sql, values),
    async () => {
      if (isReplica) return;
      // The pragma has no effect within a transaction.
      await reservation.runOutside("PRAGMA foreign_keys", () =>
        session.use(() => session.exec("PRAGMA foreign_keys = OFF")),
      );
      isReplica = true;
    },
  );
}
