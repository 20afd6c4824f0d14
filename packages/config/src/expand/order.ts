/**
 * Gives each step its side. The steps of `from`, of the route and of `to` form one list, which is cut once: the steps before the
 * cut wrap the source, and the others wrap the target. Every cut keeps the written order, so the only question is whether one
 * exists that gives each step a side on which it can run.
 *
 * The steps that handle a failed write are not part of that list, because only one nesting of them works. Neither is a
 * tracing step of the route, which runs on both sides.
 * @module
 */

import type { Side } from "@mqb/core/plugin";
import { configErrors } from "../errors.ts";
import { changesData, effectsOf } from "./declarations.ts";
import { traitsOf } from "./traits.ts";
import {
  type Endpoint,
  isCodec,
  LocatedError,
  mapTree,
  roleOf,
  type RouteTree,
  type Scope,
  type Step,
  stepsOf,
} from "./tree.ts";

const NOUNS: Readonly<Record<Side, string>> = { input: "source", output: "target" };
const TWO_ROUTES = "change the order, or use two routes with a queue between them";

/**
 * @param mayHaveChanges The source is a change stream, or can forward one.
 * @throws A `LocatedError` for an order that cannot be honored.
 */
export function placeSteps(tree: RouteTree, mayHaveChanges: boolean, scope: Scope): RouteTree {
  const hasHandler = tree.handler !== undefined;
  const wrappers = stepsOf(tree).filter(wrapsWrite);
  const tracers = tree.steps.filter((step) => roleOf(step) === "trace");
  const ordered = stepsOf(tree).filter((step) => !wrapsWrite(step) && !tracers.includes(step));
  const sides = ordered.map((step) => requiredSide(step, tree));

  const earliest = sides.lastIndexOf("input") + 1;
  const latest = sides.includes("output") ? sides.indexOf("output") : ordered.length;
  const [lastOnSource, firstOnTarget] = [ordered[earliest - 1], ordered[latest]];
  if (lastOnSource && firstOnTarget && earliest > latest) {
    const reason = `it runs as messages are read, so it cannot follow "${firstOnTarget.name}", which runs as they are written`;
    throw misplaced(lastOnSource, reason, TWO_ROUTES);
  }

  const undecided = ordered.slice(earliest, latest).find(isCodec);
  if (undecided) {
    const hint = `write from: { uri: …, steps: [${undecided.name}: …] } to decode, or the same under to, to encode`;
    throw misplaced(undecided, "it can decode or encode, and its position does not say which", hint);
  }

  const beforeTarget = ordered.filter((step) => !tree.target.steps.includes(step)).length;
  if (hasHandler && firstOnTarget && latest < beforeTarget)
    throw misplaced(firstOnTarget, "it cannot run before the route's handler", "move it to the steps of to");
  if (hasHandler && lastOnSource && earliest > beforeTarget)
    throw misplaced(lastOnSource, "it cannot run after the route's handler", "move it to the route's steps");

  // A dlq takes only the failures of the steps that it wraps, so it gets as many as is safe.
  let preferred = beforeTarget;
  if (!hasHandler && wrappers.some(writesDeadLetters)) {
    const staysOutside = (step: Step): boolean => tree.source.steps.includes(step) || precedesLetters(step, scope);
    preferred = ordered.slice(0, beforeTarget).findLastIndex(staysOutside) + 1;
  }

  // A letter would otherwise have the columns that the target's own steps hide, together with the keys of the event.
  // Behind a broker, a dlq keeps its place: it must still take a payload that the step rejects because it is not JSON.
  const { content, storage } = traitsOf(tree.source);
  const isFromDatabase = content === "changes" || storage === "database";
  const hasLetters = tree.deadLetter !== undefined || (isFromDatabase && wrappers.some(writesDeadLetters));
  if (!hasHandler && hasLetters && mayHaveChanges) preferred = Math.max(preferred, ordered.findLastIndex(conceals) + 1);

  const cut = Math.min(Math.max(preferred, earliest), latest);
  const onSource = withTracers(ordered.slice(0, cut), tracers);
  const source = { ...tree.source, steps: stepsOf(tree).filter((step) => onSource.includes(step)) };
  const target = { ...tree.target, steps: [...withTracers(ordered.slice(cut), tracers), ...wrappers] };
  return mapTree({ ...tree, source, steps: [], target }, { endpoint: nestWrappers });
}

/** Adds the route's tracing steps to one side, unless that side has its own. */
function withTracers(steps: readonly Step[], tracers: readonly Step[]): Step[] {
  const missing = tracers.filter((tracer) => !steps.some(({ name }) => name === tracer.name));
  return [...missing, ...steps];
}

/** mq-bridge runs the `|` parts of a URI from right to left. Returns a notice for each URI where that gives another result. */
export function orderNotices({ source, target }: RouteTree, scope: Scope): string[] {
  return [source, target].flatMap(({ uri, steps }) => {
    const inUri = steps.slice(0, uri.middlewares?.length ?? 0);
    const names = inUri.filter((step) => changesData(step, scope)).map((step) => step.name);
    return names.length > 1 ? [`steps run in the written order: ${names.join(", then ")}`] : [];
  });
}

/** Orders the steps of one endpoint: dead letters around everything, and retries around each timed attempt. */
function nestWrappers(endpoint: Endpoint): Endpoint {
  const { side, steps } = endpoint;
  const unsupported = steps.find(({ definition }) => definition && !definition[side]);
  if (unsupported)
    throw misplaced(unsupported, `it cannot run on a nested ${NOUNS[side]}`, "move it to the route's steps");

  const depthOf = (step: Step): number => {
    if (writesDeadLetters(step)) return 0;
    if (roleOf(step) === "retry") return 2;
    return roleOf(step) === "attempt" ? 3 : 1;
  };
  // A failure travels outward, so of two wrappers of one kind, the one that is written first must be the inner one.
  const ordered = [...steps.filter((step) => !wrapsWrite(step)), ...steps.filter(wrapsWrite).toReversed()];
  return { ...endpoint, steps: ordered.toSorted((a, b) => depthOf(a) - depthOf(b)) };
}

function requiredSide(step: Step, { source, target }: RouteTree): Side | undefined {
  const { definition } = step;
  if (!definition) return undefined;
  if (!definition.output) return "input";
  if (!definition.input) return "output";

  if (isCodec(step) && source.steps.includes(step)) return "input";
  return isCodec(step) && target.steps.includes(step) ? "output" : undefined;
}

/** A letter has the message as the dlq received it, and a replay passes it through the wrapped steps again. */
function precedesLetters(step: Step, scope: Scope): boolean {
  return conceals(step) || effectsOf(step, scope)?.hazard !== undefined;
}

function conceals({ definition, config }: Step): boolean {
  return definition?.commands?.conceals?.(config) === true;
}

function wrapsWrite(step: Step): boolean {
  return writesDeadLetters(step) || roleOf(step) === "retry" || roleOf(step) === "attempt";
}

function writesDeadLetters({ definition }: Step): boolean {
  return definition?.deadLetters === true;
}

function misplaced({ name, configPath }: Step, reason: string, hint: string): LocatedError {
  return new LocatedError(configPath, configErrors.STEP_ORDER({ name, reason }, { hint }));
}
