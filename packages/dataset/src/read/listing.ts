import { posix } from "node:path";
import { errors } from "@mqb/sdk";
import { type Bucket, compareKeys } from "../bucket.ts";
import { localKey } from "../local-bucket.ts";
import { ignoring } from "../status.ts";
import type { FollowedObject } from "./bookmark.ts";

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
export interface DataFile extends FollowedObject {
  /** The path or URL for messages and metadata. */
  readonly name: string;
  /** The folders of its path, starting with the configured ones. Empty for a file that was named exactly. */
  readonly folder: string;
  /** The file was rotated, and `name` is its former path. */
  readonly isRotated?: boolean;
  /** The log is being copied and may be truncated next, so it is left to a later pass. */
  readonly isBeingCopied?: boolean;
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
  const all = withoutTables(await compileFilter([]), root + path);
  const listing = listBelow(dataset, path, all, signal);
  const folder = isPattern(path) ? await listing.catch(ignoring("ENOENT", "ENOTDIR", 403)) : await listing;
  if (folder && folder.listed > 0) return folder;
  if (single || !isPattern(path)) return single ?? folder!;
  const segments = (path.endsWith("/") ? `${path}**` : path).split("/");
  const first = segments.findIndex(isPattern);
  const base = segments.slice(0, first).map((segment) => `${segment}/`);
  const filter = await compileFilter(segments.slice(first));
  const matches = listBelow(dataset, base.join(""), filter, signal);
  return (await matches.catch(ignoring("ENOENT", "ENOTDIR"))) ?? { files: [], listed: 0 };
}

function isLocal({ baseDir }: Dataset): boolean {
  return baseDir !== undefined;
}

function keyOf({ baseDir }: Dataset, path: string): string {
  return baseDir === undefined ? path.replace(/\/+$/, "") : localKey(baseDir, path);
}

/** Selects paths relative to the listed folder. */
interface Filter {
  /** The constant start of all matches. */
  readonly prefix: string;
  /** For a path that ends with `/`: whether that folder can contain a match. */
  accepts(path: string): boolean;
}

function withoutTables({ prefix, accepts }: Filter, target: string): Filter {
  return {
    prefix,
    accepts(path) {
      const log = TABLE_LOG.exec(path);
      if (!log || !accepts(path.slice(0, log.index))) return accepts(path);
      const reason = `it has a table with the transaction log ${log[1]}, whose files can include deleted and replaced rows`;
      const hint =
        "export the table with Spark or DuckDB first, or add **/*.parquet to the path to read all of its files";
      throw errors.INVALID_CONFIG({ target, reason }, { hint });
    },
  };
}

async function listBelow(dataset: Dataset, folder: string, filter: Filter, signal?: AbortSignal): Promise<Listing> {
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

/** Spark, Hive and Hadoop mark their own files in these ways. `_col=1` is a partition. */
function isHidden(name: string, isFolder: boolean): boolean {
  if (name.startsWith("_")) return !(isFolder && name.includes("="));
  return name.startsWith(".") || name.endsWith("$folder$");
}

/** @param segments Those of a pattern from its first wildcard on. Without any, every visible file matches. */
async function compileFilter(segments: readonly string[]): Promise<Filter> {
  const isVisible = (path: string, named: readonly ((name: string) => boolean)[] = []): boolean =>
    path.split("/").every((name, at, all) => !isHidden(name, at < all.length - 1) || named.some((is) => is(name)));
  if (segments.length === 0) return { prefix: "", accepts: isVisible };
  const { default: picomatch } = await import("picomatch");
  const compile = (glob: string): ((path: string) => boolean) => {
    // Parentheses are common in file names, and would be groups.
    const escaped = glob.replace(/\\.|[()|"]/g, (text) => (text.length === 1 ? `\\${text}` : text));
    return picomatch(escaped, { dot: true, nonegate: true, noextglob: true, posix: true, flags: "s" });
  };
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
