import { posix } from "node:path";
import { errors } from "@mqb/sdk";
import { NULL_PATH_VALUE } from "@mqb/sdk/unstable";
import { type Bucket, compareKeys, type ObjectInfo } from "../bucket.ts";
import { loadGlobCompiler } from "../glob.ts";
import { localKey } from "../local-bucket.ts";
import { ignoring } from "../status.ts";

/** A file, a folder or a pattern in a bucket. */
export interface Dataset {
  readonly bucket: Bucket;
  /** As configured, with `/` as the separator and without `root`. */
  readonly path: string;
  /** Precedes a path in messages and metadata, such as `s3://bucket/`. */
  readonly root: string;
  /** Set for the local bucket: the directory at which a relative path starts. */
  readonly baseDir?: string | undefined;
  /** The key prefix of a folder whose files are omitted, because the route writes them. */
  readonly output?: string | undefined;
}

/** A file of a data set. */
export interface DataFile extends ObjectInfo {
  /** The path or URL for messages and metadata. */
  readonly name: string;
  /** The folders of its path, starting with the configured ones. Empty for a file that was named exactly. */
  readonly folder: string;
  /** Yields the bytes of a file that cannot be read in ranges. Its `size` is unknown. Not for Parquet. */
  readonly stream?: () => AsyncIterable<Buffer>;
}

export interface Listing {
  /** In key order, including empty files. */
  readonly files: readonly DataFile[];
  /** The number of objects that the store listed, whether or not they match. */
  readonly listed: number;
}

