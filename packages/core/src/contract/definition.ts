import type { EndpointCommandsSlot, MiddlewareCommandsSlot } from "../slots.ts";
import type { BacklogProbe } from "./backlog.ts";
import type { EndpointHints, InputCapabilities, OutputCapabilities } from "./capabilities.ts";
import type { ChildDescription, Drain, MiddlewareContext, OpenContext, Side, TableContext } from "./context.ts";
import type { Diagnostic } from "./diagnostic.ts";
import type { MessageEffects } from "./effects.ts";
import type { Consumer, Publisher } from "./endpoint.ts";
import type { MaybePromise } from "./maybe-promise.ts";
import type { ConfigSchema } from "./schema.ts";
import type { TableDescription } from "./table.ts";

/** An endpoint nested in a configuration, as the user wrote it. */
export interface ChildEndpoint {
  /** The config path relative to the parent, such as `[0].to`. Use segments if a key may contain a dot. */
  readonly path: string | readonly (string | number)[];
  readonly side: Side;
  readonly endpoint: unknown;
}

/** Looks up an endpoint that the host registered under a name; undefined when there is none. */
export interface References {
  get(name: string): unknown;
  names(): readonly string[];
}

/** A nested endpoint after validation. */
export interface ResolvedChild extends ChildEndpoint, ChildDescription {}

/**
 * Passed to `check`, `capabilities`, `hints` and `effects` when a route is validated, before anything opens. Compile expressions
 * in `check` to report errors before startup.
 */
export interface CheckContext extends Pick<OpenContext, "route" | "side" | "service" | "routeInput"> {
  /** The config path of the component's options, for error messages. */
  readonly path: string;
  /** Set if the route ends at the end of its input. See `OpenContext.drain`. */
  readonly drain?: Pick<Drain, "endsAtBacklog"> | undefined;
  /** The part of `OpenContext.tables` that is known before the input opens. */
  readonly tables: Pick<TableContext, "requiredDelivery">;
  /** The names of all middlewares on this endpoint, in configuration order. */
  readonly middlewares: readonly string[];
  /** The validated nested endpoints, in the order returned by the definition's `children`. */
  readonly children: readonly ResolvedChild[];
  /** The route that feeds this sink. Set only for the route's own output, not for nested endpoints. */
  readonly upstream?: Upstream;
}

/** Describes the route that feeds an output. */
export interface Upstream {
  /** The input's endpoint type. */
  readonly type: string;
  /** The input's capabilities, including changes made by its middlewares. */
  readonly input: InputCapabilities;
  /** The names of the input's middlewares. */
  readonly middlewares: readonly string[];
  /** The route's `concurrency`. */
  readonly concurrency: number;
}

/**
 * Whether a component can run in a read-only bridge, as in a dry run: `true`, or the reason why it cannot, such as
 * `receiving a message counts as a delivery`. A component that does not declare it is rejected there.
 */
export type ReadOnlySupport<C> = true | string | { of(config: C): true | string }["of"];

/** The source or sink role of an endpoint type. */
export interface EndpointSide<C, Capabilities, End> {
  capabilities(config: C, context: CheckContext): Partial<Capabilities>;
  hints?(config: C, context: CheckContext): EndpointHints;
  /**
   * Declares that, with `OpenContext.readOnly`, opening, reading and closing change nothing in any system. Deliveries
   * are then never committed. Structural endpoints need not declare it.
   */
  readonly readOnly?: ReadOnlySupport<C> | undefined;
  /**
   * Connects. Called at startup and at every reconnect.
   * @throws A `connection` error to be retried, or a `config` error to fail startup. Once a continuous route has
   *   connected, both are retried.
   */
  open(config: C, context: OpenContext): MaybePromise<End>;
}

/**
 * An endpoint type. Validation, JSON Schema, docs, URI parameters and the delivery guarantee are derived from it. Its
 * synchronous methods must have no side effects; an `MqbError` that they throw is reported as a diagnostic.
 */
