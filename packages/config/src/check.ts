import { type Problem, type References, type Registry, ROUTE_FIELDS, type RoutePlan } from "@mqb/core";
import { isShortRoute } from "@mqb/core/unstable";
import { checkWithDefaults, type RouteDefaults } from "./check-route.ts";
import { createExcerpts, type Range, textLeaves } from "./document/excerpt.ts";
import type { Configuration } from "./document/load.ts";
import { type DocumentProblem, inDocumentOrder } from "./document/problem.ts";
import { documentPath, type RawRoute } from "./document/routes.ts";
import { atOption, unsetVariables, withShownPaths } from "./document/short-route.ts";
import {
  entriesOf,
  isText,
  locate,
  nearestNode,
  type Path,
  pathAsWritten,
  type SourceNode,
  valueAt,
} from "./document/source-map.ts";
import { unmarkText } from "./document/verbatim.ts";
import { configErrors } from "./errors.ts";
import { type Expansion, expandRoute } from "./expand/expand.ts";
import { type CoercedRoute, coerceRoute, keyOfPath } from "./fields/coerce.ts";
import { explainInvalidValue, routeOptionHint } from "./fields/explain.ts";
import { unknownFieldHint, withoutFollowUps } from "./fields/unknown-field.ts";
import { resolveMarks } from "./fields/marks.ts";
import { createSchemas, type Schemas } from "./fields/schemas.ts";
import { type VisitedValue, walkRoute } from "./fields/walk.ts";
import {
  createLintContext,
  isIgnoredOption,
  type LintContext,
  lintConfiguration,
  runRouteLints,
  type ValueOrigins,
} from "./lint/index.ts";
import { type Install, isNotInstalled, onePerPackage, withInstall } from "./missing-packages.ts";
import { findEscaped } from "./redact/forms.ts";
import { secretText } from "./redact/secret-names.ts";
import { maskFragments, maskSubstitutions } from "./redact/substitutions.ts";
import { redactUri } from "./redact/uri.ts";
import { withoutFileParams } from "./uri/file-params.ts";

/** Shorter secrets would match ordinary words. */
const MIN_SECRET_LENGTH = 4;
/** The number of problems that are reported for one route. */
const MAX_PROBLEMS = 100;

/** An enabled route after validation. */
export interface ConfiguredRoute {
  readonly name: string;
  /** The long form with the host's defaults applied, as passed to `Bridge.route`. */
  readonly config: unknown;
  /** Set if the route was written in the short form. */
  readonly expansion?: Expansion | undefined;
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
  /** Never inspects the file system, so that the problems reveal nothing about this machine. */
  readonly isolated?: boolean;
  /** The folder that relative paths start from. */
  readonly baseDir?: string;
  /** See `ExpandOptions.targetsOnly`. */
  readonly targetsOnly?: boolean | undefined;
}

