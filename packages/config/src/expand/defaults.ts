/**
 * The defaults in which a short route differs from the long form. Each endpoint and step adds its own, through `commands.copy`.
 * @module
 */

import type { InputCapabilities } from "@mqb/core/plugin";
import type { CopyRequest, CopySource, CopyTarget } from "@mqb/sdk/commands";
import { configErrors } from "../errors.ts";
import { exactJson } from "../exact.ts";
import { takesWholePayload } from "./declarations.ts";
import type { Flags } from "./flags.ts";
import { stateNames } from "./position.ts";
import { stepTraitsOf, traitsOf, viewOf } from "./traits.ts";
import {
  addedStep,
  type Child,
  type Endpoint,
  isCodec,
  located,
  mapTree,
  optionsOf,
  type RouteTree,
  type Scope,
  type Step,
  stepsOf,
} from "./tree.ts";

type Role = "source" | "target" | "deadLetter" | "lookup";
type Request = Omit<CopyRequest, "uri" | "peer" | "sameType" | "service">;

/** A reference to a field or to metadata that has no filter, such as `default`, to handle a missing value. */
const PLAIN_TOKEN = /(?<!\$)\$\{(?:payload|metadata):[^}|\\]*\}/g;

/** The kinds of content that come without metadata from a sender. */
const PLAIN_CONTENT: ReadonlySet<unknown> = new Set(["records", "lines", "documents"]);

export interface SourceDefaults {
  readonly source: Endpoint;
  /** What the source declares about this route, if it has a hook. */
  readonly described: CopySource | undefined;
}

/** Configures the source for the target as it is written. */
export function sourceDefaults(tree: RouteTree, flags: Flags, scope: Scope): SourceDefaults {
  const request = { ...flags, steps: stepTraitsOf(stepDefaults(tree, undefined, flags, scope), scope) };
  const { endpoint, results } = configure("source", tree.source, tree.target, request, scope);
  const described = results[0] as CopySource | undefined;

  if (described?.movesRecords && !flags.peek && traitsOf(tree.target).omits === "fields")
    throw configErrors.OMITTED_FIELDS({});
  return { source: endpoint, described };
}

/** Configures the target, and the endpoints of dead letters and lookups, for a source that has its defaults. */
export function targetDefaults(tree: RouteTree, described: CopySource | undefined, flags: Flags, scope: Scope) {
  const request = {
    ...flags,
    drain: flags.drain ?? (flags.peek || described?.endsByDefault === true),
    steps: stepTraitsOf(stepDefaults(tree, undefined, flags, scope), scope),
    isSourceStored: described?.isStored === true,
  };
  const { endpoint, results } = configure("target", tree.target, tree.source, request, scope);

  const forLetters = (written: Endpoint) => configure("deadLetter", written, tree.source, request, scope).endpoint;
  const forStep = ({ definition, config }: Step, { at, endpoint: written }: Child): Endpoint => {
    if (definition?.deadLetters) return forLetters(written);

    const overrides = definition?.commands?.lookup?.(config, at);
    return overrides ? configure("lookup", written, tree.source, { ...request, overrides }, scope).endpoint : written;
  };
  const withNested = (step: Step): Step => ({
    ...step,
    children: step.children.map((child) => ({ ...child, endpoint: forStep(step, child) })),
  });
  const deadLetter = tree.deadLetter && forLetters(tree.deadLetter);

  return {
    tree: mapTree({ ...tree, target: endpoint, deadLetter }, { step: withNested }),
    notices: results.flatMap((result) => result?.notice ?? []),
  };
}

/**
 * Calls the hook of an endpoint and of those nested in it, such as the targets of `fanout`, but not those of its steps.
 * @returns `results` starts with that of the endpoint itself.
 */
function configure(role: Role, written: Endpoint, other: Endpoint, request: Request, scope: Scope) {
  const { side, uri, definition, configPath } = written;
  const { service } = scope.registry;
  const hook = definition?.commands?.copy?.[role];
  const options = optionsOf(written);
  const result = located(configPath, () => hook?.(options, { ...request, ...viewOf(other, written), uri, service }));
  const results: (CopyTarget | undefined)[] = [result];

  const children = written.children.map((child) => {
    if (child.endpoint.side !== side) return child;

    const isReplyUsed = result?.usesRepliesOf !== undefined && result.usesRepliesOf === child.at[0];
    const nesting = isReplyUsed ? "part" : (request.nesting ?? "branch");
    const nested = configure(role, child.endpoint, other, { ...request, nesting }, scope);
    results.push(...nested.results);
    return { ...child, endpoint: nested.endpoint };
  });

  const name = result?.endpoint ?? written.name;
  const config = result && result.config !== options ? result.config : written.config;
  const endpoint: Endpoint = {
    ...written,
    name,
    definition: scope.registry.endpoint(name)?.definition,
    config,
    children,
  };
  return { endpoint, results };
}

