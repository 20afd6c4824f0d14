import { defineErrors, errorRow } from "@mqb/sdk";

interface PathFailure {
  readonly path: string;
  /** The system error, e.g. `ENOSPC: no space left on device`. */
  readonly reason: string;
}

export const fileErrors = defineErrors("MQB_FILE", {
  IS_DIRECTORY: errorRow<{ path: string }>({
    kind: "config",
    message: (p) => `${p.path} is a directory, not a file`,
    hint: "name a file; for a directory of part files set name_by: source_position on an output",
  }),
  NO_FILES: errorRow<{ path: string }>({
    kind: "config",
    message: (p) => `no files were found for ${p.path}`,
    hint: "a relative path starts at the working directory; add /**/* to a directory to include its subdirectories",
  }),
  NEEDS_SINGLE_FILE: errorRow<{ path: string; field: string }>({
    kind: "config",
    message: (p) => `${p.path} is a directory or a pattern, but ${p.field} requires a single file`,
    hint: "use the dir_spool endpoint to process and remove files as they arrive",
  }),
  NOT_JSON_ARRAY: errorRow<{ path: string }>({
    kind: "config",
    message: (p) => `cannot append to ${p.path}, because it does not end with the closing bracket of a JSON array`,
    hint: "write to another file, or replace it with mqb copy --overwrite; a compressed array must be one that mqb wrote",
  }),
  LOCKED: errorRow<{ path: string; holder: string }>({
    kind: "connection",
    message: (p) => `${p.path} is being written by ${p.holder}`,
    hint: "a JSON array or Parquet file has one writer; for several, use a .jsonl file or the object_store endpoint",
  }),
  UNKNOWN_EXTENSION: errorRow<{ path: string; extension: string; supported: readonly string[] }>({
    kind: "config",
    message: (p) =>
      `cannot infer the format of ${p.path}: ${p.extension === "" ? "it has no extension" : `"${p.extension}" is not supported`}`,
    hint: (p) => `use one of ${p.supported.join(", ")}, or append ?format=csv, or ?format=raw for one payload per line`,
  }),
  NOT_READABLE: errorRow<PathFailure>({
    kind: "connection",
    message: (p) => `${p.path} cannot be read: ${p.reason}`,
    hint: (p) => hintFor(p.reason, "check the path;"),
  }),
  NOT_WRITABLE: errorRow<PathFailure>({
    kind: "config",
    message: (p) => `${p.path} cannot be opened for writing: ${p.reason}`,
    hint: (p) => hintFor(p.reason, "check that its directory exists;"),
  }),
  CODEC_MISMATCH: errorRow<{ path: string; found: string; configured: string }>({
    kind: "config",
    message: (p) =>
      `${p.path} holds ${p.found}, and ${p.configured} would be appended, which would make the file unreadable`,
    hint: "set compression and encryption to what the file was written with, or write to another file",
  }),
  KEY_MISMATCH: errorRow<{ path: string }>({
    kind: "config",
    message: (p) => `${p.path} was encrypted with a different key under the same key_id`,
    hint: "correct encryption.key, or give the new key its own key_id",
  }),
  SETTINGS_CONFLICT: errorRow<{ path: string }>({
    kind: "config",
    message: (p) =>
      `${p.path} is already used by another output with a different format, delimiter, compression or encryption`,
    hint: "give both the same settings, or write to two files",
  }),
  GROUP_IN_USE: errorRow<{ path: string; group: string }>({
    kind: "config",
    message: (p) => `the group "${p.group}" already reads ${p.path}: two readers would overwrite each other's position`,
    hint: "give each its own group_id",
  }),
  FOREIGN_PARQUET: errorRow<{ path: string }>({
    kind: "config",
    message: (p) => `cannot append to ${p.path}, because it is not a Parquet file that mqb wrote`,
    hint: "write to another file, or replace it with mqb copy --overwrite",
  }),
  PARQUET_UNFINISHED: errorRow<PathFailure & { journal: string }>({
    kind: "connection",
    message: (p) => `cannot finish ${p.path}: ${p.reason}`,
    hint: (p) => `the rows are in ${p.journal}; the next run that appends to the file adds them`,
  }),
  PART_NAME_TOO_LONG: errorRow<{ path: string; part: string }>({
    kind: "config",
    message: (p) => `the part ${p.part} has a name that is too long for the file system of ${p.path}`,
  }),
  OVERSIZE_SKIPPED: errorRow<{ path: string; offset: number; size: number }>({
    kind: "permanent",
    message: (p) => `${p.path}: skipped a record of ${p.size} bytes at byte ${p.offset}`,
    hint: "raise max_message_bytes",
  }),
  READ_FAILED: errorRow<PathFailure>({
    kind: "connection",
    message: (p) => `reading ${p.path} failed: ${p.reason}`,
  }),
  WRITE_FAILED: errorRow<PathFailure & { partial: boolean }>({
    kind: "connection",
    message: (p) =>
      `writing to ${p.path} failed: ${p.reason}${p.partial ? "; part of the batch remains in the file, because another program has appended to it since" : ""}`,
  }),
  SYNC_FAILED: errorRow<PathFailure>({
    kind: "connection",
    message: (p) => `syncing ${p.path} to disk failed: ${p.reason}`,
    hint: "data written since the last successful sync may be missing after a power failure",
  }),
  PIPE_CLOSED: errorRow<{ path: string }>({
    kind: "end",
    message: (p) => `the reader of ${p.path} has closed it`,
  }),
  NO_READER: errorRow<{ path: string }>({
    kind: "connection",
    message: (p) => `no process has opened the pipe ${p.path} for reading`,
  }),
  NEEDS_REGULAR_FILE: errorRow<{ path: string; field: string }>({
    kind: "config",
    message: (p) => `${p.path} is a pipe or a device; ${p.field} needs a regular file`,
  }),
  PART_DIRECTORY: errorRow<PathFailure>({
    kind: "config",
    message: (p) => `Failed to create part-file sink directory ${p.path}: ${p.reason}`,
    hint: "with name_by: source_position, path is the directory of the part files",
  }),
  PART_FAILED: errorRow<{ path: string; part: string; reason: string }>({
    kind: "connection",
    message: (p) => `the part ${p.part} could not be written to ${p.path}: ${p.reason}`,
  }),
  POSITION_UNREADABLE: errorRow<PathFailure>({
    kind: "connection",
    message: (p) => `the stored position ${p.path} cannot be read: ${p.reason}`,
  }),
  POSITION_FAILED: errorRow<PathFailure>({
    kind: "connection",
    message: (p) => `the position could not be stored in ${p.path}: ${p.reason}`,
  }),
  POSITION_VALUE: errorRow<{ value: string; reason: string }>({
    kind: "config",
    message: (p) => `"${p.value}" cannot be the position: ${p.reason}`,
    hint: "a position must be the start of a record; mqb checkpoint reset reads from the beginning",
  }),
  POSITION_UNUSABLE: errorRow<PathFailure>({
    kind: "config",
    message: (p) => `the position of the group cannot be stored in ${p.path}: ${p.reason}`,
    hint: "it is stored next to the input file, so this user needs write permission for that directory",
  }),
});

function hintFor(reason: string, missingHint: string): string | undefined {
  if (reason.startsWith("ENOENT")) return `${missingHint} a relative path starts at the working directory`;
  if (reason.startsWith("EACCES")) return "check the permissions of the file and its parent directories";
  return undefined;
}

/** Returns the system error message without the path, which callers report themselves. */
export function reasonOf(error: unknown): string {
  const { message, syscall, path } = error as { message?: unknown; syscall?: unknown; path?: unknown };
  if (typeof message !== "string") return String(error);
  return typeof path === "string" ? message.replace(`, ${String(syscall)} '${path}'`, "") : message;
}

export function systemCodeOf(error: unknown): string | undefined {
  const code = (error as { code?: unknown } | null)?.code;
  return typeof code === "string" ? code : undefined;
}
