import { defineErrors, errorRow } from "@mqb/sdk";
import { COPY_FILES_HINT } from "./folder-format.ts";

/** The remedies for extensions that no format can read or write. */
const FOREIGN: readonly (readonly [RegExp, string])[] = [
  [/^\.(?:xls[xmb]?|ods)$/, "use a .csv file, which spreadsheet programs can open and save"],
  [
    /^\.(?:zip|tar|tgz|7z|rar)$/,
    "use .gz or .zst, or a pipe, as in: unzip -p data.zip | mqb copy '-?format=csv' TARGET",
  ],
  [/^\.(?:bz2|xz)$/, "use .gz or .zst, or a pipe, as in: xz -dc data.csv.xz | mqb copy '-?format=csv' TARGET"],
  [/^\.bson$/, "read it through a pipe, as in: bsondump data.bson | mqb copy - TARGET"],
  [/^\.(?:xml|ya?ml|avro|orc|arrow|feather)$/, "convert it to or from JSON, CSV or Parquet with another tool"],
];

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
    hint(p) {
      if (/^\.(?:db|sqlite3?)$/.test(p.extension)) return `for a SQLite database write 'sqlite://${p.path}?table=NAME'`;
      const remedy =
        FOREIGN.find(([pattern]) => pattern.test(p.extension))?.[1] ??
        `use one of ${p.supported.join(", ")}, or append ?format=csv, or ?format=raw for one payload per line`;
      const other =
        p.extension === ""
          ? "end a target folder with /"
          : `${COPY_FILES_HINT}; the target spool:FOLDER writes one file per message`;
      return `${remedy}; ${other}`;
    },
  }),
  FOREIGN_FILE: errorRow<{ path: string; extension: string }>({
    kind: "config",
    message: (p) =>
      `${p.path} is a ${p.extension === ".zip" ? ".zip or .xlsx" : p.extension} file, which is not supported`,
    hint: (p) => FOREIGN.find(([pattern]) => pattern.test(p.extension))?.[1] ?? "convert it to CSV, JSON or Parquet",
  }),
  NOT_JSON: errorRow<{ path: string }>({
    kind: "permanent",
    message: (p) => `the first line of ${p.path} is not JSON, which the target needs`,
    hint: "add ?format=csv to the source for delimited text, '|edit?wrap=line' to make each line a record, or ?format=raw to copy the lines as they are",
  }),
  NO_RECORDS: errorRow<{ path: string; reason: string; pointers: readonly string[] }>({
    kind: "permanent",
    message: (p) => `${p.path}: ${p.reason}`,
    hint: (p) =>
      `add ${(p.pointers.length > 0 ? p.pointers : ["/PATH"]).map((pointer) => `?records_at=${pointer}`).join(" or ")} to the source to copy those items, or ?records_at= to copy each whole object as one record`,
  }),
  LATE_OBJECTS: errorRow<{ target: string; count: number }>({
    kind: "permanent",
    message: (p) =>
      `${p.target}: ${p.count} object(s) are not read, because they appeared more than late_window_ms after their modification time`,
    hint: "raise late_window_ms, and upload them again",
  }),
  TOO_LARGE: errorRow<{ object: string; limit: number; decoded: boolean }>({
    kind: "permanent",
    message: (p) => `${p.object} has more than ${p.limit} bytes${p.decoded ? " when decompressed" : ""}`,
    hint: "raise max_object_bytes",
  }),
});
