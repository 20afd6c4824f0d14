import { type Path, type Registry, withAliasDefaults } from "@mqb/core";
import { type EndpointUri, isMap, isMqbError, type References, type Side } from "@mqb/core/plugin";
import { hostPlaceholder } from "@mqb/core/unstable";
import { errors } from "@mqb/sdk";
import type { Environment } from "../document/substitute.ts";
import { configErrors } from "../errors.ts";
import { exactJson } from "../exact.ts";
import { resolveMarks } from "../fields/marks.ts";
import { overlay, UriReader, withOptions } from "../uri/endpoint.ts";
import { rejectLiteralMistakes } from "../uri/literal-mistakes.ts";
import { listChildren } from "../uri/nested.ts";
import { parseUri } from "../uri/parse.ts";
import { withoutSecretsOf } from "../uri/secrets.ts";
import { longForm, replaceAt } from "./long-form.ts";
import { type Child, type Endpoint, LocatedError, located, type RouteTree, type Step } from "./tree.ts";

type Written = Readonly<Record<string, unknown>>;

const MAX_DEPTH = 32;
const DISCARD = "null";
const REFERENCE = "ref";
const ENDPOINT_FORMS = "write a URI, { uri: URI, OPTION: VALUE }, or one endpoint type, as in { switch: … }";

export interface ParseOptions {
  /** Substitutes variables in the URIs under `from` and `to`. A document has substituted its own. */
  readonly environment?: Environment | undefined;
  /** Reads URIs as mq-bridge does: the last `|` runs first, and a nested object is in the long form. */
  readonly routeDefaults?: boolean | undefined;
  readonly references?: References | undefined;
}

interface Position {
  readonly side: Side;
  readonly path: Path;
  readonly depth: number;
  /** A path holds envelopes, whatever its extension: a dead letter without its metadata would lose the failure reason. */
  readonly keepsEnvelopes: boolean;
  /** Set inside a named endpoint, which has the syntax of the long form: the names that led here. */
  readonly names?: readonly string[];
}

/**
 * The first stage: reads the endpoints and steps of a short route.
 * @throws A `LocatedError`.
 */
export function parseRoute(written: Written, registry: Registry, options: ParseOptions): RouteTree {
  const handler = written["handler"] ?? undefined;
  // `to: undefined` is an error, because an unset variable must not discard the handler's results.
  const route = handler !== undefined && !Object.hasOwn(written, "to") ? { ...written, to: "null:" } : written;

  for (const key of ["input", "output", "middlewares"]) {
    if (route[key] === undefined) continue;
    const hint = "a route has either from, steps and to, or input and output";
    throw invalid([key], `"${key}" belongs to the long form, and this route is in the short form`, hint);
  }
  if (route["from"] == null) throw invalid(["from"], 'the route has no "from"', ENDPOINT_FORMS);
  // An empty `to:` in YAML is null, and must not discard the messages.
  if (route["to"] == null) throw invalid(["to"], 'the route has no "to"', 'to discard the messages, write to: "null:"');

  const parser = new Parser(registry, options);
  const endpoint = (key: string, side: Side): Endpoint => {
    const value = route[key];
    const parsed = parser.endpoint(value, { side, path: [key], depth: 0, keepsEnvelopes: key === "dead_letter" });

    const text = typeof value === "string" ? parseUri(value, side, options.environment).text : exactJson(value);
    const named = parser.namedTexts.splice(0).join();
    located([key], () => rejectLiteralMistakes(longForm(parsed), text + named, side, registry));
    return parsed;
  };

  return {
    source: endpoint("from", "input"),
    steps: parser.steps(route["steps"], { side: "output", path: ["steps"], depth: 0, keepsEnvelopes: false }),
    handler,
    target: endpoint("to", "output"),
    deadLetter: route["dead_letter"] == null ? undefined : endpoint("dead_letter", "output"),
    retry: route["retry"],
  };
}

/**
 * Converts a URI to the long form as mq-bridge does, without the defaults of a short route.
 * @throws A `config` error for an unknown scheme, parameter or middleware.
 */
export function endpointFromUri(
  uri: string,
  side: Side,
  registry: Registry,
  environment?: Environment,
): Record<string, unknown> {
  try {
    const parser = new Parser(registry, { environment, routeDefaults: true });
    const endpoint = longForm(parser.endpoint(uri, { side, path: [], depth: 0, keepsEnvelopes: false }));
    return resolveMarks({ [side]: endpoint }, registry)[side]!;
  } catch (error) {
    throw error instanceof LocatedError ? error.cause : error;
  }
}

class Parser {
  /** The named endpoints that were read, as they are written. */
  readonly namedTexts: string[] = [];
  private readonly registry: Registry;
  private readonly options: ParseOptions;
  private readonly uris: UriReader;

