// A dead letter records the steps that its message has passed. A replay compares that record with the route as it is then,
// and applies the remaining steps, so that it neither skips a step nor applies one twice.

import { scryptSync } from "node:crypto";
import { inspect } from "node:util";
import type { RoutePlan } from "../../config/check-route.ts";
import { formatPath } from "../../util/path.ts";
import type { ResolvedEndpoint, ResolvedMiddleware } from "../../config/resolve.ts";
import { withDescendants } from "../../config/stored-positions.ts";
import type { Side } from "../../contract/context.ts";
import type { Progress } from "../../contract/failures.ts";

/** A part of a route that can change or remove a message. */
export type PlannedStep =
  | { readonly kind: "middleware"; readonly side: Side; readonly middleware: ResolvedMiddleware }
  | { readonly kind: "handler" }
  /** The steps of a source's branches. They count as one, because a message does not record its branch. */
  | { readonly kind: "branches"; readonly middlewares: readonly ResolvedMiddleware[] };

/** The path of the route's handler, and its id in a `Progress`. */
export const HANDLER = "handler";

const digests = new WeakMap<ResolvedMiddleware, string>();

/**
 * Lists the steps that a message passes, in order, until it reaches `path`.
 * @param path `handler`, `output`, or the config path of a middleware.
 * @returns `undefined` if `path` is not on the way from the source to a target, such as the source itself or the endpoint
 * of its lookup, or if it is in a branch of the source.
 */
export function stepsBefore(
  { input, handler, output }: RoutePlan,
  path: string,
  hasHandler = handler !== undefined,
): PlannedStep[] | undefined {
  const steps = sourceSteps(input);
  if (path === HANDLER) return steps;

  const index = steps.findIndex((step) => step.kind === "middleware" && formatPath(step.middleware.path) === path);
  if (index >= 0) return steps.slice(0, index);

  if (hasHandler) steps.push({ kind: "handler" });
  return path === "output" ? steps : targetStepsBefore([output], path, steps);
}

/** The middlewares of the output among {@link stepsBefore}. */
export function outputStepsBefore(plan: RoutePlan, path: string): ResolvedMiddleware[] {
  const steps = stepsBefore(plan, path) ?? [];
  return steps.flatMap((step) => (step.kind === "middleware" && step.side === "output" ? [step.middleware] : []));
}

/** Returns the progress of a message that fails at `path`. See {@link stepsBefore}. */
export function progressAt(plan: RoutePlan, path: string): Progress | undefined {
  const passed = stepsBefore(plan, path)?.map((step) => stepId(plan.name, step));
  return passed && { passed, awaitsHandler: plan.handler !== undefined && !passed.includes(HANDLER) };
}

/** Identifies a step by its name and options, and by its side, because a codec does the opposite on the other one. */
export function stepId(route: string, step: PlannedStep): string {
  if (step.kind === "handler") return HANDLER;
  if (step.kind === "branches") return step.middlewares.map((one) => digestOf(route, one, "input")).join("+");
  return digestOf(route, step.middleware, step.side);
}

/** Hashes options. They may contain a password, so this is a slow password hash: cache the result. */
export function optionsDigest(route: string, options: unknown): string {
  const complete = { depth: null, maxArrayLength: null, maxStringLength: null, breakLength: Number.POSITIVE_INFINITY };
  const text = inspect(options, { ...complete, compact: true, sorted: true });
  return scryptSync(text, route, 8, { cost: 2048 }).toString("hex");
}

function digestOf(route: string, middleware: ResolvedMiddleware, side: Side): string {
  const digest = digests.get(middleware) ?? optionsDigest(route, [side, middleware.name, middleware.config]);
  digests.set(middleware, digest);
  return digest;
}

function sourceSteps(source: ResolvedEndpoint): PlannedStep[] {
  const own = source.middlewares
    .toReversed()
    .filter(affectsMessages)
    .map((middleware): PlannedStep => ({ kind: "middleware", side: "input", middleware }));

  const branches = branchesOf(source);
  if (branches.length === 1) return [...sourceSteps(branches[0]!), ...own];

  const middlewares = branches.flatMap(withDescendants).flatMap((one) => one.middlewares.filter(affectsMessages));
  return middlewares.length > 0 ? [{ kind: "branches", middlewares }, ...own] : own;
}

/** Searches targets for the middleware at `path`, and appends the steps above it to `outer`. */
function targetStepsBefore(
  targets: readonly ResolvedEndpoint[],
  path: string,
  outer: readonly PlannedStep[],
): PlannedStep[] | undefined {
  for (const target of targets) {
    const steps = [...outer];

    for (const middleware of target.middlewares.toReversed()) {
      if (formatPath(middleware.path) === path) return steps;

      const inMiddleware = !middleware.definition.deadLetters && targetStepsBefore(middleware.children, path, steps);
      if (inMiddleware) return inMiddleware;
      if (affectsMessages(middleware)) steps.push({ kind: "middleware", side: "output", middleware });
    }

    const inBranch = targetStepsBefore(branchesOf(target), path, steps);
    if (inBranch) return inBranch;
  }
  return undefined;
}

/** The nested endpoints that carry an endpoint's messages, without those of its middlewares. */
function branchesOf({ side, children, middlewares }: ResolvedEndpoint): ResolvedEndpoint[] {
  return children.filter((child) => child.side === side && !middlewares.some((one) => one.children.includes(child)));
}

/**
 * Whether a middleware can change or remove a message. One that only delays, counts, retries or traces messages is not
 * recorded, so that tuning it does not prevent a replay.
 */
function affectsMessages({ definition, effects }: ResolvedMiddleware): boolean {
  if (!definition.preservesPayload || !effects) return true;

  const { writes = {}, selectsBy, removesDuplicates, removesMessages, hazard } = effects;
  if (selectsBy || removesDuplicates || removesMessages || hazard) return true;

  const onlyAnnotates = Object.entries(writes).every(
    ([part, sources]) => part.startsWith("metadata:") && sources?.length === 1 && sources[0] === "generated",
  );
  return !onlyAnnotates;
}
