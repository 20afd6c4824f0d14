import {
  type CheckedConfiguration,
  type Configuration,
  type ConfiguredRoute,
  checkConfiguration,
  concernsOneRoute,
  type DocumentProblem,
  locate,
  type Names,
  namesInRoutes,
  type Redactor,
  renderProblem,
  secretsOfPlans,
  withoutFileParams,
} from "@mqb/config";
import { isMap, isMqbError, type Registry, suggest } from "@mqb/core";
import type { HostContext } from "../context.ts";
import { hostErrors } from "../errors.ts";
import { discoverPlugins, type FoundPlugin } from "../plugins/discover.ts";
import { loadOnDemand } from "../plugins/load.ts";
import { checkStdio, rejectCode, withoutEnvironment } from "./isolation.ts";
import { type ConfigurationDocument, parseSubmitted, readConfiguration } from "./read.ts";
import { registerReferences, withSecretFiles } from "./references.ts";

/** Concurrency above 1 can reorder messages, so a route has to opt in. */
export const ROUTE_DEFAULTS = { concurrency: 1, batch_size: 512 };
/** The largest `max_attempts`. */
const UNLIMITED_ATTEMPTS = 1_000_000;
/** From this many routes on, the first one is checked alone to find the plugins that they are likely to share. */
const MANY_ROUTES = 10;

/** A configuration after all checks that need no connection. */
export interface LoadedConfiguration extends ConfigurationDocument, CheckedConfiguration {
  readonly registry: Registry;
  /** Like `endpoints`, but with their `${file:…}` references instead of the secrets. */
  readonly writtenEndpoints: Readonly<Record<string, unknown>>;
  readonly routes: readonly LoadedRoute[];
}

export interface LoadedRoute extends ConfiguredRoute {
  /** Like `config`, but with its `${file:…}` references instead of the secrets. */
  readonly written: unknown;
  /** The named endpoints, with the secrets that were read together with those of `config`. */
  readonly endpoints: CheckedConfiguration["endpoints"];
}

export interface LoadOptions {
  /** A submitted configuration to use instead of the host's. */
  readonly document?: string | undefined;
  /** The only variables that `document` sees. */
  readonly variables?: Readonly<Record<string, string>> | undefined;
  /** Sets `exit_on_empty` on every route. */
  readonly drain?: boolean | undefined;
  /** The caller opens only the targets of the routes. */
  readonly targetsOnly?: boolean | undefined;
}

/**
 * Reads and checks a configuration, imports the plugins that it uses, and registers its secrets with the redactor.
 * Invalid content and missing plugins are returned as `problems`. A submitted configuration is checked without access to
 * the environment and the file system.
 * @throws A `config` error if the file or a secret file cannot be read, or a plugin cannot be imported.
 */
export function load(context: HostContext, options: LoadOptions = {}): Promise<LoadedConfiguration> {
  return readAndCheck(context, options, options.document !== undefined);
}

async function readAndCheck(
  context: HostContext,
  options: LoadOptions,
  isolated: boolean,
): Promise<LoadedConfiguration> {
  const document =
    options.document === undefined
      ? await readConfiguration(context)
      : parseSubmitted(options.document, context.cwd, options.variables);
  const configuration = options.drain ? withExitOnEmpty(document.configuration) : document.configuration;
  if (options.document === undefined) registerReferences(configuration.document, context);
  const resolved = options.document === undefined ? withSecretFiles(configuration, context.cwd) : configuration;
  // A file can hold a whole URL, whose password a server may quote alone.
  learnSecrets(context.redactor, resolved);
  const missing: DocumentProblem[] = [];
  const available = configuration.settings.plugins.filter((plugin, index) => {
    try {
      discoverPlugins({ ...context, plugins: [] }, document.folder, [plugin]);
      return true;
    } catch (error) {
      if (!isMqbError(error)) throw error;
      const { code, message, hint } = error;
      const path = ["plugins", index];
      const at = locate(configuration.sourceMap, path, "value");
      missing.push({ level: "error", code, message, path, at, ...(hint === undefined ? {} : { hint }) });
      return false;
    }
  });
  const found = discoverPlugins(context, document.folder, available);
  for (const { location } of found) context.protectedPaths.addModules(location);
  const checked = await checkWithPlugins(resolved, found, (installed, part) => {
    const registry = options.document === undefined ? installed : withoutFileParams(installed);
    const checkOptions = { isolated, baseDir: context.cwd, targetsOnly: options.targetsOnly };
    const check = () => checkConfiguration(part, registry, ROUTE_DEFAULTS, checkOptions);
    return isolated ? withoutEnvironment(check) : check();
  });

  // The parameters of a URI are options only now.
  const expanded = checked.routes.map((route) => route.expansion?.config);
  if (options.document === undefined) registerReferences(expanded, context);
  context.redactor.learn(expanded);
  context.redactor.addLater(() => secretsOfPlans(checked.routes.flatMap((route) => route.plan ?? [])));
  const written = new Map(configuration.routes.map(({ name, config }) => [name, config]));
  return {
    ...document,
    configuration: { ...configuration, secrets: resolved.secrets },
    ...checked,
    routes: checked.routes.map((one) => ({ ...one, written: written.get(one.name), endpoints: checked.endpoints })),
    writtenEndpoints: Object.fromEntries(configuration.publishers.map(({ name, endpoint }) => [name, endpoint])),
    problems: [...missing, ...checked.problems],
  };
}

