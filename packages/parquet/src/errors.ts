import { defineErrors, errorRow } from "@mqb/sdk";

/** Errors thrown while reading or writing Parquet. */
export const parquetErrors = defineErrors("MQB_PARQUET", {
  INVALID_FILE: errorRow<{ source: string; reason: string; row?: number | undefined }>({
    kind: "permanent",
    message: (p) =>
      `${p.source} is not a valid Parquet file${p.row === undefined ? "" : ` from row ${p.row + 1} on`}: ${p.reason}`,
    hint: "check that the file is complete, and that format is set correctly",
  }),
  UNSUPPORTED_FILE: errorRow<{ source: string; feature: string }>({
    kind: "permanent",
    message: (p) => `${p.source} uses ${p.feature}, which is not supported`,
    hint: "rewrite the file without it, for example with pyarrow or Spark",
  }),
  UNSUPPORTED_COLUMN: errorRow<{ source: string; column: string; type: string }>({
    kind: "permanent",
    message: (p) => `${p.source}: the column "${p.column}" has the unsupported type ${p.type}`,
    hint: "export the column as JSON or as a string",
  }),
  TOO_LARGE: errorRow<{ source: string; limit: number }>({
    kind: "permanent",
    message: (p) => `${p.source} needs more than ${p.limit} bytes to decode one row and its pages`,
    hint: "check that the file is not corrupt, or write it with smaller pages",
  }),
  INVALID_ROW: errorRow<{ reason: string }>({
    kind: "permanent",
    message: (p) => `the payload cannot become a Parquet row: ${p.reason}`,
    hint: "convert it to a JSON object with the transform middleware, or use another format",
  }),
});
