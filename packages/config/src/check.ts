import { type Problem, type References, type Registry, ROUTE_FIELDS, type RoutePlan } from "@mqb/core";
import { checkWithDefaults, type RouteDefaults } from "./check-route.ts";
import { createExcerpts, type Range, textLeaves } from "./document/excerpt.ts";
import type { Configuration } from "./document/load.ts";
import { type DocumentProblem, inDocumentOrder } from "./document/problem.ts";
import { documentPath, type WrittenRoute } from "./document/routes.ts";
import { isText, locate, nearestNode, type Path, pathAsWritten, type SourceNode } from "./document/source-map.ts";
import { type CoercedRoute, coerceRoute, keyOfPath } from "./fields/coerce.ts";
import { explainInvalidValue, writtenAs } from "./fields/explain.ts";
import { misplacedHint } from "./fields/misplaced.ts";
import { reworded, withoutConsequences } from "./fields/reworded.ts";
import { createSchemas, type Schemas, withSchemasOnce } from "./fields/schemas.ts";
import { type Visited, walkRoute } from "./fields/walk.ts";
import { lintConfiguration, lintSubject, type Subject, subjectOf, type Written } from "./lint/index.ts";
import { type Install, isNotInstalled, onePerPackage, withInstall } from "./missing-packages.ts";
import { asWritten } from "./redact/as-written.ts";
import { secretText } from "./redact/secret-text.ts";
import { redactUri } from "./redact/uri.ts";

/** Shorter secrets would match ordinary words. */
const SHORTEST_SECRET = 4;

/** An enabled route after validation. */
export interface ConfiguredRoute {
  readonly name: string;
  /** The route with the host's defaults applied, as passed to `Bridge.route`. */
  readonly config: unknown;
  /** Absent if the route cannot start. */
  readonly plan?: RoutePlan;
  readonly problems: readonly DocumentProblem[];
}

export interface CheckedConfiguration {
  readonly routes: readonly ConfiguredRoute[];
  /** Named endpoints for `ref`, as passed to `createBridge`. */
  readonly endpoints: Readonly<Record<string, unknown>>;
  /** All problems, including those of routes, in document order. A missing package is reported once. */
  readonly problems: readonly DocumentProblem[];
  /** The registry used for validation. */
  readonly registry: Registry;
}

export interface CheckOptions {
  /** Formats the install command for a missing package. Default: `install @mqb/kafka`. */
  readonly install?: Install;
  /** Never inspects the file system, so that the problems reveal nothing about this machine. URIs are then invalid. */
  readonly isolated?: boolean;
}

/** Checks every enabled route against the installed plugins. Opens nothing. */
export function checkConfiguration(
  configuration: Configuration,
  registry: Registry,
  defaults: RouteDefaults,
  options: CheckOptions = {},
): CheckedConfiguration {
  const check = new Check(configuration, registry, defaults, options);
  const enabled = configuration.routes.filter((route) => route.enabled);
  const checked = check.withExcerpts(
    check.together(
      enabled,
      enabled.map((route) => check.route(route)),
    ),
  );
  const ofRoutes = checked.flatMap((route) => route.problems);
  const found = withoutRepeats([...configuration.problems, ...nothingToRun(configuration), ...ofRoutes]);
  const problems = onePerPackage(inDocumentOrder(found, configuration.sources));
  return { routes: checked, endpoints: check.endpoints, problems, registry: check.registry };
}

/**
 * Whether a problem blocks only its own route, because an endpoint or middleware is not installed. Any other error
 * prevents all routes from starting.
 */
export function concernsOneRoute(problem: DocumentProblem): boolean {
  return isNotInstalled(problem);
}

/** A URI scheme may read files, as `static:?body_file=` does. */
function withoutUris(registry: Registry): Registry {
  return { ...registry, service: (name) => (name === "uris" ? undefined : registry.service(name)) };
}

/** A configuration without routes is valid but probably unintended. */
function nothingToRun({ routes, problems, place: { source } }: Configuration): DocumentProblem[] {
  if (routes.length > 0 || problems.some((problem) => problem.level === "error")) return [];
  const explain = { message: "nothing to run: the configuration has no routes", hint: "write them under `routes:`" };
  const at = { source, offset: 0, line: 0, column: 0 };
  return [{ level: "warning", code: "MQB_CONFIG_EMPTY", path: [], ...explain, at }];
}

