import { nearest, type Registry, suggest } from "@mqb/core";
import { type EndpointUri, type FieldScheme, isMap, type SchemeDefinition, type Side } from "@mqb/core/plugin";
import { configErrors } from "../errors.ts";
import { exactJson } from "../exact.ts";
import { declaredMembers, type Field, membersOf } from "../fields/field.ts";
import { middlewareHint, uriPartHint } from "../fields/job-hints.ts";
import { optionHint } from "../fields/option-hint.ts";
import { createSchemas } from "../fields/schemas.ts";
import { knownNames, packageFor, properName } from "../known-packages.ts";
import { FORBIDDEN_KEY } from "./literal.ts";
import { matchParams } from "./params.ts";
import type { ParsedUri, UriMiddleware } from "./parse.ts";

type Config = Record<string, unknown>;
type Param = ParsedUri["params"][number];

/** An endpoint or middleware with its configuration, in which nested endpoints are still URIs. */
interface Named {
  readonly name: string;
  readonly config: unknown;
}

/** Adds the options that are written next to a URI to its parameters, where schemes and hooks look for them. */
export function withOptions<Uri extends EndpointUri>(uri: Uri, written: Readonly<Config>): Uri {
  const options = Object.entries(written)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]): Param => [name, typeof value === "string" ? value : exactJson(value)]);
  return options.length === 0 ? uri : { ...uri, options, params: [...uri.params, ...options] };
}

/** Interprets the parts of a parsed URI with the schemes and schemas of the plugins. */
export class UriReader {
  private readonly registry: Registry;
  private readonly schemas = createSchemas();

  constructor(registry: Registry) {
    this.registry = registry;
  }

  /**
   * @param options The values of `written.options`, with their types.
   * @throws A `config` error for an unknown scheme or parameter.
   */
  endpoint(written: ParsedUri, options: Readonly<Config>, side: Side): Named {
    const rewritten = this.registry.scheme(written.scheme)?.definition.rewrite?.(written, side);
    const uri = { ...written, ...rewritten, middlewares: written.middlewares };
    const scheme = this.registry.scheme(uri.scheme)?.definition ?? ownScheme(uri, this.registry);
    const found = scheme && this.registry.endpoint(scheme.endpoint);
    if (!scheme || !found) throw unknownScheme(uri.scheme, side, this.registry);

    if (scheme.ownParams) return { name: found.name, config: scheme.config(uri, side) };
    const shape = this.schemas.field(found.definition.schema);
    return { name: found.name, config: withParams(uri, options, side, scheme, shape) };
  }

  /** @throws A `config` error for an unknown middleware or parameter. */
  middleware({ name, params, query }: UriMiddleware, side: Side): Named {
    const custom = name === "custom" ? params.find(([key]) => key === "name")?.[1] : undefined;
    const found = this.registry.middleware(custom ?? name);
    if (!found) throw unknownMiddleware(custom ?? name, this.registry);
    const shape = this.schemas.field(found.definition.schema);
    const own = custom === undefined ? params : params.filter(([key]) => key !== "name");
    if (shape.types.has("string") && !(own.length > 0 && own.every(([key]) => membersOf(shape).includes(key)))) {
      if (query === undefined || query === "") throw configErrors.URI_MIDDLEWARE_VALUE({ name });
      return { name: found.name, config: query };
    }
    const hint = (param: Param): string => {
      const elsewhere = middlewareHint(param[0]);
      return optionHint({ name: param[0], shape, owner: found.name, side, elsewhere }, "it takes");
    };
    return { name: found.name, config: matchParams(own, shape, { name, isForDriver: () => false, hint }).fields };
  }
}

/** An endpoint without a URI scheme uses its name as the scheme and its fields as parameters. */
function ownScheme(uri: ParsedUri, registry: Registry): SchemeDefinition | undefined {
  const endpoint = [uri.scheme, uri.scheme.replaceAll("-", "_")].find((name) => registry.endpoint(name));
  if (endpoint === undefined) return undefined;
  if (uri.body.replaceAll("/", "") !== "") throw configErrors.URI_BODY({ scheme: uri.scheme });
  return { endpoint, config: () => ({}) };
}

