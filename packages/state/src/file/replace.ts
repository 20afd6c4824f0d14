import { randomBytes } from "node:crypto";
import { type FileHandle, open, readdir, rename, rm, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";

/**
 * Creates or replaces a file atomically, and syncs it to disk. The directory must exist.
 * @param mode The permissions, before the umask applies. Default: those of the replaced file, or 0o600 for a new one.
 */
export function replaceFile(path: string, text: string, mode?: number): Promise<void> {
  return replaceFileWith(path, (file) => file.writeFile(text), { mode });
}

export interface ReplaceOptions {
  /** As in `replaceFile`. */
  readonly mode?: number | undefined;
  /** The path of the temporary file, which is overwritten. Default: a random name that `removeTemporaryFiles` knows. */
  readonly temporary?: string;
}

/** Like `replaceFile`, for content that `fill` writes in several steps. */
export async function replaceFileWith(
  path: string,
  fill: (file: FileHandle) => Promise<void>,
  { mode, temporary: named }: ReplaceOptions = {},
): Promise<void> {
  const directory = dirname(path);
  // A random name prevents symbolic link attacks and collisions.
  const temporary = named ?? `${path}.${process.pid}.${randomBytes(8).toString("hex")}.tmp`;
  if (named !== undefined) await rm(named, { force: true });
  try {
    const file = await open(temporary, "wx", mode ?? (await modeOf(path)));
    try {
      await fill(file);
      await file.sync();
    } finally {
      await file.close();
    }
    await rename(temporary, path);
  } catch (error) {
    await rm(temporary, { force: true });
    throw error;
  }
  await syncDirectory(directory);
}

/** Removes temporary files left by killed writers. The caller must hold the lock. */
export async function removeTemporaryFiles(path: string): Promise<void> {
  const directory = dirname(path);
  const prefix = `${basename(path)}.`;
  const names = await readdir(directory).catch(() => []);
  const stale = names.filter(
    (name) => name.startsWith(prefix) && /^\d+\.[0-9a-f]{16}\.tmp$/.test(name.slice(prefix.length)),
  );
  for (const name of stale) await rm(join(directory, name), { force: true });
}

async function modeOf(path: string): Promise<number> {
  const { mode } = await stat(path).catch(() => ({ mode: 0o600 }));
  return mode & 0o777;
}

/** Makes the entries of a directory durable. Windows cannot sync a directory, and does not need to. */
export async function syncDirectory(directory: string): Promise<void> {
  if (process.platform === "win32") return;
  const handle = await open(directory, "r");
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}
