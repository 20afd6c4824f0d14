import { existsSync } from "node:fs";
import { join } from "node:path";
import { errors } from "@mqb/sdk";

export const DATABASE_FILE = "queue.sqlite";
const FALLBACK_PACKAGE = "@photostructure/sqlite";

/** The part of `node:sqlite` that is used. The fallback package has the same API. */
export interface Connection {
  exec(sql: string): void;
  prepare(sql: string): Statement;
  close(): void;
}

export interface Statement {
  run(...values: unknown[]): unknown;
  get(...values: unknown[]): unknown;
}

/** Loads SQLite from Node.js, or from the fallback package on versions without `node:sqlite`. */
export async function loadSqlite(target: string): Promise<new (path: string) => Connection> {
  let cause: unknown;
  for (const name of ["node:sqlite", FALLBACK_PACKAGE]) {
    try {
      return ((await import(name)) as { DatabaseSync: new (path: string) => Connection }).DatabaseSync;
    } catch (error) {
      cause = error;
    }
  }
  const hint = `use Node.js 22.16 or later, or install ${FALLBACK_PACKAGE}`;
  throw errors.INVALID_CONFIG({ target, reason: "SQLite is not available" }, { cause, hint });
}

/** Rejects a database of the Rust library, whose messages would otherwise be ignored silently. */
export function rejectNativeSled(directory: string, target: string): void {
  if (!["conf", "db"].every((name) => existsSync(join(directory, name)))) return;
  throw errors.INVALID_CONFIG(
    { target, reason: "the directory contains a sled database of mq-bridge, which mqb cannot read" },
    { hint: "drain it with mq-bridge, for example into a dir_spool, and use a new directory" },
  );
}
