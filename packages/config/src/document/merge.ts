import { isMap } from "@mqb/core/plugin";
import type { SourceNode } from "./source-map.ts";

/** A value with its source map. */
export interface LocatedValue {
  readonly value: unknown;
  readonly place: SourceNode;
}

/** Merges two documents. Maps are merged recursively; other values are replaced. */
export function overlay(below: LocatedValue, above: LocatedValue): LocatedValue {
  if (above.value === undefined) return below;
  if (!isMap(below.value) || !isMap(above.value)) return above;
  const value: Record<string, unknown> = { ...below.value };
  const children = new Map(below.place.children);
  for (const [key, item] of Object.entries(above.value)) {
    const place = above.place.children.get(key)!;
    const before = children.get(key);
    const merged = before
      ? overlay({ value: value[key], place: before }, { value: item, place })
      : { value: item, place };
    value[key] = merged.value;
    children.set(key, merged.place);
  }
  return { value, place: { ...above.place, children } };
}
