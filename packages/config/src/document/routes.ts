import { formatPath, nearest, type Problem, suggest } from "@mqb/core";
import { isMap } from "@mqb/core/plugin";
import type { Expansion } from "../expand/expand.ts";
import type { NamedEndpoint } from "./publishers.ts";
import { APP_KEYS } from "./settings.ts";
import { nearestNode, type Path, type SourceNode } from "./source-map.ts";

/** A route before validation. */
export interface RawRoute {
  readonly name: string;
  /** The document path: `["routes", "orders"]`, or empty for a top-level route. */
  readonly path: Path;
  readonly enabled: boolean;
  /** The route without application-level keys. */
  readonly config: unknown;
  /** The document paths of input and output if they are not members of the route, as for a consumer. */
  readonly sides?: Readonly<Partial<Record<"input" | "output", Path>>>;
  /** Set if `config` is the long form of a route that was written in the short form. */
  readonly expansion?: Expansion | undefined;
  /** Set for a short route, whose expansion contains the named endpoints that it refers to. */
  readonly publishers?: readonly NamedEndpoint[];
}

const BARE_ROUTE = "route";

/** The keys that only the short form has. */
export const SHORT_KEYS = ["from", "steps", "to"];

/** Converts a route-relative path to a document path. */
export function documentPath(route: RawRoute, path: Path): Path {
  if (route.expansion) return throughReferences(route, route.expansion.writtenPath(path));

  const [side, ...rest] = path;
  const moved = side === "input" || side === "output" ? route.sides?.[side] : undefined;
  return moved ? [...moved, ...rest] : throughReferences(route, path);
}

/** A path such as `to.ref.audit.file.path` continues at the endpoint that the `ref` names. */
function throughReferences({ path, publishers = [] }: RawRoute, written: Path): Path {
  for (let at = written.length - 2; at >= 0; at--) {
    const named = written[at] === "ref" && publishers.find(({ name }) => name === written[at + 1]);
    if (named) return [...named.path, ...written.slice(at + 2)];
  }
  return [...path, ...written];
}

export function readRoutes(
  root: Record<string, unknown>,
  at: Path,
  problems: Problem[],
  sourceNode: SourceNode | undefined,
): RawRoute[] {
  const routes: RawRoute[] = [];
  const add = (name: string, path: Path, value: unknown): void => {
    const other = routes.find((route) => route.name === name);
    if (other) {
      const message = `there are two routes called "${name}", the first at ${formatPath(other.path) || "the top level"}`;
      problems.push(error("MQB_CONFIG_DUPLICATE_ROUTE", path, message, "rename one of them"));
    } else routes.push(readRoute(name, path, value, problems, sourceNode));
  };

  const listed = root["routes"];
  if (isMap(listed)) for (const [name, value] of Object.entries(listed)) add(name, [...at, "routes", name], value);
  else if (listed !== undefined && listed !== null) {
    const hint = "write each as `name: { from: …, to: … }`";
    problems.push(error("MQB_CONFIG_TYPE", [...at, "routes"], `"routes" is a map of routes by name`, hint));
  }
  const others = Object.entries(root).filter(([key]) => !APP_KEYS.includes(key));
  if (isRoute(root)) {
    add(BARE_ROUTE, at, Object.fromEntries(others));
    return routes;
  }
  for (const [key, value] of others) {
    // An anchor may hold the steps or the target that several routes share.
    const isAnchor = key.startsWith("x-") && !isLongRoute(value);
    if (isRoute(value) && !isAnchor) add(key, [...at, key], value);
  }
  return routes;
}

/** Reports unknown top-level keys: as an error if the key probably hides routes, otherwise as a warning. */
export function reportUnknownKeys(
  root: Record<string, unknown>,
  at: Path,
  problems: Problem[],
  routes: readonly RawRoute[],
): void {
  if (isRoute(root)) return;
  const known = [...APP_KEYS, "input", "output", "from"];
  for (const [key, value] of Object.entries(root)) {
    // Keys that start with x- are reserved for YAML anchors.
    if (APP_KEYS.includes(key) || key.startsWith("x-") || isRoute(value)) continue;
    const isTypo = routes.length === 0 ? nearest(key, known) !== undefined : isMisspelled(key, value);
    problems.push({
      level: isTypo ? "error" : "warning",
      code: "MQB_CONFIG_UNKNOWN_KEY",
      path: [...at, key],
      message: `unknown top-level key "${key}": it is neither a setting nor a route`,
      hint: suggest(key, known),
    });
  }
}

/** Whether the key is a misspelling of `routes` and contains routes. */
function isMisspelled(key: string, value: unknown): boolean {
  if (typeof value !== "object" || value === null || nearest(key, ["routes", "consumers"]) === undefined) return false;
  return Object.values(value).some((item) => isMap(item) && (isRoute(item) || Object.hasOwn(item, "endpoint")));
}

function readRoute(
  name: string,
  path: Path,
  value: unknown,
  problems: Problem[],
  sourceNode: SourceNode | undefined,
): RawRoute {
  if (!isMap(value)) return { name, path, enabled: true, config: value };
  const { enabled, ...config } = value;
  return { name, path, enabled: readEnabled(enabled, [...path, "enabled"], problems, sourceNode), config };
}

/** Routes are enabled by default. */
export function readEnabled(value: unknown, path: Path, problems: Problem[], sourceNode?: SourceNode): boolean {
  if (value === undefined || value === null || typeof value === "boolean") return value !== false;
  const isSubstituted = sourceNode !== undefined && nearestNode(sourceNode, path).sourceNode.substitution !== undefined;
  if (isSubstituted && (value === "true" || value === "false" || value === "")) return value !== "false";
  problems.push(error("MQB_CONFIG_TYPE", path, `"enabled" must be true or false`));
  return true;
}

/** Whether a value is a route of either form. A map that contains a long route named "steps" is not one. */
export function isRoute(value: unknown): boolean {
  if (!isMap(value)) return false;
  return isLongRoute(value) || SHORT_KEYS.some((key) => Object.hasOwn(value, key) && !isLongRoute(value[key]));
}

function isLongRoute(value: unknown): boolean {
  if (!isMap(value) || Object.hasOwn(value, "uri")) return false;
  return Object.hasOwn(value, "input") || Object.hasOwn(value, "output");
}

function error(code: string, path: Path, message: string, hint?: string): Problem {
  return { level: "error", code, path, message, ...(hint === undefined ? {} : { hint }) };
}
