/**
 * Warnings for habits from the short form and `mqb copy` that mean something else in the long form.
 * @module
 */

import type { Problem } from "@mqb/core";
import { type InputCapabilities, isMap, isMqbError, type MessagePart } from "@mqb/core/plugin";
import { mapTokens } from "@mqb/sdk/unstable";
import type { Path } from "../document/source-map.ts";
import { metadataKeysIn, shortNamesOf, without } from "../fields/short-names.ts";
import { annotationOf, type Component, type EndpointComponent, type LintContext, settingOf } from "./context.ts";
import { problem } from "./lint.ts";

/** Warns about `${metadata:topic}`, which is a header here and the source's topic in the short form. */
export function shortName({ plan, components }: LintContext): Problem[] {
  const configured = components.flatMap((component) => [
    ...metadataKeysIn(Object.keys(component.effects?.writes ?? {})),
    ...Object.keys(settingOf(component, "metadata") ?? {}),
  ]);
  const names = without(shortNamesOf(plan.input.type, plan.input.input ?? {}), configured);
  if (names.size === 0) return [];

  return components.flatMap((component) =>
    [...readsOf(component)].flatMap(([part, path]) => {
      const [name = ""] = metadataKeysIn([part]);
      const key = names.get(name);
      if (key === undefined) return [];

      const message = `"${component.name}" reads the metadata "${name}", which in a route with input and output is a header that a sender may set`;
      const hint = `for the value from "${plan.input.scheme}" write ${key}, as in \${metadata:${key}} or meta["${key}"], or write the route with from and to`;
      return [problem("warning", "MQB_LINT_SHORT_NAME", path, message, hint)];
    }),
  );
}

/** Warns about a list of middlewares that makes more sense from first to last. */
export function reversedList({ endpoints }: LintContext): Problem[] {
  return endpoints.flatMap(({ middlewares }) =>
    middlewares.flatMap((middleware, index) => {
      const later = middlewares.slice(0, index);
      const earlier = middlewares.slice(index + 1);
      return [...readsTooEarly(middleware, earlier, later), ...deduplicatesTooEarly(middleware, later)];
    }),
  );
}

function readsTooEarly(reader: Component, earlier: readonly Component[], later: readonly Component[]): Problem[] {
  return [...readsOf(reader)].flatMap(([part, path]) => {
    const setter = later.find((middleware) => creates(middleware, part));
    if (!setter || [reader, ...earlier].some(({ effects }) => effects?.writes?.[part])) return [];

    const subject = part.replace(/^payload:/, "field ").replace(/^metadata:/, "metadata ");
    const message = `"${reader.name}" reads the ${subject} before "${setter.name}" sets it`;
    return [problem("warning", "MQB_LINT_UNSET", path, message, moveBelow(setter, reader))];
  });
}

/** A field that is computed from itself, or set to a constant such as a new status, probably existed before. */
function creates({ effects }: Component, part: MessagePart): boolean {
  const sources = effects?.writes?.[part];
  if (!sources || sources.includes(part)) return false;
  return part.startsWith("metadata:") || (part.startsWith("payload:") && sources.length > 0);
}

function deduplicatesTooEarly(middleware: Component, later: readonly Component[]): Problem[] {
  if (!middleware.effects?.removesDuplicates) return [];

  // Without a key it removes only redeliveries, which a filter treats like the first delivery.
  const keyOption = annotationOf<string>(middleware, "identity");
  if (keyOption !== undefined && settingOf(middleware, keyOption) == null) return [];

  const filter = later.find(({ effects }) => effects?.selectsBy);
  if (!filter) return [];

  const message = `"${filter.name}" handles messages after "${middleware.name}": a message that it discards still hides later ones with the same key`;
  return [problem("warning", "MQB_LINT_ORDER", filter.path, message, moveBelow(filter, middleware))];
}

function moveBelow(moved: Component, other: Component): string {
  return `middlewares run from last to first: put "${moved.name}" below "${other.name}"`;
}

/** The parts of a message that a component reads, each with the most exact path that is known. */
function readsOf({ effects = {}, leaves, path }: Component): Map<MessagePart, Path> {
  const { selectsBy = [], requires = [], writes = {} } = effects;
  const declared = [...selectsBy, ...requires, ...Object.values(writes).flatMap((sources) => sources ?? [])];
  const reads = new Map(declared.map((part) => [part, path]));

  for (const { value, annotations, path: option } of leaves) {
    if (typeof value !== "string") continue;

    const at = [...path, ...option];
    if (annotations["metadata-key"]) reads.set(`metadata:${value}`, at);
    mapTokens(value, ({ namespace, selector }) => {
      if (namespace === "metadata") reads.set(`metadata:${selector}`, at);
      if (namespace === "payload") reads.set(`payload:${selector.split(".")[0]}`, at);
      return undefined;
    });
  }
  return reads;
}

/** Warns if a route that keeps running or has a schedule could store its position, and does not. */
export function noPosition({ name, plan, endpoints: [input] }: LintContext): Problem[] {
  const runsOnce = plan.options.exitOnEmpty && !plan.schedule;
  if (!input || runsOnce || plan.load) return [];

  const { advances, listener, mirrors, redelivery, positions } = plan.input.input as InputCapabilities;
  const couldResume = plan.input.definition.commands?.resume !== undefined || positions === "replayable";
  if (advances || listener || mirrors || !couldResume) return [];

  // Reading everything again is a way to refresh a target that absorbs it.
  const repeats = plan.schedule !== undefined || redelivery === "durable";
  if (repeats && plan.output.output?.idempotent) return [];

  const consequence = plan.schedule ? "each run reads the same messages again" : "a restart repeats or misses messages";
  const message = `"${input.name}" stores no position, so ${consequence}`;
  const hint = annotationOf<string>(input, "position-hint") ?? positionHint(input, name);
  return [problem("warning", "MQB_LINT_NO_POSITION", input.path, message, hint)];
}

/** Names the options that the source would get in the short form. */
function positionHint({ endpoint, written, name }: EndpointComponent, route: string): string {
  const options = isMap(written) ? written : {};
  const fallback = `see \`mqb describe ${name} --all\` for the options that store one`;

  try {
    const resumed = endpoint.definition.commands?.resume?.(options, route, "file:positions.json") ?? options;
    // A URL can contain a password.
    const added = Object.entries(resumed)
      .filter(([option, value]) => value != null && value !== options[option])
      .map(([option, value]) => (/^[\w.:-]+$/.test(String(value)) ? `${option}: ${value}` : option));
    return added.length === 0 ? fallback : `set ${added.join(" and ")}, or write the route with from and to`;
  } catch (error) {
    if (isMqbError(error)) return fallback;
    throw error;
  }
}
