/**
 * The `retry` of a short route: its default store, and the `retry` step that becomes one.
 * @module
 */

import { checkRoute, formatPath, type Path } from "@mqb/core";
import { backoffDelay, isMap } from "@mqb/core/plugin";
import type { RawConfig, StoreRequest } from "@mqb/sdk/commands";
import { readDuration } from "@mqb/sdk/tables";
import { MAX_MEMORY_DELAY_MS } from "@mqb/sdk/unstable";
import { resolveMarks } from "../fields/marks.ts";
import { effectsOf, validConfig } from "./declarations.ts";
import { longForm } from "./long-form.ts";
import { type Endpoint, mapTree, roleOf, type RouteTree, type Scope, type Step } from "./tree.ts";

/** The largest `max_attempts`. */
export const UNLIMITED_ATTEMPTS = 1_000_000;
/** Bounds the list for a multiplier just above 1. The last delay then repeats before it has reached the step's maximum. */
const MAX_DELAYS = 1000;
const UNITS = [
  ["d", 86_400_000],
  ["h", 3_600_000],
  ["m", 60_000],
  ["s", 1000],
] as const;

/** What the expansion changes about the retries of a route. */
export interface ExpandedRetry {
  readonly tree: RouteTree;
  /** They replace the written options of the route. */
  readonly options: RawConfig;
  readonly notices: readonly string[];
  /** Where the user wrote a value of `options`; `undefined` for any other path. */
  writtenPath(path: Path): Path | undefined;
}

interface StepSettings {
  readonly max_attempts: number;
  readonly initial_interval_ms: number;
  readonly max_interval_ms: number;
  readonly multiplier: number;
}

/** A `retry` step whose delays total over 10 seconds. */
interface SlowStep {
  readonly step: Step;
  readonly attempts: number;
  /** The last one repeats. */
  readonly delaysMs: readonly number[];
}

/** Chooses the store of a `retry` with a long delay. If none is safe, validation asks for one. */
export function withDefaultStore(
  tree: RouteTree,
  written: unknown,
  { folder, isTemporary }: Pick<StoreRequest, "folder" | "isTemporary">,
): ExpandedRetry {
  const retry = Array.isArray(written) ? { after: written } : written;
  if (!isMap(retry) || retry["store"] != null || !hasLongDelay(retry["after"])) return unchangedRetry(tree);
  if (folder === undefined && !isTemporary) return unchangedRetry(tree);

  const store = folder === undefined ? "none" : `sqlite:${folder}/retry.db`;
  return {
    tree,
    options: { retry: { ...retry, store } },
    notices: [],
    writtenPath([key, option, ...rest]) {
      if (key !== "retry") return undefined;
      if (option === "store") return [key];
      return option === "after" && Array.isArray(written) ? [key, ...rest] : undefined;
    },
  };
}

function unchangedRetry(tree: RouteTree, notices: readonly string[] = []): ExpandedRetry {
  return { tree, options: {}, notices, writtenPath: () => undefined };
}

function hasLongDelay(after: unknown): boolean {
  const isLong = (delay: unknown): boolean =>
    typeof delay === "string" && (readDuration(delay) ?? 0) > MAX_MEMORY_DELAY_MS;
  return Array.isArray(after) && after.some(isLong);
}

/**
 * Replaces a slow `retry` step with the route's `retry`, because the step sleeps inside the write and so holds up all other
 * messages. It stays wherever the route's retries would do something else.
 * @param config The long form of `tree`.
 */
export function withoutSlowStep(tree: RouteTree, config: RawConfig, mustStay: boolean, scope: Scope): ExpandedRetry {
  const slow = slowStepsOf(tree.target);
  const [first] = slow;
  if (!first || mustStay) return unchangedRetry(tree);

  const replaced = isReplaceable(first.step, tree, scope) && replace(first, tree, config);
  if (replaced && isAccepted(replaced, config, scope)) return replaced;

  const holdsUp = ({ step }: SlowStep): string =>
    `${formatPath(step.configPath)} waits inside the write, so one failing message holds up the others for all of its delays`;
  return unchangedRetry(tree, slow.map(holdsUp));
}

