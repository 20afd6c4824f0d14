import {
  type CopyOptions,
  checkWithDefaults,
  type Expansion,
  exactJson,
  expandRoute,
  explainProblems,
  isIgnoredOption,
  lintRoute,
  namesInUri,
  type ParsedUri,
  parseUri,
  secretsOfPlan,
  uriSecrets,
} from "@mqb/config";
import { formatPath, type Problem, type Registry, type ResolvedEndpoint, type RoutePlan } from "@mqb/core";
import type { CopySource } from "@mqb/sdk/commands";
import { checkStdio, rejectCode } from "../../configuration/isolation.ts";
import { environmentOfUris } from "../../configuration/references.ts";
import type { HostContext } from "../../context.ts";
import { hostErrors } from "../../errors.ts";
import type { Notice } from "../../operation.ts";
import { discoverPlugins } from "../../plugins/discover.ts";
import { loadOnDemand } from "../../plugins/load.ts";
import { appendNotices, checkFiles, needsAppend } from "./files.ts";
import type { CopyInput } from "./input.ts";
import { checkConsuming, checkIntent, effectOf, flagsOf, noticesOf } from "./intent.ts";

export const COPY_ROUTE = "copy";
const DEFAULTS = { concurrency: 4, batch_size: 1024 };
const STARTUP_TIMEOUT_SECS = 15;
const STDOUT_PATH = /"path":"(?:-|\/dev\/stdout|\/(?:dev|proc\/self)\/fd\/1)"/;

