import { type Classifier, defineErrors, errorRow, errors } from "@mqb/sdk";

export const spoolErrors = defineErrors("MQB_SPOOL", {
  UNREADABLE: errorRow<{ target: string; count: number; first: string }>({
    kind: "permanent",
    message: (p) => `${p.count} chunks of ${p.target} could not be read and remain there, starting with ${p.first}`,
    hint: "repair or remove the files named in the log, and run again",
  }),
});

export function codeOf(error: unknown): string {
  return (error as NodeJS.ErrnoException | undefined)?.code ?? "";
}

/** A rejection handler that resolves with `undefined` if the file does not exist. */
export function ignoreMissing(error: unknown): undefined {
  if (codeOf(error) !== "ENOENT") throw error;
  return undefined;
}

/** No file system error is the fault of a message. */
export const classify: Classifier = (cause, target) => {
  const code = codeOf(cause);
  if (code === "EACCES" || code === "EPERM" || code === "EROFS") return "PERMISSION_DENIED";
  if (code !== "ENOSPC" && code !== "EDQUOT") return undefined;
  return errors.UNAVAILABLE({ target }, { cause, hint: "free disk space or inodes, or drain the spool" });
};