function slowStepsOf({ steps, children }: Endpoint): SlowStep[] {
  return [
    ...steps.flatMap((step) => asSlowStep(step) ?? []),
    ...children.flatMap(({ endpoint }) => slowStepsOf(endpoint)),
  ];
}

function asSlowStep(step: Step): SlowStep | undefined {
  const settings = roleOf(step) === "retry" ? validConfig(step) : undefined;
  if (!hasBackoff(settings)) return undefined;

  const { initial_interval_ms: initialMs, max_interval_ms: maxMs, multiplier } = settings;
  const attempts = Math.min(settings.max_attempts, UNLIMITED_ATTEMPTS);
  const delaysMs = Array.from({ length: Math.min(attempts - 1, MAX_DELAYS) }, (_, retries) =>
    Math.round(backoffDelay({ initialMs, maxMs, multiplier }, retries)),
  );
  const lastMs = delaysMs.at(-1) ?? 0;
  const totalMs = delaysMs.reduce((sum, ms) => sum + ms, lastMs * (attempts - 1 - delaysMs.length));
  if (totalMs <= MAX_MEMORY_DELAY_MS) return undefined;

  return { step, attempts, delaysMs: delaysMs.slice(0, delaysMs.indexOf(lastMs) + 1) };
}

/** Another plugin's step with this role may have other options. */
function hasBackoff(settings: unknown): settings is StepSettings {
  const names = ["max_attempts", "initial_interval_ms", "max_interval_ms", "multiplier"];
  return isMap(settings) && names.every((name) => typeof settings[name] === "number");
}

/**
 * The route repeats the whole write. That would reach the other targets of a step that has only one of them, and pass a step
 * that counts messages again. A `dlq` takes a transient failure only from the step.
 */
function isReplaceable(step: Step, tree: RouteTree, scope: Scope): boolean {
  const { steps } = tree.target;
  if (!steps.includes(step) || steps.some((other) => effectsOf(other, scope)?.hazard)) return false;

  let hasDlq = false;
  mapTree(tree, {
    step(other) {
      hasDlq ||= other.definition?.deadLetters === true;
      return other;
    },
  });
  return !hasDlq;
}

/** The step's attempts replace those of the route, as they did for a write. */
function replace({ step, attempts, delaysMs }: SlowStep, tree: RouteTree, config: RawConfig): ExpandedRetry {
  const { configPath } = step;
  const target = { ...tree.target, steps: tree.target.steps.filter((other) => other !== step) };

  return {
    tree: { ...tree, target },
    options: { retry: { after: delaysMs.map(formatDelay), store: "none" }, max_attempts: attempts },
    notices: [
      `${formatPath(configPath)} has over 10s of delays, so it is the route's retry, with store: none and max_attempts: ${attempts}` +
        (config["handler"] == null ? "" : ", also for the handler"),
    ],
    writtenPath([key]) {
      if (key === "retry") return configPath;
      return key === "max_attempts" ? [...configPath, key] : undefined;
    },
  };
}

/** The planner knows which routes cannot have `retry`. An invalid route keeps its step too, so its errors match its text. */
function isAccepted(
  { tree, options }: ExpandedRetry,
  config: RawConfig,
  { route, registry, references }: Scope,
): boolean {
  const replaced = resolveMarks({ ...config, ...options, output: longForm(tree.target) }, registry);
  return checkRoute(registry, route, replaced, references).plan !== undefined;
}

function formatDelay(ms: number): string {
  const [unit, size] = UNITS.find(([, one]) => ms > 0 && ms % one === 0) ?? ["ms", 1];
  return `${ms / size}${unit}`;
}