export function stepDefaults(
  tree: RouteTree,
  described: CopySource | undefined,
  flags: Flags,
  scope: Scope,
): RouteTree {
  const stateOf = stateNames(flags, scope);
  const request = {
    movesRecords: described?.movesRecords === true,
    mayHaveChanges: mayHaveChanges(tree),
    route: flags.route,
  };

  return mapTree(tree, {
    step(step) {
      const config = located(step.configPath, () =>
        step.definition?.commands?.copy?.(step.config, { ...request, state: stateOf(step) }),
      );
      return { ...step, config: config ?? step.config };
    },
  });
}

export function mayHaveChanges(tree: RouteTree): boolean {
  const { content, storage, hasColumns } = traitsOf(tree.source);
  // Whether a collection is scanned or followed is decided later, with its position.
  const isCollection = storage === "database" && !hasColumns;
  return !PLAIN_CONTENT.has(content) || isCollection || stepsOf(tree).some(isCodec);
}

/**
 * Turns a message with an array of objects into rows if senders chose the payloads, the target needs objects, and no step says
 * what to do with a whole payload.
 */
export function withRowSplit(
  tree: RouteTree,
  described: CopySource | undefined,
  { changes, mirrors, extendedJson }: InputCapabilities,
  scope: Scope,
): RouteTree {
  const { source, target } = tree;
  const hasSenders = described !== undefined && !described.isStored && !changes && !mirrors && !extendedJson;
  const needsWholePayload = (steps: readonly Step[]): boolean => steps.some((step) => takesWholePayload(step, scope));
  if (!hasSenders || needsWholePayload(stepsOf(tree))) return tree;

  const withSplit = (endpoint: Endpoint): Endpoint => {
    const split = addedStep("split", { rows_only: true }, endpoint.path, scope);
    return split.definition ? { ...endpoint, steps: [split, ...endpoint.steps] } : endpoint;
  };
  if (traitsOf(target).content === "records") return { ...tree, source: withSplit(source) };

  // In a mixed fan-out, each branch gets what it would get alone.
  const inBranches = (branch: Endpoint): Endpoint => {
    if (needsWholePayload(branch.steps)) return branch;
    if (traitsOf(branch).content === "records") return withSplit(branch);
    if (!branch.definition?.preservesPayload) return branch;
    return { ...branch, children: branch.children.map(({ at, endpoint }) => ({ at, endpoint: inBranches(endpoint) })) };
  };
  return { ...tree, target: inBranches(target) };
}

/** Adds the defaults that depend on what the finished source can do, to every endpoint that is written to. */
export function withInputDefaults(tree: RouteTree, input: InputCapabilities | undefined): RouteTree {
  const target = input?.changes ? withAppliedChanges(tree.target) : tree.target;

  return mapTree(
    { ...tree, target },
    {
      endpoint(endpoint) {
        const hook = endpoint.side === "output" ? endpoint.definition?.commands?.copy?.forInput : undefined;
        return hook ? { ...endpoint, config: hook(optionsOf(endpoint), input) } : endpoint;
      },
    },
  );
}

/**
 * Makes a target and its branches apply the events of a change source. The endpoints of steps are not changed, because a failed
 * delete or truncate must not remove earlier dead letters.
 */
function withAppliedChanges(target: Endpoint): Endpoint {
  const children = target.children.map(({ at, endpoint }) =>
    endpoint.side === "output" ? { at, endpoint: withAppliedChanges(endpoint) } : { at, endpoint },
  );

  const options = optionsOf(target);
  const applies = options["apply_changes"] == null && target.definition?.commands?.copy?.canApplyChanges?.(options);
  return { ...target, children, config: applies ? { ...options, apply_changes: true } : target.config };
}

/**
 * A target may write null or nothing for a field of its options that does not exist, so a last step watches those fields.
 * @param written The target without its defaults, whose templates may refer to optional values.
 */
export function withFieldWatch(tree: RouteTree, written: Endpoint, input: InputCapabilities, scope: Scope): RouteTree {
  // Nested endpoints have steps of their own, and the sink of a mirror must see that nothing changes its rows.
  if (written.definition?.structural || input.changes) return tree;

  const tokens = exactJson(optionsOf(written)).match(PLAIN_TOKEN) ?? [];
  const expect = [...tokens, ...(traitsOf(written).namedFields ?? [])];
  if (expect.length === 0) return tree;

  const { target } = tree;
  const watch = addedStep("edit", { expect }, target.path, scope);
  return watch.definition ? { ...tree, target: { ...target, steps: [...target.steps, watch] } } : tree;
}
