import { type Classifier, defineErrors, type ErrorCode, errorRow } from "@mqb/sdk";

const CODES = new Map<string | undefined, ErrorCode>([
  ["CLOSED", "CONNECTION_LOST"],
  ["DENIED", "PERMISSION_DENIED"],
  ["QUEUE_FULL", "THROTTLED"],
  ["JOB_TOO_BIG", "MESSAGE_TOO_LARGE"],
]);

export const classify: Classifier = (error, target) => {
  const { code } = error as { code?: string };
  if (code === "PAUSED") return acmeErrors.PAUSED({ target }, { cause: error });
  return CODES.get(code);
};

export const acmeErrors = defineErrors("MQB_ACME", {
  PAUSED: errorRow<{ target: string }>({
    kind: "connection",
    message: ({ target }) => `${target} is paused`,
    hint: "resume it in the Acme console",
  }),
});
