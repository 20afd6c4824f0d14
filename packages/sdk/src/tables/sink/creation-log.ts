import { type Logger, type OpenContext, sessionKey } from "@mqb/core/plugin";

const HAS_LOGGED_NO_TABLE = sessionKey<true>("logged that no table was created");

/** The logger for objects that mqb creates or alters in a database. The CLI shows its `info` entries without `--verbose`. */
export function creationLog(log: Logger): Logger {
  return log.module?.("created") ?? log;
}

/** Explains, once per drain, why CSV without rows has not created its table. A route that keeps running may still get rows. */
export function logNoTable(
  { drain, log, session }: Pick<OpenContext, "drain" | "log" | "session">,
  target: string,
): void {
  if (!drain || session.has(HAS_LOGGED_NO_TABLE)) return;
  session.set(HAS_LOGGED_NO_TABLE, true);
  creationLog(log).info(`did not create ${target}, because there are no rows to infer its column types from`);
}
