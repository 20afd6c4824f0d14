/**
 * The flags of `mqb copy`. Endpoints interpret some of them, and the others become steps or options of the target.
 * @module
 */

import { isMqbError } from "@mqb/core/plugin";
import type { CopyRequest, CopySource } from "@mqb/sdk/commands";
import { effectsOf } from "./declarations.ts";
import { canonicalJson } from "./identity.ts";
import {
  addedStep,
  type Endpoint,
  isEncoder,
  located,
  optionsOf,
  roleOf,
  type RouteTree,
  type Scope,
  type Step,
} from "./tree.ts";

const DECODING_ROLES: ReadonlySet<unknown> = new Set(["codec", "unwrap", "split"]);

/** What endpoints learn about the lifecycle of a route or a copy. */
export type Flags = Pick<
  CopyRequest,
  "drain" | "peek" | "last" | "limit" | "filtered" | "overwrite" | "resume" | "route"
>;

/** The flags of one copy. They must not contradict each other. */
export interface CopyOptions extends Partial<Pick<Flags, "drain" | "peek" | "last" | "limit" | "resume">> {
  readonly filter?: string | undefined;
  /** Comma-separated names. */
  readonly fields?: string | undefined;
  /** Replaces the content of a target that supports loads. The caller empties a file. */
  readonly overwrite?: boolean | undefined;
  /** Applies mq-bridge's defaults and its order of `|`. */
  readonly routeDefaults?: boolean | undefined;
}

export function flagsOfCopy(copy: CopyOptions): Flags {
  const { drain, peek = false, last, limit, resume, overwrite = false } = copy;
  return { drain, peek, last, limit, resume, overwrite, filtered: copy.filter !== undefined };
}

/** Adds `--fields` as the last step before the payload is encoded. */
export function withFields(tree: RouteTree, { fields }: CopyOptions, scope: Scope): RouteTree {
  if (fields === undefined) return tree;

  const { target } = tree;
  const added = [addedStep("edit", { keep: fields }, ["--fields"], scope)];
  // In CSV, `address.city` is a column.
  if (fields.includes(".") && optionsOf(target)["format"] === "csv")
    added.push(addedStep("flatten", { separator: "." }, ["--fields"], scope));

  const encoder = target.steps.findIndex(isEncoder);
  const steps = target.steps.toSpliced(encoder < 0 ? target.steps.length : encoder, 0, ...added);
  return { ...tree, target: { ...target, steps } };
}

/** Adds `--filter` as the first step after the records are decoded. */
export function withFilter(tree: RouteTree, copy: CopyOptions, onError: unknown, scope: Scope): RouteTree {
  if (copy.filter === undefined) return tree;

  const { source } = tree;
  const config = onError === "drop" ? { expression: copy.filter, on_error: onError } : { expression: copy.filter };
  const filter = addedStep("filter", config, ["--filter"], scope);

  const decodes = (step: Step): boolean => !copy.routeDefaults && DECODING_ROLES.has(roleOf(step));
  const fillsBatches = (step: Step, index: number): boolean => index === 0 && !!effectsOf(step, scope)?.keepsBatches;
  const index = source.steps.findLastIndex((step, at) => decodes(step) || fillsBatches(step, at)) + 1;
  return { ...tree, source: { ...source, steps: source.steps.toSpliced(index, 0, filter) } };
}

/** Adapts the steps of `--filter` and `--last` to what the source has declared. */
export function withSourceFlags(tree: RouteTree, described: CopySource | undefined, flags: Flags, scope: Scope) {
  let { steps } = tree.source;

  const filter = steps.find(({ configPath }) => configPath[0] === "--filter");
  if (filter && described?.keepsRejected) {
    // The queue keeps what does not match. It cannot keep a part of a message, so the filter must see whole ones.
    const index = steps.findIndex((step) => step === filter || roleOf(step) === "split");
    const rejecting = { ...filter, config: { ...optionsOf(filter), unmatched: "reject" } };
    steps = steps.filter((step) => step !== filter).toSpliced(index, 0, rejecting);
  }

  if (flags.last !== undefined && described?.honorsLast === "scan")
    steps = [addedStep("last", { count: flags.last }, ["--last"], scope), ...steps];

  return { ...tree, source: { ...tree.source, steps } };
}

/**
 * Applies `--overwrite` to a target that supports loads.
 * @throws A `config` error if the target cannot be replaced with its options.
 */
export function withOverwrite(target: Endpoint): Endpoint {
  const apply = target.definition?.commands?.withOverwrite;
  if (!apply) return target;
  return { ...target, config: located(target.configPath, () => apply(optionsOf(target))) };
}

/** Whether a load replaces the content of the target, by `--overwrite` or by the target's own option. */
export function replacesContent(target: Endpoint): boolean {
  if (target.children.some(({ endpoint }) => replacesContent(endpoint))) return true;

  const options = optionsOf(target);
  try {
    const replacing = target.definition?.commands?.withOverwrite?.(options);
    return canonicalJson(replacing) === canonicalJson(options);
  } catch (error) {
    // The target cannot be replaced with these options.
    if (isMqbError(error)) return false;
    throw error;
  }
}
