import type { Logger } from "@mqb/core/plugin";

/** The logger for objects that mqb creates or alters in a database. The CLI shows its `info` entries without `--verbose`. */
export function creationLog(log: Logger): Logger {
  return log.module?.("created") ?? log;
}
