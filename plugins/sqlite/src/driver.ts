import { existsSync, mkdirSync, realpathSync, statSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { PRIVATE_MODES } from "@mqb/sdk/unstable";
import { type ConnectContext, invalidConfig, type SqlDatabase, type SqlDriver } from "@mqb/sql/unstable";
import { openInChildProcess } from "./client/child-process.ts";
import { classify, isTransient } from "./client/classify.ts";
import { type Connection, hasOtherLibrary } from "./client/connection.ts";
import { reserve } from "./client/reserve.ts";
import { type Access, BLOCKING_MS, Session } from "./client/session.ts";
import { absolute, type Location, parseLocation } from "./client/url.ts";
import { sqliteDatabase } from "./database.ts";
import { dialect } from "./dialect/dialect.ts";
import { sqliteErrors } from "./errors.ts";
import { checkStoreFile } from "./store-file.ts";

export const sqliteDriver: SqlDriver = {
  dialect,
  unused: [
    "username",
    "password",
    "tls",
    "max_connections",
    "min_connections",
    "response_timeout_ms",
    "idle_timeout_ms",
    "max_lifetime_ms",
    "test_before_acquire",
  ],
  validateUrl(url) {
    const location = parseLocation(url);
    return typeof location === "string" ? location : undefined;
  },
  target,
  wouldCreate({ url, create }, baseDir) {
    const location = parseLocation(url);
    if (typeof location === "string" || location.mode === "memory") return false;
    return mayCreate(location, create) && !existsSync(absolute(location, baseDir));
  },
  connect({ url, create, isOutbox, holdsState, acquireTimeoutMs }, context) {
    if (holdsState) return connectToStore(url, context);
    return connect(url, {
      ...context,
      create,
      isOutbox,
      isPrivate: context.storesDeadLetters,
      lockTimeoutMs: acquireTimeoutMs,
    });
  },
};

/** Opens a database that holds state, and creates it if it is missing. */
export async function connectToStore(
  url: string,
  context: Pick<Options, "baseDir" | "readOnly" | "assertWritable"> & Partial<Pick<ConnectContext, "log">>,
): Promise<SqlDatabase> {
  checkStoreFile(url, context.baseDir, context.log);
  return await connect(url, { ...context, create: true, isPrivate: true, lockTimeoutMs: 30_000, holdsState: true });
}

export function target(url: string): string {
  return url.replace(/\?.*$/s, "");
}

interface Options extends Pick<ConnectContext, "readOnly" | "assertWritable"> {
  /** Only the owner can read a new file. */
  readonly isPrivate?: boolean | undefined;
  readonly isOutbox?: boolean | undefined;
  readonly baseDir: string;
  readonly create: boolean;
  readonly lockTimeoutMs: number;
  /** A new file gets its folder, and WAL mode. */
  readonly holdsState?: boolean;
}

/** Opens a database. Throws a `config` error if the file is missing or is not a database. */
export async function connect(url: string, options: Options): Promise<SqlDatabase> {
  const session = await openSession(url, options);
  const location = parseLocation(url) as Location;
  const isInMemory = absolute(location, options.baseDir) === ":memory:";
  const reserveAnother: SqlDatabase["reserve"] = async () => {
    // A second connection to a database in memory would open another database.
    if (isInMemory) return reserve(session, async () => {}, databaseOn);
    // Fails if the file has been removed, instead of continuing in a new one.
    await session.write(() => {});
    const own = await openSession(url, options);
    return reserve(own, () => own.close(), databaseOn);
  };
  const databaseOn = (access: Access): SqlDatabase => sqliteDatabase(access, reserveAnother);
  return databaseOn(session);
}

async function openSession(url: string, options: Options): Promise<Session> {
  const { baseDir, create, lockTimeoutMs, holdsState = false } = options;
  const location = parseLocation(url);
  if (typeof location === "string") throw invalidConfig(`url: ${location}`);
  const { mode } = location;
  const path = absolute(location, baseDir);
  const isNew = path !== ":memory:" && !existsSync(path);
  if (!mayCreate(location, create) && !existsSync(path)) throw sqliteErrors.NOT_FOUND({ path });
  if (isNew && options.readOnly) throw sqliteErrors.NOT_FOUND({ path });
  if (path !== ":memory:" && mode !== "ro" && !options.readOnly) options.assertWritable?.(path);
  let connection: Connection | undefined;
  try {
    if (isNew && holdsState) mkdirSync(dirname(path), { recursive: true, mode: PRIVATE_MODES.directory });
    // SQLite gives its log files the mode of the database. Closing an existing file would release this process's locks on it.
    if (isNew && options.isPrivate && !existsSync(path))
      writeFileSync(path, "", { flag: "a", mode: PRIVATE_MODES.file });
    const opened = await openConnection(path, mode === "ro", options);
    connection = opened.connection;
    connection.exec(`PRAGMA busy_timeout = ${BLOCKING_MS}`);
    if (options.readOnly) connection.exec("PRAGMA query_only = ON");
    const session = new Session(
      connection,
      target(url),
      lockTimeoutMs,
      opened.afterClose,
      path === ":memory:" ? undefined : watchName(realpathSync(path)),
    );
    if (holdsState && isNew) await session.use(() => session.prepare("PRAGMA journal_mode = WAL").get());
    // Only a read detects that a file is not a database.
    await session.use(() => session.prepare("SELECT count(*) FROM sqlite_master").get());
    // The default depends on how SQLite was built. With a lower one, a power failure could lose acknowledged rows.
    await session.use(() => session.prepare("PRAGMA synchronous = FULL").run());
    return session;
  } catch (cause) {
    connection?.close();
    // A lock or a full disk is not a configuration error.
    if (isTransient(cause)) throw classify(cause, target(url));
    throw sqliteErrors.CANNOT_OPEN({ path, reason: (cause as Error).message }, { cause });
  }
}

/** Uses a child process if the application may open the same file with another SQLite library. */
async function openConnection(path: string, readOnly: boolean, { isOutbox }: Options) {
  const options = { readOnly, timeout: BLOCKING_MS };
  const hasPosixLocks = path !== ":memory:" && process.platform !== "win32";
  // An outbox always has another writer, whose library may be unknown or not yet loaded.
  if (hasPosixLocks && (isOutbox || hasOtherLibrary())) return await openInChildProcess(path, options);

  return { connection: new DatabaseSync(path, options), afterClose: async () => {} };
}

/** Returns a function that reports whether the file was deleted or replaced. */
function watchName(path: string): () => boolean {
  const { ino } = statSync(path, { bigint: true });
  return () => {
    try {
      return statSync(path, { bigint: true }).ino !== ino;
    } catch (error) {
      return ["ENOENT", "ENOTDIR"].includes((error as NodeJS.ErrnoException).code ?? "");
    }
  };
}

function mayCreate({ mode }: Location, create: boolean): boolean {
  return mode === "rwc" || mode === "memory" || (mode === undefined && create);
}
