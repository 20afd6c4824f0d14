import { formatPath, type ResolvedMiddleware, type RoutePlan } from "@mqb/core";
import type { Metadata } from "@mqb/core/plugin";
import {
  HANDLER,
  type PlannedStep,
  progressOf,
  referencesSourceMetadata,
  stepId,
  stepsBefore,
} from "@mqb/core/unstable";
import { DEAD_LETTER } from "@mqb/sdk/commands";
import { computesTotals } from "../storing-steps.ts";
import { type Capture, ROUTE_CAPTURE } from "./queue.ts";

const NO_SOURCE_METADATA = "reads metadata of the source that was not stored with it";

/** The part of a route that a letter must pass before it enters a target. */
export interface RemainingSteps {
  /** In the order in which a message passes them. */
  readonly middlewares: readonly ResolvedMiddleware[];
  /** The route's handler follows them. */
  readonly callsHandler: boolean;
}

/**
 * Returns the steps that a letter has not passed on its way to `capture`, or else the reason why it cannot be replayed.
 *
 * The route must begin with exactly the steps that the letter has passed, and the replay applies all others. A letter thus
 * passes each step of the current route once, like a new message: it skips no mask, and no hash is hashed again.
 */
export function remainingSteps(metadata: Metadata, plan: RoutePlan, capture: Capture): RemainingSteps | string {
  const isOfRoute = capture.path === ROUTE_CAPTURE;
  const progress = progressOf(metadata) ?? firstReleaseProgress(metadata, plan, capture);
  if (typeof progress === "string") return progress;

  // The configuration that replays the letters of an application cannot name its handler, which they may have passed.
  const hasHandler = plan.handler !== undefined || progress?.passed.includes(HANDLER);
  const steps = stepsBefore(plan, isOfRoute ? "output" : capture.path, hasHandler) ?? [];

  if (!progress) {
    // mq-bridge records nothing. It has only the `dlq` of a target, and no step that masks fields.
    const isOfMqBridge = !isOfRoute && !metadata.has(DEAD_LETTER.step);
    if (isOfMqBridge && !steps.some(conceals)) return { middlewares: [], callsHandler: false };
    return `it failed in the source, or does not record the steps that it has passed; ${copyBack(0)}`;
  }

  const changed = progress.passed.findIndex((id, index) => !steps[index] || stepId(plan.name, steps[index]) !== id);
  if (changed >= 0) {
    const detail = steps[changed] ? `, starting at ${nameOf(steps[changed])}` : "";
    return `the steps that it has already passed have changed${detail}; restore them for the replay, and put new steps after them`;
  }

  const remedy = copyBack(progress.passed.length);
  if (progress.awaitsHandler && !plan.handler)
    return `it has not passed the route's handler, which is not in this configuration; ${remedy}`;

  // A source adds its metadata only if the route needs it, so it is missing if the need is newer than the letter.
  // A filter would then discard the letter, an edit would write null, and a switch would choose another branch.
  const hasSourceMetadata = metadata.has(DEAD_LETTER.source);
  if (!hasSourceMetadata && referencesSourceMetadata(capture.below))
    return `the target ${NO_SOURCE_METADATA}; ${remedy}`;

  const remaining = steps.slice(progress.passed.length);
  const totals = remaining.find((step) => step.kind === "middleware" && computesTotals(step.middleware));
  if (totals)
    return `${nameOf(totals)} has not counted it, and a replay cannot add to totals; correct its row in the target, and then discard the letter`;

  for (const step of remaining) {
    const obstacle = obstacleOf(step, hasSourceMetadata, isOfRoute);
    if (obstacle) return `it has not passed ${nameOf(step)}, which ${obstacle}; ${remedy}`;
  }
  return {
    middlewares: remaining.flatMap((step) => (step.kind === "middleware" ? [step.middleware] : [])),
    callsHandler: remaining.some(({ kind }) => kind === "handler"),
  };
}

/**
 * Infers the progress of a letter from release 0.1.0, which recorded only the side on which the message failed. As in that
 * release, the steps are taken to be unchanged. Returns `undefined` for a later letter, and for a failure in the source's steps.
 * Returns the reason for a refusal if the replay could skip a mask.
 */
function firstReleaseProgress(
  metadata: Metadata,
  plan: RoutePlan,
  capture: Capture,
): ReturnType<typeof progressOf> | string {
  const step = metadata.get(DEAD_LETTER.step);
  if (metadata.has(DEAD_LETTER.format) || (step !== "output" && step !== "handler")) return undefined;

  // In 0.1.0, a configuration's handler was a step of the target. A letter of the target has therefore not passed it.
  const awaitsHandler = step === "handler" || plan.handler !== undefined;
  const reached = awaitsHandler || capture.path === ROUTE_CAPTURE ? HANDLER : capture.path;
  const passed = stepsBefore(plan, reached) ?? [];

  // Turning that step into the route's handler can move a mask from the target to the source. The letter has not passed such a mask.
  const mask = step === "output" && plan.handler && capture.path === ROUTE_CAPTURE && passed.find(conceals);
  if (mask)
    return `release 0.1.0 did not record whether it has passed ${nameOf(mask)}, which hides fields; for the replay, delete that step if mqb dlq show has the fields hidden, and otherwise move it under to`;

  return { passed: passed.map((one) => stepId(plan.name, one)), awaitsHandler };
}

function copyBack(passedSteps: number): string {
  const warning = passedSteps > 0 ? ", if the steps that it has already passed can run twice, which a hash cannot" : "";
  return `copy it back to the source instead${warning}`;
}

/** Why a replay cannot apply a step. It runs each one as a step of the target. */
function obstacleOf(step: PlannedStep, hasSourceMetadata: boolean, isOfRoute: boolean): string | undefined {
  const sourceOnly = "can run only as messages are read";
  if (step.kind === "branches") return sourceOnly;
  if (step.kind === "handler") return isOfRoute ? undefined : "the letter of a dlq cannot reach";

  // On a target, a codec would encode instead of decode.
  const { definition, config, children } = step.middleware;
  if (step.side === "input" && (!definition.output || definition.commands?.role === "codec")) return sourceOnly;

  if (!hasSourceMetadata && referencesSourceMetadata({ config, children, middlewares: [] })) return NO_SOURCE_METADATA;
  return undefined;
}

function conceals(step: PlannedStep): boolean {
  if (step.kind === "handler") return false;

  const middlewares = step.kind === "branches" ? step.middlewares : [step.middleware];
  return middlewares.some(({ definition, config }) => definition.commands?.conceals?.(config));
}

/** Names a middleware by its path in the long form. */
function nameOf(step: PlannedStep): string {
  if (step.kind === "middleware") return formatPath(step.middleware.path);
  return step.kind === "handler" ? "the route's handler" : "the steps of the source's branches";
}
