import { formatPath, type Problem } from "@mqb/core";
import { isMap } from "@mqb/core/plugin";
import { readConsumers } from "./consumers.ts";
import { type NamedEndpoint, readPublishers } from "./publishers.ts";
import { type RawRoute, readRoutes, reportUnknownKeys } from "./routes.ts";
import { type AppSettings, readSettings } from "./settings.ts";
import type { Path, SourceNode } from "./source-map.ts";

export interface AppDocument {
  readonly settings: AppSettings;
  readonly routes: readonly RawRoute[];
  readonly publishers: readonly NamedEndpoint[];
  readonly problems: readonly Problem[];
}

/**
 * Splits a document into settings and routes. Routes may be under `routes`, top-level maps, the document itself, or
 * `consumers`. Errors are returned as problems.
 */
export function readApp(document: unknown, sourceNode?: SourceNode): AppDocument {
  const problems: Problem[] = [];
  const isEmpty = document === null || document === undefined;
  if (!isEmpty && !isMap(document)) {
    problems.push({
      level: "error",
      code: "MQB_CONFIG_TYPE",
      path: [],
      message: "a configuration must be a map, for example with `routes:`",
    });
  }
  const { root, at } = isMap(document) ? unwrap(document, problems) : { root: {}, at: [] };
  const settings = readSettings(root, at, problems);
  const publishers = readPublishers(root["publishers"], [...at, "publishers"], problems);
  const routes = readRoutes(root, at, problems, sourceNode);
  for (const route of readConsumers(root["consumers"], [...at, "consumers"], publishers, problems, sourceNode)) {
    const other = routes.find((item) => item.name === route.name);
    if (other) problems.push(duplicateRoute(route, other.path));
    else routes.push(route);
  }
  reportUnknownKeys(root, at, problems, routes);
  return { settings, routes, publishers, problems };
}

function duplicateRoute({ name, path }: RawRoute, first: Path): Problem {
  const message = `there are two routes called "${name}", the first at ${formatPath(first) || "the top level"}`;
  return { level: "error", code: "MQB_CONFIG_DUPLICATE_ROUTE", path, message, hint: "rename one of them" };
}

/** An exported document has everything under one `config` key. */
function unwrap(document: Record<string, unknown>, problems: Problem[]): { root: Record<string, unknown>; at: Path } {
  if (!Object.hasOwn(document, "config")) return { root: document, at: [] };
  const inner = document["config"];
  if (Object.keys(document).length === 1 && isMap(inner)) return { root: inner, at: ["config"] };
  problems.push({
    level: "error",
    code: "MQB_CONFIG_AMBIGUOUS",
    path: ["config"],
    message: `"config" at the top level is ambiguous`,
    hint: `make it the only top-level key; a route cannot be named "config"`,
  });
  const { config: _, ...root } = document;
  return { root, at: [] };
}
