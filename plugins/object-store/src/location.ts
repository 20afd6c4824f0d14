import { sep } from "node:path";
import { localKey } from "@mqb/dataset";
import { errors, percentDecode } from "@mqb/sdk";

export type Provider = "s3" | "gs" | "az" | "local";

/** The URL schemes of remote stores. */
export const PROVIDERS: ReadonlyMap<string, Provider> = new Map([
  ["s3", "s3"],
  ["s3a", "s3"],
  ["gs", "gs"],
  ["gcs", "gs"],
  ["az", "az"],
  ["azure", "az"],
  ["abfs", "az"],
  ["abfss", "az"],
]);

/** A parsed `url`. */
export interface Location {
  readonly provider: Provider;
  /** The bucket or container; empty for a local directory. */
  readonly bucket: string;
  /** The Azure account, from `abfss://container@account.dfs.core.windows.net`. */
  readonly account?: string | undefined;
  /** The key prefix without leading and trailing slashes. For a local directory, its absolute path. */
  readonly prefix: string;
  /** The key or the local path as it was written, percent-decoded. */
  readonly path: string;
  /** The start of every object's URL, such as `s3://bucket/`. */
  readonly root: string;
}

const URL_PARTS = /^([a-z][a-z0-9+.-]+):\/\/([^/]*)(.*)$/is;

/** @throws A `config` error, which does not repeat the URL because it may contain credentials. */
export function parseLocation(url: string, baseDir: string): Location {
  const invalid = (reason: string, hint: string) => errors.INVALID_URL({ target: "object_store", reason }, { hint });
  const [, name, authority = "", path = ""] = URL_PARTS.exec(url) ?? [];
  const scheme = name?.toLowerCase();
  if (scheme === undefined || scheme === "file" || scheme === "local-store") {
    if (!["", ".", "localhost"].includes(authority))
      throw invalid("a local URL has no host", "write file:///absolute/path, or a plain path");
    const local = scheme === undefined ? url : `${authority === "." ? "." : ""}${percentDecode(path)}`;
    return {
      provider: "local",
      bucket: "",
      prefix: localKey(baseDir, local),
      path: local.replaceAll(sep, "/"),
      root: "/",
    };
  }
  const provider = PROVIDERS.get(scheme);
  if (!provider)
    throw invalid(
      `the scheme ${scheme} is not supported`,
      "use s3://, gs://, az:// or file://; set a server with endpoint",
    );
  const [, bucket, account] = /^([\w.-]+)(?:@(\w+)\.(?:dfs|blob)\.core\.windows\.net)?$/.exec(authority) ?? [];
  if (bucket === undefined || (account !== undefined && provider !== "az"))
    throw invalid(
      "the bucket name is invalid",
      `write ${scheme}://bucket/prefix; credentials come from the environment`,
    );
  const key = percentDecode(path).replace(/^\/+/, "");
  return { provider, bucket, account, prefix: trimSlashes(key), path: key, root: `${scheme}://${bucket}/` };
}

/** Returns the start of the keys inside a prefix. */
export function directoryOf(prefix: string): string {
  return prefix === "" ? "" : `${prefix}/`;
}

/** Returns the directories of a prefix before its first template token. */
export function constantPrefix(prefix: string): string {
  const token = prefix.indexOf("${");
  return token < 0 ? prefix : prefix.slice(0, Math.max(0, prefix.lastIndexOf("/", token)));
}

function trimSlashes(path: string): string {
  return path.replace(/^\/+|\/+$/g, "");
}
