/**
 * The default store of the steps that acknowledge messages before the target has them. Their rows must last as long as the
 * source's position does, so it is chosen after the position.
 * @module
 */

import type { InputCapabilities } from "@mqb/core/plugin";
import type { StoreRequest } from "@mqb/sdk/commands";
import { routeFolder } from "@mqb/sdk/unstable";
import { capabilitiesOf } from "./declarations.ts";
import { routeCheckpoint } from "./position.ts";
import { type Endpoint, located, optionsOf, type RouteTree, type Scope, type Step } from "./tree.ts";

export interface Lifecycle {
  readonly isDrain: boolean;
  /** An ack deletes the message, so the checkpoint of a source that has one cannot bring it back. */
  readonly deletes: boolean;
  /** Set for a copy. */
  readonly copyId: (() => string) | undefined;
}

/** Calls `withStore` of the source's steps. */
export function withStores(tree: RouteTree, lifecycle: Lifecycle, scope: Scope): RouteTree {
  const { source } = tree;

  const steps: Step[] = [];
  for (const step of source.steps) {
    const withStore = step.definition?.commands?.withStore;
    if (!withStore) {
      steps.push(step);
      continue;
    }

    const input = capabilitiesOf({ ...source, steps }, lifecycle.isDrain, scope);
    const request = storeRequest(source, input, lifecycle, scope);
    steps.push({ ...step, config: located(step.configPath, () => withStore(step.config, request)) });
  }
  return { ...tree, source: { ...source, steps } };
}

/**
 * Says where the rows of a route can be kept.
 * @param input The capabilities of `source` below the rows.
 */
export function storeRequest(
  source: Endpoint,
  input: InputCapabilities | undefined,
  { isDrain, deletes, copyId }: Lifecycle,
  { route, registry }: Scope,
): StoreRequest {
  const isInFolder = !copyId && !deletes && optionsOf(source)["checkpoint_store"] === routeCheckpoint(route);
  return {
    // An invalid source fails validation anyway, which must not also ask for a store.
    isTemporary: !input || ((copyId !== undefined || isDrain) && !continuesInNextRun(input)),
    folder: isInFolder && input?.advances ? routeFolder(route) : undefined,
    copyId: copyId?.(),
    service: registry.service,
  };
}

/**
 * The capabilities below the first step that stores messages, which hides how the source treats failures.
 * @returns `undefined` if there is no such step.
 */
export function capabilitiesBeforeStores(
  source: Endpoint,
  isDrain: boolean,
  scope: Scope,
): InputCapabilities | undefined {
  const index = source.steps.findIndex(({ definition }) => definition?.commands?.stores !== undefined);
  return index < 0 ? undefined : capabilitiesOf({ ...source, steps: source.steps.slice(0, index) }, isDrain, scope);
}

/** Whether the next run gets the messages that this one has not acknowledged, and only those. */
function continuesInNextRun({ advances, redelivery, isPipe }: InputCapabilities): boolean {
  return advances && redelivery === "durable" && !isPipe;
}
