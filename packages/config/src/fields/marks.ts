import type { Registry } from "@mqb/core";
import { isMap } from "@mqb/core/plugin";
import { MARK, mapStrings, unmark, unmarkText } from "../document/verbatim.ts";
import { keyOfPath } from "./coerce.ts";
import { isInlineHandler } from "./handler.ts";
import { createSchemas } from "./schemas.ts";
import { walkRoute } from "./walk.ts";

/** A template keeps other text, such as `${abc}`, without an escape. */
const NEEDS_ESCAPE = new RegExp(String.raw`\$\{|\$\$${MARK}|${MARK}\s*\w+\s*[:.]`);

/** Restores the marked braces of a route in the long form. In a template, they become the escape `$${`. */
export function resolveMarks<Route>(route: Route, registry: Registry): Route {
  if (isMap(route) && isInlineHandler(route["handler"])) {
    const { handler, ...rest } = route;
    return { ...resolveMarks(rest, registry), handler } as Route;
  }
  if (unmark(route) === route) return route;

  const templates = new Set<string>();
  walkRoute(route, registry, createSchemas(), ({ path, value, field, owner }) => {
    // The annotations of the root describe its string shorthand, and not its options.
    const isOwn = field?.annotations["template"] && (typeof value === "string" || owner?.path.length !== 0);
    const isInherited = owner !== undefined && templates.has(keyOfPath(path.slice(0, -1)));
    if (isOwn || isInherited) templates.add(keyOfPath(path));
  });

  return mapStrings(route, (text, path) => {
    const needsEscape = templates.has(keyOfPath(path)) && NEEDS_ESCAPE.test(text);
    return unmarkText(needsEscape ? text.replaceAll(`$${MARK}`, (marked) => `$${marked}`) : text);
  }) as Route;
}
