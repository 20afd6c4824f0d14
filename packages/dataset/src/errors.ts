import { defineErrors, errorRow } from "@mqb/sdk";

export const datasetErrors = defineErrors("MQB_DATASET", {
  NO_FILES: errorRow<{ path: string }>({
    kind: "config",
    message: (p) => `no files were found for ${p.path}`,
    hint: "check the path; names that start with _ or . are skipped, and only ** matches subfolders in a pattern",
  }),
  UNKNOWN_EXTENSION: errorRow<{ path: string; extension: string; supported: readonly string[] }>({
    kind: "config",
    message: (p) =>
      `cannot infer the format of ${p.path}: ${p.extension === "" ? "it has no extension" : `"${p.extension}" is not supported`}`,
    hint: (p) => `use one of ${p.supported.join(", ")}, or append ?format=csv, or ?format=raw for one payload per line`,
  }),
  TOO_LARGE: errorRow<{ object: string; limit: number; decoded: boolean }>({
    kind: "permanent",
    message: (p) => `${p.object} has more than ${p.limit} bytes${p.decoded ? " when decompressed" : ""}`,
    hint: "raise max_object_bytes",
  }),
});
