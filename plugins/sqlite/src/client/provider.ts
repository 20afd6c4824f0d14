import { createRequire } from "node:module";
import { setImmediate } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { isMainThread } from "node:worker_threads";
import { sqliteErrors } from "../errors.ts";

/** The subset of `node:sqlite` that is used. `@photostructure/sqlite` provides it on older versions of Node. */
export interface Provider {
  /** `@photostructure/sqlite`, whose statements hold the file of a closed connection open until they are collected. */
  readonly isFallback?: true;
  readonly DatabaseSync: new (path: string, options: ConnectionOptions) => Connection;
}

export interface ConnectionOptions {
  readonly readOnly?: boolean;
  readonly timeout?: number;
}

export interface Connection {
  exec(sql: string): void;
  prepare(sql: string): Prepared;
  close(): void;
}

export interface Prepared {
  run(...values: unknown[]): { readonly changes: number | bigint };
  get(...values: unknown[]): unknown;
  all(...values: unknown[]): unknown[];
  setReadBigInts(enabled: boolean): void;
  setReturnArrays(enabled: boolean): void;
  columns(): readonly { readonly name: string; readonly type: string | null; readonly column: string | null }[];
}

const FALLBACK = "@photostructure/sqlite";
/** Native addons that contain SQLite, and packages that load one on first use. */
const LIBRARY_FILE =
  /(?:sqlite|libsql)[^/]*\.node$|\/node_modules\/(?:better-sqlite3[^/]*|sqlite3|@?libsql|[@.]prisma|@tursodatabase)\//;

/** Loads `node:sqlite` if it is usable, and the fallback package otherwise. Throws a `config` error. */
export async function loadProvider(): Promise<Provider> {
  const builtIn = await importOf("node:sqlite");
  if (builtIn && isComplete(builtIn)) return builtIn;
  const fallback = await importOf(FALLBACK);
  if (fallback) return { DatabaseSync: fallback.DatabaseSync, isFallback: true };
  throw sqliteErrors.NO_SQLITE({ version: process.version, package: FALLBACK });
}

/** Returns the name or path with which another process can load the provider. */
export function libraryOf({ isFallback }: Provider): string {
  return isFallback ? createRequire(import.meta.url).resolve(FALLBACK) : "node:sqlite";
}

/** Whether the application has loaded a known SQLite library other than the provider. */
export function hasOtherLibrary({ isFallback }: Provider): boolean {
  const loaded = Object.keys(createRequire(process.execPath).cache);
  const libraries = loaded.filter((file) => LIBRARY_FILE.test(file));
  // The fallback's own addon is one of them.
  return libraries.length > (isFallback && libraries.some((file) => file.includes(FALLBACK)) ? 1 : 0);
}

async function importOf(name: string): Promise<Provider | undefined> {
  try {
    return (await import(name)) as Provider;
  } catch {
    return undefined;
  }
}

/** Before 22.16, Node cannot return rows as arrays. */
function isComplete(provider: Provider): boolean {
  const connection = new provider.DatabaseSync(":memory:", {});
  try {
    const prepared = connection.prepare("SELECT 1") as Partial<Prepared>;
    return typeof prepared.setReturnArrays === "function" && typeof prepared.columns === "function";
  } finally {
    connection.close();
  }
}

/**
 * Frees unreferenced statements, which keep the file of a closed connection open. `@photostructure/sqlite` 1.2
 * finalizes statements only when they are garbage-collected.
 */
export async function collectStatements(): Promise<void> {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as () => void;
  // V8 accepts the CLI's code cache only with the flags that it was created with. Flags belong to the process, so a worker
  // could clear this one between another thread's two statements above.
  if (isMainThread) setFlagsFromString("--no-expose-gc");
  collect();
  // Finalizers run in a later turn of the event loop.
  await setImmediate();
}
