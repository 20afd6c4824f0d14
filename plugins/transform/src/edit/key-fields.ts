/** Works out what `edit` does to the columns of a change stream's key. */
import type { JsonPath } from "@mqb/json";
import { CHANGE_METADATA } from "@mqb/sdk/tables";
import { payloadPart } from "@mqb/sdk/unstable";
import { isWholeField } from "../shape.ts";
import { EACH, exactPath, type Pattern, parsePattern } from "./field-patterns.ts";
import type { EditSettings } from "./options.ts";
import { renamedField } from "./rename.ts";
import { copiedPath, type Setter } from "./setters.ts";

/**
 * Returns the field that takes the place of a key column, or `undefined` if the column is lost. It returns `null` if the
 * value has only moved into another field, so that the key can keep it.
 */
export type KeyField = (column: string, key: readonly string[]) => string | null | undefined;

/** Whether the result has a column with a value that is computed from its former one. */
export function recomputes(settings: EditSettings, setters: readonly Setter[], column: string): boolean {
  const name = renamedField(settings, column);
  const isRecomputed = setters.some(({ path, reads }) => path[0] === name && reads.includes(payloadPart([name])));
  return isRecomputed && isWritten(settings, name) && !settings.mask.some((text) => parsePattern(text)[0] === name);
}

/** Whether `remove` and `keep` leave a top-level field in the result. */
export function isWritten({ remove, keep }: EditSettings, name: string): boolean {
  const isDropped = remove.map(parsePattern).some((pattern) => pattern.length === 1 && pattern[0] === name);
  return !isDropped && (keep.length === 0 || keep.some((text) => exactPath(text)[0] === name));
}

export function keyFieldOf(settings: EditSettings, setters: readonly Setter[]): KeyField {
  const lossy = [...settings.mask, ...settings.remove].map(parsePattern);
  const hashed = settings.hash.map(parsePattern);
  const kept = settings.keep.map(exactPath);
  const isPrefix = (a: Pattern, b: Pattern): boolean => a.every((step, at) => step === EACH || step === b[at]);
  const touches = (patterns: readonly Pattern[], path: JsonPath): boolean =>
    patterns.some((pattern) => isPrefix(pattern, path) || isPrefix(path, pattern));
  const survives = (path: JsonPath): boolean =>
    !touches(lossy, path) && (kept.length === 0 || kept.some((selected) => isPrefix(selected, path)));

  const written = Object.keys({ ...settings.set, ...settings.compute }).map(exactPath);
  const copies = Object.entries(settings.set).flatMap(([text, value]) => {
    const path = exactPath(text);
    const source = typeof value === "string" ? copiedPath(value, process.env) : undefined;
    const isFinal =
      !Object.hasOwn(settings.compute, text) && written.filter((one) => touches([one], path)).length === 1;
    return source && isFinal && survives(path) ? [{ path, source }] : [];
  });

  /** Another formula might give a row different keys in different events, or two rows the same key. */
  const isComputedFromKey = (name: string, key: readonly string[]): boolean => {
    // With `a = a + b` and `b = a + b`, each formula alone could be reversed, but the two together cannot.
    const parts = key
      .map((column) => renamedField(settings, column))
      .filter((column) => column === name || !written.some(([first]) => first === column))
      .map((column) => payloadPart([column]));
    const own = setters.filter(({ path }) => path[0] === name);
    return own.every(
      ({ path, reads, distinguishes, inputs }) =>
        path.length === 1 &&
        distinguishes.includes(name) &&
        inputs.every((input) => own.includes(input) || !input.reads.includes(payloadPart([name]))) &&
        reads.every((part) => parts.includes(part) || part === `metadata:${CHANGE_METADATA.table}`),
    );
  };

  return (column, key) => {
    if (settings.wrap != null) {
      const path = [renamedField(settings, settings.wrap)];
      return survives(path) && !touches(hashed, path) ? null : undefined;
    }

    const name = renamedField(settings, column);
    if (survives([name]) && isComputedFromKey(name, key)) return name;

    const own = copies.filter(({ source }) => isWholeField(source, name));
    const copy = own.find(({ path }) => path.length === 1);
    if (copy) return `${copy.path[0]}`;
    const isNested = own.some(({ path }) => !touches(hashed, path)) && !written.some(([first]) => first === name);
    return isNested ? null : undefined;
  };
}
