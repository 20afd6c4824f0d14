import { nearest, type Registry, suggest } from "@mqb/core";
import {
  type ConfigSchema,
  type EndpointDefinition,
  isMap,
  type MiddlewareDefinition,
  type SchemeDefinition,
  type Side,
} from "@mqb/core/plugin";
import type { Environment } from "../document/substitute.ts";
import { configErrors } from "../errors.ts";
import { type Field, membersOf } from "../fields/field.ts";
import { knownNames, packageFor } from "../known-packages.ts";
import { nestEndpoints, UriNesting } from "./nested.ts";
import { matchParams, paramHint } from "./params.ts";
import { type ParsedUri, parseUri, type UriMiddleware } from "./parse.ts";
import { withoutSecretsOf } from "./secrets.ts";

type Config = Record<string, unknown>;

const MAX_DEPTH = 32;

/**
 * Converts a URI to an endpoint configuration, substituting variables if an environment is given. Field values are
 * validated later, with the route.
 * @throws A `config` error for an unknown scheme, parameter or middleware.
 */
export function endpointFromUri(uri: string, side: Side, registry: Registry, environment?: Environment): Config {
  const parsed = parseUri(uri, side, environment);
  return withoutSecretsOf(parsed.text, () => new UriReader(registry).endpoint(parsed, side));
}

/** Converts parsed URIs to endpoints. */
export class UriReader extends UriNesting {
  endpoint(uri: ParsedUri, side: Side): Config {
    const { type, config } = this.typed(uri, side);
    const middlewares = uri.middlewares.map((item) => this.middleware(item, side));
    return { [type]: config, ...(middlewares.length > 0 ? { middlewares } : {}) };
  }

  private typed(uri: ParsedUri, side: Side): { type: string; config: unknown } {
    const scheme = this.registry.scheme(uri.scheme)?.definition ?? ownScheme(uri, this.registry);
    const found = scheme && this.registry.endpoint(scheme.endpoint);
    if (!scheme || !found) throw unknownScheme(uri.scheme, this.registry);
    const config = scheme.ownParams
      ? scheme.config(uri, side)
      : withParams(scheme.config(uri, side), uri, scheme, this.schemas.field(found.definition.schema), found.name);
    return { type: found.name, config: this.nested(found.definition, config, side, true) };
  }

  private middleware({ name, params, query }: UriMiddleware, side: Side): Config {
    const custom = name === "custom" ? params.find(([key]) => key === "name")?.[1] : undefined;
    const found = this.registry.middleware(custom ?? name);
    if (!found) throw unknownMiddleware(custom ?? name, this.registry);
    const { definition } = found;
    // A bare path keeps the envelope format here: a dead letter without its id and metadata would lose the failure reason.
    const wrap = (config: unknown): Config => ({ [found.name]: this.nested(definition, config, side, false) });
    const shape = this.schemas.field(definition.schema);
    const own = custom === undefined ? params : params.filter(([key]) => key !== "name");
    if (shape.types.has("string") && !(own.length > 0 && own.every(([key]) => membersOf(shape).includes(key)))) {
      if (query === undefined || query === "") throw configErrors.URI_MIDDLEWARE_VALUE({ name });
      return wrap(query);
    }
    return wrap(matchParams(own, shape, { name, driver: false }).fields);
  }

  private nested(
    definition: { readonly schema: ConfigSchema } & Pick<EndpointDefinition | MiddlewareDefinition, "children">,
    config: unknown,
    side: Side,
    inferFormats: boolean,
  ): unknown {
    return nestEndpoints(definition, config, side, this.registry, (uri, childSide) => {
      const parsed = { ...parseUri(uri, childSide), ...(inferFormats ? {} : { bare: false }) };
      if (this.depth >= MAX_DEPTH) throw configErrors.URI_DEPTH({ max: MAX_DEPTH });
      return new UriReader(this.registry, this.schemas, this.depth + 1).endpoint(parsed, childSide);
    });
  }
}

