import { jsonErrors } from "./errors.ts";

/** The object keys and array indices that lead to a field. */
export type JsonPath = readonly (string | number)[];

/** Like `JsonPath`, with steps that match either an object key or an array index. */
export type FieldPath = readonly (string | number | { readonly key: string; readonly index: number })[];

const INDEX = /^\d{1,9}$/;
const STEP = /^([^[\]]*)((?:\[\d{1,9}\])*)$/;

/**
 * Parses `field`, `a.b` or `items[0].id`, optionally prefixed with `$.`. `$` is the root, an empty path. Keys that
 * contain a dot are not supported.
 * @throws A `config` error.
 */
export function parsePath(text: string): JsonPath {
  if (text === "$") return [];
  const invalid = (reason: string): Error => jsonErrors.PATH({ path: text, reason });
  if (text === "") throw invalid("it is empty");
  const steps: (string | number)[] = [];
  const body = text.replace(/^\$(?:\.|(?=\[))/, "");
  for (const [index, part] of body.split(".").entries()) {
    const [, key, positions] = STEP.exec(part) ?? [];
    if (key === undefined) throw invalid(`"${part}" has brackets without an index`);
    if (key === "" && (index > 0 || !positions)) throw invalid("a key between dots is empty");
    if (key !== "") steps.push(key);
    for (const position of positions!.matchAll(/\d+/g)) steps.push(Number(position[0]));
  }
  return steps;
}

/** Converts the steps of a template path such as `items.0.id`, in which digits are an object key or an array index. */
export function dottedPath(steps: readonly string[]): FieldPath {
  return steps.map((key) => (INDEX.test(key) ? { key, index: Number(key) } : key));
}

/** Formats a path, such as `a.b[0]`, or `$` for the root. */
export function formatPath(path: JsonPath): string {
  const text = path.map((step) => (typeof step === "number" ? `[${step}]` : `.${step}`)).join("");
  return text === "" ? "$" : text.replace(/^\./, "");
}