/** A validated copy. Nothing has been opened. */
export interface PreparedCopy {
  readonly registry: Registry;
  /** The argument for `Bridge.route`. */
  readonly config: unknown;
  readonly plan: RoutePlan;
  readonly writtenPath: Expansion["writtenPath"];
  /** The URIs without their secrets. */
  readonly redacted: { readonly from: string; readonly to: string };
  readonly resume: Expansion["resume"];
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

/**
 * Expands and validates the route `{ from: source, to: target }`, and registers its secrets with the redactor.
 * @throws A `config` error.
 */
export async function prepareCopy(input: CopyInput, context: HostContext): Promise<PreparedCopy> {
  const { redactor, cwd } = context;
  redactor.learn([input.source, input.target]);
  redactor.addLater(() => uriSecrets(`${input.source} ${input.target}`, context.environment));
  const environment = environmentOfUris({ source: input.source, target: input.target }, context);

  const flags = flagsOf(input);
  const source = parseUri(input.source, "input", environment);
  const target = parseUri(input.target, "output", environment);
  const expand = (registry: Registry, copy: CopyOptions = flags): Expansion =>
    expandRoute(COPY_ROUTE, shortRoute(input), registry, { copy, environment, baseDir: cwd });

  const found = discoverPlugins(context);
  const { registry, result: expansion } = await loadOnDemand(found, namesOf(source, target, input), (loaded) => {
    checkFilter(input, loaded);
    return expand(loaded);
  });
  redactor.learn([expansion.config]);

  const { config, plan, warnings } = validate(expansion, registry, input);
  redactor.addLater(() => secretsOfPlan(plan));
  checkStdio(plan, context);
  if (context.remoteCallers) rejectCode(plan);

  const planPeek = (): RoutePlan => validate(expand(registry, { ...flags, peek: true }), registry, input).plan;
  const usesStdout = STDOUT_PATH.test(exactJson(expansion.config?.["output"]));
  checkIntent(plan, expansion.source, input);
  if (usesStdout) checkConsuming(plan, expansion.source, input, planPeek);

  return {
    registry,
    config,
    plan,
    writtenPath: (path) => expansion.writtenPath(path),
    redacted: { from: source.shown, to: target.shown },
    resume: expansion.resume,
    warnings: [...warnings, ...lossWarnings(plan)],
    source: expansion.source,
    effect: effectOf(plan, expansion.source),
    notices: [...noticesOf(plan, expansion, input, planPeek), ...appendNotices(plan, input, cwd)],
    usesStdout,
    draining: plan.options.exitOnEmpty,
    overwrites: checkFiles({ source, target }, plan, input, cwd),
    needsAppend: needsAppend(target, plan, input),
  };
}

function shortRoute(input: CopyInput): Readonly<Record<string, unknown>> {
  const { source, target, handler, on_error, batch_size, wait, startup_timeout = STARTUP_TIMEOUT_SECS } = input;
  // Concurrent calls can take effect out of order, so the user has to opt in, as in a route.
  const concurrency = input.concurrency ?? (handler === undefined ? undefined : 1);
  return {
    from: source,
    handler,
    to: target,
    on_error,
    concurrency,
    batch_size,
    // While --wait lasts, the backlog is still being written.
    drain_end: wait === undefined ? undefined : "empty",
    startup_timeout_ms: startup_timeout * 1000,
  };
}

function namesOf(source: ParsedUri, target: ParsedUri, { filter }: CopyInput) {
  return [namesInUri(source, "input"), namesInUri(target, "output"), { expressions: filter !== undefined }];
}

function checkFilter({ filter: expression, route_defaults }: CopyInput, registry: Registry): void {
  const expressions = registry.service("expressions");
  if (expression === undefined) return;
  if (!expressions) throw hostErrors.FILTER_MISSING({});

  try {
    expressions.predicate(expression, { lenient: !route_defaults });
  } catch (cause) {
    throw hostErrors.FILTER_INVALID({ expression }, { cause });
  }
}

function validate(
  expansion: Expansion,
  registry: Registry,
  input: CopyInput,
): Pick<PreparedCopy, "config" | "plan" | "warnings"> {
  if (expansion.error) throw expansion.error;

  const isExpanded = !input.route_defaults;
  const { config, checked } = checkWithDefaults(registry, COPY_ROUTE, expansion.config, DEFAULTS);
  const { plan } = checked;
  const lints = plan ? lintRoute({ name: COPY_ROUTE, config: expansion.linted, plan, isExpanded, isCopy: true }) : [];
  const errors = [...checked.problems, ...lints].filter(
    (problem) => problem.level === "error" || (isExpanded && isIgnoredOption(problem)),
  );

  const format = (problem: Problem): string => formatProblem({ ...problem, path: expansion.writtenPath(problem.path) });
  if (!plan || errors.length > 0)
    throw hostErrors.COPY_ROUTE({ problems: explainProblems(errors, config, registry).map(format) });
  return { config, plan, warnings: lints.filter(({ code }) => code === "MQB_LINT_LOOP").map(format) };
}

function lossWarnings({ input, output }: RoutePlan): string[] {
  const warnings = memoryTopics(output).map(
    (topic) => `the memory topic "${topic}" has no reader, so its rows are lost when this process exits`,
  );
  if (output.type === "response" && input.input?.replies === false)
    warnings.push(`the ${input.scheme} source does not support replies: everything sent to "response:" is dropped`);
  return warnings;
}

/** The in-process topics that an output or its nested endpoints write to. */
function memoryTopics({ type, config, children }: ResolvedEndpoint): string[] {
  const memory = type === "memory" ? (config as { readonly topic: string; readonly ipc?: unknown }) : undefined;
  const own = memory && memory.ipc === undefined ? [memory.topic] : [];
  return [...own, ...children.flatMap(memoryTopics)];
}

const SIDE_NAMES: ReadonlyMap<unknown, string> = new Map([
  ["from", "source"],
  ["to", "target"],
]);

function formatProblem({ path, message, hint }: Problem): string {
  const side = SIDE_NAMES.get(path[0]);
  const location = formatPath(side === undefined ? path : [side, ...path.slice(1)]);
  return `${location}: ${message}${hint === undefined ? "" : `; ${hint}`}`;
}