/** An endpoint without a URI scheme uses its name as the scheme and its fields as parameters. */
function ownScheme(uri: ParsedUri, registry: Registry): SchemeDefinition | undefined {
  const endpoint = [uri.scheme, uri.scheme.replaceAll("-", "_")].find((name) => registry.endpoint(name));
  if (endpoint === undefined) return undefined;
  if (uri.body.replaceAll("/", "") !== "") throw configErrors.URI_BODY({ scheme: uri.scheme });
  return { endpoint, config: () => ({}) };
}

function withParams(
  derived: Readonly<Config>,
  uri: ParsedUri,
  scheme: SchemeDefinition,
  shape: Field,
  owner: string,
): Config {
  if (uri.params.length === 0) return { ...derived };
  const urlField = scheme.driverParams;
  const { fields, driverParams: unmatched } = matchParams(uri.params, shape, {
    name: owner,
    driver: urlField !== undefined,
  });
  const config: Config = { ...derived };
  for (const [name, value] of Object.entries(fields)) {
    // Setting one member, such as `csv.header`, keeps the derived members of the same object.
    const base = config[name];
    config[name] = isMap(base) && isMap(value) ? { ...base, ...value } : value;
  }
  if (unmatched.length === 0) return config;
  const names = membersOf(shape);
  // A misspelled field must not be passed to the driver, which may ignore it.
  const invalid =
    urlField === undefined || urlField in fields
      ? unmatched[0]
      : unmatched.find(([name]) => name.length > 3 && !names.includes(name) && nearest(name, names));
  if (invalid) throw configErrors.URI_PARAM({ name: invalid[0], owner, hint: paramHint(invalid[0], shape) });
  return { ...config, [urlField!]: addToUrl(String(config[urlField!] ?? ""), unmatched) };
}

function addToUrl(url: string, params: readonly (readonly [string, string])[]): string {
  const query = params.map(([name, value]) => `${encoded(name)}=${encoded(value)}`).join("&");
  return `${url}${url.includes("?") ? "&" : "?"}${query}`;
}

/** Lone surrogates cannot be encoded and become U+FFFD. */
function encoded(text: string): string {
  return encodeURIComponent(text.replace(/\p{Surrogate}/gu, "\uFFFD"));
}

/** Creates the error for an unknown scheme, with an install hint or a spelling suggestion. */
function unknownScheme(scheme: string, registry: Registry): Error {
  const endpoint = scheme.replaceAll("-", "_");
  const provider = registry.packageFor("scheme", scheme) ?? registry.packageFor("endpoint", endpoint);
  if (provider !== undefined) return configErrors.URI_SCHEME({ scheme, ...missing(provider, registry) });
  const installed = registry.names("scheme");
  const near = nearest(scheme, [...installed, ...knownNames("scheme")]);
  const hint = `${nearHint(near, installed)}known schemes: ${installed.join(", ") || "none"}`;
  return configErrors.URI_SCHEME({ scheme, known: false, installed: false, hint });
}

function unknownMiddleware(name: string, registry: Registry): Error {
  const provider = registry.packageFor("middleware", name);
  if (provider !== undefined) return configErrors.URI_MIDDLEWARE({ name, ...missing(provider, registry) });
  const hint = suggest(name, registry.names("middleware"));
  return configErrors.URI_MIDDLEWARE({ name, known: false, installed: false, hint });
}

/** Do not suggest installing a package that is already installed. */
function missing(provider: string, registry: Registry): { known: true; installed: boolean; hint: string } {
  const installed = registry.plugins.some((plugin) => plugin.name === provider);
  const hint = installed ? `the installed ${provider} does not have it; a newer version may` : `install ${provider}`;
  return { known: true, installed, hint };
}

function nearHint(near: string | undefined, installed: readonly string[]): string {
  if (near === undefined) return "";
  const from = installed.includes(near) ? undefined : packageFor("scheme", near);
  return `did you mean "${near}:"?${from === undefined ? "" : ` (install ${from})`} `;
}
