/**
 * Keeps a `${` that a secret contains from being evaluated as a template.
 *
 * Only a schema knows whether an option is a template, and the options of a URI are known only after its expansion. Until
 * then, the brace is replaced with a mark. `resolveMarks` restores it, and escapes it where a template would evaluate it.
 * @module
 */

import { isMap } from "@mqb/core/plugin";
import { entriesOf, type Path } from "./source-map.ts";

/** A Unicode noncharacter, which is reserved for such internal use. */
export const MARK = "\uFDD0";
/** The `$` is percent-encoded once for each URL around it, and a URL parser may encode the mark too. */
const MARKED = /(?:\$|(%(?:25)*)24)(?:\uFDD0|%(?:25)*EF%(?:25)*B7%(?:25)*90)/g;

export function markVerbatim(text: string): string {
  return text.replaceAll("${", () => `$${MARK}`);
}

/** Restores the marked braces of a string. */
export function unmarkText(text: string): string {
  return text.replace(MARKED, (_, percent?: string) => (percent === undefined ? "${" : `${percent}24${percent}7B`));
}

/** Restores the marked braces in all strings of a value. */
export function unmark<T>(value: T): T {
  return mapStrings(value, unmarkText) as T;
}

/** Maps the strings of a value. Unchanged parts are not copied, because a module can export instances of its own classes. */
export function mapStrings(value: unknown, map: (text: string, path: Path) => string, path: Path = []): unknown {
  if (typeof value === "string") return map(value, path);
  if (!Array.isArray(value) && !isMap(value)) return value;

  const members = entriesOf(value);
  const mapped = members.map(([key, member]) => [key, mapStrings(member, map, [...path, key])] as const);
  if (mapped.every(([, member], index) => Object.is(member, members[index]![1]))) return value;
  return Array.isArray(value) ? mapped.map(([, member]) => member) : Object.fromEntries(mapped);
}
