import { isDeepStrictEqual } from "node:util";
import {
  type EndpointHints,
  type InputCapabilities,
  type OutputCapabilities,
  resolveInputCapabilities,
  resolveOutputCapabilities,
} from "../contract/capabilities.ts";
import type { Side } from "../contract/context.ts";
import type {
  CheckContext,
  ChildEndpoint,
  EndpointDefinition,
  MiddlewareDefinition,
  References,
  ResolvedChild,
} from "../contract/definition.ts";
import type { MessageEffects } from "../contract/effects.ts";
import type { ExpressionCompiler } from "../contract/expression.ts";
import { hostPlaceholder } from "./host-placeholder.ts";
import { coreErrors } from "../errors/errors.ts";
import { describeError, isMqbError } from "../errors/mqb-error.ts";
import type { Registered, Registry } from "../plugin/registry.ts";
import { leavesGaps } from "./gaps.ts";
import { type EndpointNames, namesOf } from "./label.ts";
import { type Parsed, type ParsedEndpoint, parseEndpoint, reportUnknown } from "./parse-endpoint.ts";
import { formatPath, type Path, splitPath } from "../util/path.ts";
import { Problems } from "./problems.ts";
import { findStore, storeFields } from "./stores.ts";
import { validate } from "./validate.ts";
import { isMap } from "../util/value-type.ts";

export interface ResolvedMiddleware {
  readonly name: string;
  readonly definition: MiddlewareDefinition;
  readonly config: unknown;
  /** The config path, such as `output.middlewares[0].dlq`. */
  readonly path: Path;
  readonly children: readonly ResolvedEndpoint[];
  /** The capabilities of the wrapped consumer or publisher. */
  readonly below: Capabilities;
  readonly effects?: MessageEffects | undefined;
}

/** A validated endpoint. Its capabilities include changes made by its middlewares. */
export interface ResolvedEndpoint extends EndpointNames {
  readonly type: string;
  readonly side: Side;
  readonly definition: EndpointDefinition;
  readonly config: unknown;
  /** The endpoint's path, such as `output`. */
  readonly path: Path;
  /** The path of its options, such as `output.file`. */
  readonly configPath: Path;
  /** In written order. */
  readonly middlewares: readonly ResolvedMiddleware[];
  readonly input?: InputCapabilities;
  readonly output?: OutputCapabilities;
  readonly hints: EndpointHints;
  readonly effects?: MessageEffects | undefined;
  /** Nested endpoints, including those of its middlewares. */
  readonly children: readonly ResolvedEndpoint[];
}

/** An endpoint that was resolved as an input, and so has a source's capabilities. */
export interface ResolvedInput extends ResolvedEndpoint {
  readonly input: InputCapabilities;
}

/** An endpoint that was resolved as an output, and so has a sink's capabilities. */
export interface ResolvedOutput extends ResolvedEndpoint {
  readonly output: OutputCapabilities;
}

export interface ResolveScope extends Pick<CheckContext, "route" | "drain" | "upstream" | "routeInput"> {
  readonly allowFaultInjection: boolean;
  readonly requiredDelivery?: CheckContext["tables"]["requiredDelivery"];
  readonly registry: Registry;
  readonly references: References;
}

const MAX_DEPTH = 32;

/**
 * Validates an endpoint with its middlewares and nested endpoints. Returns `undefined` if it reported an error.
 * @param ancestors The enclosing endpoints, for cycle detection.
 */
