import { readdir, stat } from "node:fs/promises";
import { isAbsolute, join, resolve } from "node:path";
import type { OpenContext } from "@mqb/sdk";
import { type FileConfig, pathOf } from "../config.ts";
import { fileErrors, reasonOf } from "../errors.ts";
import { statIfExists } from "../fs-calls.ts";

export interface ListedFile {
  /** Relative to the base directory, unless the configured path is absolute. */
  readonly path: string;
  readonly size: number;
}

/**
 * Lists the regular files of a directory or glob pattern in name order, without hidden files.
 * @returns `undefined` if the path names a single file. An existing file takes precedence over a pattern.
 */
export async function listFiles(
  config: FileConfig,
  { baseDir, draining }: Pick<OpenContext, "baseDir" | "draining">,
): Promise<ListedFile[] | undefined> {
  const stats = await statIfExists(pathOf(config, { baseDir })).catch(() => undefined);
  // A continuous route waits for a missing file, whose name may contain brackets.
  const isPattern = !stats && (draining ? /[*?[{]/ : /\*/).test(config.path);
  if (!isPattern && !stats?.isDirectory()) return undefined;
  try {
    const paths = isPattern ? await expand(config.path, baseDir) : await entriesOf(config.path, baseDir);
    const files: ListedFile[] = [];
    for (const path of paths.sort()) {
      const found = await stat(resolve(baseDir, path));
      if (found.isFile()) files.push({ path, size: found.size });
    }
    return files;
  } catch (cause) {
    throw fileErrors.NOT_READABLE({ path: config.path, reason: reasonOf(cause) }, { cause });
  }
}

async function entriesOf(directory: string, baseDir: string): Promise<string[]> {
  const names = await readdir(resolve(baseDir, directory));
  return names.filter((name) => !name.startsWith(".")).map((name) => join(directory, name));
}

async function expand(pattern: string, cwd: string): Promise<string[]> {
  const [{ glob }, fs] = await Promise.all([import("tinyglobby"), import("node:fs")]);
  // tinyglobby skips directories that it cannot read, which would omit their files silently.
  let failure: Error | undefined;
  const strictReaddir = (path: string, options: { withFileTypes: true }, done: (...result: unknown[]) => void): void =>
    fs.readdir(path, options, (error, entries) => {
      if (error && error.code !== "ENOENT" && error.code !== "ENOTDIR") failure ??= new Error(error.message);
      done(error, entries);
    });
  const options = { cwd, absolute: isAbsolute(pattern), expandDirectories: false };
  const paths = await glob(pattern, { ...options, fs: { readdir: strictReaddir as unknown as typeof fs.readdir } });
  if (failure) throw failure;
  return paths;
}
