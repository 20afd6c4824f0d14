import { compilePattern, type Pattern } from "@mqb/sdk/unstable";
import { evaluationError, unreadableValue } from "../errors.ts";
import { isEqual, isList, isNull, isNumber, isObject, typeName, type Value } from "../value.ts";
import { listAt, preparedArgument, type Steps, stringAt, type ZenFunction } from "./arguments.ts";
import { toText } from "./types.ts";

const unary = (compute: (text: string) => Value): ZenFunction => ({
  inputs: [1, 1],
  call: (inputs) => compute(stringAt(inputs, 0)),
});
const binary = (compute: (text: string, other: string) => Value): ZenFunction => ({
  inputs: [2, 2],
  call: (inputs) => compute(stringAt(inputs, 0), stringAt(inputs, 1)),
});

export const STRINGS: Readonly<Record<string, ZenFunction>> = {
  upper: unary((text) => text.toUpperCase()),
  lower: unary((text) => text.toLowerCase()),
  trim: unary((text) => text.trim()),
  startsWith: binary((text, start) => text.startsWith(start)),
  endsWith: binary((text, end) => text.endsWith(end)),
  split: binary((text, separator) => (separator === "" ? ["", ...text, ""] : text.split(separator))),
  join: { inputs: [1, 2], call: join },
  replace: { inputs: [3, 3], call: replace },
  matches: withPattern((text, pattern) => pattern.matcher(text).find()),
  extract: withPattern(extract),
  contains: { inputs: [2, 2], call: ([target, part]) => contains(target ?? null, part ?? null) },
  fuzzyMatch: { inputs: [2, 2], call: fuzzyMatch },
  len: { inputs: [1, 1], call: ([target]) => length(target ?? null) },
};

/** Omits null items, as SQL's `concat_ws` does. */
function join(inputs: readonly Value[], steps: Steps): string {
  const items = listAt(inputs, 0).filter((item) => !isNull(item));
  if (items.some((item) => isList(item) || isObject(item)))
    throw unreadableValue(
      "join: an item is an array or an object",
      "convert the items first, as in join(map(list, toJson(#)))",
    );
  return joinWithin(items.map(toText), inputs.length > 1 ? stringAt(inputs, 1) : ",", steps);
}

/** Replaces every occurrence. Both strings are plain text, not patterns. */
function replace(inputs: readonly Value[], steps: Steps): string {
  if (inputs.some(isNumber)) throw unreadableValue("replace: an argument is a number", "convert it with string(…)");
  const [text, part, replacement] = [stringAt(inputs, 0), stringAt(inputs, 1), stringAt(inputs, 2)];
  return part === "" ? text : joinWithin(text.split(part), replacement, steps);
}

/** Counts the steps first, because a payload could supply both many parts and a long separator. */
function joinWithin(parts: readonly string[], separator: string, steps: Steps): string {
  steps.stepText(parts.reduce((sum, part) => sum + part.length + separator.length, 0));
  return parts.join(separator);
}

function length(target: Value): number {
  if (typeof target === "string") return Buffer.byteLength(target);
  if (isList(target)) return target.length;
  throw evaluationError(`len: a ${typeName(target)} has no length`);
}

function contains(target: Value, part: Value): boolean {
  if (typeof target === "string" && typeof part === "string") return target.includes(part);
  if (isList(target)) return target.some((item) => isEqual(item, part));
  throw evaluationError(`contains: unsupported types ${typeName(target)} and ${typeName(part)}`);
}

/** Returns the match and its groups, omitting groups that did not match. */
function extract(text: string, pattern: Pattern): Value {
  const matcher = pattern.matcher(text);
  if (!matcher.find()) return [];
  const groups: Value[] = [];
  for (let group = 0; group <= matcher.groupCount(); group++) {
    const part = matcher.group(group);
    if (part !== null && part !== undefined) groups.push(part);
  }
  return groups;
}

/** Creates a function of a string and a usually constant pattern. RE2 guarantees linear time. */
function withPattern(compute: (text: string, pattern: Pattern) => Value): ZenFunction {
  return {
    inputs: [2, 2],
    prepare(site) {
      const patternOf = preparedArgument(site, 1, readPattern);
      return (inputs) => compute(stringAt(inputs, 0), patternOf(inputs));
    },
  };
}

function readPattern(pattern: string): Pattern {
  try {
    return compilePattern(pattern);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw evaluationError("invalid regular expression");
  }
}

const MAX_FUZZY_LENGTH = 1000;
const CELLS_PER_STEP = 10;

/** Returns the similarity, 0 to 1, by edit distance. An array yields one score per item. */
function fuzzyMatch(inputs: readonly Value[], steps: Steps): Value {
  const other = stringAt(inputs, 1);
  const [target = null] = inputs;
  if (isList(target)) return target.map((_, index) => similarity(stringAt(target, index), other, steps));
  return similarity(stringAt(inputs, 0), other, steps);
}

function similarity(a: string, b: string, steps: Steps): number {
  const [x, y] = [[...a], [...b]];
  const longest = Math.max(x.length, y.length);
  steps.step(Math.ceil((x.length * y.length) / CELLS_PER_STEP));
  if (longest > MAX_FUZZY_LENGTH)
    throw evaluationError(`fuzzyMatch: a string has more than ${MAX_FUZZY_LENGTH} characters`);
  return longest === 0 ? 1 : Number((1 - editDistance(x, y) / longest).toPrecision(15));
}

/** The restricted Damerau-Levenshtein (optimal string alignment) distance. */
function editDistance(a: readonly string[], b: readonly string[]): number {
  let before: number[] = [];
  let row = Array.from({ length: b.length + 1 }, (_, index) => index);
  for (let i = 1; i <= a.length; i++) {
    const next = [i];
    for (let j = 1; j <= b.length; j++) {
      const cost = a[i - 1] === b[j - 1] ? 0 : 1;
      let best = Math.min(row[j]! + 1, next[j - 1]! + 1, row[j - 1]! + cost);
      if (i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1]) best = Math.min(best, before[j - 2]! + 1);
      next.push(best);
    }
    [before, row] = [row, next];
  }
  return row[b.length]!;
}