export function resolveEndpoint(
  raw: unknown,
  side: Side,
  scope: ResolveScope,
  problems: Problems,
  ancestors: readonly unknown[] = [],
): ResolvedEndpoint | undefined {
  const before = problems.errors.length;
  if (ancestors.length > MAX_DEPTH || (isMap(raw) && ancestors.includes(raw))) {
    const message = `the endpoint refers to itself: ${describeCycle(ancestors, raw)}`;
    return problems.error("MQB_CONFIG_CYCLE", message, "remove the circular reference");
  }
  const parsed = parseEndpoint(raw, side, scope.registry, problems);
  if (!parsed) return undefined;

  const entry = parsed.transport;
  const report = problems.at(...(entry?.path ?? []));
  const found = entry && scope.registry.endpoint(entry.name);
  const names = parsed.middlewares.map((one) => scope.registry.middleware(one.name)?.name ?? one.name);
  const nested = withGaps(parsed, { side, scope, ancestors: [...ancestors, raw], middlewares: names });
  let own: Checked | undefined;
  if (entry && !found) reportUnknown("endpoint", entry.name, scope.registry, report);
  if (found) {
    const only = `"${found.name}" can only be an ${side === "input" ? "output" : "input"}`;
    const hint =
      found.definition.structural && side === "input" ? "for several inputs write one route each" : undefined;
    if (!found.definition[side]) report.error("MQB_CONFIG_WRONG_SIDE", only, hint);
    const written = withAliasDefaults(found, entry.name, entry.config, side);
    own = checkConfig(found, withName(found.definition, written, scope.route), nested, report);
  }
  const middlewares = parsed.middlewares
    .map((one) => resolveMiddleware(one, nested, problems.at(...one.path)))
    .filter((one) => one !== undefined);
  if (!found || !own || problems.errors.length > before) return undefined;

  const { definition, name: type } = found;
  const { config, effects } = own;
  const layers = guarded(report, () => layersOf(definition, side, own, middlewares));
  if (!layers) return undefined;
  const children = [...own.children, ...middlewares.flatMap((one) => one.children)];
  const paths = { path: problems.path, configPath: report.path };
  const shown = namesOf(found, { config, side, children: own.children }, scope.registry);
  return { type, side, definition, config, children, effects, ...paths, ...shown, ...layers };
}

/** Applies `EndpointDefinition.aliasConfig` if `key`, under which the configuration is written, is an alias. */
export function withAliasDefaults(
  { name, definition }: Registered<EndpointDefinition>,
  key: string,
  config: unknown,
  side: Side,
): unknown {
  return key !== name && definition.aliasConfig && isMap(config) ? definition.aliasConfig(config, side) : config;
}

/** The context in which nested endpoints are resolved. */
interface NestedContext {
  readonly side: Side;
  readonly scope: ResolveScope;
  readonly ancestors: readonly unknown[];
  readonly middlewares: readonly string[];
}

/** Sets `hasGaps` for an output that removes messages, and for the endpoints nested in it, but not for its siblings. */
function withGaps({ transport, middlewares }: ParsedEndpoint, nested: NestedContext): NestedContext {
  const { side, scope } = nested;
  const { registry, routeInput } = scope;
  if (side === "input" || !routeInput || routeInput.positions === "none" || routeInput.hasGaps) return nested;

  // The effects are needed before the nested endpoints are resolved. Problems are reported by the full check that follows.
  const effectsOf = (found: RegisteredComponent | undefined, config: unknown) => {
    if (!found?.definition.effects) return undefined;
    const definition = { ...found.definition, children: () => [], check: () => [] };
    return checkConfig({ ...found, definition }, config, nested, new Problems())?.effects;
  };
  const hasGaps = leavesGaps({
    effects: transport && effectsOf(registry.endpoint(transport.name), transport.config),
    middlewares: middlewares.map(({ name, config }) => ({ effects: effectsOf(registry.middleware(name), config) })),
  });
  return hasGaps ? { ...nested, scope: { ...scope, routeInput: { ...routeInput, hasGaps } } } : nested;
}

type CheckedMiddleware = Omit<ResolvedMiddleware, "below">;
type RegisteredComponent = Registered<EndpointDefinition | MiddlewareDefinition>;

interface Checked {
  readonly config: unknown;
  readonly context: CheckContext;
  readonly effects: MessageEffects | undefined;
  readonly children: readonly ResolvedEndpoint[];
}

