import { defineErrors, errorRow } from "@mqb/sdk";

/** The cause, an error of @mqb/codecs, describes the invalid data. */
export const errors = defineErrors("MQB_COMPRESSION", {
  UNREADABLE: errorRow<{ algorithm: string }>({
    kind: "permanent",
    message: (p) => `the payload cannot be decompressed with compression.algorithm: ${p.algorithm}`,
    hint: "check that the source's steps match the sender's",
  }),
});
