/**
 * What the endpoints and steps of a route declare about themselves. The expansion decides by that, and never by their names.
 * Each function returns `undefined` for an invalid configuration, which validation reports later.
 * @module
 */

import { type CheckContext, type InputCapabilities, isMqbError, type MessageEffects } from "@mqb/core/plugin";
import { Problems, resolveEndpoint } from "@mqb/core/unstable";
import { longForm } from "./long-form.ts";
import type { Endpoint, Scope, Step } from "./tree.ts";

/** The options of an endpoint or a step, with their defaults. */
export function validConfig({ definition, config }: Endpoint | Step): unknown {
  const result = definition?.schema["~standard"].validate(config);
  return !result || result instanceof Promise || result.issues ? undefined : result.value;
}

/** The capabilities of a source behind its steps. */
export function capabilitiesOf(source: Endpoint, draining: boolean, scope: Scope): InputCapabilities | undefined {
  const known = { ...scope, drain: draining ? {} : undefined, allowFaultInjection: true, requiredDelivery: undefined };
  return resolveEndpoint(longForm(source), "input", known, new Problems())?.input;
}

/** Whether a target stores nothing and only replies to the caller. */
export function onlyReplies(target: Endpoint, scope: Scope): boolean | undefined {
  const known = { ...scope, allowFaultInjection: true, requiredDelivery: undefined };
  return resolveEndpoint(longForm({ ...target, steps: [] }), "output", known, new Problems())?.output?.replyOnly;
}

/** The effects of a step that has its defaults, or of a structural endpoint; also `undefined` if it declares none. */
export function effectsOf(
  { name, definition, config }: Step | Endpoint,
  { route, registry }: Scope,
): MessageEffects | undefined {
  if (!definition?.effects) return undefined;

  const context: CheckContext = {
    route,
    side: definition.input ? "input" : "output",
    allowFaultInjection: true,
    tables: {},
    routeInput: undefined,
    middlewares: [name],
    children: [],
    path: name,
    service: registry.service,
  };
  try {
    const valid = definition.schema["~standard"].validate(config);
    return valid instanceof Promise || valid.issues ? undefined : definition.effects(valid.value, context);
  } catch (error) {
    if (isMqbError(error)) return undefined;
    throw error;
  }
}

/** Whether a step may convert a payload of any shape, as a codec does. One that works on fields expects an object instead. */
export function takesWholePayload(step: Step, scope: Scope): boolean {
  if (step.definition?.preservesPayload || step.definition?.commands?.role === "unwrap") return false;

  const effects = effectsOf(step, scope);
  if (!effects) return true;

  const sources = effects.writes?.payload;
  return sources !== undefined && !sources.some((part) => part.startsWith("payload:"));
}

/** Whether a step changes payloads or removes messages, unlike one that counts, delays or retries them. */
export function changesData(step: Step, scope: Scope): boolean {
  if (!step.definition?.preservesPayload) return true;

  const effects = effectsOf(step, scope);
  return effects?.selectsBy !== undefined || effects?.removesDuplicates === true;
}
