import {
  checkWithDefaults,
  endpointFromUri,
  exactJson,
  explainProblems,
  lintRoute,
  namesInUri,
  parseUri,
  secretsOfPlan,
  uriSecrets,
} from "@mqb/config";
import { formatPath, type Problem, type Registry, type ResolvedEndpoint, type RoutePlan } from "@mqb/core";
import { checkStdio, rejectCode } from "../../configuration/isolation.ts";
import type { HostContext } from "../../context.ts";
import { hostErrors } from "../../errors.ts";
import { discoverPlugins } from "../../plugins/discover.ts";
import { loadRegistry } from "../../plugins/load.ts";
import { checkFiles, endsAtEof, needsAppend } from "./files.ts";
import type { CopyInput } from "./input.ts";
import { withLoadMode } from "./load.ts";
import {
  copyIdentity,
  type ResumeKind,
  resumeInput,
  resumesByDefault,
  withoutRecovery,
  withoutPosition,
} from "./resume.ts";

export const COPY_ROUTE = "copy";
const DEFAULTS = { concurrency: 4, batch_size: 1024 };
const STARTUP_TIMEOUT_SECS = 15;

/** A validated copy. Nothing has been opened. */
export interface PreparedCopy {
  readonly registry: Registry;
  /** The argument for `Bridge.route`. */
  readonly config: unknown;
  readonly plan: RoutePlan;
  /** The URIs without their secrets. */
  readonly redacted: { readonly from: string; readonly to: string };
  readonly resume: ResumeKind;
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
export async function prepareCopy(options: CopyInput, context: HostContext): Promise<PreparedCopy> {
  const { environment, redactor } = context;
  const { filter } = options;
  redactor.learn([options.source, options.target]);
  redactor.addLater(() => uriSecrets(`${options.source} ${options.target}`, environment));
  if (options.resume && (options.limit !== undefined || options.if_exists === "overwrite"))
    throw hostErrors.INVALID_INPUT({ message: "--resume cannot be used with --limit or --overwrite" });
  const source = parseUri(options.source, "input", environment);
  const target = parseUri(options.target, "output", environment);
  const forFilter = filter === undefined ? {} : { middlewares: ["filter"], expressions: true };
  const names = [namesInUri(source, "input"), namesInUri(target, "output"), forFilter];
  const registry = await loadRegistry(discoverPlugins(context), ...names);
  const unfiltered = endpointFromUri(options.source, "input", registry, environment);
  const input = filter === undefined ? unfiltered : withFilter(unfiltered, filter, options.on_error, registry);
  const written = endpointFromUri(options.target, "output", registry, environment);
  const { output, plain } = withLoadMode(written, options, registry);
  redactor.learn([unfiltered, output]);

  let draining = options.wait !== undefined || (options.drain ?? (endsAtEof(source) || output !== plain));
  const { concurrency, batch_size, startup_timeout = STARTUP_TIMEOUT_SECS } = options;
  const check = (from: Endpoint, to = output, onError = options.on_error): ReturnType<typeof checkRoute> =>
    checkRoute(registry, {
      input: from,
      output: to,
      ...(onError !== undefined && { on_error: onError }),
      exit_on_empty: draining,
      ...(concurrency !== undefined && { concurrency }),
      ...(batch_size !== undefined && { batch_size }),
      startup_timeout_ms: startup_timeout * 1000,
    });
  let from = options.resume === false ? withoutPosition(input, registry) : input;
  let resume: ResumeKind = "off";
  if (options.resume ?? resumesByDefault(input, registry)) {
    const destination = withoutRecovery(plain, registry);
    // The id excludes secrets, and only a checked route identifies them.
    const draft = check(resumeInput(input, COPY_ROUTE, output, registry).input, destination);
    const id = copyIdentity({ source: unfiltered, destination, filter }, draft.plan);
    ({ input: from, kind: resume } = resumeInput(input, id, output, registry));
  }
  let route = check(from);
  if (route.plan.input.input!.mirrors && output !== plain && (options.drain ?? options.wait) === undefined) {
    draining = false;
    route = check(from);
  }
  checkLoadOptions(route.plan, options);
  if (options.on_error === undefined && stopsByDefault(route.plan)) route = check(from, output, "fail");
  const { plan } = route;
  redactor.addLater(() => secretsOfPlan(plan));
  checkStdio(plan, context);
  if (context.remoteCallers) rejectCode(plan);
  return {
    registry,
    ...route,
    redacted: { from: source.shown, to: target.shown },
    resume,
    warnings: [...route.warnings, ...lossWarnings(plan), ...listenerNotice(plan.input)],
    usesStdout: exactJson(output).includes('"/dev/stdout"'),
    draining,
    overwrites: checkFiles({ source, target }, plan, options, context.cwd),
    needsAppend: needsAppend(target, plan, options),
  };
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

function checkRoute(registry: Registry, route: Endpoint): Pick<PreparedCopy, "config" | "plan" | "warnings"> {
  const { config, checked } = checkWithDefaults(registry, COPY_ROUTE, route, DEFAULTS);
  const { plan } = checked;
  const lints = plan ? lintRoute({ name: COPY_ROUTE, config, plan }) : [];
  const errors = [...checked.problems, ...lints].filter((problem) => problem.level === "error");
  const warnings = lints
    .filter(({ code }) => code === "MQB_LINT_LOOP" || code === "MQB_LINT_TEMPLATE")
    .map(formatProblem);
  if (plan && errors.length === 0) return { config, plan, warnings };
  throw hostErrors.COPY_ROUTE({ problems: explainProblems(errors, config, registry).map(formatProblem) });
}

function lossWarnings({ input, output }: RoutePlan): string[] {
  const warnings = memoryTopics(output).map(
    (topic) => `the memory topic "${topic}" has no reader, so its rows are lost when this process exits`,
  );
  if (output.type === "response" && input.input?.replies === false)
    warnings.push(`the source "${input.type}" does not support replies: everything sent to "response:" is dropped`);
  return warnings;
}

/** An `http://` source listens, which surprises users who expect a download. */
function listenerNotice({ type, config }: ResolvedEndpoint): string[] {
  if (type !== "http") return [];
  const { url, path, method } = config as Readonly<Record<string, string | null | undefined>>;
  const accepted = method ? `each ${method} request` : "each request, including GET (restrict this with ?method=POST),";
  return [`listening on ${url}${path ?? ""}: ${accepted} becomes a row`];
}

/** The in-process topics that an output or its nested endpoints write to. */
function memoryTopics({ type, config, children }: ResolvedEndpoint): string[] {
  const memory = type === "memory" ? (config as { readonly topic: string; readonly ipc?: unknown }) : undefined;
  const own = memory && memory.ipc === undefined ? [memory.topic] : [];
  return [...own, ...children.flatMap(memoryTopics)];
}

/** Adds the filter so that it runs before all middlewares except `buffer`. The last entry of the list runs first. */
function withFilter(input: Endpoint, expression: string, onError: CopyInput["on_error"], registry: Registry): Endpoint {
  if (!registry.expressions || !registry.middleware("filter")) throw hostErrors.FILTER_MISSING({});
  try {
    registry.expressions.predicate(expression);
  } catch (cause) {
    throw hostErrors.FILTER_INVALID({ expression }, { cause });
  }
  const middlewares = (input["middlewares"] as readonly Endpoint[] | undefined) ?? [];
  const index = middlewares.findLastIndex((middleware) => !Object.hasOwn(middleware, "buffer")) + 1;
  const filter = onError === "drop" ? { expression, on_error: onError } : expression;
  return { ...input, middlewares: middlewares.toSpliced(index, 0, { filter }) };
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