const WILDCARD = /[*?[{]/;
/** A segment of a pattern that asks for hidden names, such as `_meta*` or `{data,.old}`. */
const NAMES_HIDDEN = /^(?:\{(?:[^}]*,)?)?[_.]/;

/** The transaction log of a Delta Lake or Hudi table. Only it tells which of the table's files are current. */
const TABLE_LOG = /(?:^|\/)(_delta_log|\.hoodie)\//;

/** Whether a path has the syntax of a glob pattern. */
export function isPattern(path: string): boolean {
  return WILDCARD.test(path);
}

/**
 * Lists the file, else the folder with its subfolders, else the pattern that `path` names. Hidden names below the
 * constant part of the path are omitted.
 * @throws The bucket's errors, such as `ENOENT` for a local folder. A pattern in a missing folder has no files. A `config`
 * error if a folder has a table whose files include deleted rows.
 */
export async function listFiles(dataset: Dataset, signal?: AbortSignal): Promise<Listing> {
  const { bucket, path, root } = dataset;
  const key = keyOf(dataset, path);
  // A role that is limited to the prefix is denied the key of the same name.
  const named = key === "" || path.endsWith("/") ? undefined : await bucket.stat(key, signal).catch(ignoring(403));
  const single = named && { files: [{ ...named, name: root + path, folder: "" }], listed: 1 };
  // An empty object can be the marker of a folder.
  if (single && (named.size > 0 || isLocal(dataset))) return single;
  const listing = listBelow(dataset, await folderFilter(path, root), signal);
  const folder = isPattern(path) ? await listing.catch(ignoring("ENOENT", "ENOTDIR", 403)) : await listing;
  if (folder && folder.listed > 0) return folder;
  if (single || !isPattern(path)) return single ?? folder!;
  const matches = listBelow(dataset, await patternFilter(path), signal);
  return (await matches.catch(ignoring("ENOENT", "ENOTDIR"))) ?? { files: [], listed: 0 };
}

function isLocal({ baseDir }: Dataset): boolean {
  return baseDir !== undefined;
}

function keyOf({ baseDir }: Dataset, path: string): string {
  return baseDir === undefined ? path.replace(/\/+$/, "") : localKey(baseDir, path);
}

/** Selects the paths below a folder. */
export interface PathFilter {
  /** The constant folders at the start of the configured path. */
  readonly folder: string;
  /** The constant start of all matches, relative to `folder`. */
  readonly prefix: string;
  /** Whether a path relative to `folder` matches or, if it ends with `/`, can contain a match. */
  accepts(path: string): boolean;
}

/**
 * Selects the visible files of a folder and its subfolders. `accepts` throws a `config` error at the log of a table.
 * @param root Precedes the folder in that error.
 */
export async function folderFilter(folder: string, root = ""): Promise<PathFilter> {
  const { prefix, accepts } = await compileSegments([]);
  return {
    folder,
    prefix,
    accepts(path) {
      const log = TABLE_LOG.exec(path);
      if (!log || !accepts(path.slice(0, log.index))) return accepts(path);
      const reason = `it has a table with the transaction log ${log[1]}, whose files can include deleted and replaced rows`;
      const hint =
        "export the table with Spark or DuckDB first, or add **/*.parquet to the path to read all of its files";
      throw errors.INVALID_CONFIG({ target: root + folder, reason }, { hint });
    },
  };
}

/** Selects the matches of a glob pattern. */
export async function patternFilter(pattern: string): Promise<PathFilter> {
  const segments = (pattern.endsWith("/") ? `${pattern}**` : pattern).split("/");
  const first = segments.findIndex(isPattern);
  const constant = segments.slice(0, first).map((segment) => `${segment}/`);
  return { folder: constant.join(""), ...(await compileSegments(segments.slice(first))) };
}

async function listBelow(dataset: Dataset, filter: PathFilter, signal?: AbortSignal): Promise<Listing> {
  const { folder } = filter;
  const key = keyOf(dataset, folder);
  const directory = key === "" ? "" : `${key}/`;
  // An output folder that contains the whole input does not hide it.
  const output = dataset.output !== undefined && !directory.startsWith(dataset.output) ? dataset.output : undefined;
  const accepts = (other: string): boolean =>
    (output === undefined || !other.startsWith(output)) && filter.accepts(other.slice(directory.length));
  const files: DataFile[] = [];
  let listed = 0;
  const prefix = isLocal(dataset) ? directory : directory + filter.prefix;
  for await (const object of dataset.bucket.list(prefix, undefined, signal, accepts)) {
    listed += 1;
    if (object.key.endsWith("/") || !accepts(object.key)) continue;
    const rest = object.key.slice(directory.length);
    const path = isLocal(dataset) ? posix.join(folder, rest) : object.key;
    files.push({ ...object, name: dataset.root + path, folder: posix.dirname(path) });
  }
  // The directory buckets of S3 list in no particular order.
  files.sort((a, b) => compareKeys(a.key, b.key));
  return { files, listed };
}

/** Spark, Hive and Hadoop mark their own files in these ways. `_col=1` is a partition, and a path template names a null. */
function isHidden(name: string, isFolder: boolean): boolean {
  if (name.startsWith(NULL_PATH_VALUE)) return false;
  if (name.startsWith("_")) return !(isFolder && name.includes("="));
  return name.startsWith(".") || name.endsWith("$folder$");
}

/** @param segments Those of a pattern from its first wildcard on. Without any, every visible file matches. */
async function compileSegments(segments: readonly string[]): Promise<Omit<PathFilter, "folder">> {
  const isVisible = (path: string, named: readonly ((name: string) => boolean)[] = []): boolean =>
    path.split("/").every((name, at, all) => !isHidden(name, at < all.length - 1) || named.some((is) => is(name)));
  if (segments.length === 0) return { prefix: "", accepts: isVisible };
  const compile = await loadGlobCompiler();
  const parts = segments.filter((segment) => segment !== "");
  const matches = compile(parts.join("/"));
  const named = parts.filter((part) => NAMES_HIDDEN.test(part)).map(compile);
  // From `**` or an alternative that contains a slash on, segments do not correspond to folders.
  const open = parts.findIndex((part) => /\*\*|\{[^}]*$/.test(part));
  const levels = parts.slice(0, open).map(compile);
  const mayContain = (folder: string): boolean =>
    folder.split("/").every((name, at) => levels[at]?.(name) ?? open >= 0);
  return {
    prefix: /^[^*?[{\\]*/.exec(parts[0]!)![0],
    accepts: (path) => isVisible(path, named) && (path.endsWith("/") ? mayContain(path.slice(0, -1)) : matches(path)),
  };
}
