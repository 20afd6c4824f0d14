import type { Path, Problem, Registry } from "@mqb/core";
import { type InputCapabilities, isMap, type MqbError, type References, type Side } from "@mqb/core/plugin";
import type { CopySource, RawConfig } from "@mqb/sdk/commands";
import type { Environment } from "../document/substitute.ts";
import { configErrors } from "../errors.ts";
import { resolveMarks } from "../fields/marks.ts";
import { capabilitiesOf } from "./declarations.ts";
import {
  mayHaveChanges,
  sourceDefaults,
  stepDefaults,
  targetDefaults,
  withFieldWatch,
  withInputDefaults,
  withRowSplit,
} from "./defaults.ts";
import {
  type CopyOptions,
  flagsOfCopy,
  replacesContent,
  withFields,
  withFilter,
  withOverwrite,
  withSourceFlags,
} from "./flags.ts";
import { copyId } from "./identity.ts";
import { longForm, writtenPath } from "./long-form.ts";
import { orderNotices, placeSteps } from "./order.ts";
import { parseRoute } from "./parse.ts";
import { flagsOfRoute, replayNotices, restartWarnings, type ResumeKind, withPosition } from "./position.ts";
import { UNLIMITED_ATTEMPTS, withDefaultStore, withoutSlowStep } from "./retry.ts";
import { resolveShortNames } from "./short-names.ts";
import { capabilitiesBeforeStores, storeRequest, withStores } from "./stores.ts";
import { withLastStep } from "./traits.ts";
import { LocatedError, located, type RouteTree, type Scope } from "./tree.ts";

const NO_REFERENCES: References = { get: () => undefined, names: () => [] };
/** Stands for the code that sends or receives. No plugin has an endpoint of this name. */
const APPLICATION = { "the application": {} };

export interface ExpandOptions {
  /** Set for `mqb copy`. Without it, the route has the lifecycle of a service. */
  readonly copy?: CopyOptions | undefined;
  /** Substitutes variables in the URIs under `from` and `to`. A document has substituted its own. */
  readonly environment?: Environment | undefined;
  /** The folder that relative paths start from. */
  readonly baseDir?: string | undefined;
  /** The named endpoints. Each `ref` is replaced by the one that it names. */
  readonly references?: References | undefined;
  /** The caller opens only the target, so no step of it may become an option of the route. */
  readonly targetsOnly?: boolean | undefined;
}

export interface Expansion {
  /** The long form, not yet validated. Absent after an error. */
  readonly config?: Record<string, unknown>;
  /** `config` for lints, in which the `${` of a secret does not look like a template. */
  readonly linted?: Record<string, unknown>;
  /** The error that ended the expansion. It is also in `problems`. */
  readonly error?: MqbError;
  /** Their paths are those of the short form. */
  readonly problems: readonly Problem[];
  /** What the user must know before the first message. */
  readonly notices: readonly string[];
  /** What the source declares about this route. */
  readonly source?: CopySource | undefined;
  readonly resume: ResumeKind;
  /** A digest of what is read and where it goes, as in the name of a copy's position. */
  identity?(): string;
  /** Converts a path in `config` to the path at which the user wrote that value. */
  writtenPath(path: Path): Path;
}

/**
 * Expands the short form of a route to the long form, which the runtime executes. Configurations, `Bridge.route` and
 * `mqb copy` all use it. It opens nothing, and leaves the validation of options to `checkRoute`.
 *
 * @example
 * expandRoute("paid", { from: "orders.csv", steps: [{ filter: "paid" }], to: "paid.jsonl" }, registry).config
 */
export function expandRoute(name: string, route: unknown, registry: Registry, options: ExpandOptions = {}): Expansion {
  const scope = { route: name, registry, references: options.references ?? NO_REFERENCES };
  try {
    return located([], () => runStages(isMap(route) ? route : {}, options, scope));
  } catch (thrown) {
    if (!(thrown instanceof LocatedError)) throw thrown;

    const { path, cause: error } = thrown;
    const problem: Problem = { level: "error", code: error.code, path, message: error.message };
    const problems = [error.hint === undefined ? problem : { ...problem, hint: error.hint }];
    return { error, problems, notices: [], resume: "off", writtenPath: (same) => same };
  }
}

/**
 * Expands one endpoint that is used without a route, as by `Bridge.openPublisher`. It gets the defaults of a copy
 * whose other end has no traits.
 * @throws A `config` error.
 */
export function expandEndpoint(written: unknown, side: Side, registry: Registry, environment?: Environment) {
  const route = side === "input" ? { from: written, to: APPLICATION } : { from: APPLICATION, to: written };
  const { config, error } = expandRoute("direct", route, registry, { copy: {}, environment, targetsOnly: true });
  if (!config) throw error;

  const [moved] = (config[side === "input" ? "output" : "input"] as { middlewares?: object[] }).middlewares ?? [];
  if (moved)
    throw configErrors.STEP_ORDER({ name: Object.keys(moved).join(), reason: `it does not support an ${side}` });
  return config[side] as Record<string, unknown>;
}

