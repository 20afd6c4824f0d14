/** The format parameters of file and object URIs. */
import { formatExtension } from "@mqb/formats";
import { type EndpointUri, errors, type Side } from "@mqb/sdk";
import { COPY_FILES_HINT, FORMAT_ALIASES } from "./folder-format.ts";

type Param = EndpointUri["params"][number];

/** With `format=jsonl`, a file of any name holds one record per line. */
const SINGLE_LINE: Param = ["single_line_json", "true"];
const FIELD_SEPARATOR = /^(?:[,;|\t]|\\t|tab|comma|semicolon|pipe)$/;

/** The `x-mqb-option-hints` of `file` and `object_store`. */
export const FILE_OPTION_HINTS = {
  "whole_files keep_names": COPY_FILES_HINT,
  "max_rows rows_per_file chunk_size chunksize rows lines split":
    "roll_rows=N splits a target folder into files of N rows, and --limit N copies only N",
  "comment csv_comment": "skip the lines before the header with csv.skip=N",
  "types dtype csv_types auto_detect":
    "tables and Parquet files infer the types of CSV cells, and a JSON target does with infer_types=true; csv.text=COLUMN keeps a column as text",
};

/**
 * Completes the format parameters of a file or object URI.
 * @param infers The name selects the format, so a CSV option selects CSV unless the name has a specific one.
 */
export function withFormatParams(uri: EndpointUri, side: Side, infers: boolean): EndpointUri {
  const extension = formatExtension(uri.body);
  const format = uri.params.find(([name]) => name === "format")?.[1];
  if (uri.bare && side === "output" && extension === ".geojson" && format === undefined)
    throw errors.INVALID_CONFIG(
      { target: uri.body, reason: "GeoJSON can only be read" },
      { hint: "write the features to a .json or .jsonl file" },
    );
  const mayBeCsv = infers && (format === undefined ? !/json|parquet/.test(extension) : format === "csv");
  if (mayBeCsv) rejectFieldDelimiter(uri);

  const isStream = /^\/*dev\/(?:std|fd\/)/.test(uri.body);
  const hasLines = !isStream && !uri.params.some(([name]) => name === SINGLE_LINE[0]);
  const params = uri.params.flatMap(([name, value]): readonly Param[] => {
    const alias = name === "format" ? FORMAT_ALIASES.get(value) : undefined;
    if (alias?.csv)
      return [
        [name, alias.format],
        ["csv.separator", alias.csv.separator],
      ];
    if (alias) return [[name, alias.format], ...(hasLines ? [SINGLE_LINE] : [])];
    if (name === "csv.columns" && !value.startsWith("[")) return [[name, JSON.stringify(value.split(","))]];
    return [[name, value]];
  });

  // The files of a folder have their own extensions.
  const isUnspecific = /^\.(?!csv$|tsv$)\w+$/.test(extension) || /^\/*dev\/std/.test(uri.body);
  const selectsCsv =
    mayBeCsv && isUnspecific && params.some(([name]) => /^csv\.(?:separator|header|columns)$/.test(name));
  const csv = new Map(params);
  if (infers && side === "input" && csv.get("csv.header") === "false" && !csv.has("csv.columns") && !csv.has("csv"))
    params.push(["csv.columns", "[]"]);
  if (selectsCsv && format === undefined) params.push(["format", "csv"]);
  return { ...uri, params };
}

/** Most CSV tools call the separator of fields `delimiter`. Here it would make each cell a record. */
function rejectFieldDelimiter({ params }: EndpointUri): void {
  const values = new Map(params);
  if (values.has("csv.separator") || values.has("csv") || !FIELD_SEPARATOR.test(values.get("delimiter") ?? "")) return;

  throw errors.INVALID_CONFIG(
    { target: "delimiter", reason: "it separates records, not the fields of a CSV record" },
    { hint: "write csv.separator instead; to end records with it, set csv.separator or format=raw as well" },
  );
}
