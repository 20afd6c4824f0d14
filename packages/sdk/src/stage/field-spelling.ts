/** Recognizes a field's name in another letter case or with outer spaces, as people and spreadsheets write it. */
import type { MqbError } from "@mqb/core/plugin";
import { formatPath, type JsonPath } from "@mqb/json";
import { fieldErrors } from "../errors.ts";

const MAX_QUOTED_LENGTH = 100;

/** Returns the form that all spellings of a name share. */
export function foldName(name: string): string {
  return name.trim().toLowerCase();
}

/** Returns the keys that are other spellings of a name. */
export function otherSpellings(keys: Iterable<string>, name: string): string[] {
  const folded = foldName(name);
  const others: string[] = [];
  for (const key of keys) if (key.length >= folded.length && key !== name && foldName(key) === folded) others.push(key);
  return others;
}

/**
 * Returns the error for a message that has a named field in another spelling.
 * @param subject The option that names the field, such as `hash`.
 */
export function misspelledField(subject: string, name: string, found: JsonPath): MqbError {
  return fieldErrors.MISSPELLED({ subject, name, found: formatPath(found).slice(0, MAX_QUOTED_LENGTH) });
}
