/**
 * What an endpoint learns about the rest of its route. Connectors do not know each other or any middleware, so a third-party
 * plugin that declares the same as a built-in one is treated the same.
 * @module
 */

import type { CopyRequest, CopySource, EndpointTraits, StepTraits } from "@mqb/sdk/commands";
import { exactJson } from "../exact.ts";
import { effectsOf } from "./declarations.ts";
import { longForm } from "./long-form.ts";
import {
  addedStep,
  type Endpoint,
  isCodec,
  isEncoder,
  located,
  optionsOf,
  roleOf,
  type RouteTree,
  type Scope,
  type Step,
} from "./tree.ts";

const TABLE_TOKEN = "${metadata:mqb.change.table}";

/** What `endpoint` sees of the other end of its route. */
export function viewOf(other: Endpoint, endpoint: Endpoint): Pick<CopyRequest, "peer" | "sameType"> {
  const leaves = withBranches(other).filter((node) => branchesOf(node).length === 0);
  const isSameType = leaves.every(({ definition }) => definition === endpoint.definition);
  return { peer: traitsOf(other), sameType: isSameType ? shared(leaves.map(optionsOf)) : undefined };
}

export function traitsOf(endpoint: Endpoint): EndpointTraits {
  const { side, definition, configPath, steps } = endpoint;
  const declared = located(configPath, () => definition?.commands?.traits?.(optionsOf(endpoint), side));
  const traits = { ...sharedTraits(branchesOf(endpoint).map(traitsOf)), ...declared };

  if (side === "output") return textOf(endpoint).includes(TABLE_TOKEN) ? { ...traits, manyTables: true } : traits;

  // A codec may turn the lines of a file into change events, which name their own tables, and a split into other records.
  const hasOtherRecords = steps.some((step) => isCodec(step) || roleOf(step) === "split");
  const isDecoded = traits.storage === "files" && traits.content !== "records" && hasOtherRecords;
  return isDecoded ? { ...traits, name: undefined } : traits;
}

/** @param tree Its steps have their defaults, because only a valid step declares its effects. */
export function stepTraitsOf(tree: RouteTree, scope: Scope): StepTraits {
  const { source, steps: own, handler, target } = tree;
  const targets = withBranches(target);
  const routers = targets.filter((endpoint) => branchesOf(endpoint).length > 0);
  const steps = [...source.steps, ...own, ...targets.flatMap((endpoint) => endpoint.steps)];

  const preserving = steps.filter(({ definition }) => definition?.preservesPayload);
  const changing = steps.filter((step) => !preserving.includes(step) && !isEncoder(step));
  const changesFields = changing.length > 0 || handler !== undefined;

  return {
    readsFields: changesFields || [...preserving, ...routers].some((component) => readsFields(component, scope)),
    changesFields,
    hasCodec: steps.some(isEncoder),
    splits: steps.some((step) => roleOf(step) === "split"),
    storesMetadata: [textOf(target), ...changing.map(ownText)].some((text) => text.includes("${metadata:")),
    mayReadMetadata: (key) =>
      handler !== undefined || steps.some(isOpaque) || namesMetadata(textAfterSource(tree), key),
    hasBranches: routers.length > 0,
  };
}

/** Adds the source's `lastStep` to each branch of the target, before the payload is encoded. */
export function withLastStep(tree: RouteTree, described: CopySource | undefined, scope: Scope): RouteTree {
  const lastStep = described?.lastStep;
  if (!lastStep) return tree;

  const add = (target: Endpoint): Endpoint => {
    const encoder = target.steps.findIndex(isEncoder);
    if (encoder < 0 && branchesOf(target).length > 0)
      return { ...target, children: target.children.map(({ at, endpoint }) => ({ at, endpoint: add(endpoint) })) };

    const { name, config } = lastStep(viewOf(target, tree.source));
    const step = addedStep(name, config, tree.source.path, scope);
    return { ...target, steps: target.steps.toSpliced(encoder < 0 ? target.steps.length : encoder, 0, step) };
  };
  return { ...tree, target: add(tree.target) };
}

/** For a component that preserves payloads. One that declares no effects may read anything. */
function readsFields(component: Step | Endpoint, scope: Scope): boolean {
  const effects = effectsOf(component, scope);
  if (!effects) return true;

  // A value that is computed from the whole payload, such as a hash, needs no fields.
  const { selectsBy = [], requires = [], writes = {} } = effects;
  const parts = [...selectsBy, ...requires, ...Object.values(writes).flat()];
  if (selectsBy.includes("payload") || parts.some((part) => part?.startsWith("payload:"))) return true;

  // The templates of a nested endpoint, such as that of a dlq, are not the step's own.
  return component.children.length === 0 && ownText(component).includes("${payload:");
}

/** Whether a step declares nothing about what it does with a message, like one that an application has registered. */
function isOpaque({ definition }: Step): boolean {
  return !definition?.effects && !definition?.preservesPayload && !definition?.commands;
}

/** The options of everything in a route that gets the source's messages, as JSON. */
function textAfterSource({ source, steps, target, deadLetter, retry }: RouteTree): string {
  const withAllSteps = { ...target, steps: [...source.steps, ...steps, ...target.steps] };
  return exactJson([longForm(withAllSteps), deadLetter ? longForm(deadLetter) : null, retry ?? null]);
}

/** Finds `${metadata:KEY}`, `meta.KEY`, `meta["KEY"]`, an option whose value is the key, and `meta` as a whole. */
function namesMetadata(json: string, key: string): boolean {
  const name = key.replace(/\W/g, "\\$&");
  const forms = [
    String.raw`\b(?:meta|metadata|header)\W{1,4}${name}(?![\w-])`,
    `"${name}"(?!:)`,
    String.raw`(?<![\w.:/-])meta(?![\w.-]|\[\\?["']|":)`,
  ];
  return new RegExp(forms.join("|"), "i").test(json);
}

/** The endpoints to which a structural target, such as a fan-out, passes its payloads unchanged. */
function branchesOf({ definition, children }: Endpoint): Endpoint[] {
  return definition?.preservesPayload ? children.map(({ endpoint }) => endpoint) : [];
}

function withBranches(endpoint: Endpoint): Endpoint[] {
  return [endpoint, ...branchesOf(endpoint).flatMap(withBranches)];
}

function sharedTraits(branches: readonly EndpointTraits[]): EndpointTraits {
  if (branches.length === 0) return {};

  // A table and a JSON Lines file still agree on one JSON value per message.
  const takesJson = branches.every(({ content }) => content === "records" || content === "lines");
  // A message may reach only the branch that omits a part of it.
  const omits = branches.find((branch) => branch.omits)?.omits;
  return { content: takesJson ? "lines" : undefined, ...shared(branches), omits };
}

/** The members that have the same value in all objects. */
function shared<T extends object>([first, ...others]: readonly T[]): Partial<T> {
  const entries = Object.entries(first ?? {});
  const common = entries.filter(([name, value]) => others.every((other) => other[name as keyof T] === value));
  return Object.fromEntries(common) as Partial<T>;
}

function ownText({ config }: Step | Endpoint): string {
  return exactJson(config ?? null);
}

/** The options of an endpoint and of those nested in it. */
function textOf(endpoint: Endpoint): string {
  return exactJson(longForm({ ...endpoint, steps: [] }));
}
