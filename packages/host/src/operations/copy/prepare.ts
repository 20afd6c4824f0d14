import {
  type CopyEndpoints,
  type CopyFlags,
  checkWithDefaults,
  copyEndpoints,
  endpointFromUri,
  exactJson,
  explainProblems,
  lintRoute,
  namesInUri,
  type ParsedUri,
  parseUri,
  rejectLiteralMistakes,
  secretsOfPlan,
  uriSecrets,
} from "@mqb/config";
import { formatPath, type Problem, type Registry, type ResolvedEndpoint, type RoutePlan } from "@mqb/core";
import { isMap, isMqbError } from "@mqb/core/plugin";
import type { CopySource } from "@mqb/sdk/commands";
import { checkStdio, rejectCode } from "../../configuration/isolation.ts";
import type { HostContext } from "../../context.ts";
import { hostErrors } from "../../errors.ts";
import type { Notice } from "../../operation.ts";
import { discoverPlugins } from "../../plugins/discover.ts";
import { loadRegistry } from "../../plugins/load.ts";
import { splitsArrays, withRowSplit } from "./arrays.ts";
import { appendNotices, checkFiles, needsAppend } from "./files.ts";
import type { CopyInput } from "./input.ts";
import { checkIntent, effectOf, flagsOf, noticesOf, withLast } from "./intent.ts";
import { withLoadMode } from "./load.ts";
import {
  copyIdentity,
  type ResumeKind,
  resumeInput,
  resumesByDefault,
  withoutDeadLetters,
  withoutPosition,
  withoutRecovery,
} from "./resume.ts";
import {
  aliasesIn,
  type MetadataAliases,
  metadataAliases,
  standardTemplates,
  templatesOf,
  withFields,
} from "./spellings.ts";

export const COPY_ROUTE = "copy";
const DEFAULTS = { concurrency: 4, batch_size: 1024 };
const STARTUP_TIMEOUT_SECS = 15;
/** The middlewares that produce the records which `--filter` is about. */
const DECODERS = ["compression", "encryption", "schema_registry", "flatten"];
const SPLITTERS = ["split", "unpack"];

/** A validated copy. Nothing has been opened. */
export interface PreparedCopy {
  readonly registry: Registry;
  /** The argument for `Bridge.route`. */
  readonly config: unknown;
  readonly plan: RoutePlan;
  /** The URIs without their secrets. */
  readonly redacted: { readonly from: string; readonly to: string };
  readonly resume: ResumeKind;
  /** What the source declares about this copy. */
  readonly source: CopySource | undefined;
  /** What the copy changes in its source. */
  readonly effect: string | undefined;
  /** The first lines of the output. */
  readonly notices: readonly Notice[];
  readonly warnings: readonly string[];
  readonly usesStdout: boolean;
  readonly draining: boolean;
  /** The file to empty before the copy starts. */
  readonly overwrites: string | undefined;
  /** The same command, run again, would reject or empty the target file. */
  readonly needsAppend: boolean;
}

type Endpoint = Readonly<Record<string, unknown>>;

/**
 * Converts the two URIs to a route and registers its secrets with the redactor.
 * @throws A `config` error.
 */