/** Checks every enabled route against the installed plugins. Opens nothing. */
export function checkConfiguration(
  configuration: Configuration,
  registry: Registry,
  defaults: RouteDefaults,
  options: CheckOptions = {},
): CheckedConfiguration {
  const check = new ConfigurationChecker(configuration, registry, defaults, options);
  const enabled = configuration.routes.filter((route) => route.enabled);
  const checked = check.withExcerpts(
    check.addConflicts(
      enabled,
      enabled.map((route) => check.route(route)),
    ),
  );
  const routeProblems = checked.flatMap((route) => route.problems);
  const ofDocument = configuration.problems.filter((problem) => !isSuperseded(problem, routeProblems));
  const found = deduplicate([...ofDocument, ...emptyWarning(configuration), ...routeProblems]);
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

/** The warning that an unset variable is used literally is untrue for a URI, where it is an error. */
function isSuperseded({ code, path }: Problem, others: readonly Problem[]): boolean {
  if (code !== "MQB_CONFIG_VARIABLE") return false;
  return others.some(
    (other) => other.code === configErrors.URI_VARIABLE.code && keyOfPath(other.path) === keyOfPath(path),
  );
}

/** A configuration without routes is valid but probably unintended. */
function emptyWarning({ routes, problems, sourceMap: { source } }: Configuration): DocumentProblem[] {
  if (routes.length > 0 || problems.some((problem) => problem.level === "error")) return [];
  const details = { message: "nothing to run: the configuration has no routes", hint: "write them under `routes:`" };
  const at = { source, offset: 0, line: 0, column: 0 };
  return [{ level: "warning", code: "MQB_CONFIG_EMPTY", path: [], ...details, at }];
}

/** Reports the problems of a publisher once, even if several consumers use it. */
function deduplicate(problems: readonly DocumentProblem[]): DocumentProblem[] {
  const seen = new Set<string>();
  return problems.filter(({ code, path, message }) => {
    const key = JSON.stringify([code, path, message]);
    return !seen.has(key) && seen.add(key);
  });
}

class ConfigurationChecker {
  readonly endpoints: Readonly<Record<string, unknown>>;
  readonly registry: Registry;
  private readonly configuration: Configuration;
  private readonly defaults: RouteDefaults;
  private readonly options: CheckOptions;
  private readonly schemas: Schemas = createSchemas();
  private readonly references: References;
  /** For the expansion, which resolves the marks of a named endpoint together with those of its route. */
  private readonly markedReferences: References;
  private readonly lintContexts = new Map<string, LintContext>();
  private readonly publicValues = new Set<string>();
  private cachedKeys: ReadonlySet<string> | undefined;
  private readonly secretValues = new Set<string>();

  constructor(configuration: Configuration, registry: Registry, defaults: RouteDefaults, options: CheckOptions) {
    this.configuration = configuration;
    this.registry = options.isolated ? withoutFileParams(registry) : registry;
    this.defaults = defaults;
    this.options = options;
    const endpoints: Record<string, unknown> = Object.create(null);
    const marked = new Map<string, unknown>();
    for (const publisher of configuration.publishers) {
      const route = {
        name: publisher.name,
        path: publisher.path,
        enabled: true,
        config: { output: publisher.endpoint },
      };
      const { config } = this.coerce({ ...route, sides: { output: publisher.path } });
      marked.set(publisher.name, (config as { readonly output: unknown }).output);
      endpoints[publisher.name] = (resolveMarks(config, this.registry) as { readonly output: unknown }).output;
    }
    this.endpoints = endpoints;
    this.references = { get: (name) => endpoints[name], names: () => Object.keys(endpoints) };
    this.markedReferences = { ...this.references, get: (name) => marked.get(name) };
  }

  route(route: RawRoute): ConfiguredRoute {
    const coerced = this.coerce(route);
    return isShortRoute(route.config) ? this.shortRoute(route, coerced) : this.longRoute(route, coerced);
  }

  private shortRoute(route: RawRoute, { config: written, omitted }: CoercedRoute): ConfiguredRoute {
    const { configuration, registry, markedReferences: references, schemas } = this;
    const { name } = route;
    const { publishers } = configuration;
    const invalid = (problems: readonly Problem[]): ConfiguredRoute => ({
      name,
      config: written,
      problems: this.toDocumentProblems(problems, { ...route, publishers }, written, omitted),
    });

    const unset = unsetVariables(route, configuration, registry, schemas);
    if (unset.length > 0) return invalid(unset);

    const { baseDir, targetsOnly } = this.options;
    const expansion = expandRoute(name, written, registry, { references, baseDir, targetsOnly });
    const { config } = expansion;
    const unexpanded = invalid(expansion.problems.map((problem) => atOption(problem, written)));
    if (!config) return unexpanded;

    // Excerpts show the text of the short form, where one URI holds both public and secret options.
    this.classifyValues(route, this.valuesOf(written));
    const checked = this.longRoute({ ...route, config, expansion, publishers }, { config, omitted });
    return { ...checked, expansion, problems: [...unexpanded.problems, ...checked.problems] };
  }

  private longRoute(route: RawRoute, { config: marked, omitted }: CoercedRoute): ConfiguredRoute {
    const written = resolveMarks(marked, this.registry);
    const { config, checked } = checkWithDefaults(this.registry, route.name, written, this.defaults, this.references);
    const { name } = route;
    const { plan } = checked;
    const isExpanded = route.expansion !== undefined;
    const valid = plan && { name, config: route.expansion?.linted ?? marked, plan, isExpanded };
    const lintContext = valid && createLintContext(valid, this.schemas);
    if (lintContext) this.lintContexts.set(name, lintContext);
    const linted = lintContext ? runRouteLints(lintContext, this.originsOf(route)) : [];
    // Skip lints for fields that already have a problem.
    const reportedPaths = new Set(checked.problems.map((problem) => problem.path.join("\n")));
    const found = [
      ...checked.problems,
      ...linted.filter(({ level, path }) => level !== "note" || !reportedPaths.has(path.join("\n"))),
    ].map((problem): Problem => (isExpanded && isIgnoredOption(problem) ? { ...problem, level: "error" } : problem));
    const startable = plan && !found.some((problem) => problem.level === "error") ? { plan } : {};
    return { name, config, problems: this.toDocumentProblems(found, route, written, omitted), ...startable };
  }

  /** Adds conflicts between routes to the later route. */
  addConflicts(written: readonly RawRoute[], checked: readonly ConfiguredRoute[]): readonly ConfiguredRoute[] {
    const startable = checked.flatMap(({ name, plan }) => (plan ? [this.lintContexts.get(name)!] : []));
    const { services } = this.configuration.settings;
    const found = startable.length === 0 ? [] : lintConfiguration(startable, this.registry, services);
    if (found.length === 0) return checked;
    return checked.map((current, index) => {
      const own = found.filter(({ route }) => route === current.name).map(({ problem }) => problem);
      if (own.length === 0) return current;
      const { plan, ...rest } = current;
      const problems = [
        ...current.problems,
        ...this.toDocumentProblems(
          own,
          { ...written[index]!, expansion: current.expansion, publishers: this.configuration.publishers },
          current.config,
          new Map(),
          true,
        ),
      ];
      const hasError = own.some((problem) => problem.level === "error");
      return { ...rest, problems, ...(plan && !hasError ? { plan } : {}) };
    });
  }

  private toDocumentProblems(
    found: readonly Problem[],
    route: RawRoute,
    config: unknown,
    omitted: CoercedRoute["omitted"],
    spansRoutes = false,
  ): readonly DocumentProblem[] {
    if (found.length === 0) return [];
    const visited = this.valuesOf(config);
    if (!route.expansion) this.classifyValues(route, visited);
    const related = this.configuration.hasSubstitutions ? this.relatedNodes(route, spansRoutes) : [];
    // Explaining a problem takes time in proportion to the size of the route.
    const errorsFirst = found.length > MAX_PROBLEMS ? found.toSorted((a, b) => isError(b) - isError(a)) : found;
    const reported = errorsFirst.slice(0, MAX_PROBLEMS);
    return withoutFollowUps(
      reported.map((problem) => this.locateProblem(problem, route, config, visited, omitted, related)),
    );
  }

  private valuesOf(config: unknown): ReadonlyMap<string, VisitedValue> {
    const visited = new Map<string, VisitedValue>();
    walkRoute(config, this.registry, this.schemas, (entry) => visited.set(keyOfPath(entry.path), entry));
    return visited;
  }

  /** The document path of the text that sets a value. In a short route, that can be the URI that contains it. */
  private textPath(route: RawRoute, path: Path): Path {
    const { sourceMap: root } = this.configuration;
    const written = documentPath(route, path);
    if (!route.expansion || nearestNode(root, written).found) return written;

    const existing = [...written];
    while (!nearestNode(root, existing).found) existing.pop();
    const { children } = nearestNode(root, existing).sourceNode;
    if (children.has("uri")) return [...existing, "uri"];
    return children.size === 0 ? existing : written;
  }

  /** Adds source excerpts to the problems of each route. */
  withExcerpts(routes: readonly ConfiguredRoute[]): readonly ConfiguredRoute[] {
    const excerptOf = createExcerpts(() => this.maskedRanges());
    return routes.map((route) => {
      return route.problems.length === 0 ? route : { ...route, problems: route.problems.map(excerptOf) };
    });
  }

  private originsOf(route: RawRoute): ValueOrigins {
    const { sourceMap: root } = this.configuration;
    return {
      isolated: this.options.isolated ?? false,
      isLiteral: (path) => {
        // The expansion generates maps, and may move the value of a variable to another option.
        const value = route.expansion && valueAt(route.config, path);
        if (typeof value === "object") return false;
        if (typeof value === "string" && this.configuration.secrets.some((secret) => value.includes(secret)))
          return false;

        const { sourceNode, found } = nearestNode(root, this.textPath(route, path));
        // The host has replaced a `${file:…}` by now.
        if (textOf(sourceNode)?.includes("${file:")) return false;
        return found && isText(sourceNode.source) && !sourceNode.substitution;
      },
    };
  }

  private coerce(route: RawRoute): CoercedRoute {
    const { sourceMap: root, hasSubstitutions } = this.configuration;
    if (!hasSubstitutions) return { config: route.config, omitted: new Map() };
    const sides = [route.path, ...Object.values(route.sides ?? {})].map((path) => nearestNode(root, path).sourceNode);
    if (!sides.some(containsSubstitution)) return { config: route.config, omitted: new Map() };
    const nodeAt = (path: Path): SourceNode | undefined => {
      const { sourceNode: found, found: isWritten } = nearestNode(root, documentPath(route, path));
      return isWritten ? found : undefined;
    };
    return coerceRoute(route.config, nodeAt, this.registry, this.schemas);
  }

  /** A reference cycle is reported at the route's own `ref`. The message lists the rest of the cycle. */
  private displayPath({ code }: Problem, path: Path, visited: ReadonlyMap<string, VisitedValue>): Path {
    const { sourceMap: root, hasSubstitutions } = this.configuration;
    if (code !== "MQB_CONFIG_CYCLE") {
      return hasSubstitutions ? pathAsWritten(root, path, (key) => this.names(visited).has(key)) : path;
    }
    const existing = [...path];
    while (existing.length > 0 && !nearestNode(root, existing).found) existing.pop();
    return existing;
  }

  /** The source nodes of the values that a route's problem may quote. */
  private relatedNodes(route: RawRoute, spansRoutes: boolean): readonly SourceNode[] {
    const { sourceMap: root, publishers } = this.configuration;
    if (spansRoutes) return [root];
    const paths = [route.path, ...Object.values(route.sides ?? {}), ...publishers.map(({ path }) => path)];
    return paths.map((path) => nearestNode(root, path).sourceNode);
  }

  private locateProblem(
    problem: Problem,
    route: RawRoute,
    config: unknown,
    visited: ReadonlyMap<string, VisitedValue>,
    omitted: CoercedRoute["omitted"],
    related: readonly SourceNode[],
  ): DocumentProblem {
    const { sourceMap: root } = this.configuration;
    const path = documentPath(route, problem.path);
    const at = locate(root, this.textPath(route, problem.path), problem.code === "MQB_CONFIG_VALUE" ? "value" : "key");
    const withReferences = this.maskVariables(withoutSecrets(problem, visited), path, related, visited);
    const masked = this.maskSecretParts(withReferences, valueAt(config, problem.path));
    const explained = {
      ...masked,
      ...this.explain(masked, route, path, visited, omitted),
      path: this.displayPath(problem, path, visited),
      at,
    };
    return withInstall(inWrittenForm(explained, route), config, problem.path, this.registry, this.options.install);
  }

  /** The parser of an expression or a schedule quotes only a part of a value, which the redactor would not recognize. */
  private maskSecretParts(problem: Problem, value: unknown): Problem {
    const texts = typeof value === "string" ? [value] : entriesOf(value).map(([, member]) => member);
    const secrets = texts.flatMap((text) => (typeof text === "string" ? this.secretsIn(text) : []));
    if (secrets.length === 0) return problem;

    // Further lines are an excerpt of the expression.
    const message = maskFragments(problem.message.split("\n")[0]!, secrets);
    return { ...problem, message, ...asHint(problem.hint && maskFragments(problem.hint, secrets)) };
  }

  /** The known secrets that a value contains, also if they are encoded for a URL or escaped for a template. */
  private secretsIn(value: string): string[] {
    const texts = [unmarkText(value), value.replaceAll("$${", "${")];
    return this.configuration.secrets.filter((secret) => texts.some((text) => findEscaped(text, secret).length > 0));
  }

  /** Replaces substituted values that a plugin's message quotes with their variable references. */
  private maskVariables(
    problem: Problem,
    path: Path,
    related: readonly SourceNode[],
    visited: ReadonlyMap<string, VisitedValue>,
  ): Problem {
    if (!this.configuration.hasSubstitutions) return problem;
    const own = nearestNode(this.configuration.sourceMap, path).sourceNode;
    const isPublic = (text: string): boolean => this.names(visited).has(text);
    const words = problem.code.startsWith("MQB_EXPRESSION_");
    const mask = (text: string): string => maskSubstitutions(text, { own, related, words }, isPublic);
    const { hint } = problem;
    const message = mask(problem.message);
    // The caret under an expression would no longer line up.
    const shortened = message === problem.message ? message : message.split("\n")[0]!;
    return { ...problem, message: shortened, ...(hint === undefined ? {} : { hint: mask(hint) }) };
  }

  /** Built-in names and names from this configuration, which are never masked. */
  private names(visited: ReadonlyMap<string, VisitedValue>): ReadonlySet<string> {
    const names = new Set([...this.registry.names("endpoint"), ...this.registry.names("middleware")]);
    for (const { name } of this.configuration.routes) names.add(name);
    const keys = this.substitutedKeys();
    for (const { path, field } of visited.values()) {
      for (const name of path) if (!keys.has(String(name))) names.add(String(name));
      for (const name of field?.choices ?? []) names.add(name);
    }
    return names;
  }

  /** Keys that contain substituted variables and may therefore be secret. */
  private substitutedKeys(): ReadonlySet<string> {
    if (this.cachedKeys) return this.cachedKeys;
    const keys = new Set<string>();
    const stack = [this.configuration.sourceMap];
    for (let node = stack.pop(); node; node = stack.pop()) {
      if (node.keySubstitution) keys.add(node.keySubstitution.expanded);
      stack.push(...node.children.values());
    }
    return (this.cachedKeys = keys);
  }

  /** Improves a schema problem with the configured value and its origin. */
  private explain(
    problem: Problem,
    route: RawRoute,
    path: Path,
    visited: ReadonlyMap<string, VisitedValue>,
    omitted: CoercedRoute["omitted"],
  ): Partial<Problem> {
    const empty = omitted.get(keyOfPath(route.expansion?.writtenPath(problem.path) ?? problem.path));
    if (empty && problem.code === "MQB_CONFIG_MISSING") {
      const names = empty.variables.join(", ");
      return {
        hint: `it is written, but ${empty.variables.length > 1 ? `the variables ${names} are` : `the variable ${names} is`} empty`,
      };
    }
    if (problem.code === "MQB_CONFIG_UNKNOWN_FIELD") return asHint(unknownFieldHint(problem, visited));
    if (problem.code === "MQB_CONFIG_UNKNOWN_MIDDLEWARE" && problem.path.at(-1) === "handler")
      return { hint: "the handler is a field of the route: write handler: FILE next to from or input" };
    const entry = visited.get(keyOfPath(problem.path));
    const { sourceNode, found } = nearestNode(this.configuration.sourceMap, path);
    if (problem.code !== "MQB_CONFIG_VALUE" || !entry) return {};
    const origin = found
      ? { source: sourceNode.source, variables: sourceNode.substitution?.variables ?? [], text: textOf(sourceNode) }
      : { variables: [] };
    // The redactor would not recognize a secret once it is truncated.
    const { value } = entry;
    const hasSecret = typeof value === "string" && this.secretsIn(value).length > 0;
    const shown = hasSecret ? { ...entry, isSecret: true } : entry;
    const explained = explainInvalidValue(shown, origin);
    return explained ?? asHint(routeOptionHint(shown, origin));
  }

  /** Records which values may appear in an excerpt and which are secret. */
  private classifyValues(route: RawRoute, visited: ReadonlyMap<string, VisitedValue>): void {
    for (const { path, value, field, isSecret } of visited.values()) {
      if (typeof value === "object" && value !== null) continue;
      const { sourceNode, found } = nearestNode(this.configuration.sourceMap, documentPath(route, path));
      if (!found || !isText(sourceNode.source)) continue;
      const key = `${sourceNode.source.name}:${sourceNode.value}`;
      const containsSecret = isSecret || (typeof value === "string" && redactUri(value) !== value);
      if (containsSecret) this.secretValues.add(key);
      else if (field || isOption(path)) this.publicValues.add(key);
    }
  }

  /** The ranges of all values except those that a schema describes as not secret. */
  private maskedRanges(): readonly Range[] {
    const { sourceMaps } = this.configuration;
    const values = sourceMaps.flatMap(textLeaves).filter(({ source, start }) => {
      const key = `${source.name}:${start}`;
      return this.secretValues.has(key) || !this.publicValues.has(key);
    });
    // A source without ranges is treated as unparsable and masked entirely.
    const emptyRanges = sourceMaps.flatMap(({ source }) => (isText(source) ? [{ source, start: 0, end: 0 }] : []));
    return [...emptyRanges, ...values];
  }
}

function inWrittenForm(problem: DocumentProblem, { expansion }: RawRoute): DocumentProblem {
  const shown = { ...problem, message: withShownPaths(problem.message, expansion) };
  return problem.hint === undefined ? shown : { ...shown, hint: withShownPaths(problem.hint, expansion) };
}

/** A plugin's message may quote a secret value. */
function withoutSecrets(problem: Problem, visited: ReadonlyMap<string, VisitedValue>): Problem {
  const secrets = [...visited.values()].flatMap(({ path, value, isSecret }) => {
    const text = isSecret ? secretText(value, String(path.at(-1))) : undefined;
    return text !== undefined && text.length >= MIN_SECRET_LENGTH ? [text] : [];
  });
  const clean = (text: string): string =>
    redactUri(secrets.reduce((masked, secret) => masked.replaceAll(secret, "***"), text));
  const { message, hint } = problem;
  return { ...problem, message: clean(message), ...(hint === undefined ? {} : { hint: clean(hint) }) };
}

/** A literal value as it is written in the source. */
function textOf({ source, value, end, substitution }: SourceNode): string | undefined {
  return isText(source) && end !== undefined && !substitution ? source.text.slice(value, end).trim() : undefined;
}

function asHint(hint: string | undefined): Partial<Problem> {
  return hint === undefined ? {} : { hint };
}

function isError({ level }: Problem): number {
  return Number(level === "error");
}

function isOption(path: Path): boolean {
  return path.length === 1 && (ROUTE_FIELDS as readonly unknown[]).includes(path[0]);
}

function containsSubstitution(sourceNode: SourceNode): boolean {
  if (sourceNode.substitution) return true;
  for (const child of sourceNode.children.values()) if (containsSubstitution(child)) return true;
  return false;
}
