import { sep } from "node:path";
import { type DataFile, type Dataset, isPattern, listFiles, openLocal } from "@mqb/dataset";
import { isMqbError, type OpenContext } from "@mqb/sdk";
import { type FileConfig, pathOf } from "../config.ts";
import { fileErrors, reasonOf } from "../errors.ts";
import { statIfExists } from "../fs-calls.ts";

export function datasetOf({ path }: FileConfig, baseDir: string): Dataset {
  return { bucket: openLocal({}), path: path.replaceAll(sep, "/"), root: "", baseDir };
}

/**
 * Lists the files of a directory or glob pattern.
 * @returns `undefined` if the path names a single file. An existing file takes precedence over a pattern.
 */
export async function listSource(
  config: FileConfig,
  { baseDir, drain }: Pick<OpenContext, "baseDir" | "drain">,
): Promise<readonly DataFile[] | undefined> {
  const stats = await statIfExists(pathOf(config, { baseDir })).catch(() => undefined);
  // A continuous route waits for a missing file, whose name may contain brackets.
  const isGlob = !stats && (drain ? isPattern(config.path) : config.path.includes("*"));
  if (!isGlob && !stats?.isDirectory()) return undefined;
  try {
    return (await listFiles(datasetOf(config, baseDir))).files;
  } catch (cause) {
    if (isMqbError(cause)) throw cause;
    const { path = config.path } = cause as NodeJS.ErrnoException;
    throw fileErrors.NOT_READABLE({ path, reason: reasonOf(cause) }, { cause });
  }
}