  constructor(registry: Registry, options: ParseOptions) {
    this.registry = registry;
    this.options = options;
    this.uris = new UriReader(registry);
  }

  endpoint(written: unknown, position: Position): Endpoint {
    const { side, path, depth } = position;
    if (depth > MAX_DEPTH) throw new LocatedError(path, configErrors.URI_DEPTH({ max: MAX_DEPTH }));
    if (position.names) return this.fromLongForm(written, position);
    if (typeof written === "string") return this.fromUri(written, {}, position);

    if (Array.isArray(written)) {
      if (side === "input") throw invalid(path, "a route has one source", "write a route for each source");
      if (written.length === 0 || written.includes(null))
        throw invalid(path, "the list of targets is empty or has an empty entry", ENDPOINT_FORMS);
      return this.fromObject("fanout", written, path, position);
    }
    if (!isMap(written)) throw invalid(path, "this is not an endpoint", ENDPOINT_FORMS);

    const stepsKey = this.options.routeDefaults ? "middlewares" : "steps";
    const { [stepsKey]: list, ...rest } = written;
    if (rest["middlewares"] !== undefined) {
      const hint = "write steps instead, in the order in which they run";
      throw invalid([...path, "middlewares"], '"middlewares" belongs to the long form', hint);
    }

    const endpoint = this.fromMap(rest, position);
    const steps = this.inOrder(this.steps(list, { ...position, path: [...path, stepsKey] }));
    return Object.hasOwn(rest, REFERENCE)
      ? wrappedBy(steps, endpoint)
      : { ...endpoint, steps: [...endpoint.steps, ...steps] };
  }

  steps(list: unknown, position: Position): Step[] {
    if (list == null) return [];
    if (!Array.isArray(list)) throw invalid(position.path, "the steps must be a list", "start each step with a `-`");

    return list.map((entry: unknown, index) => {
      const path = [...position.path, index];
      if (typeof entry === "string") return this.step(entry, {}, path, position);

      const [first, second] = isMap(entry) ? Object.entries(entry) : [];
      if (!first) throw invalid(path, "a step is a name with its options", "write it as `- filter: amount > 0`");
      if (second) {
        const hint = `indent "${second[0]}" if it is an option of "${first[0]}", or start it with a \`-\` of its own`;
        throw invalid([...path, second[0]], `a step has one name, but found "${first[0]}" and "${second[0]}"`, hint);
      }
      return this.step(first[0], first[1] ?? {}, [...path, first[0]], position);
    });
  }

  /** Reads a named endpoint, or one that is nested in it. */
  private fromLongForm(written: unknown, position: Position): Endpoint {
    const { side, path } = position;
    const { middlewares, ...rest } = isMap(written) ? written : {};
    const [type = side === "output" ? DISCARD : undefined, other] = Object.keys(rest);
    if (!isMap(written) || type === undefined || type === "uri" || other !== undefined)
      throw invalid(path, "a named endpoint is a map with one endpoint type", "write it as in { file: { path: a } }");

    const endpoint = this.fromObject(type, rest[type] ?? {}, [...path, type], position);
    const list = isMap(middlewares) && Object.keys(middlewares).length === 0 ? [] : middlewares;
    return wrappedBy(this.steps(list, { ...position, path: [...path, "middlewares"] }).toReversed(), endpoint);
  }

  /** Returns the endpoint that a `ref` names. Returns `undefined` for an unknown name or a cycle, which validation reports. */
  private fromReference(name: unknown, configPath: Path, position: Position): Endpoint | undefined {
    const { names = [], depth } = position;
    if (typeof name !== "string" || names.includes(name)) return undefined;

    const named = this.options.references?.get(name);
    if (!isMap(named)) return undefined;

    this.namedTexts.push(exactJson(named));
    return this.endpoint(named, {
      ...position,
      path: [...configPath, name],
      depth: depth + 1,
      names: [...names, name],
    });
  }

  private fromMap(written: Written, position: Position): Endpoint {
    const { path } = position;
    const { uri, ...options } = written;
    if (typeof uri === "string") return this.fromUri(uri, options, position);
    if (uri !== undefined) throw invalid([...path, "uri"], '"uri" must be a string', ENDPOINT_FORMS);

    const keys = Object.keys(written);
    const [type = this.options.routeDefaults ? DISCARD : undefined] = keys;
    if (type === undefined || keys.length > 1 || type === "url")
      throw invalid(path, `the endpoint has no "uri"; it has: ${keys.join(", ") || "nothing"}`, ENDPOINT_FORMS);
    return this.fromObject(type, written[type] ?? {}, [...path, type], position);
  }

