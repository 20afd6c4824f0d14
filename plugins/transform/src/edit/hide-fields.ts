/** Implements `hash`, `mask` and `remove` of `edit` for a payload. */
import { createHmac, hash } from "node:crypto";
import {
  FieldKind,
  isJsonArray,
  isJsonObject,
  type JsonEditor,
  type JsonIndex,
  type JsonValue,
  NO_NODE,
  ROOT_NODE,
  writeJson,
} from "@mqb/json";
import { misspelledField, otherSpellings } from "@mqb/sdk/unstable";
import { EACH, type Pattern, parsePattern, textOf } from "./field-patterns.ts";
import type { EditSettings } from "./options.ts";

/** Without one, the UTF-16 code units of a text are its characters. */
const SURROGATE = /[\ud800-\udfff]/;

/** A value that `hash` or `mask` has replaced. */
export interface HiddenValue {
  readonly action: "hash" | "mask";
  /** The field, as the option names it. */
  readonly name: string;
  readonly value: JsonValue;
  readonly replacement: string;
}

interface Rule {
  readonly action: "hash" | "mask" | "remove";
  readonly name: string;
  readonly pattern: Pattern;
  /** The names that are no misspelling of the field, because the step has a use for them. */
  readonly known: ReadonlySet<unknown>;
}

/** Hides the fields of a document. */
export class FieldHider {
  /** The fields that it looks at. */
  readonly patterns: readonly Pattern[];
  private readonly settings: EditSettings;
  private readonly rules: readonly Rule[];
  /** The rules for the fields that `rename` gives a hidden name, under the names that they are received with. */
  private readonly beforeRename: readonly Rule[];

  constructor(settings: EditSettings) {
    const { rename, set, compute, keep } = settings;
    const stepsOf = (names: readonly string[]): Pattern => names.flatMap(parsePattern);
    const hidden = stepsOf([...settings.hash, ...settings.mask, ...settings.remove]);
    // `rename: {ID: id}` with `remove: ID` means to keep `id`. With `hash`, the same would pass a value in clear.
    const written = [...Object.values(rename), ...stepsOf([...Object.keys({ ...set, ...compute }), ...keep])];

    this.settings = settings;
    this.rules = (["hash", "mask", "remove"] as const).flatMap((action) => {
      const known = new Set([...hidden, ...(action === "remove" ? written : [])]);
      return settings[action].map((name) => ({ action, name, pattern: parsePattern(name), known }));
    });
    this.beforeRename = this.rules.flatMap((rule) =>
      Object.keys(rename)
        .filter((from) => rename[from] === rule.pattern[0])
        .map((from) => ({ ...rule, name: from })),
    );
    this.patterns = [...this.rules.map(({ pattern }) => pattern), ...this.beforeRename.map(({ name }) => [name])];
  }

  /**
   * @param hidden Receives the values that are replaced.
   * @throws A permanent error if the document has a field in another letter case or with outer spaces.
   */
  apply(document: JsonEditor, hidden: HiddenValue[]): void {
    const { index } = document;
    for (const rule of this.beforeRename) checkSpelling(index, ROOT_NODE, rule.name, rule);
    for (const rule of this.rules) this.applyRule(document, ROOT_NODE, rule, 0, hidden);
  }

  /** Follows a rule's pattern from `depth` on. As in `keep`, a name in place of an array applies to each of its items. */
  private applyRule(document: JsonEditor, node: number, rule: Rule, depth: number, hidden: HiddenValue[]): void {
    const { index } = document;
    const step = rule.pattern[depth];
    if (step === undefined) this.hideValue(document, node, rule, hidden);
    else if (index.kind(node) === FieldKind.array && typeof step !== "number") {
      for (let item = index.first(node); item !== NO_NODE; item = index.next(item))
        this.applyRule(document, item, rule, step === EACH ? depth + 1 : depth, hidden);
    } else if (step !== EACH) {
      const child = index.child(node, step);
      checkSpelling(index, node, step, rule);
      if (child !== NO_NODE) this.applyRule(document, child, rule, depth + 1, hidden);
    }
  }

  private hideValue(document: JsonEditor, node: number, { action, name }: Rule, hidden: HiddenValue[]): void {
    if (action === "remove") document.replace(node, undefined);
    else if (document.index.kind(node) !== FieldKind.null) {
      const value = document.index.value(node);
      const replacement = hide(action, value, this.settings);
      hidden.push({ action, name, value, replacement });
      document.replace(node, writeJson(replacement));
    }
  }
}

function checkSpelling(index: JsonIndex, parent: number, step: string | number, rule: Rule): void {
  if (typeof step !== "string" || index.kind(parent) !== FieldKind.object) return;
  // Removing one of two spellings is how a user resolves them.
  if (rule.action === "remove" && index.member(parent, step) !== NO_NODE) return;

  const other = otherSpellings(index.keys(parent), step).find((name) => !rule.known.has(name));
  if (other !== undefined) throw misspelledField(rule.action, rule.name, [...index.path(parent), other]);
}

/** Returns what takes the place of a value. */
export function hide(action: HiddenValue["action"], value: JsonValue, settings: EditSettings): string {
  return action === "hash" ? digest(textOf(value), settings) : mask(value, settings.mask_keep_last);
}

/** A number is hashed as its digits, so that it matches the same value from a CSV file. */
export function digest(text: string, { hash_key: key }: Pick<EditSettings, "hash_key">): string {
  return key ? createHmac("sha256", key).update(text).digest("hex") : hash("sha256", text);
}

function mask(value: JsonValue, keepLast: number): string {
  if (typeof value === "boolean" || isJsonObject(value) || isJsonArray(value)) return "****";
  const text = textOf(value);
  const characters = SURROGATE.test(text) ? Array.from(text) : text;
  const hidden = characters.length > keepLast ? characters.length - keepLast : characters.length;
  const kept = characters.slice(hidden);
  return "*".repeat(hidden) + (typeof kept === "string" ? kept : kept.join(""));
}
