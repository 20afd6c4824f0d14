import type { Configuration } from "./load.ts";
import { isText, locationAt, nearestNode, type Path, type SourceNode } from "./source-map.ts";

/** Describes where the value at a path was set, or returns `default`. */
export function originOf(configuration: Pick<Configuration, "place">, path: Path): string {
  const { place, found } = nearestNode(configuration.place, path);
  return found ? describePlace(place) : "default";
}

export function describePlace(place: SourceNode): string {
  const { source, filled } = place;
  const variables = filled?.variables ?? [];
  const from = variables.length > 0 ? `, from ${variables.join(", ")}` : "";
  if (!isText(source)) return `${source.name}${from}`;
  const { line, column } = locationAt(source, place.value);
  return `${source.name}:${line}:${column}${from}`;
}