/** Reports the problems of a publisher once, even if several consumers use it. */
function withoutRepeats(problems: readonly DocumentProblem[]): DocumentProblem[] {
  const seen = new Set<string>();
  return problems.filter(({ code, path, message }) => {
    const key = JSON.stringify([code, path, message]);
    return !seen.has(key) && seen.add(key);
  });
}

class Check {
  readonly endpoints: Readonly<Record<string, unknown>>;
  readonly registry: Registry;
  private readonly configuration: Configuration;
  private readonly defaults: RouteDefaults;
  private readonly options: CheckOptions;
  private readonly schemas: Schemas = createSchemas();
  private readonly references: References;
  private readonly subjects = new Map<string, Subject>();
  private readonly known = new Set<string>();
  private filled: ReadonlySet<string> | undefined;
  private readonly secret = new Set<string>();

  constructor(configuration: Configuration, registry: Registry, defaults: RouteDefaults, options: CheckOptions) {
    this.configuration = configuration;
    this.registry = withSchemasOnce(options.isolated ? withoutUris(registry) : registry);
    this.defaults = defaults;
    this.options = options;
    const endpoints: Record<string, unknown> = Object.create(null);
    for (const publisher of configuration.publishers) {
      const route = {
        name: publisher.name,
        path: publisher.path,
        enabled: true,
        config: { output: publisher.endpoint },
      };
      const { config } = this.coerced({ ...route, sides: { output: publisher.path } });
      endpoints[publisher.name] = (config as { readonly output: unknown }).output;
    }
    this.endpoints = endpoints;
    this.references = { get: (name) => endpoints[name], names: () => Object.keys(endpoints) };
  }

  route(route: WrittenRoute): ConfiguredRoute {
    const { config: written, left } = this.coerced(route);
    const { config, checked } = checkWithDefaults(this.registry, route.name, written, this.defaults, this.references);
    const { name } = route;
    const { plan } = checked;
    const subject = plan && subjectOf({ name, config, plan }, this.schemas);
    if (subject) this.subjects.set(name, subject);
    const linted = subject ? lintSubject(subject, this.where(route)) : [];
    // Skip lints for fields that already have a problem.
    const reportedPaths = new Set(checked.problems.map((problem) => problem.path.join("\n")));
    const found = [
      ...checked.problems,
      ...linted.filter(({ level, path }) => level !== "note" || !reportedPaths.has(path.join("\n"))),
    ];
    const startable = plan && !found.some((problem) => problem.level === "error") ? { plan } : {};
    return { name, config, problems: this.shown(found, route, written, left), ...startable };
  }

  /** Adds conflicts between routes to the later route. */
  together(written: readonly WrittenRoute[], checked: readonly ConfiguredRoute[]): readonly ConfiguredRoute[] {
    const startable = checked.flatMap(({ name, plan }) => (plan ? [this.subjects.get(name)!] : []));
    const { services } = this.configuration.settings;
    const found = startable.length === 0 ? [] : lintConfiguration(startable, services);
    if (found.length === 0) return checked;
    return checked.map((one, index) => {
      const own = found.filter(({ route }) => route === one.name).map(({ problem }) => problem);
      if (own.length === 0) return one;
      const { plan, ...rest } = one;
      const problems = [...one.problems, ...this.shown(own, written[index]!, one.config, new Map(), true)];
      const isWrong = own.some((problem) => problem.level === "error");
      return { ...rest, problems, ...(plan && !isWrong ? { plan } : {}) };
    });
  }

  private shown(
    found: readonly Problem[],
    route: WrittenRoute,
    config: unknown,
    left: CoercedRoute["left"],
    isTogether = false,
  ): readonly DocumentProblem[] {
    if (found.length === 0) return [];
    const visited = new Map<string, Visited>();
    walkRoute(config, this.registry, this.schemas, (one) => visited.set(keyOfPath(one.path), one));
    this.learn(route, visited);
    const around = this.configuration.hasFilled ? this.around(route, isTogether) : [];
    return withoutConsequences(found.map((problem) => this.located(problem, route, config, visited, left, around)));
  }

