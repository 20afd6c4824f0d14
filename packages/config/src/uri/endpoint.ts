import { nearest, type Registry, suggest } from "@mqb/core";
import {
  type ConfigSchema,
  type EndpointDefinition,
  type FieldScheme,
  isMap,
  type MiddlewareDefinition,
  type SchemeDefinition,
  type Side,
} from "@mqb/core/plugin";
import type { Environment } from "../document/substitute.ts";
import { configErrors } from "../errors.ts";
import { type Field, membersOf } from "../fields/field.ts";
import { optionHint } from "../fields/option-hint.ts";
import { knownNames, packageFor, properName } from "../known-packages.ts";
import { jobOfMiddleware, outsideEndpoint, outsideMiddleware } from "./elsewhere.ts";
import { nestEndpoints, UriNesting } from "./nested.ts";
import { matchParams } from "./params.ts";
import { type ParsedUri, parseUri, type UriMiddleware } from "./parse.ts";
import { withoutSecretsOf } from "./secrets.ts";

type Config = Record<string, unknown>;
type Param = ParsedUri["params"][number];

/** An endpoint's type and its configuration. */
interface Typed {
  readonly type: string;
  readonly config: unknown;
}

/** Changes the endpoint of a URI. `depth` counts the structural endpoints around it. */
export type AdjustEndpoint = (endpoint: Typed, uri: ParsedUri, depth: number) => Typed;

const MAX_DEPTH = 32;

/**
 * Converts a URI to an endpoint configuration, substituting variables if an environment is given. Field values are
 * validated later, with the route.
 * @throws A `config` error for an unknown scheme, parameter or middleware.
 */
export function endpointFromUri(
  uri: string,
  side: Side,
  registry: Registry,
  environment?: Environment,
  adjust?: AdjustEndpoint,
): Config {
  const parsed = parseUri(uri, side, environment);
  return withoutSecretsOf(parsed.text, () => new UriReader(registry).endpoint(parsed, side, adjust));
}

/** Converts parsed URIs to endpoints. */
export class UriReader extends UriNesting {
  endpoint(uri: ParsedUri, side: Side, adjust?: AdjustEndpoint): Config {
    const rewritten = this.registry.scheme(uri.scheme)?.definition.rewrite?.(uri, side);
    const typed = this.typed({ ...uri, ...rewritten, middlewares: uri.middlewares }, side, adjust);
    const { type, config } = adjust?.(typed, uri, this.depth) ?? typed;
    const middlewares = uri.middlewares.map((item) => this.middleware(item, side));
    return { [type]: config, ...(middlewares.length > 0 ? { middlewares } : {}) };
  }

  private typed(uri: ParsedUri, side: Side, adjust: AdjustEndpoint | undefined): Typed {
    const scheme = this.registry.scheme(uri.scheme)?.definition ?? ownScheme(uri, this.registry);
    const found = scheme && this.registry.endpoint(scheme.endpoint);
    if (!scheme || !found) throw unknownScheme(uri.scheme, side, this.registry);
    const config = scheme.ownParams
      ? scheme.config(uri, side)
      : withParams(uri, side, scheme, this.schemas.field(found.definition.schema));
    return { type: found.name, config: this.nested(found.definition, config, side, true, adjust) };
  }

  private middleware({ name, params, query }: UriMiddleware, side: Side): Config {
    const custom = name === "custom" ? params.find(([key]) => key === "name")?.[1] : undefined;
    const found = this.registry.middleware(custom ?? name);
    if (!found) throw unknownMiddleware(custom ?? name, params, this.registry);
    const { definition } = found;
    // A bare path keeps the envelope format here: a dead letter without its id and metadata would lose the failure reason.
    const wrap = (config: unknown): Config => ({ [found.name]: this.nested(definition, config, side, false) });
    const shape = this.schemas.field(definition.schema);
    const own = custom === undefined ? params : params.filter(([key]) => key !== "name");
    if (shape.types.has("string") && !(own.length > 0 && own.every(([key]) => membersOf(shape).includes(key)))) {
      if (query === undefined || query === "") throw configErrors.URI_MIDDLEWARE_VALUE({ name });
      return wrap(query);
    }
    const hint = (param: Param): string => {
      const elsewhere = outsideMiddleware(param, own, this.registry, this.schemas);
      return optionHint({ name: param[0], shape, owner: found.name, side, elsewhere }, "it takes");
    };
    return wrap(matchParams(own, shape, { name, isForDriver: () => false, hint }).fields);
  }