function runStages(route: RawConfig, expandOptions: ExpandOptions, scope: Scope): Expansion {
  const { copy, environment, baseDir = "." } = expandOptions;
  const { from: _from, steps: _steps, handler: _handler, to: _to, dead_letter: _deadLetter, ...options } = route;
  const routeDefaults = copy?.routeDefaults === true;
  const notices: string[] = [];

  // Parse. `--filter` and `--fields` are other spellings of a step.
  let tree = parseRoute(route, scope.registry, { environment, routeDefaults, references: scope.references });
  const flags = copy ? flagsOfCopy(copy) : flagsOfRoute(tree, options, scope);
  if (copy) tree = withFields(withFilter(tree, copy, options["on_error"], scope), copy, scope);
  if (!routeDefaults) {
    const resolved = resolveShortNames(tree, flags, scope);
    tree = resolved.tree;
    notices.push(...resolved.notices);
  }
  const written = tree;

  // Defaults, which each end chooses from the traits of the other.
  let described: CopySource | undefined;
  if (!routeDefaults) {
    const configured = sourceDefaults(tree, flags, scope);
    described = configured.described;
    tree = { ...tree, source: configured.source };

    const { tree: withTargets, notices: ofTarget } = targetDefaults(tree, described, flags, scope);
    tree = stepDefaults(withTargets, described, flags, scope);
    notices.push(...ofTarget, ...orderNotices(tree, scope));
    tree = placeSteps(tree, mayHaveChanges(tree), scope);
  }

  // Flags and lifecycle.
  tree = withSourceFlags(tree, described, flags, scope);
  if (copy?.overwrite) tree = { ...tree, target: withOverwrite(tree.target) };
  const { source, resume } = located(tree.source.path, () => withPosition(tree, written, flags, baseDir, scope));
  if (described && source.config !== tree.source.config && described.endpoint === undefined)
    described = sourceDefaults({ ...written, source }, flags, scope).described;
  tree = { ...tree, source };

  // The remaining defaults depend on what the finished source can do. An invalid one fails validation anyway.
  const endsByItself = flags.peek || described?.endsByDefault === true;
  const isRefresh = replacesContent(tree.target);
  const isDrain = flags.drain ?? (endsByItself || isRefresh);
  const positioned = tree;
  const copyIdOf = copy && (() => copyId(positioned, written, baseDir, scope));
  const lifecycle = { isDrain, deletes: described?.deletes === true, copyId: copyIdOf };
  tree = withStores(tree, lifecycle, scope);

  const input = capabilitiesOf(tree.source, isDrain, scope);
  const origin = capabilitiesBeforeStores(tree.source, isDrain, scope) ?? input;
  const draining = flags.drain ?? (isRefresh ? !input?.mirrors : endsByItself);
  if (input && !routeDefaults) {
    tree = withRowSplit(tree, described, input, scope);
    tree = withLastStep(tree, described, scope);
    tree = withFieldWatch(tree, written.target, input, scope);
  }
  if (!routeDefaults) tree = withInputDefaults(tree, input);

  const defaults = {
    on_error: !copy || cannotRepeat(origin) ? "fail" : undefined,
    max_attempts: input && !routeDefaults ? attemptsWithoutRedelivery(tree, input, draining) : undefined,
    exit_on_empty: options["schedule"] == null ? draining : undefined,
    drain_end: routeDefaults ? "empty" : "backlog",
  };

  const retry =
    options["retry"] == null
      ? withoutSlowStep(tree, routeOf(tree, defaults, options), keepsSlowStep(expandOptions, origin, draining), scope)
      : withDefaultStore(tree, options["retry"], storeRequest(tree.source, origin, lifecycle, scope));
  tree = retry.tree;

  const marked = routeOf(tree, defaults, options, retry.options);
  const config = resolveMarks(marked, scope.registry);
  notices.push(...retry.notices, ...replayNotices(tree, config, flags, scope));

  return {
    config,
    linted: marked,
    problems: restartWarnings(tree, written, { ...flags, drain: draining }, described, scope),
    notices: described?.notice === undefined ? notices : [described.notice, ...notices],
    source: described,
    resume,
    identity: () => copyId(tree, written, baseDir, scope),
    writtenPath: (path) => retry.writtenPath(path) ?? writtenPath(tree, path),
  };
}

/** The sender to a listener may wait for the result, and a copy that ends has no other way to outlast a long outage. */
function keepsSlowStep(
  { copy, targetsOnly }: ExpandOptions,
  input: InputCapabilities | undefined,
  draining: boolean,
): boolean {
  if (targetsOnly || input?.listener) return true;
  return copy !== undefined && (draining || copy.routeDefaults === true);
}

/** The long form of a route. Of the options that are set, the last one wins. */
function routeOf({ source, handler, target, deadLetter }: RouteTree, ...options: RawConfig[]): Record<string, unknown> {
  const parts = {
    input: longForm(source),
    handler,
    output: longForm(target),
    dead_letter: deadLetter && longForm(deadLetter),
  };
  const settings = [parts, ...options].flatMap((part) => Object.entries(part));
  return Object.fromEntries(settings.filter(([, value]) => value != null));
}

/**
 * Whether a message that a copy drops would be missing from every later run as well. A source that retains nothing once the
 * process has ended is excluded, because stopping would lose the message and those after it.
 */
function cannotRepeat(input: InputCapabilities | undefined): boolean {
  return input?.advances === true && (input.redelivery === "durable" || input.listener);
}

/**
 * The long form gives up on a message after `max_attempts` if its source cannot redeliver it. The short form does not give up while it
 * follows its source, unless the message can become a dead letter.
 */
function attemptsWithoutRedelivery(tree: RouteTree, input: InputCapabilities, draining: boolean): number | undefined {
  const wouldDrop = input.redelivery === "none" && !input.listener && !tree.deadLetter;
  return wouldDrop && !draining ? UNLIMITED_ATTEMPTS : undefined;
}
