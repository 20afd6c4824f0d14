import type { Registry } from "@mqb/core";
import type { CheckedConfiguration } from "../check.ts";
import type { Configuration } from "../document/load.ts";
import { valueAt } from "../document/source-map.ts";
import type { Environment } from "../document/substitute.ts";
import { unmark } from "../document/verbatim.ts";
import { configErrors } from "../errors.ts";
import { replaceAt } from "../expand/long-form.ts";
import { isInlineHandler } from "../fields/handler.ts";
import { createSchemas, type Schemas } from "../fields/schemas.ts";
import { walkRoute } from "../fields/walk.ts";
import { redactUri } from "../redact/uri.ts";
import { SecretVariables, secretPaths } from "./secrets.ts";

export interface PortableDocument {
  readonly document: Readonly<Record<string, unknown>>;
  /** The variables that replace its secrets, sorted by name. */
  readonly variables: readonly string[];
}

/**
 * Converts a configuration to one document with its enabled routes in the long form. Secrets become variables, and other
 * variables are inlined.
 * @param keepsNames A secret that came from a variable refers to that variable, instead of a generated one.
 * @throws A `config` error if a configuration module gives a route a function as its handler.
 */
export function toDocument(
  configuration: Configuration,
  checked: CheckedConfiguration,
  environment: Environment,
  keepsNames = false,
): PortableDocument {
  const names = keepsNames ? variableNames(configuration, environment) : new Map<string, string>();
  const secretUrls = [...names.keys()].filter((value) => redactUri(value) !== value);
  const secrets = new SecretVariables(environment, [...configuration.secrets, ...secretUrls], names);
  const schemas = createSchemas();
  const hide = (name: string, route: object): Record<string, unknown> => {
    const marked = secretPaths(route, checked.registry, schemas);
    return secrets.hide(
      withBareNulls(route, checked.registry, schemas),
      marked,
      name,
      (variable) => `\${${variable}}`,
    ) as Record<string, unknown>;
  };

  const { settings } = configuration;
  const routes = configuration.routes.map(({ name, enabled, config }) => {
    if (isInlineHandler(valueAt(config, ["handler"]))) throw configErrors.INLINE_HANDLER({ route: name });

    const written = checked.routes.find((route) => route.name === name)?.config ?? unmark(config);
    const masked = hide(name, written as object);
    return [name, enabled ? masked : { enabled: false, ...masked }];
  });
  const publishers = Object.entries(checked.endpoints).map(([name, endpoint]) => [
    name,
    hide(name, { output: endpoint })["output"],
  ]);

  const document = {
    log_level: settings.logLevel,
    logger: settings.logger,
    ...(settings.plugins.length > 0 ? { plugins: settings.plugins } : {}),
    ...(publishers.length > 0 ? { publishers: Object.fromEntries(publishers) as object } : {}),
    routes: Object.fromEntries(routes) as object,
  };
  return { document, variables: [...secrets.values.keys()].sort() };
}

/** The URI `null:` expands to `{ null: {} }`, which a document may not contain. */
function withBareNulls(route: unknown, registry: Registry, schemas: Schemas): unknown {
  let result = route;
  walkRoute(route, registry, schemas, ({ path, owner }) => {
    if (owner?.name === "null" && path.at(-1) === "null") result = replaceAt(result, path, null);
  });
  return result;
}

/** The environment variables that a configuration refers to, by their values. */
function variableNames({ sourceMap }: Configuration, environment: Environment): Map<string, string> {
  const names = new Map<string, string>();
  const stack = [sourceMap];
  for (let node = stack.pop(); node; node = stack.pop()) {
    stack.push(...node.children.values());
    for (const name of node.substitution?.variables ?? []) {
      const value = environment[name];
      if (value) names.set(value, name);
    }
  }
  return names;
}
