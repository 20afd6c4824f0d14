import { defineErrors, errorRow, errors } from "@mqb/sdk";

interface PathFailure {
  readonly path: string;
  /** The cause, often a system error such as `ENOSPC: no space left on device`. */
  readonly reason: string;
}

export const fileErrors = defineErrors("MQB_FILE", {
  WRONG_TYPE: errorRow<{ path: string; found: string; reason: string }>({
    kind: "config",
    message: (p) => `${p.path} is ${p.found}, but ${p.reason}`,
  }),
  CANNOT_APPEND: errorRow<PathFailure>({
    kind: "config",
    message: (p) => `cannot append to ${p.path}, because ${p.reason}`,
    hint: "write to another file",
    copyHint: "to replace the file, pass --overwrite",
  }),
  LOCKED: errorRow<{ path: string; holder: string }>({
    kind: "connection",
    message: (p) => `${p.path} is being written by ${p.holder}`,
    hint: "a JSON array or Parquet file has one writer; for several, use a .jsonl file or the object_store endpoint",
  }),
  RESUME_UNSUPPORTED: errorRow<Record<string, never>>({
    kind: "config",
    message: () => "source `file` does not support resumable copy",
    hint: "omit --resume; a file stores its own position with mode=group_subscribe&group_id=NAME",
  }),
  NOT_READABLE: errorRow<PathFailure>({
    kind: "connection",
    message: (p) => `${p.path} cannot be read: ${p.reason}`,
    hint: (p) => hintFor(p.reason, "check the path;"),
  }),
  NOT_REMOVED: errorRow<PathFailure>({
    kind: "config",
    message: (p) => `${p.path} was delivered, but cannot be deleted: ${p.reason}`,
    hint: "give this user write permission for its folder",
  }),
  RECORDS_LOST: errorRow<{ path: string; event: string; delivered: string }>({
    kind: "permanent",
    message: (p) => `${p.path} ${p.event}; what followed its first ${p.delivered} was not read, and is lost`,
    hint: "rotate a file by renaming it, and keep it until it is read",
  }),
  NOT_WRITABLE: errorRow<PathFailure>({
    kind: "config",
    message: (p) => `${p.path} cannot be opened for writing: ${p.reason}`,
    hint: (p) => hintFor(p.reason, "check that its directory exists;"),
  }),
  PARQUET_UNFINISHED: errorRow<PathFailure & { journal: string }>({
    kind: "connection",
    message: (p) => `cannot finish ${p.path}: ${p.reason}`,
    hint: (p) => `the rows are in ${p.journal}; the next run that appends to the file adds them`,
  }),
  WRITE_FAILED: errorRow<PathFailure>({
    kind: "connection",
    message: (p) => `writing to ${p.path} failed: ${p.reason}`,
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
  PART_DIRECTORY: errorRow<PathFailure>({
    kind: "config",
    message: (p) => `Failed to create part-file sink directory ${p.path}: ${p.reason}`,
    hint: "with a trailing slash, a rolling option or name_by: source_position, path is a directory",
  }),
});

/** @param cause A system error. */
export function notReadable(path: string, cause: unknown): Error {
  return fileErrors.NOT_READABLE({ path, reason: reasonOf(cause) }, { cause });
}

export function isDirectoryError(path: string): Error {
  return fileErrors.WRONG_TYPE(
    { path, found: "a directory", reason: "a file is required" },
    { hint: "name a file; for a directory of part files set name_by: source_position on a target" },
  );
}

/** @param setting The option that a pipe or a device does not support, such as `delete: true`. */
export function notRegularError(path: string, setting: string): Error {
  return fileErrors.WRONG_TYPE({ path, found: "a pipe or a device", reason: `${setting} needs a regular file` });
}

export function settingsConflictError(path: string): Error {
  const reason = "it is already used by another output with a different format, delimiter, compression or encryption";
  return errors.INVALID_CONFIG(
    { target: path, reason },
    { hint: "give both the same settings, or write to two files" },
  );
}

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

/** Whether a system error says that a path leads to no file. */
export function isMissing(error: unknown): boolean {
  return ["ENOENT", "ENOTDIR", "ELOOP"].includes(systemCodeOf(error) ?? "");
}

export function systemCodeOf(error: unknown): string | undefined {
  const code = (error as { code?: unknown } | null)?.code;
  return typeof code === "string" ? code : undefined;
}
