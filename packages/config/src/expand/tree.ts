/**
 * A short route between the stages of its expansion: a tree of endpoints and steps, in which each node knows where the user
 * wrote it. Nodes are immutable, and their configurations are not validated.
 * @module
 */

import type { Path, Registry } from "@mqb/core";
import {
  type EndpointDefinition,
  type EndpointUri,
  isMap,
  isMqbError,
  type MiddlewareDefinition,
  type MqbError,
  type References,
  type Side,
} from "@mqb/core/plugin";
import type { RawConfig } from "@mqb/sdk/commands";

/** What all stages know. */
export interface Scope {
  readonly route: string;
  readonly registry: Registry;
  readonly references: References;
}

interface Component<Definition> {
  /** Its key in the long form. */
  readonly name: string;
  /** `undefined` if no plugin provides it, which validation reports. */
  readonly definition: Definition | undefined;
  readonly config: unknown;
  readonly children: readonly Child[];
  /** Where its options are written in the short form. */
  readonly configPath: Path;
}

export interface Step extends Component<MiddlewareDefinition> {}

export interface Endpoint extends Component<EndpointDefinition> {
  readonly side: Side;
  readonly path: Path;
  /** For an endpoint that is written as an object, its options are the parameters. */
  readonly uri: EndpointUri;
  /** In the order in which a message passes them. */
  readonly steps: readonly Step[];
}

/** A nested endpoint. It replaces the value at `at` in its parent's configuration. */
export interface Child {
  readonly at: Path;
  readonly endpoint: Endpoint;
}

export interface RouteTree {
  readonly source: Endpoint;
  /** The route's own `steps`. Empty once each has been given to the source or the target. */
  readonly steps: readonly Step[];
  /** Runs after `steps`, and before those of the target. `undefined` if the route has none. */
  readonly handler: unknown;
  readonly target: Endpoint;
  readonly deadLetter: Endpoint | undefined;
  /** The route's `retry`, as it is written. */
  readonly retry: unknown;
}

/** A configuration error, with the path in the short form that caused it. */
export class LocatedError extends Error {
  readonly path: Path;
  override readonly cause: MqbError;

  constructor(path: Path, cause: MqbError) {
    super(cause.message);
    this.path = path;
    this.cause = cause;
  }
}

/** Calls `run` and attributes its configuration errors to `path`. */
export function located<T>(path: Path, run: () => T): T {
  try {
    return run();
  } catch (error) {
    throw isMqbError(error) ? new LocatedError(path, error) : error;
  }
}

/** The options of an endpoint or step; none if its configuration is a list or a scalar. */
export function optionsOf({ config }: Endpoint | Step): RawConfig {
  return isMap(config) ? config : {};
}

/** The steps of a route, in the written order. Those of nested endpoints are not included. */
export function stepsOf({ source, steps, target }: RouteTree): Step[] {
  return [...source.steps, ...steps, ...target.steps];
}

/** A step that the expansion adds. Its errors are reported at `configPath`. */
export function addedStep(name: string, config: unknown, configPath: Path, { registry }: Scope): Step {
  return { name, definition: registry.middleware(name)?.definition, config, children: [], configPath };
}

/** Replaces the nodes of a tree. A node is passed with its descendants already replaced. */
export interface TreeMapper {
  endpoint?(endpoint: Endpoint): Endpoint;
  step?(step: Step): Step;
}

/** Maps every endpoint and step, at any depth. */
export function mapTree(tree: RouteTree, mapper: TreeMapper): RouteTree {
  return {
    source: mapEndpoint(tree.source, mapper),
    steps: tree.steps.map((step) => mapStep(step, mapper)),
    handler: tree.handler,
    target: mapEndpoint(tree.target, mapper),
    deadLetter: tree.deadLetter && mapEndpoint(tree.deadLetter, mapper),
    retry: tree.retry,
  };
}

function mapEndpoint(endpoint: Endpoint, mapper: TreeMapper): Endpoint {
  const steps = endpoint.steps.map((step) => mapStep(step, mapper));
  const mapped = { ...endpoint, steps, children: mapChildren(endpoint.children, mapper) };
  return mapper.endpoint?.(mapped) ?? mapped;
}

function mapStep(step: Step, mapper: TreeMapper): Step {
  const mapped = { ...step, children: mapChildren(step.children, mapper) };
  return mapper.step?.(mapped) ?? mapped;
}

function mapChildren(children: readonly Child[], mapper: TreeMapper): Child[] {
  return children.map(({ at, endpoint }) => ({ at, endpoint: mapEndpoint(endpoint, mapper) }));
}

export function isCodec(step: Step): boolean {
  return roleOf(step) === "codec";
}

/** Whether a step changes how messages are encoded, but not their fields. */
export function isEncoder(step: Step): boolean {
  return isCodec(step) || step.definition?.commands?.packs === true;
}

export function roleOf({ definition }: Step) {
  return definition?.commands?.role;
}