  private nested(
    definition: { readonly schema: ConfigSchema } & Pick<EndpointDefinition | MiddlewareDefinition, "children">,
    config: unknown,
    side: Side,
    inferFormats: boolean,
    adjust?: AdjustEndpoint,
  ): unknown {
    return nestEndpoints(definition, config, side, this.registry, (uri, childSide) => {
      const parsed = { ...parseUri(uri, childSide), ...(inferFormats ? {} : { bare: false }) };
      if (this.depth >= MAX_DEPTH) throw configErrors.URI_DEPTH({ max: MAX_DEPTH });
      const reader = new UriReader(this.registry, this.schemas, this.depth + 1);
      return reader.endpoint(parsed, childSide, childSide === side ? adjust : undefined);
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

function withParams(uri: ParsedUri, side: Side, scheme: FieldScheme, shape: Field): Config {
  const derived = scheme.config(uri, side);
  if (uri.params.length === 0) return { ...derived };
  // A URL that is given as a parameter is used verbatim.
  const urlField = uri.params.some(([name]) => name === scheme.driverParams) ? undefined : scheme.driverParams;
  const accepted = urlField === undefined ? [] : scheme.driverParamNames?.(uri, side);
  const { fields, driverParams } = matchParams(uri.params, shape, {
    name: uri.scheme,
    isForDriver: (name) => isForDriver(name, accepted, membersOf(shape)),
    hint(param) {
      const others = accepted ?? [];
      const elsewhere = outsideEndpoint(param, uri.params);
      return optionHint({ name: param[0], shape, owner: uri.scheme, side, others, elsewhere }, "it takes");
    },
  });
  const config: Config = { ...derived };
  for (const [name, value] of Object.entries(fields)) {
    // Setting one member, such as `csv.header`, keeps the derived members of the same object.
    const base = config[name];
    config[name] = isMap(base) && isMap(value) ? { ...base, ...value } : value;
  }
  if (driverParams.length === 0) return config;
  return { ...config, [urlField!]: addToUrl(String(config[urlField!] ?? ""), driverParams) };
}

function isForDriver(name: string, accepted: readonly string[] | undefined, fields: readonly string[]): boolean {
  if (accepted) return accepted.some((one) => one.toLowerCase() === name.toLowerCase());
  // A misspelled field must not be passed to the driver, which may ignore it.
  return name.length <= 3 || fields.includes(name) || nearest(name, fields) === undefined;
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
function unknownScheme(scheme: string, side: Side, registry: Registry): Error {
  const endpoint = scheme.replaceAll("-", "_");
  const provider = registry.packageFor("scheme", scheme) ?? registry.packageFor("endpoint", endpoint);
  // Name both packages at once, so that the user does not install one only to be asked for the other.
  if (provider === "@mqb/http" && side === "input" && !registry.endpoint("download")) {
    const hint = "install @mqb/http and @mqb/download; a listener needs only the first";
    return configErrors.URI_SCHEME({ scheme, known: true, installed: false, hint });
  }
  if (provider !== undefined) return configErrors.URI_SCHEME({ scheme, ...missing(provider, registry) });
  const installed = registry.names("scheme");
  const near = properName(scheme) ?? nearest(scheme, [...installed, ...knownNames("scheme")]);
  const hint = `${nearHint(near, installed)}known schemes: ${installed.join(", ") || "none"}`;
  return configErrors.URI_SCHEME({ scheme, known: false, installed: false, hint });
}

function unknownMiddleware(name: string, params: readonly Param[], registry: Registry): Error {
  const provider = registry.packageFor("middleware", name);
  if (provider !== undefined) return configErrors.URI_MIDDLEWARE({ name, ...missing(provider, registry) });
  const known = [...new Set([...registry.names("middleware"), ...knownNames("middleware")])];
  const hint = jobOfMiddleware(name, params) ?? suggest(properName(name) ?? name, known);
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