function resolveMiddleware(parsed: Parsed, nested: NestedContext, report: Problems): CheckedMiddleware | undefined {
  const { side, scope } = nested;
  const found = scope.registry.middleware(parsed.name);
  if (!found) return reportUnknown("middleware", parsed.name, scope.registry, report);
  const { definition, name } = found;
  if (!definition[side]) {
    const other = side === "input" ? "output" : "input";
    const message = `"${name}" is a middleware for the ${other} only; it is configured on an ${side}`;

    // Suggest the middleware that reverses it, if the two are named like `pack` and `unpack`.
    const reverse = name.startsWith("un") ? name.slice(2) : `un${name}`;
    const instead = scope.registry.middleware(reverse)?.definition[side] ? `; an ${side} takes "${reverse}"` : "";
    return report.error("MQB_CONFIG_WRONG_SIDE", message, `move it to the ${other}'s "middlewares"${instead}`);
  }
  const checked = checkConfig(found, parsed.config, nested, report);
  if (!checked) return undefined;
  const { config, children, effects } = checked;
  return { name, definition, config, path: report.path, children, effects };
}

/** Applies the schema, resolves nested endpoints and runs the definition's `check`. */
function checkConfig(
  { name, definition }: RegisteredComponent,
  raw: unknown,
  nested: NestedContext,
  report: Problems,
): Checked | undefined {
  const { side, scope, ancestors, middlewares } = nested;
  const before = report.errors.length;
  const valid = guarded(report, () => validate(definition.schema, raw, name, report));
  if (!definition[side]) return undefined;
  const config = valid ? valid.value : raw;
  const children: ResolvedEndpoint[] = [];
  const resolved: ResolvedChild[] = [];
  const nestedIn = () => definition.children?.(config, side, scope.references);
  for (const child of (valid ? guarded(report, nestedIn) : tryListChildren(nestedIn)) ?? []) {
    const one = resolveEndpoint(child.endpoint, child.side, scope, report.at(...splitPath(child.path)), ancestors);
    if (!one) continue;
    const { type, input, output, hints } = one;
    children.push(one);
    resolved.push({ ...child, type, hints, ...(input ? { input } : {}), ...(output ? { output } : {}) });
  }
  if (!valid) {
    explainUrl(raw, report);
    return undefined;
  }
  for (const { path, url } of storeFields(definition.schema, config)) {
    guarded(report.at(...path), () => findStore(url, scope.registry));
  }
  const { route, drain, allowFaultInjection, routeInput, requiredDelivery } = scope;
  const upstream = ancestors.length === 1 ? scope.upstream : undefined;
  const known = { side, route, drain, allowFaultInjection, routeInput, middlewares, ...(upstream && { upstream }) };
  const context: CheckContext = {
    ...known,
    tables: { requiredDelivery },
    children: resolved,
    path: formatPath(report.path),
    service: scope.registry.service,
  };
  for (const diagnostic of guarded(report, () => definition.check?.(config, context)) ?? []) report.add(diagnostic);
  const isValid = report.errors.length === before;
  if (!isValid) explainUrl(raw, report);
  const effects = isValid ? guarded(report, () => definition.effects?.(config, context)) : undefined;
  return { config, context, children, effects };
}

/** Rewords the errors of a component's `url` if a placeholder in its host has caused them. */
function explainUrl(raw: unknown, report: Problems): void {
  const explanation = isMap(raw) && hostPlaceholder(raw["url"]);
  for (const error of explanation ? report.errors : []) {
    // An error that the definition has thrown has the path of the whole component.
    const isOfUrl = error.code === "MQB_INVALID_URL" && isDeepStrictEqual(error.path, report.path);
    if (isOfUrl || isDeepStrictEqual(error.path, [...report.path, "url"])) Object.assign(error, explanation);
  }
}