function withParams(uri: ParsedUri, options: Readonly<Config>, side: Side, scheme: FieldScheme, shape: Field): Config {
  const derived = scheme.config(uri, side);
  if (uri.params.length === 0) return { ...derived };
  // A URL that is given as a parameter is used verbatim.
  const urlField = uri.params.some(([name]) => name === scheme.driverParams) ? undefined : scheme.driverParams;
  const accepted = urlField === undefined ? [] : scheme.driverParamNames?.(uri, side);

  // An option keeps its type, and validation reports an unknown one at its own line.
  const verbatim = uri.params.filter(([name, text]) => {
    const isOption = uri.options?.some((option) => option[0] === name && option[1] === text);
    return isOption && !needsParsing(name, options[name], shape) && !isForDriver(name, accepted ?? [], []);
  });
  const params = uri.params.filter((param) => !verbatim.includes(param));
  const { fields, driverParams } = matchParams(params, shape, {
    name: uri.scheme,
    isForDriver: (name) => isForDriver(name, accepted, membersOf(shape)),
    hint(param) {
      const others = accepted ?? [];
      const elsewhere = uriPartHint(param[0]);
      return optionHint({ name: param[0], shape, owner: uri.scheme, side, others, elsewhere }, "it takes");
    },
  });
  const repeated = verbatim.find(([name]) => params.some(([other]) => other === name));
  if (repeated)
    throw configErrors.URI_REPEATED({ name: repeated[0], owner: uri.scheme }, { hint: "remove it from the URI" });

  const typed = Object.fromEntries(verbatim.map(([name]) => [name, options[name]]));
  const config = overlay(overlay(derived, fields), typed);
  if (driverParams.length === 0) return config;
  return { ...config, [urlField!]: addToUrl(String(config[urlField!] ?? ""), driverParams) };
}

/** Sets options. Setting one member, such as `csv.header`, keeps the other members of the same object. */
export function overlay(base: Readonly<Config>, options: Readonly<Config>): Config {
  const merged = Object.entries(options).map(([name, value]) => {
    const earlier = base[name];
    return [name, isMap(earlier) && isMap(value) ? { ...earlier, ...value } : value];
  });
  return { ...base, ...Object.fromEntries(merged) };
}

/** Whether an option is read like a parameter: it has a dotted name, or is text in place of a list, a number or a boolean. */
function needsParsing(name: string, value: unknown, shape: Field): boolean {
  const field = declaredMembers(shape).get(name);
  if (!field) return name.includes(".") || name === FORBIDDEN_KEY;
  return typeof value === "string" && field.types.size > 0 && !field.types.has("string");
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

  // A registry that was made in code does not know which packages exist.
  const unregistered = packageFor("scheme", scheme);
  if (unregistered !== undefined) {
    const hint = `pass the plugin of ${unregistered} to createRegistry`;
    return configErrors.URI_SCHEME({ scheme, known: false, installed: false, hint });
  }

  const installed = registry.names("scheme");
  const near = properName(scheme) ?? nearest(scheme, [...installed, ...knownNames("scheme")]);
  const hint = `${nearHint(near, installed)}known schemes: ${installed.join(", ") || "none"}`;
  return configErrors.URI_SCHEME({ scheme, known: false, installed: false, hint });
}

function unknownMiddleware(name: string, registry: Registry): Error {
  const provider = registry.packageFor("middleware", name);
  if (provider !== undefined) return configErrors.URI_MIDDLEWARE({ name, ...missing(provider, registry) });
  const known = [...new Set([...registry.names("middleware"), ...knownNames("middleware")])];
  const hint = uriPartHint(name) ?? suggest(properName(name) ?? name, known);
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