  /** Adds source excerpts to the problems of each route. */
  withExcerpts(routes: readonly ConfiguredRoute[]): readonly ConfiguredRoute[] {
    const excerptOf = createExcerpts(() => this.hidden());
    return routes.map((route) => {
      return route.problems.length === 0 ? route : { ...route, problems: route.problems.map(excerptOf) };
    });
  }

  private where(route: WrittenRoute): Written {
    const { place: root } = this.configuration;
    return {
      isolated: this.options.isolated ?? false,
      isInClear: (path) => {
        const { place, found } = nearestNode(root, documentPath(route, path));
        return found && isText(place.source) && !place.filled;
      },
    };
  }

  private coerced(route: WrittenRoute): CoercedRoute {
    const { place, hasFilled: hasAny } = this.configuration;
    if (!hasAny) return { config: route.config, left: new Map() };
    const sides = [route.path, ...Object.values(route.sides ?? {})].map((path) => nearestNode(place, path).place);
    if (!sides.some(hasFilled)) return { config: route.config, left: new Map() };
    const nodeAt = (path: Path): SourceNode | undefined => {
      const { place: found, found: isWritten } = nearestNode(place, documentPath(route, path));
      return isWritten ? found : undefined;
    };
    return coerceRoute(route.config, nodeAt, this.registry, this.schemas);
  }

  /** A reference cycle is reported at the route's own `ref`. The message lists the rest of the cycle. */
  private shownPath({ code }: Problem, path: Path, visited: ReadonlyMap<string, Visited>): Path {
    const { place: root, hasFilled: hasAny } = this.configuration;
    if (code !== "MQB_CONFIG_CYCLE") {
      return hasAny ? pathAsWritten(root, path, (key) => this.names(visited).has(key)) : path;
    }
    const shown = [...path];
    while (shown.length > 0 && !nearestNode(root, shown).found) shown.pop();
    return shown;
  }

  /** The source nodes of the values that a route's problem may quote. */
  private around(route: WrittenRoute, isTogether: boolean): readonly SourceNode[] {
    const { place: root, publishers } = this.configuration;
    if (isTogether) return [root];
    const paths = [route.path, ...Object.values(route.sides ?? {}), ...publishers.map(({ path }) => path)];
    return paths.map((path) => nearestNode(root, path).place);
  }

  private located(
    problem: Problem,
    route: WrittenRoute,
    config: unknown,
    visited: ReadonlyMap<string, Visited>,
    left: CoercedRoute["left"],
    around: readonly SourceNode[],
  ): DocumentProblem {
    const { place: root } = this.configuration;
    const path = documentPath(route, problem.path);
    const at = locate(root, path, problem.code === "MQB_CONFIG_VALUE" ? "value" : "key");
    const reportedPaths = this.asWritten(withoutSecrets(problem, visited), path, around, visited);
    const explain = {
      ...reportedPaths,
      ...this.explain(reportedPaths, path, visited, left),
      path: this.shownPath(problem, path, visited),
      at,
    };
    return withInstall(explain, config, problem.path, this.registry, this.options.install);
  }

  /** Replaces substituted values that a plugin's message quotes with their variable references. */
  private asWritten(
    problem: Problem,
    path: Path,
    around: readonly SourceNode[],
    visited: ReadonlyMap<string, Visited>,
  ): Problem {
    if (!this.configuration.hasFilled) return problem;
    const own = nearestNode(this.configuration.place, path).place;
    const isPublic = (text: string): boolean => this.names(visited).has(text);
    const words = problem.code.startsWith("MQB_EXPRESSION_");
    const shown = (text: string): string => asWritten(text, { own, around, words }, isPublic);
    const { hint } = problem;
    const message = shown(problem.message);
    // The caret under an expression would no longer line up.
    const kept = message === problem.message ? message : message.split("\n")[0]!;
    return { ...problem, message: kept, ...(hint === undefined ? {} : { hint: shown(hint) }) };
  }

  /** Built-in names and names from this configuration, which are never masked. */
  private names(visited: ReadonlyMap<string, Visited>): ReadonlySet<string> {
    const names = new Set([...this.registry.names("endpoint"), ...this.registry.names("middleware")]);
    for (const { name } of this.configuration.routes) names.add(name);
    const keys = this.filledKeys();
    for (const { path, field } of visited.values()) {
      for (const name of path) if (!keys.has(String(name))) names.add(String(name));
      for (const name of field?.choices ?? []) names.add(name);
    }
    return names;
  }

