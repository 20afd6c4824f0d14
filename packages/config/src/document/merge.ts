import { isMap } from "@mqb/core/plugin";
import type { SourceNode } from "./source-map.ts";

/** A value with its source map. */
export interface LocatedValue {
  readonly value: unknown;
  readonly sourceNode: SourceNode;
}

/** Merges two documents. Maps are merged recursively; other values are replaced. */
export function overlay(base: LocatedValue, overrides: LocatedValue): LocatedValue {
  if (overrides.value === undefined) return base;
  if (!isMap(base.value) || !isMap(overrides.value)) return overrides;
  const value: Record<string, unknown> = { ...base.value };
  const children = new Map(base.sourceNode.children);
  for (const [key, item] of Object.entries(overrides.value)) {
    const sourceNode = overrides.sourceNode.children.get(key)!;
    const before = children.get(key);
    const merged = before
      ? overlay({ value: value[key], sourceNode: before }, { value: item, sourceNode })
      : { value: item, sourceNode };
    value[key] = merged.value;
    children.set(key, merged.sourceNode);
  }
  return { value, sourceNode: { ...overrides.sourceNode, children } };
}