export interface EndpointDefinition<C = unknown> {
  readonly description: string;
  readonly schema: ConfigSchema<C>;
  /** Alternative configuration keys. */
  readonly aliases?: readonly string[];
  /** Composes other endpoints or shapes routing, instead of talking to a system. */
  readonly structural?: boolean;
  /** A structural output that sends payloads to its nested endpoints unchanged. See `TableContext.describeInput`. */
  readonly preservesPayload?: boolean;
  /**
   * For a structural endpoint: what it does with the messages that it passes to or from its nested endpoints. See
   * `MiddlewareDefinition.effects`.
   */
  effects?(config: C, context: CheckContext): MessageEffects | undefined;
  /** A field that defaults to the route name. */
  readonly nameField?: string;
  readonly input?: EndpointSide<C, InputCapabilities, Consumer>;
  readonly output?: EndpointSide<C, OutputCapabilities, Publisher>;
  /**
   * Opens a probe for the backlog of a route's input, or returns `undefined` if this configuration cannot know it. The route
   * opens it when its lag is requested, also while the sink is down or before the source has ever opened. It must have no
   * side effects: it joins no group, takes no lease and creates nothing. `context.readOnly` is set, `context.log` is silent,
   * `context.session` is that of the source, and `context.signal` aborts just before `close`.
   */
  openBacklog?(config: C, context: OpenContext): MaybePromise<BacklogProbe | undefined>;
  /**
   * Makes the source retain messages from now on for a consumer that opens later, for example by creating a replication
   * slot. `sequence` calls it for its later phases. Idempotent.
   */
  pin?(config: C, context: OpenContext): Promise<void>;
  /** Lists the nested endpoints, so that they are validated too. */
  children?(config: C, side: Side, references: References): readonly ChildEndpoint[];
  /** Validates rules that the schema cannot express. May read local files, but must not use the network. */
  check?(config: C, context: CheckContext): readonly Diagnostic[];
  /** Hooks for commands such as `mqb copy`. A route never calls them; `@mqb/sdk/commands` has their types. */
  readonly commands?: EndpointCommandsSlot<C>;
}

/**
 * A middleware type: a decorator for a consumer, a publisher or both. Using it on an unsupported side is a config
 * error.
 */
export interface MiddlewareDefinition<C = unknown> {
  readonly description: string;
  readonly schema: ConfigSchema<C>;
  readonly aliases?: readonly string[];
  /** Never changes a payload, so the input's description remains valid. See `TableContext.describeInput`. */
  readonly preservesPayload?: boolean;
  /**
   * For a middleware that changes payloads: describes its results, given the description of what it receives. Without it or
   * `preservesPayload`, sinks get no description.
   * @returns `undefined` if nothing is known about them.
   * @example
   * describe: (table, { into }) => withComputedFields(table, [into])
   */
  describe?(table: TableDescription, config: C, context: OpenContext): MaybePromise<TableDescription | undefined>;
  /** On an input: takes metadata from the payload, so the sender chooses it. See `OutputCapabilities.guardedKeys`. */
  readonly restoresMetadata?: boolean;
  /**
   * Declares that, with `OpenContext.readOnly`, it changes nothing outside the process. State stores and nested
   * endpoints that it opens through its context are already covered.
   */
  readonly readOnly?: ReadOnlySupport<C> | undefined;
  input?(inner: Consumer, config: C, context: MiddlewareContext<InputCapabilities>): MaybePromise<Consumer>;
  output?(inner: Publisher, config: C, context: MiddlewareContext<OutputCapabilities>): MaybePromise<Publisher>;
  /**
   * Declares what it does with each message on `context.side`. Called only for a valid configuration. Without it, the
   * middleware may set any metadata, and the route is not `effectively_once`.
   */
  effects?(config: C, context: CheckContext): MessageEffects | undefined;
  /** Returns the capabilities of the wrapped consumer. Default: unchanged. */
  inputCapabilities?(inner: InputCapabilities, config: C): InputCapabilities;
  outputCapabilities?(inner: OutputCapabilities, config: C): OutputCapabilities;
  children?(config: C, side: Side, references: References): readonly ChildEndpoint[];
  check?(config: C, context: CheckContext): readonly Diagnostic[];
  /** Hooks for commands such as `mqb copy`. A route never calls them; `@mqb/sdk/commands` has their types. */
  readonly commands?: MiddlewareCommandsSlot;
}