  /** Keys that contain substituted variables and may therefore be secret. */
  private filledKeys(): ReadonlySet<string> {
    if (this.filled) return this.filled;
    const keys = new Set<string>();
    const open = [this.configuration.place];
    for (let one = open.pop(); one; one = open.pop()) {
      if (one.filledKey) keys.add(one.filledKey.whole);
      open.push(...one.children.values());
    }
    return (this.filled = keys);
  }

  /** Improves a schema problem with the configured value and its origin. */
  private explain(
    problem: Problem,
    path: Path,
    visited: ReadonlyMap<string, Visited>,
    left: CoercedRoute["left"],
  ): Partial<Problem> {
    const empty = left.get(keyOfPath(problem.path));
    if (empty && problem.code === "MQB_CONFIG_MISSING") {
      const names = empty.variables.join(", ");
      return {
        hint: `it is written, but ${empty.variables.length > 1 ? `the variables ${names} are` : `the variable ${names} is`} empty`,
      };
    }
    // The hint already suggests a similar name.
    if (problem.code === "MQB_CONFIG_UNKNOWN_FIELD" && problem.hint?.startsWith("known:")) {
      const hint = misplacedHint(problem, visited);
      return hint === undefined ? {} : { hint };
    }
    const one = visited.get(keyOfPath(problem.path));
    const { place, found } = nearestNode(this.configuration.place, path);
    const { publishers } = this.configuration;
    const known = {
      isWritten: found,
      value: one?.value,
      shown: "",
      ...(isText(place.source) ? { publishers: publishers.map(({ name }) => name) } : {}),
    };
    if (problem.code !== "MQB_CONFIG_VALUE" || !one) return reworded(problem, known) ?? {};
    const came = found ? { source: place.source, variables: place.filled?.variables ?? [] } : { variables: [] };
    const explained = explainInvalidValue(one, came);
    return explained ?? reworded(problem, { ...known, shown: writtenAs(one, came) }) ?? {};
  }

  /** Records which values may appear in an excerpt and which are secret. */
  private learn(route: WrittenRoute, visited: ReadonlyMap<string, Visited>): void {
    for (const { path, value, field, isSecret } of visited.values()) {
      if (typeof value === "object" && value !== null) continue;
      const { place, found } = nearestNode(this.configuration.place, documentPath(route, path));
      if (!found || !isText(place.source)) continue;
      const key = `${place.source.name}:${place.value}`;
      const holdsSecret = isSecret || (typeof value === "string" && redactUri(value) !== value);
      if (holdsSecret) this.secret.add(key);
      else if (field || isOption(path)) this.known.add(key);
    }
  }

  /** The ranges of all values except those that a schema describes as not secret. */
  private hidden(): readonly Range[] {
    const { texts } = this.configuration;
    const values = texts.flatMap(textLeaves).filter(({ source, start }) => {
      const key = `${source.name}:${start}`;
      return this.secret.has(key) || !this.known.has(key);
    });
    // A source without ranges is treated as unparsable and masked entirely.
    const nothing = texts.flatMap(({ source }) => (isText(source) ? [{ source, start: 0, end: 0 }] : []));
    return [...nothing, ...values];
  }
}

/** A plugin's message may quote a secret value. */
function withoutSecrets(problem: Problem, visited: ReadonlyMap<string, Visited>): Problem {
  const secrets = [...visited.values()].flatMap(({ path, value, isSecret }) => {
    const text = isSecret ? secretText(value, String(path.at(-1))) : undefined;
    return text !== undefined && text.length >= SHORTEST_SECRET ? [text] : [];
  });
  const clean = (text: string): string =>
    redactUri(secrets.reduce((shown, secret) => shown.replaceAll(secret, "***"), text));
  const { message, hint } = problem;
  return { ...problem, message: clean(message), ...(hint === undefined ? {} : { hint: clean(hint) }) };
}

function isOption(path: Path): boolean {
  return path.length === 1 && (ROUTE_FIELDS as readonly unknown[]).includes(path[0]);
}

function hasFilled(place: SourceNode): boolean {
  if (place.filled) return true;
  for (const child of place.children.values()) if (hasFilled(child)) return true;
  return false;
}
