/** Finds the hashed and masked values of a message in other text, such as a header. */
import { isJsonArray, isJsonObject, type JsonValue, tryParse, writeJson } from "@mqb/json";
import { foldName } from "@mqb/sdk/unstable";
import type { EditSettings } from "./options.ts";
import { textOf } from "./field-patterns.ts";
import { type HiddenValue, hide } from "./hide-fields.ts";

/** A shorter value occurs inside other text by chance. */
export const MIN_PART_LENGTH = 6;
const ALPHANUMERIC = /[\p{L}\p{N}]/u;
const JSON_START = /^[{["]/;

/** A text after its hidden values were replaced. */
export interface Replaced {
  readonly text: string;
  readonly found: readonly HiddenValue[];
}

/** The hidden values of one message. Letter case and outer spaces do not count, because senders often normalize a key. */
export class HiddenValues {
  private readonly settings: EditSettings;
  private readonly byText = new Map<string, HiddenValue>();

  /** @param minLength Shorter values are left out. */
  constructor(values: readonly HiddenValue[], settings: EditSettings, minLength = 1) {
    this.settings = settings;
    for (const value of values)
      for (const text of textsOf(value).map(foldName)) if (text.length >= minLength) this.byText.set(text, value);
  }

  get isEmpty(): boolean {
    return this.byText.size === 0;
  }

  /** Returns the value that the whole text repeats. */
  get(text: string): HiddenValue | undefined {
    return this.byText.get(foldName(text));
  }

  /**
   * Replaces the whole text, the values in a JSON text, or the parts that are not inside a longer word.
   * @param isBinary A length before the value may look like a letter.
   */
  replaceIn(text: string, isBinary = false): Replaced {
    const found: HiddenValue[] = [];
    return { text: this.replace(text, found, isBinary), found };
  }

  private replace(text: string, found: HiddenValue[], isBinary: boolean): string {
    // The copy is hashed as it is spelled, so that equal keys stay equal.
    const replacementOf = (copy: string, hidden: HiddenValue): string => {
      found.push(hidden);
      return textOf(hidden.value) === copy ? hidden.replacement : hide(hidden.action, copy, this.settings);
    };
    const whole = this.get(text);
    if (whole) return replacementOf(text, whole);

    const json = JSON_START.test(text) ? tryParse(Buffer.from(text)) : undefined;
    if (json !== undefined) {
      const before = found.length;
      const edited = mapScalars(json, (scalar) => this.replace(scalar, found, false));
      return found.length === before ? text : writeJson(edited).toString();
    }

    let result = text;
    const lowerCase = text.toLowerCase();
    for (const [secret, hidden] of this.byText) {
      if (secret.length < MIN_PART_LENGTH || secret.length > text.length) continue;

      for (const form of formsOf(secret, text).filter((one) => lowerCase.includes(one))) {
        result = result.replace(new RegExp(RegExp.escape(form), "gi"), (match: string, at: number, all: string) => {
          const neighbors = (all[at - 1] ?? "") + (all[at + match.length] ?? "");
          if (ALPHANUMERIC.test(neighbors) && !isBinary) return match;
          return replacementOf(form === secret ? match : decodeParameter(match), hidden);
        });
      }
    }
    return result;
  }
}

/** The texts of the strings and numbers in a value, at any depth. */
export function scalarsOf(value: JsonValue): string[] {
  if (isJsonObject(value) || isJsonArray(value)) return [...value.values()].flatMap(scalarsOf);
  return value === null || typeof value === "boolean" ? [] : [textOf(value)];
}

/** The texts that reveal a hidden value: its own, and the longer ones inside an object or array. */
function textsOf({ value }: HiddenValue): string[] {
  if (!isJsonObject(value) && !isJsonArray(value)) return scalarsOf(value);
  return [textOf(value), ...scalarsOf(value).filter((text) => text.length >= MIN_PART_LENGTH)];
}

/** The lowercase forms in which a value can occur in a text. A path or a query has it percent-encoded. */
function formsOf(secret: string, text: string): string[] {
  if (!/[%+]/.test(text)) return [secret];
  const encoded = new URLSearchParams({ "": secret }).toString().slice(1).toLowerCase();
  return [secret, encoded, encoded.replaceAll("+", "%20")];
}

function decodeParameter(text: string): string {
  return new URLSearchParams(`=${text}`).get("")!;
}

/** Maps the text of each string and number. One whose text stays keeps its type. */
function mapScalars(value: JsonValue, map: (text: string) => string): JsonValue {
  if (isJsonObject(value)) return new Map(Array.from(value, ([name, member]) => [name, mapScalars(member, map)]));
  if (isJsonArray(value)) return value.map((item) => mapScalars(item, map));
  if (value === null || typeof value === "boolean") return value;

  const mapped = map(textOf(value));
  return mapped === textOf(value) ? value : mapped;
}