  private fromUri(text: string, options: Written, position: Position): Endpoint {
    const { side, path, depth, keepsEnvelopes } = position;
    const environment = depth === 0 ? this.options.environment : undefined;
    const parsed = located(path, () => parseUri(text, side, environment));
    const uri = withOptions(keepsEnvelopes ? { ...parsed, bare: false } : parsed, options);

    const read = (): Endpoint => {
      const { name, config } = this.uris.endpoint(uri, options, side);
      const definition = this.registry.endpoint(name)?.definition;
      const nested = this.nested(definition, config, path, position);
      const steps = uri.middlewares
        .map((middleware) => this.uris.middleware(middleware, side))
        .map((step) => this.step(step.name, step.config, [...path, step.name], position));
      return { name, definition, ...nested, configPath: path, side, path, uri, steps: this.inOrder(steps) };
    };

    try {
      return located(path, read);
    } catch (error) {
      if (!(error instanceof LocatedError)) throw error;
      const explanation = error.cause.code === errors.INVALID_URL.code && hostPlaceholder(`${uri.scheme}:${uri.body}`);
      if (explanation) {
        const { message: reason, hint } = explanation;
        throw new LocatedError(error.path, errors.INVALID_URL({ target: uri.scheme, reason }, { hint }));
      }

      // An error of a nested URI may quote a part of this one's password.
      return located(error.path, () =>
        withoutSecretsOf(uri.text, () => {
          throw error.cause;
        }),
      );
    }
  }

  private fromObject(key: string, written: unknown, configPath: Path, position: Position): Endpoint {
    const { side, path } = position;
    const found = this.registry.endpoint(key);
    const name = found?.name ?? key;
    const named = name === REFERENCE ? this.fromReference(written, configPath, position) : undefined;
    if (named) return named;

    let config = found ? withAliasDefaults(found, key, written, side) : written;
    let uri: EndpointUri = withOptions({ scheme: name, body: "", params: [] }, isMap(written) ? written : {});

    if (isMap(config) && !position.keepsEnvelopes && !this.options.routeDefaults) {
      const options = config;
      const implied = located(configPath, () => this.impliedByLocation(name, options, side));
      config = overlay(implied?.config ?? {}, options);
      uri = implied?.uri ?? uri;
    }

    const definition = found?.definition;
    const nested = this.nested(definition, config, configPath, position);
    return { name, definition, ...nested, configPath, side, path, uri, steps: [] };
  }

  /** Gives `{ file: { path: a.csv } }` the defaults of the URI `a.csv`, and likewise an endpoint with a `url`. */
  private impliedByLocation(name: string, written: Written, side: Side) {
    const key = written["url"] === undefined ? "path" : "url";
    const { [key]: location, ...options } = written;
    if (typeof location !== "string") return undefined;

    const [address = ""] = location.split("?", 1);
    const parsed = tryParseUri(address.replaceAll("|", "%7C"), side);
    const scheme = parsed && this.registry.scheme(parsed.scheme)?.definition;
    if (!parsed || scheme?.endpoint !== name || scheme.ownParams) return undefined;

    const uri = withOptions(parsed, options);
    const config = scheme.config(uri, side);
    // A scheme that divides the URL among several options describes another endpoint than the one that was written.
    return config[key] === address ? { uri, config } : undefined;
  }

  private step(key: string, written: unknown, configPath: Path, position: Position): Step {
    const found = this.registry.middleware(key);
    const nested = this.nested(found?.definition, written, configPath, { ...position, keepsEnvelopes: true });
    return { name: found?.name ?? key, definition: found?.definition, ...nested, configPath };
  }

  private nested(definition: (Endpoint | Step)["definition"], written: unknown, configPath: Path, parent: Position) {
    let config = written;
    const children: Child[] = [];

    for (const { at, side, endpoint } of definition ? listChildren(definition, written, parent.side) : []) {
      if (endpoint === DISCARD) config = replaceAt(config, at, null);
      if (endpoint === DISCARD || endpoint == null) continue;

      const position = { ...parent, side, path: [...configPath, ...at], depth: parent.depth + 1 };
      children.push({ at, endpoint: this.endpoint(endpoint, position) });
    }
    return { config, children };
  }

  private inOrder(steps: Step[]): Step[] {
    return this.options.routeDefaults ? steps.toReversed() : steps;
  }
}

/** Adds steps around an endpoint and its own steps, so they run after those of a source, and before those of a target. */
function wrappedBy(steps: readonly Step[], endpoint: Endpoint): Endpoint {
  const own = endpoint.steps;
  return { ...endpoint, steps: endpoint.side === "input" ? [...own, ...steps] : [...steps, ...own] };
}

function tryParseUri(text: string, side: Side): EndpointUri | undefined {
  try {
    return parseUri(text, side);
  } catch (error) {
    if (isMqbError(error)) return undefined;
    throw error;
  }
}

function invalid(path: Path, message: string, hint: string): LocatedError {
  return new LocatedError(path, configErrors.SHORT_FORM({ message }, { hint }));
}