/** Imports the plugins that a configuration uses. Those of a short route are known only as `check` expands it. */
export async function checkWithPlugins(
  configuration: Configuration,
  found: readonly FoundPlugin[],
  check: (registry: Registry, part: Configuration) => CheckedConfiguration,
): Promise<CheckedConfiguration> {
  const checkPart = (partial: Registry, part: Configuration): CheckedConfiguration => {
    const checked = check(partial, part);

    // Validation does not look up everything that a route opens, such as the plugin that encrypts a file.
    const { middlewares, stores } = namesInRoutes(checked.routes.map((route) => route.expansion?.config));
    for (const name of middlewares) partial.middleware(name);
    for (const scheme of stores) partial.store(scheme);
    return checked;
  };

  const enabled = configuration.routes.filter((route) => route.enabled);
  const sample = enabled.length >= MANY_ROUTES && { ...configuration, routes: enabled.slice(0, 1) };
  const { registry, result } = await loadOnDemand(found, [namesUsedBy(configuration)], (partial, lacksPlugins) => {
    const ofSample = sample && checkPart(partial, sample);
    return ofSample && lacksPlugins() ? ofSample : checkPart(partial, configuration);
  });
  return { ...result, registry };
}

/**
 * Like {@link load}, for callers that open routes, which have the access of the process.
 * @throws A `config` error that lists all errors, unless each only prevents a single route from starting.
 */
export async function loadRunnable(context: HostContext, options: LoadOptions = {}): Promise<LoadedConfiguration> {
  const loaded = await readAndCheck(context, options, false);
  const errors = errorsOf(loaded);
  if (!errors.every(concernsOneRoute)) throw invalidConfiguration(loaded.name, errors);
  for (const plan of loaded.routes.flatMap((route) => route.plan ?? [])) {
    checkStdio(plan, context);
    if (options.document !== undefined) rejectCode(plan);
  }
  return loaded;
}

/** Protects the files of the host's configuration without running it. Operations report its errors when they read it. */
export async function protectConfiguration(context: HostContext): Promise<void> {
  await load(context).catch(() => {});
}

/** The plugins that are available to the host's configuration. None is imported. */
export async function availablePlugins(context: HostContext): Promise<readonly FoundPlugin[]> {
  const { configuration, folder } = await readConfiguration(context);
  return discoverPlugins(context, folder, configuration.settings.plugins);
}

/**
 * Returns the enabled routes with these names, or all if `names` is empty.
 * @throws A `config` error for an unknown name, or if the document has errors outside its routes.
 */
export function selectRoutes(loaded: LoadedConfiguration, names: readonly string[]): readonly ConfiguredRoute[] {
  const { routes, configuration } = loaded;
  const keyOf = ({ code, path }: DocumentProblem): string => JSON.stringify([code, path]);
  const ofRoutes = new Set(routes.flatMap((route) => route.problems.map(keyOf)));
  const ofDocument = errorsOf(loaded).filter((problem) => !ofRoutes.has(keyOf(problem)));
  if (ofDocument.length > 0) throw invalidConfiguration(loaded.name, ofDocument);
  if (names.length === 0) return routes;
  return names.map((name) => {
    const found = routes.find((route) => route.name === name);
    if (found) return found;
    const disabled = configuration.routes.some((route) => route.name === name);
    const known = routes.map((route) => route.name);
    const hint = disabled ? "it is not enabled" : suggest(name, known);
    throw hostErrors.NO_ROUTE({ route: name, source: loaded.name, hint });
  });
}

/** Returns a route configuration that drains its input now, even if the route has a schedule. */
export function asDrain(config: unknown): object {
  const route = config as { readonly max_attempts?: number | null };
  // A short route retries without end if its source cannot redeliver, but a drain has to finish.
  const attempts = route.max_attempts === UNLIMITED_ATTEMPTS ? undefined : route.max_attempts;
  return { ...route, schedule: null, exit_on_empty: true, max_attempts: attempts };
}

export function errorsOf({ problems }: { readonly problems: readonly DocumentProblem[] }): DocumentProblem[] {
  return problems.filter((problem) => problem.level === "error");
}

export function invalidConfiguration(source: string, errors: readonly DocumentProblem[]): Error {
  return hostErrors.CONFIG_INVALID({ source, problems: errors.map((problem) => renderProblem(problem)) });
}

/** Whether installing a package would solve the problem. */
export function isMissingPlugin(problem: DocumentProblem): boolean {
  if (problem.code === hostErrors.PLUGIN_MISSING.code) return true;
  return concernsOneRoute(problem) && problem.hint?.startsWith("install ") === true;
}

function namesUsedBy({ routes, publishers }: Configuration): Names {
  const enabled = routes.filter((route) => route.enabled).map((route) => route.config);
  return namesInRoutes([...enabled, ...publishers.map(({ endpoint }) => ({ input: endpoint, output: endpoint }))]);
}

function learnSecrets(redactor: Redactor, { document, routes, publishers, secrets }: Configuration): void {
  // Names are omitted, because a route called "tokens" does not make its values secret.
  redactor.learn([...routes.map((route) => route.config), ...publishers.map(({ endpoint }) => endpoint)]);
  if (isMap(document)) redactor.learn([document["env_vars"], document["envVars"]]);
  for (const secret of secrets) redactor.add(secret);
}

function withExitOnEmpty(configuration: Configuration): Configuration {
  const routes = configuration.routes.map((route) =>
    isMap(route.config) ? { ...route, config: { ...route.config, exit_on_empty: true } } : route,
  );
  return { ...configuration, routes };
}