/**
 * Returns the expression compiler for a component.
 * @throws A `config` error if no plugin provides one.
 */
export function expressionsOf({ service, path }: Pick<CheckContext, "service" | "path">): ExpressionCompiler {
  const expressions = service("expressions");
  if (!expressions) throw coreErrors.NO_EXPRESSIONS({ path });
  return expressions;
}

/** Lists the nested endpoints of an invalid configuration where possible, so that their errors are reported too. */
function tryListChildren(nestedIn: () => readonly ChildEndpoint[] | undefined): readonly ChildEndpoint[] | undefined {
  try {
    return nestedIn()?.filter(({ endpoint }) => endpoint !== undefined);
  } catch {
    return undefined;
  }
}

/** Calls plugin code and converts a thrown `MqbError` into a diagnostic. */
function guarded<T>(report: Problems, run: () => T): T | undefined {
  try {
    return run();
  } catch (error) {
    if (!isMqbError(error)) throw error;
    const { code, hint } = error;
    const message = describeError(error);
    report.add({ level: "error", code, path: [], message, ...(hint === undefined ? {} : { hint }) });
    return undefined;
  }
}

type Capabilities = InputCapabilities | OutputCapabilities;

function capabilitiesAbove(
  { definition, config }: CheckedMiddleware,
  side: Side,
  below: Capabilities,
): Capabilities | undefined {
  return side === "input"
    ? definition.inputCapabilities?.(below as InputCapabilities, config)
    : definition.outputCapabilities?.(below as OutputCapabilities, config);
}

/** Computes the capabilities at each middleware layer and for the whole chain. */
function layersOf(
  definition: EndpointDefinition,
  side: Side,
  { config, context }: Checked,
  middlewares: readonly CheckedMiddleware[],
): Pick<ResolvedEndpoint, "middlewares" | "input" | "output" | "hints"> {
  let capabilities: Capabilities =
    side === "input"
      ? resolveInputCapabilities(definition.input!.capabilities(config, context))
      : resolveOutputCapabilities(definition.output!.capabilities(config, context));
  const childSizes = definition.structural
    ? context.children.flatMap((child) => child.hints?.defaultBatchSize ?? [])
    : [];
  const hints = {
    ...(childSizes.length > 0 && { defaultBatchSize: Math.max(...childSizes) }),
    ...definition[side]!.hints?.(config, context),
  };
  // The innermost middleware is the last entry of an input and the first entry of an output.
  const innermostFirst = side === "input" ? middlewares.toReversed() : middlewares;
  const layers = innermostFirst.map((one) => {
    const below = capabilities;
    capabilities = capabilitiesAbove(one, side, below) ?? below;
    if ("unsafeBufferReuse" in capabilities && !one.definition.unsafeBufferReuse)
      capabilities = { ...capabilities, unsafeBufferReuse: false };
    return { ...one, below };
  });
  return { [side]: capabilities, hints, middlewares: side === "input" ? layers.reverse() : layers };
}

function withName(definition: EndpointDefinition, config: unknown, route: string): unknown {
  const field = definition.nameField;
  const fields = config ?? {};
  return field && isMap(fields) && fields[field] === undefined ? { ...fields, [field]: route } : config;
}

function describeCycle(ancestors: readonly unknown[], raw: unknown): string {
  const named = (step: unknown): string => {
    const [key, value] = Object.entries(isMap(step) ? step : {}).find(([one]) => one !== "middlewares") ?? [];
    return typeof value === "string" ? `${key} "${value}"` : (key ?? String(step));
  };
  const names = [...ancestors, raw].map(named);
  // Start at the repeated name, or else at the object that contains itself.
  const at = names.indexOf(names.at(-2)!);
  return (at < ancestors.length - 1 ? names.slice(at, -1) : names.slice(Math.max(0, ancestors.indexOf(raw)))).join(
    " -> ",
  );
}
