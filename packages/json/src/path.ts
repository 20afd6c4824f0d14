import { jsonErrors } from "./errors.ts";

/** The object keys and array indices that lead to a field. */
export type JsonPath = readonly (string | number)[];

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
  const body = text.startsWith("$.") ? text.slice(2) : text.startsWith("$[") ? text.slice(1) : text;
  for (const [index, part] of body.split(".").entries()) {
    const [, key, positions] = STEP.exec(part) ?? [];
    if (key === undefined) throw invalid(`"${part}" has brackets without an index`);
    if (key === "" && (index > 0 || !positions)) throw invalid("a key between dots is empty");
    if (key !== "") steps.push(key);
    for (const position of positions!.matchAll(/\d+/g)) steps.push(Number(position[0]));
  }
  return steps;
}

/** Formats a path, such as `a.b[0]`, or `$` for the root. */
export function formatPath(path: JsonPath): string {
  const text = path.map((step) => (typeof step === "number" ? `[${step}]` : `.${step}`)).join("");
  return text === "" ? "$" : text.replace(/^\./, "");
}
