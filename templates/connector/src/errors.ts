import { type Classifier, defineErrors, type ErrorCode, errorRow } from "@mqb/sdk";

const CODES = new Map<string | undefined, ErrorCode>([
  ["ENOENT", "NOT_FOUND"],
  ["ENOTDIR", "INVALID_CONFIG"],
  ["EACCES", "PERMISSION_DENIED"],
  ["EROFS", "PERMISSION_DENIED"],
]);

/** Maps the client's errors to common codes. Unknown errors count as an outage, so they never drop a message. */
export const classify: Classifier = (error) => CODES.get((error as NodeJS.ErrnoException).code);

/** Errors that no common code describes. */
export const pigeonholeErrors = defineErrors("MQB_PIGEONHOLE", {
  INVALID_FILE: errorRow<{ name: string }>({
    kind: "permanent",
    message: ({ name }) => `the file ${name} does not start with a valid header`,
    hint: "move the file out of the directory",
  }),
});
