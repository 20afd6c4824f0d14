import { isMap } from "@mqb/core/plugin";
import type { ParsedText } from "./parse.ts";
import { locationAt, NO_CHILDREN, type SourceNode, type SourceValue } from "./source-map.ts";

const MAX_DEPTH = 100;

/** Builds a source map for a configuration that was passed as an object. */
export function locateValue(source: SourceValue): ParsedText {
  const variables = new Set<string>();
  try {
    return { value: source.value, sourceNode: buildSourceMap(source.value, source, 0), problems: [], variables };
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    const message = `values are nested more than ${MAX_DEPTH} deep, or are circular`;
    const problem = {
      level: "error" as const,
      code: "MQB_CONFIG_LIMIT_EXCEEDED",
      path: [],
      message,
      at: locationAt(source, 0),
    };
    return { sourceNode: { source, value: 0, children: NO_CHILDREN }, problems: [problem], variables };
  }
}

function buildSourceMap(value: unknown, source: SourceValue, depth: number): SourceNode {
  if (depth > MAX_DEPTH) throw new RangeError("too deep");
  const entries: [string | number, unknown][] = Array.isArray(value)
    ? value.map((item, index) => [index, item])
    : isMap(value)
      ? Object.entries(value)
      : [];
  if (entries.length === 0) return { source, value: 0, children: NO_CHILDREN };
  const children = new Map(entries.map(([key, item]) => [key, { ...buildSourceMap(item, source, depth + 1), key: 0 }]));
  return { source, value: 0, children };
}
