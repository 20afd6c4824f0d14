/** Finds the fields that Elasticsearch indexes but does not keep in `_source`. Nothing can read their values back. */
import { isJsonArray, isJsonObject, type JsonObject, type JsonValue } from "@mqb/json";
import type { HttpClient } from "@mqb/net/http-client";
import { compilePattern, wildcardSource } from "@mqb/sdk/unstable";
import { at, textOf, tryParse } from "./json.ts";
import { outageFor } from "./refusal.ts";

const FORBIDDEN = 403;
const NOT_FOUND = 404;

/**
 * @param index Percent-encoded. An alias or a data stream stands for all of its indexes.
 * @returns The dotted paths of the hidden fields, or `undefined` if the account may not read the mapping.
 */
export async function readHiddenFields(
  client: HttpClient,
  index: string,
  signal: AbortSignal,
): Promise<readonly string[] | undefined> {
  const get = (query: string) => client.request({ path: `/${index}/_mapping${query}`, signal });

  // Few indexes restrict `_source`, and a whole mapping can be large.
  let response = await get("?filter_path=*.mappings._source");
  if (response.status < 300 && response.body.includes('"_source"')) response = await get("");
  if (response.status === FORBIDDEN) return undefined;
  if (response.status === NOT_FOUND) return [];
  if (response.status >= 300) throw outageFor(client, response);

  const indexes = tryParse(response.body);
  if (!isJsonObject(indexes)) return [];
  return [...new Set([...indexes.values()].flatMap((entry) => hiddenIn(at(entry, "/mappings"))))];
}

/** Whether `path` is the field `parent` or is inside it. */
export function isWithin(path: string, parent: string): boolean {
  return path === parent || path.startsWith(`${parent}.`);
}

/** Whether a deep merge of `document` replaces the value at `path`. */
export function replaces(document: JsonObject, path: string): boolean {
  return [...document].some(([name, value]) => {
    if (!isWithin(path, name)) return false;
    return path === name || !isJsonObject(value) || replaces(value, path.slice(name.length + 1));
  });
}

function hiddenIn(mappings: JsonValue | undefined): string[] {
  const isDisabled = at(mappings, "/_source/enabled") === false;
  const includes = stringsOf(at(mappings, "/_source/includes"));
  const excludes = stringsOf(at(mappings, "/_source/excludes"));
  const isIncluded = includes.length > 0 ? matcher(includes) : () => true;
  const isExcluded = matcher(excludes);

  // The server fills the targets of `copy_to` and aliases from other fields.
  const fields = [...mappedFields(mappings, "")];
  const copies = new Set(fields.flatMap(([, field]) => stringsOf(at(field, "/copy_to"))));
  const paths = fields.flatMap(([path, field]) => (copies.has(path) || at(field, "/type") === "alias" ? [] : [path]));

  // A `flattened` field is one entry of the mapping, but a pattern can exclude a part of it.
  const hasExcludedPart = (path: string) => excludes.some((pattern) => isWithin(pattern, path));
  return paths.filter((path) => isDisabled || !isIncluded(path) || isExcluded(path) || hasExcludedPart(path));
}

/** Yields the fields that hold values. An object that has no mapped fields indexes nothing. */
function* mappedFields(node: JsonValue | undefined, prefix: string): Iterable<[path: string, mapping: JsonValue]> {
  const properties = at(node, "/properties");
  if (!isJsonObject(properties)) return;
  for (const [name, field] of properties) {
    const type = at(field, "/type") ?? "object";
    if (type === "object" || type === "nested") yield* mappedFields(field, `${prefix}${name}.`);
    else yield [prefix + name, field];
  }
}

/** A pattern selects a field with everything inside it, and its `*` also matches dots. */
function matcher(patterns: readonly string[]): (path: string) => boolean {
  const expressions = patterns.map((pattern) => compilePattern(`^${wildcardSource(pattern)}(?:$|\\.)`));
  return (path) => expressions.some((expression) => expression.test(path));
}

function stringsOf(value: JsonValue | undefined): string[] {
  return isJsonArray(value) ? value.map((item) => textOf(item)) : [];
}
