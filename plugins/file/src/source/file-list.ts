import { sep } from "node:path";
import {
  type DataFile,
  type Dataset,
  folderFilter,
  isPattern,
  listFiles,
  openLocal,
  patternFilter,
} from "@mqb/dataset";
import { isMqbError, type OpenContext } from "@mqb/sdk";
import { literalsOf } from "@mqb/sdk/unstable";
import { type FileConfig, pathOf } from "../config.ts";
import { notReadable } from "../errors.ts";
import { statIfExists } from "../fs-calls.ts";
import { OUTPUT_PATHS } from "../paths.ts";
import { Selection } from "./follow/listing.ts";

type PathContext = Pick<OpenContext, "baseDir" | "drain">;

export function datasetOf({ path }: FileConfig, baseDir: string): Dataset {
  return { bucket: openLocal({}), path: path.replaceAll(sep, "/"), root: "", baseDir };
}

/** What the path of a source names. An existing file or folder takes precedence over a pattern. */
export async function kindOf(config: FileConfig, context: PathContext): Promise<"file" | "folder" | "pattern"> {
  const { path } = config;
  const stats = await statIfExists(pathOf(config, context)).catch(() => undefined);
  if (stats) return stats.isDirectory() ? "folder" : "file";

  // A continuous route waits for a missing file, whose name may contain brackets.
  if (context.drain ? isPattern(path) : path.includes("*")) return "pattern";
  return path.endsWith("/") ? "folder" : "file";
}

/**
 * Lists the files of a directory or glob pattern that is read once.
 * @returns `undefined` if the path names a single file.
 */
export async function listSource(config: FileConfig, context: PathContext): Promise<readonly DataFile[] | undefined> {
  if ((await kindOf(config, context)) === "file") return undefined;
  try {
    return (await listFiles(datasetOf(config, context.baseDir))).files;
  } catch (cause) {
    if (isMqbError(cause)) throw cause;
    throw notReadable((cause as NodeJS.ErrnoException).path ?? config.path, cause);
  }
}

/** The files that a source follows. */
export async function selectionOf(config: FileConfig, context: OpenContext): Promise<Selection> {
  const kind = await kindOf(config, context);
  const isOutput = outputMatcher(config, context);
  if (kind === "file") return new Selection(config.path, context.baseDir, undefined, isOutput);

  const path = config.path.replaceAll(sep, "/");
  const filter = await (kind === "folder" ? folderFilter(path) : patternFilter(path));
  return new Selection(config.path, context.baseDir, filter, isOutput);
}

/** Returns a test for the absolute paths that the route writes. An output directory that contains the whole input does not hide it. */
export function outputMatcher(config: FileConfig, context: OpenContext): (path: string) => boolean {
  const patterns = [...OUTPUT_PATHS.of(context)].map(outputPattern);
  const outputs = patterns.filter((output) => !output.test(pathOf(config, context)));
  return (path) => outputs.some((output) => output.test(path));
}

/** Matches the paths that an output writes, and those below them. */
function outputPattern(output: string): RegExp {
  const literals = literalsOf(output).map((literal) => literal.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&"));
  return new RegExp(`^${literals.join(`[^\\${sep}]*`)}(?:$|\\${sep})`);
}
