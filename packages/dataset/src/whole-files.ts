/** Copies files between folders under their own names, as `cp -r` and `aws s3 cp` do. */
import { formatExtension } from "@mqb/formats";
import { errors, isTemplate } from "@mqb/sdk";
import type { CopyRequest, CopyTarget, RawConfig } from "@mqb/sdk/commands";

/** The metadata key for the path of a whole file below the source's folder. */
export const FILE_NAME = "mqb.src.file_name";
/** A whole file is one message in memory. */
const MAX_FILE_BYTES = 1024 ** 3;
/** The options that say nothing about records. */
const NEUTRAL = ["path", "url", "endpoint", "region", "keep_names", "whole_files", "max_message_bytes"];
const NOTICE =
  "files keep their names and bytes; to convert their records, add ?extension=parquet, csv or jsonl to the target";

/** Returns the source's configuration if a copy says nothing about records and its target is a folder. */
export function wholeFilesOfCopy(written: RawConfig, request: CopyRequest): RawConfig | undefined {
  const { uri, peer, middlewares, filtered, drain, limit, last, resume } = request;
  const { single_line_json: isDefault, format, ...target } = peer.config;
  const isPlainTarget = peer.type === "file" ? isDefault === true : peer.type === "object_store" && !format;
  const names = [...uri.params.map(([name]) => name), ...Object.keys(target)];
  const hasRecords = middlewares?.length || filtered || drain === false || resume || (limit ?? last) !== undefined;
  const isImplied =
    isFolder(target, written["infer_format"] === true) &&
    isPlainTarget &&
    !hasRecords &&
    names.every((name) => NEUTRAL.includes(name));
  if (!(written["whole_files"] ?? isImplied)) return undefined;
  const kept = Object.entries(written).filter(
    ([name]) => NEUTRAL.includes(name) || uri.params.some(([own]) => own === name),
  );
  return { whole_files: true, format: "raw", max_message_bytes: MAX_FILE_BYTES, ...Object.fromEntries(kept) };
}

/** Returns the target for a source of whole files, if it is a folder. */
export function keptNamesOfCopy(written: RawConfig, { peer, overwrite }: CopyRequest): CopyTarget | undefined {
  if (peer.config["whole_files"] !== true) return undefined;
  if (!isFolder(written, written["url"] !== undefined))
    throw errors.INVALID_CONFIG(
      { target: "the target", reason: "whole files need a folder" },
      { hint: "end it with /" },
    );
  return { config: { keep_names: overwrite ? "replace" : "create", ...written }, notice: NOTICE };
}

/** @param hasMany The source may be several files, so a name without an extension is a folder too. */
function isFolder({ path, url = path }: RawConfig, hasMany: boolean): boolean {
  const location = String(url);
  return (
    !isTemplate(location) && (/\/$|^\w+:\/\/[^/]+$/.test(location) || (hasMany && formatExtension(location) === ""))
  );
}
