import type { Configuration } from "./load.ts";
import { isText, locationAt, nearestNode, type Path, type SourceNode } from "./source-map.ts";

/** Describes where the value at a path was set, or returns `default`. */
export function originOf(configuration: Pick<Configuration, "sourceMap">, path: Path): string {
  const { sourceNode, found } = nearestNode(configuration.sourceMap, path);
  return found ? describeOrigin(sourceNode) : "default";
}

export function describeOrigin(sourceNode: SourceNode): string {
  const { source, substitution } = sourceNode;
  const variables = substitution?.variables ?? [];
  const from = variables.length > 0 ? `, from ${variables.join(", ")}` : "";
  if (!isText(source)) return `${source.name}${from}`;
  const { line, column } = locationAt(source, sourceNode.value);
  return `${source.name}:${line}:${column}${from}`;
}
