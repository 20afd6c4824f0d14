import { isJsonLinesPath } from "@mqb/formats";
import type { EndpointTraits, RawConfig } from "@mqb/sdk/commands";
import { namedFields } from "./write/named-fields.ts";

const TABULAR_FORMAT = /^(?:csv|tsv|parquet)\b/i;

/** The traits that follow from the format of the files at `path`. */
export function formatTraits(written: RawConfig, path: string): EndpointTraits {
  const { format, extension, csv } = written;
  const selectsColumns = Boolean((csv as { readonly columns?: readonly string[] } | undefined)?.columns?.length);
  const files: EndpointTraits = {
    storage: "files",
    omits: selectsColumns ? "fields" : undefined,
    namedFields: namedFields(written),
  };

  if (TABULAR_FORMAT.test(String(format ?? extension))) return { ...files, content: "records", hasColumns: true };
  if (format === "json_array") return { ...files, content: "documents" };
  return { ...files, content: isJsonLinesPath(path) ? "lines" : "bytes" };
}
