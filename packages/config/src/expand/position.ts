/**
 * The lifecycle: whether a route ends, and under which name it keeps its position and the state of its steps.
 * @module
 */

import { hash } from "node:crypto";
import { checkRoute, formatPath, type Problem } from "@mqb/core";
import { type InputCapabilities, jsonSchemaOf } from "@mqb/core/plugin";
import { storeScheme } from "@mqb/sdk";
import { type CopySource, type RawConfig, routePositionName, type StepRequest } from "@mqb/sdk/commands";
import { routeFolder } from "@mqb/sdk/unstable";
import { configErrors } from "../errors.ts";
import { capabilitiesOf, effectsOf, onlyReplies } from "./declarations.ts";
import { type Flags, replacesContent } from "./flags.ts";
import { canonicalJson, copyId } from "./identity.ts";
import { type Endpoint, optionsOf, type RouteTree, type Scope, type Step, stepsOf } from "./tree.ts";

/** Where a position is stored. `native`: by the source itself, such as a consumer group. */
export type ResumeKind = "off" | "native" | "cursor" | "external-checkpoint";

export interface Positioned {
  readonly source: Endpoint;
  readonly resume: ResumeKind;
}

/** A short route follows its source and keeps its position, if the source can. */
export function flagsOfRoute({ source, target }: RouteTree, options: RawConfig, { route }: Scope): Flags {
  const commands = source.definition?.commands;
  const overwrite = replacesContent(target);
  const canResume = commands?.resume !== undefined && commands.restartWarning?.(optionsOf(source)) === undefined;
  // A full refresh must read everything.
  const resume = canResume && !overwrite ? true : undefined;

  // A source without a position ends as it does in a copy, so that a table is not read in a loop.
  let drain = resume ? false : undefined;
  if (options["exit_on_empty"] === true || options["schedule"] != null) drain = true;

  return { route, drain, resume, overwrite, peek: false, last: undefined, limit: undefined };
}

/**
 * Configures the source to store its position, or not to.
 * @param written The route without its defaults.
 */
export function withPosition(
  tree: RouteTree,
  written: RouteTree,
  flags: Flags,
  baseDir: string,
  scope: Scope,
): Positioned {
  const { source, target } = tree;
  const commands = source.definition?.commands;
  const options = optionsOf(source);
  if (flags.resume === false) return { source: withoutPosition(source), resume: "off" };
  if (!(flags.resume ?? (!flags.peek && commands?.resumesByDefault?.(options)))) return { source, resume: "off" };
  if (!commands?.resume) throw configErrors.RESUME_UNSUPPORTED({ source: source.name });

  let config: RawConfig;
  if (flags.route === undefined) {
    config = commands.resume(options, copyId(tree, written, baseDir, scope), storeIn(target, scope));
  } else {
    const id = routePositionName(flags.route);
    const store = routeCheckpoint(flags.route);
    config = commands.resume(options, id, store);
    // The default hook of `cursorSource` does not know whether its connector has this option.
    if (config["cursor_id"] === id && hasOption(source, "checkpoint_store"))
      config = { checkpoint_store: store, ...config };
  }
  return { source: { ...source, config }, resume: kindOf(options, config) };
}

/** The default `checkpoint_store` of a short route. */
export function routeCheckpoint(route: string): string {
  return `file:${routeFolder(route)}/position.json`;
}

function hasOption({ definition }: Endpoint, name: string): boolean {
  return definition !== undefined && jsonSchemaOf(definition.schema)?.properties?.[name] !== undefined;
}

/** Returns the implementation of `StepRequest.state` for the steps of one route. */
export function stateNames({ route, overwrite }: Flags, scope: Scope): (step: Step) => StepRequest["state"] {
  const counts = new Map<string, number>();

  return (step) => (subject) => {
    const type = scope.registry.middleware(step.name)?.name ?? step.name;
    const base = `${type}-${hash("sha256", canonicalJson(subject)).slice(0, 8)}`;
    const count = (counts.get(base) ?? 0) + 1;
    counts.set(base, count);

    const name = count === 1 ? base : `${base}-${count}`;
    // A full refresh reads every message again, and must not find it in the state of the previous run.
    const isDurable = route !== undefined && !overwrite;
    return { name, path: isDurable ? `${routeFolder(route)}/${name}` : undefined };
  };
}

