import { type FieldType, parseDeclaration } from "@mqb/parquet";
import type { OpenContext } from "@mqb/sdk";
import type { RawConfig } from "@mqb/sdk/commands";
import { FieldWatch, templateReferences } from "@mqb/sdk/unstable";
import { type PartitionOptions, partitionEntries, sourceTemplate } from "./partition-levels.ts";

/** Implements `EndpointTraits.namedFields`. The options are not validated yet, so invalid ones are skipped. */
export function namedFields(written: RawConfig): string[] {
  // A column is often declared because only some loads have it, so these are optional.
  const columns = [...declaredFields(written["schema"]), ...csvColumns(Object(written["csv"]))];
  // The writer adds the columns of change events itself.
  return [...partitionFields(written), ...columns.filter((path) => !path.startsWith("_mqb_"))];
}

/**
 * Returns a watch that warns of a partition field that no message has. Call it once the route's steps are open, because a
 * short route usually has a step that watches the target's fields.
 */
export function watchPartitionFields(options: PartitionOptions, target: string, context: OpenContext): FieldWatch {
  const sources = partitionEntries(options.partition_by).map(({ source }) => source);
  if (options.partition_time) sources.push(options.partition_time);

  const references = sources
    .flatMap((source) => templateReferences(sourceTemplate(source)))
    .filter((reference) => !FieldWatch.covers("the target", reference, context));
  const withoutChecks = { ...context, fieldChecks: undefined };
  return FieldWatch.of(`the partitioning of ${target}`, references, withoutChecks);
}

function partitionFields({ partition_by: by, partition_time: time }: RawConfig): string[] {
  const entries = partitionEntries(Array.isArray(by) ? by.map(String) : String(by ?? ""));
  const sources = [...entries.map(({ source }) => source), String(time ?? "")];
  return sources.filter((source) => /^[^{}|[\]]+$/.test(source)).map((source) => `\${payload:${source}}`);
}

function declaredFields(schema: unknown): string[] {
  try {
    return leafPaths({ kind: "struct", fields: parseDeclaration(Object(schema)) }, "");
  } catch {
    return [];
  }
}

function leafPaths(type: FieldType, path: string): string[] {
  if (type.kind === "array" && type.element.kind === "struct") return leafPaths(type.element, `${path}[*]`);
  if (type.kind !== "struct") return [path];

  return [...type.fields].flatMap(([name, member]) => {
    if (/^[^.[\]$]+$/.test(name)) return leafPaths(member, path === "" ? name : `${path}.${name}`);
    // A path has no escapes.
    return /"|\$\{/.test(name) ? [] : leafPaths(member, `${path}["${name}"]`);
  });
}

/** `csv.on_mismatch` has its own rule for missing fields. A name with a dot may be a field or a path. */
function csvColumns({ columns, on_mismatch: onMismatch }: RawConfig): string[] {
  if (!Array.isArray(columns) || onMismatch != null) return [];
  return columns.map(String).filter((name) => /^[^.[\]$]+$/.test(name));
}
