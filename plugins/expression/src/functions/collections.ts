import { evaluationError } from "../errors.ts";
import { isList, isObject, type Value } from "../value.ts";
import { listAt, type Steps, type ZenFunction } from "./arguments.ts";

type Members = ReadonlyMap<string, Value>;

export const COLLECTIONS: Readonly<Record<string, ZenFunction>> = {
  flatten: { inputs: [1, 1], call: (inputs, steps) => flatten(listAt(inputs, 0), steps) },
  merge: {
    inputs: [1, 1],
    call(inputs, steps) {
      const items = listAt(inputs, 0).filter((item) => item !== null);
      if (items.length > 0 && items.every(isList)) return flatten(items, steps);
      if (!items.every(isObject)) throw evaluationError("merge: expected an array of objects or an array of arrays");
      return mergeObjects(items, steps, (_, later) => later);
    },
  },
  mergeDeep: {
    inputs: [1, 1],
    call(inputs, steps) {
      const items = listAt(inputs, 0).filter((item) => item !== null);
      if (!items.every(isObject)) throw evaluationError("mergeDeep: expected an array of objects");
      return mergeObjects(items, steps, combineDeep);
    },
  },
};

/** What `mergeDeep` makes of two values with the same key. */
export function combineDeep(earlier: Value, later: Value, steps: Steps): Value {
  if (isObject(earlier) && isObject(later)) return mergeObjects([earlier, later], steps, combineDeep);
  return isList(earlier) && isList(later) ? flatten([earlier, later], steps) : later;
}

function flatten(items: readonly Value[], steps: Steps): Value[] {
  for (const item of items) if (isList(item)) steps.step(item.length);
  return items.flatMap((item) => (isList(item) ? item : [item]));
}

function mergeObjects(
  objects: readonly Members[],
  steps: Steps,
  combine: (earlier: Value, later: Value, steps: Steps) => Value,
): Members {
  const merged = new Map<string, Value>();
  for (const object of objects) {
    steps.step(object.size);
    for (const [key, value] of object) merged.set(key, combine(merged.get(key) ?? null, value, steps));
  }
  return merged;
}

/** Returns a copy of `target` with `value` at `path`. As in ZEN, a scalar on the way is left unchanged. */
export function assign(target: Value, [key, ...rest]: readonly string[], value: Value): Value {
  if (key === undefined) return value;
  if (target !== null && !isObject(target)) return target;
  return new Map(target).set(key, assign(target?.get(key) ?? null, rest, value));
}