export async function prepareCopy(input: CopyInput, context: HostContext): Promise<PreparedCopy> {
  context.redactor.learn([input.source, input.target]);
  context.redactor.addLater(() => uriSecrets(`${input.source} ${input.target}`, context.environment));
  const uris = `${input.source} ${input.target}`;
  const mayUseAliases =
    /meta|key|topic|subject|partition|offset/.test(input.filter ?? "") ||
    /\$\{\s*meta|\{table\}|\|filter\?/i.test(uris);
  const declared = mayUseAliases && !input.route_defaults ? await aliasesOfSource(input, context) : {};
  // A key that `edit` sets keeps its name.
  const aliases = Object.fromEntries(Object.entries(declared).filter(([name]) => !uris.includes(`metadata.${name}=`)));
  const source = standardTemplates(input.source, aliases);
  const target = withFields(standardTemplates(input.target, aliases), input.fields);
  return await planCopy({ ...input, source, target }, aliases, context);
}

/** Returns none for an invalid source, which is reported when the copy is planned. */
async function aliasesOfSource(options: CopyInput, context: HostContext): Promise<MetadataAliases> {
  const { environment } = context;
  const uris = { input: options.source.split("|", 1)[0]!, output: "null:" };
  try {
    const names = (["input", "output"] as const).map((side) =>
      namesInUri(parseUri(uris[side], side, environment), side),
    );
    const registry = await loadRegistry(discoverPlugins(context), ...names);
    const { input, output } = copyEndpoints(uris, flagsOf(options), registry, environment);
    const route = { input, output, exit_on_empty: true };
    return metadataAliases(checkWithDefaults(registry, COPY_ROUTE, route, DEFAULTS).checked.plan?.input.input ?? {});
  } catch (error) {
    if (isMqbError(error)) return {};
    throw error;
  }
}

async function planCopy(options: CopyInput, aliases: MetadataAliases, context: HostContext): Promise<PreparedCopy> {
  const { environment, redactor } = context;
  const { filter } = options;
  const flags = flagsOf(options);
  const source = parseUri(options.source, "input", environment);
  const target = parseUri(options.target, "output", environment);
  const expect = options.route_defaults ? [] : templatesOf(target);
  const names = [namesInUri(source, "input"), namesInUri(target, "output"), namesOfFlags(options, expect)];
  const found = discoverPlugins(context);
  let registry = await loadRegistry(found, ...names);
  // A scheme may hand a URI to that of another plugin.
  const rewritten = [rewrite(source, "input", registry), rewrite(target, "output", registry)];
  if (rewritten.some(({ scheme }, i) => scheme !== [source, target][i]!.scheme && !registry.scheme(scheme))) {
    names.push(namesInUri(rewritten[0]!, "input"), namesInUri(rewritten[1]!, "output"));
    registry = await loadRegistry(found, ...names);
  }
  const written = endpointFromUri(options.source, "input", registry, environment);
  rejectLiteralMistakes(options.source, "input", registry, environment);
  rejectLiteralMistakes(options.target, "output", registry, environment);
  const endpoints = endpointsOf(options, flags, registry, context);
  const forArrays = splitsArrays(endpoints) ? ["split"] : [];
  if (forArrays.length > 0 || endpoints.replacements.some((type) => !registry.endpoint(type)))
    registry = await loadRegistry(found, ...names, { endpoints: endpoints.replacements, middlewares: forArrays });
  const withDefaults = (endpoint: Endpoint): Endpoint =>
    options.route_defaults ? endpoint : withMiddlewareDefaults(endpoint, aliases, registry, endpoints.source);
  const input = withLast(withDefaults(withFilter(endpoints, options, registry)), endpoints.source, flags);
  const { output, plain } = withLoadMode(withDefaults(endpoints.output), options, registry);
  redactor.learn([written, endpoints.input, output]);

  let draining = flags.drain ?? (flags.peek || endpoints.source?.endsByDefault === true || output !== plain);
  // While --wait lasts, the backlog is still being written.
  const drainEnd = options.wait === undefined && !options.route_defaults ? "backlog" : "empty";
  const { concurrency, batch_size, startup_timeout = STARTUP_TIMEOUT_SECS } = options;
  const check = (
    from: Endpoint,
    to = output,
    onError = options.on_error,
    maxAttempts?: number,
  ): ReturnType<typeof checkRoute> =>
    checkRoute(
      registry,
      {
        input: from,
        output: to,
        ...(onError !== undefined && { on_error: onError }),
        ...(maxAttempts !== undefined && { max_attempts: maxAttempts }),
        exit_on_empty: draining,
        drain_end: drainEnd,
        ...(concurrency !== undefined && { concurrency }),
        ...(batch_size !== undefined && { batch_size }),
        startup_timeout_ms: startup_timeout * 1000,
      },
      !options.route_defaults,
    );
  let from = options.resume === false ? withoutPosition(input, registry) : input;
  let resume: ResumeKind = "off";
  if (options.resume ?? (!flags.peek && resumesByDefault(input, registry))) {
    // The defaults of middlewares are no part of the command.
    const target = withoutDeadLetters(withLoadMode(endpoints.output, options, registry).plain, registry);
    const destination = withoutRecovery(target, registry);
    // The id excludes secrets, and only a checked route identifies them.
    const draft = check(resumeInput(input, COPY_ROUTE, output, registry).input, withDefaults(target));
    const id = copyIdentity({ source: withoutRecovery(written, registry), destination, filter }, draft.plan);
    ({ input: from, kind: resume } = resumeInput(input, id, output, registry));
  }
  let route = check(from);
  if (route.plan.input.input!.mirrors && output !== plain && flags.drain === undefined) {
    draining = false;
    route = check(from);
  }
  checkLoadOptions(route.plan, options);
  const described = from === input ? endpoints.source : (endpoints.describe?.(from) ?? endpoints.source);
  checkIntent(route.plan, described, options);
  if (forArrays.length > 0 && hasSenders(route.plan) && registry.middleware("split"))
    route = check((from = withRowSplit(from)));
  const to = withExpected(output, expect, route.plan, registry);
  const onError = options.on_error ?? (stopsByDefault(route.plan) ? "fail" : undefined);
  const maxAttempts = attemptsWithoutRedelivery(route.plan, options);
  if (to !== output || onError !== options.on_error || maxAttempts) route = check(from, to, onError, maxAttempts);
  const { plan } = route;
  const planPeek = (): RoutePlan => check(endpointsOf(options, { ...flags, peek: true }, registry, context).input).plan;
  redactor.addLater(() => secretsOfPlan(plan));
  checkStdio(plan, context);
  if (context.remoteCallers) rejectCode(plan);
  return {
    registry,
    ...route,
    redacted: { from: source.shown, to: target.shown },
    resume,
    warnings: [...route.warnings, ...lossWarnings(plan)],
    source: described,
    effect: effectOf(plan, described),
    notices: [
      ...noticesOf(plan, described, options, planPeek),
      ...(endpoints.notices ?? []).map((text) => ({ text })),
      ...appendNotices(plan, options, context.cwd),
    ],
    usesStdout: exactJson(output).includes('"/dev/stdout"'),
    draining,
    overwrites: checkFiles({ source, target }, plan, options, context.cwd),
    needsAppend: needsAppend(target, plan, options),
  };
}

/** The plugins that the copy itself needs. */
function namesOfFlags({ filter, last }: CopyInput, expect: readonly string[]) {
  const used = { filter, last, edit: expect[0] };
  const middlewares = Object.entries(used).flatMap(([name, value]) => (value === undefined ? [] : [name]));
  return { middlewares, expressions: filter !== undefined };
}

function endpointsOf(
  { source, target, route_defaults }: CopyInput,
  flags: CopyFlags,
  registry: Registry,
  { environment }: HostContext,
): CopyEndpoints {
  if (!route_defaults) return copyEndpoints({ input: source, output: target }, flags, registry, environment);
  const input = endpointFromUri(source, "input", registry, environment);
  return {
    input,
    output: endpointFromUri(target, "output", registry, environment),
    source: undefined,
    replacements: [],
  };
}

function rewrite(uri: ParsedUri, side: "input" | "output", registry: Registry): ParsedUri {
  return { ...uri, ...registry.scheme(uri.scheme)?.definition.rewrite?.(uri, side), middlewares: uri.middlewares };
}

/** A change stream or a followed table has only objects. */
function hasSenders({ input }: RoutePlan): boolean {
  const { changes, mirrors, extendedJson } = input.input!;
  return !changes && !mirrors && !extendedJson;
}

function checkLoadOptions({ load }: RoutePlan, { limit, wait }: CopyInput): void {
  if (load && limit !== undefined)
    throw hostErrors.INVALID_INPUT({ message: "--limit cannot be used with a load, which needs the whole source" });
  if (load?.replaces && wait !== undefined)
    throw hostErrors.INVALID_INPUT({ message: "--wait cannot be used to replace a table: an empty source empties it" });
}

/**
 * Whether a dropped row would be missing from every later run as well. A source that retains nothing once the process
 * has ended is excluded, because stopping would lose the row and those after it.
 */
function stopsByDefault({ input }: RoutePlan): boolean {
  const { advances, redelivery, listener } = input.input!;
  return advances && (redelivery === "durable" || listener);
}

/**
 * By default, a route drops a message after a transient failure if its source cannot redeliver it. A copy retries instead, and
 * one that follows its source does not give up.
 */
function attemptsWithoutRedelivery({ input, options }: RoutePlan, copy: CopyInput): number | undefined {
  const { redelivery, listener } = input.input!;
  if (redelivery !== "none" || listener || copy.route_defaults) return undefined;
  return options.exitOnEmpty ? 12 : 1_000_000;
}

function checkRoute(
  registry: Registry,
  route: Endpoint,
  isStrict: boolean,
): Pick<PreparedCopy, "config" | "plan" | "warnings"> {
  const { config, checked } = checkWithDefaults(registry, COPY_ROUTE, route, DEFAULTS);
  const { plan } = checked;
  const lints = plan ? lintRoute({ name: COPY_ROUTE, config, plan }) : [];
  const errors = [...checked.problems, ...lints].filter(
    (problem) => problem.level === "error" || (isStrict && isIgnored(problem)),
  );
  const warnings = lints.filter(({ code }) => code === "MQB_LINT_LOOP").map(formatProblem);
  if (plan && errors.length === 0) return { config, plan, warnings };
  throw hostErrors.COPY_ROUTE({ problems: explainProblems(errors, config, registry).map(formatProblem) });
}

/** A route only warns about an option that it ignores. A copy would then do something else than it was asked. */
function isIgnored({ level, code }: Problem): boolean {
  if (code === "MQB_LINT_OTHER_SIDE" || code === "MQB_LINT_TEMPLATE") return true;
  return code === "MQB_CONFIG_NO_EFFECT" && level === "warning";
}

function lossWarnings({ input, output }: RoutePlan): string[] {
  const warnings = memoryTopics(output).map(
    (topic) => `the memory topic "${topic}" has no reader, so its rows are lost when this process exits`,
  );
  if (output.type === "response" && input.input?.replies === false)
    warnings.push(`the source "${input.type}" does not support replies: everything sent to "response:" is dropped`);
  return warnings;
}

/** The in-process topics that an output or its nested endpoints write to. */
function memoryTopics({ type, config, children }: ResolvedEndpoint): string[] {
  const memory = type === "memory" ? (config as { readonly topic: string; readonly ipc?: unknown }) : undefined;
  const own = memory && memory.ipc === undefined ? [memory.topic] : [];
  return [...own, ...children.flatMap(memoryTopics)];
}

/** Adds the filter so that it runs as soon as the records are decoded, and after `buffer`. The last entry of the list runs first. */
function withFilter({ input, source }: CopyEndpoints, options: CopyInput, registry: Registry): Endpoint {
  const { filter: expression, on_error: onError } = options;
  if (expression === undefined) return input;
  if (!registry.expressions || !registry.middleware("filter")) throw hostErrors.FILTER_MISSING({});
  try {
    registry.expressions.predicate(expression, { lenient: !options.route_defaults });
  } catch (cause) {
    throw hostErrors.FILTER_INVALID({ expression }, { cause });
  }
  const middlewares = (input["middlewares"] as readonly Endpoint[] | undefined) ?? [];
  // A queue cannot keep a part of a message.
  const decoders = source?.keepsRejected ? DECODERS : [...DECODERS, ...SPLITTERS];
  const decoder = options.route_defaults ? -1 : middlewares.findIndex((one) => decoders.some((name) => name in one));
  const index = decoder >= 0 ? decoder : middlewares.findLastIndex((one) => !Object.hasOwn(one, "buffer")) + 1;
  const filter = {
    expression,
    ...(onError === "drop" && { on_error: onError }),
    ...(source?.keepsRejected && { unmatched: "reject" }),
  };
  return { ...input, middlewares: middlewares.toSpliced(index, 0, { filter }) };
}

/** A target may write null or nothing for a field of its templates that does not exist, so the copy watches them. */
function withExpected(output: Endpoint, expect: readonly string[], plan: RoutePlan, registry: Registry): Endpoint {
  // Nested endpoints have middlewares of their own, and the sink of a mirror must see that nothing changes its rows.
  const isWatched = expect.length > 0 && !plan.output.definition.structural && !plan.input.input!.changes;
  if (!isWatched || !registry.middleware("edit")) return output;
  return {
    ...output,
    middlewares: [{ edit: { expect } }, ...((output["middlewares"] as unknown[] | undefined) ?? [])],
  };
}

/** Applies `MiddlewareCommands.copy`, and gives each filter the aliases that it mentions. */
function withMiddlewareDefaults(
  endpoint: Endpoint,
  all: MetadataAliases,
  registry: Registry,
  source: CopySource | undefined,
): Endpoint {
  const movesRecords = source?.movesRecords === true;
  const middlewares = (endpoint["middlewares"] as readonly Endpoint[] | undefined)?.map((middleware) => {
    const [name, written] = Object.entries(middleware)[0]!;
    const config = registry.middleware(name)?.definition.commands?.copy?.(written, { movesRecords }) ?? written;
    if (name !== "filter" || !isMap(config)) return { [name]: config };
    const aliases = aliasesIn(String(config["expression"]), all);
    return { filter: Object.keys(aliases).length > 0 ? { aliases, ...config } : config };
  });
  return middlewares ? { ...endpoint, middlewares } : endpoint;
}

const SIDE_NAMES: ReadonlyMap<unknown, string> = new Map([
  ["input", "source"],
  ["output", "target"],
]);

function formatProblem({ path, message, hint }: Problem): string {
  const side = SIDE_NAMES.get(path[0]);
  const location = formatPath(side === undefined ? path : [side, ...path.slice(1)]);
  return `${location}: ${message}${hint === undefined ? "" : `; ${hint}`}`;
}
