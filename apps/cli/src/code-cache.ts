import { isAscii } from "node:buffer";
import { createHash } from "node:crypto";
import {
  closeSync,
  constants,
  existsSync,
  fstatSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  type Stats,
  statSync,
  writeFileSync,
} from "node:fs";
import { homedir } from "node:os";
import { dirname, isAbsolute, join } from "node:path";
import { Script } from "node:vm";

/** The host forbids routes and remote callers to write to a directory of this name (`protected-paths.ts`). */
export const CACHE_FOLDER = "mqb-code-cache";
export const MAX_ENTRIES = 24;

const CHECKSUM_BYTES = 32;
const GROUP_OR_OTHER_WRITE = 0o022;

export interface CachedScript {
  readonly script: Script;
  /**
   * Stores the functions that have been compiled so far. Never throws. Absent if the script was restored from the cache, or
   * if there is no safe directory for one.
   */
  readonly save?: () => void;
}

/**
 * Compiles a script, with V8's code cache from `$XDG_CACHE_HOME/mqb-code-cache` if it has a valid entry.
 *
 * An entry is executable code that V8 does not verify. Its name is a hash of everything that it depends on, and its content is
 * a SHA-256 checksum followed by V8's data. Only this user may be able to write the entry, its directory and the parent.
 * @param variant Selects one of several entries for the same script, for uses that run different functions.
 */
export function compileCached(filename: string, variant: string, environment: NodeJS.ProcessEnv): CachedScript {
  const bytes = readFileSync(filename);
  // Node.js keeps a large Latin-1 string outside the heap, which is faster than decoding UTF-8.
  const source = bytes.toString(isAscii(bytes) ? "latin1" : "utf8");
  const folder = privateFolder(environment);
  if (folder === undefined) return { script: new Script(source, { filename }) };
  const runtime = [process.version, process.versions.v8, process.arch, process.execArgv, environment["NODE_OPTIONS"]];
  const key = sha256(JSON.stringify([filename, variant, runtime]), bytes);
  const entry = join(folder, key.toString("hex"));
  const cachedData = readEntry(entry, key);
  const script = new Script(source, { filename, cachedData });
  if (cachedData !== undefined && !script.cachedDataRejected) return { script };
  return { script, save: () => writeEntry(entry, key, script) };
}

/** Creates the cache directory. Returns `undefined` if the cache is disabled, unavailable or unsafe. */
function privateFolder(environment: NodeJS.ProcessEnv): string | undefined {
  if (environment["NODE_DISABLE_COMPILE_CACHE"]) return undefined;
  try {
    const parent = environment["XDG_CACHE_HOME"] || join(environment["HOME"] || homedir(), ".cache");
    const folder = join(parent, CACHE_FOLDER);
    if (!isAbsolute(parent)) return undefined;
    for (const path of [parent, folder]) {
      // Under sudo, this must not leave a directory of root in another user's home.
      if (!existsSync(path) && isPrivate(statSync(dirname(path)))) mkdirSync(path, { recursive: true, mode: 0o700 });
    }
    const stats = lstatSync(folder);
    return stats.isDirectory() && isPrivate(stats) && isPrivate(statSync(parent)) ? folder : undefined;
  } catch {
    return undefined;
  }
}

/** Always false on Windows, where Node.js does not report who may write a file. */
function isPrivate({ uid, mode }: Stats): boolean {
  return uid === process.geteuid?.() && (mode & GROUP_OR_OTHER_WRITE) === 0;
}

function readEntry(path: string, key: Buffer): Buffer | undefined {
  let file: number | undefined;
  try {
    // Without O_NONBLOCK, opening a named pipe would wait for a writer.
    file = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    const stats = fstatSync(file);
    // A route could write to a hard link, whose other name is not protected.
    if (!stats.isFile() || !isPrivate(stats) || stats.nlink !== 1) return undefined;
    const content = readFileSync(file);
    const data = content.subarray(CHECKSUM_BYTES);
    return sha256(key, data).equals(content.subarray(0, CHECKSUM_BYTES)) ? data : undefined;
  } catch {
    return undefined;
  } finally {
    if (file !== undefined) closeSync(file);
  }
}

function writeEntry(path: string, key: Buffer, script: Script): void {
  const temporary = `${path}.${process.pid}`;
  try {
    // Created first, so that a read-only directory does not cost the serialization.
    writeFileSync(temporary, "", { flag: "wx", mode: 0o600 });
    try {
      const data = script.createCachedData();
      writeFileSync(temporary, Buffer.concat([sha256(key, data), data]), { flag: "r+" });
      renameSync(temporary, path);
    } finally {
      rmSync(temporary, { force: true });
    }
    prune(dirname(path));
  } catch {
    // The next start compiles the source again.
  }
}

/** Removes the oldest files, including those of a process that was killed while it wrote one. */
function prune(folder: string): void {
  const files = readdirSync(folder).map((name) => {
    const path = join(folder, name);
    return { path, modified: lstatSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0 };
  });
  files.sort((a, b) => b.modified - a.modified);
  for (const { path } of files.slice(MAX_ENTRIES)) rmSync(path, { force: true });
}

function sha256(first: string | Buffer, second: Buffer): Buffer {
  return createHash("sha256").update(first).update(second).digest();
}