/** Says what a restart of a short route repeats or misses. */
export function restartWarnings(
  tree: RouteTree,
  written: RouteTree,
  flags: Flags,
  described: CopySource | undefined,
  scope: Scope,
): Problem[] {
  if (flags.route === undefined || flags.overwrite) return [];

  const input = capabilitiesOf({ ...tree.source, steps: [] }, flags.drain === true, scope);
  if (!input) return [];

  // A caller notices that its request gets no reply.
  if (input.replies && input.redelivery !== "durable" && onlyReplies(tree.target, scope)) return [];

  const { definition, path } = written.source;
  const declared = definition?.commands?.restartWarning?.(optionsOf(written.source));
  const message = declared ?? defaultWarning(tree.source, input);
  if (message === undefined) return [];

  // A step that removes duplicates is the remedy for a source that is read again.
  const isRemedied = described?.isStored && stepsOf(tree).some((step) => effectsOf(step, scope)?.removesDuplicates);
  return [{ level: isRemedied ? "note" : "warning", code: "MQB_LINT_NO_POSITION", path, message }];
}

/**
 * Says which steps of a short route have a lasting effect for a message that is delivered again.
 * @param config The long form of `tree`, whose steps have their sides.
 */
export function replayNotices(tree: RouteTree, config: unknown, { route, overwrite }: Flags, scope: Scope): string[] {
  if (route === undefined || overwrite) return [];

  return stepsOf(tree).flatMap((step) => {
    const { hazard, storesPositions } = effectsOf(step, scope) ?? {};
    if (!hazard || step.definition?.commands?.explain) return [];

    const { name } = step;
    if (!storesPositions)
      return `after a crash or a failed write, unacknowledged messages are replayed, and "${name}" ${hazard.reason}`;
    if (getsPositions(step, tree, config, scope)) return [];
    return `"${name}" gets no positions from the source, so it ${hazard.reason}`;
  });
}

/** Whether the source's positions reach a step, so that it skips the messages that it has already applied. */
function getsPositions(step: Step, { source, target }: RouteTree, config: unknown, scope: Scope): boolean {
  const { plan } = checkRoute(scope.registry, scope.route, config, scope.references);
  const [side, { steps }] = source.steps.includes(step) ? (["input", source] as const) : (["output", target] as const);
  const resolved = plan?.[side].middlewares.toReversed()[steps.indexOf(step)];
  return resolved !== undefined && plan?.storedPositions?.steps?.has(formatPath(resolved.path)) === true;
}

function defaultWarning(source: Endpoint, input: InputCapabilities): string | undefined {
  const { advances, redelivery, listener, isPipe } = input;
  // The caller of a listener and the writer of a pipe notice that the route has stopped.
  if (listener || isPipe) return undefined;
  if (redelivery === "durable" && advances) return undefined;

  if (source.children.length > 0)
    return "nested sources store only the positions that you name, so a restart can repeat or miss their messages; give each one a position, such as group_id or cursor_id";
  if (redelivery !== "durable")
    return "the source retains no messages, so the route misses those that are sent while it is stopped; to keep them, send them through a broker";
  return "the source stores no position, so each start reads everything again; add a deduplication step, or write to a target with a key";
}

function withoutPosition(source: Endpoint): Endpoint {
  const options = optionsOf(source);
  const commands = source.definition?.commands;
  if (commands?.resume) return { ...source, config: commands.resume(options, undefined) };

  const field = ["cursor_id", "checkpoint_store"].find((name) => Object.hasOwn(options, name));
  if (field !== undefined) throw configErrors.NO_RESUME_UNSUPPORTED({ field });
  return source;
}

function kindOf(before: RawConfig, after: RawConfig): ResumeKind {
  if (after === before) return "native";
  if (after["checkpoint_store"] != null) return "external-checkpoint";
  return after["cursor_id"] != null ? "cursor" : "native";
}

/** The store in which a target keeps the position of a copy. A database has none if its plugin provides only a driver. */
function storeIn(target: Endpoint, { registry }: Scope): string | undefined {
  const url = target.definition?.commands?.stateStore?.(optionsOf(target));
  const scheme = storeScheme(url ?? "") ?? "file";
  return scheme === "file" || registry.store(scheme) ? url : undefined;
}
