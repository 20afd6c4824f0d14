import { existsSync, statSync } from "node:fs";
import type { Logger } from "@mqb/sdk";
import { storeErrors } from "@mqb/sdk/unstable";
import { absolute, parseLocation } from "./client/url.ts";

/**
 * Reports an empty state file, which SQLite takes for a new database. That is an error only if its log proves that it had
 * content, because every SQLite client creates a database as an empty file.
 */
export function checkStoreFile(url: string, baseDir: string, log: Logger | undefined): void {
  const location = parseLocation(url);
  if (typeof location === "string" || location.mode === "memory") return;

  const path = absolute(location, baseDir);
  if (!existsSync(path)) return;

  // A replica that is creating the database writes the header before the log, so look at them in the opposite order.
  const hasLog = Boolean(statSync(`${path}-wal`, { throwIfNoEntry: false })?.size);
  const file = statSync(path, { throwIfNoEntry: false });
  if (file?.size !== 0) return;
  if (hasLog) throw storeErrors.HEADER_LOST({ store: `the state database ${path}` });

  // A newer file was just created by another endpoint or replica.
  if (file.mtimeMs < performance.timeOrigin)
    log?.warn(`${path} is empty, so it counts as a new store; if it had state, stop and restore it from a backup`);
}
