import type { EndpointCommandsSlot, MiddlewareCommandsSlot } from "../slots.ts";
import type { BacklogProbe } from "./backlog.ts";
import type { EndpointHints, InputCapabilities, OutputCapabilities } from "./capabilities.ts";
import type { ChildDescription, Drain, MiddlewareContext, OpenContext, Side, TableContext } from "./context.ts";
import type { Diagnostic } from "../errors/diagnostic.ts";
import type { MessageEffects } from "./effects.ts";
import type { Consumer, Publisher } from "./endpoint.ts";
import type { MaybePromise } from "./maybe-promise.ts";
import type { ConfigSchema } from "./schema.ts";
import type { TableDescription } from "./table.ts";

/** An endpoint nested in a configuration, as the user wrote it. */
export interface ChildEndpoint {
  /** The config path relative to the parent, such as `[0].to`. Use segments if a key may contain a dot. */
  readonly path: string | readonly (string | number)[];
  /** Whether the parent reads from it or writes to it. */
  readonly side: Side;
  /** Its configuration, not yet validated. */
  readonly endpoint: unknown;
}

/** The endpoints that the host has registered by name. `get` returns a raw configuration, or `undefined`. */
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
  /**
   * Returns the capabilities that differ from their defaults. Called during validation, once the configuration has
   * passed `check`. It must do no I/O.
   * @throws An `MqbError` is reported as a configuration error.
   */
  capabilities(config: C, context: CheckContext): Partial<Capabilities>;
  /**
   * Returns tuning and diagnostic information. Called after `capabilities`, under the same rules. Default: no hints.
   */
  hints?(config: C, context: CheckContext): EndpointHints;
  /**
   * Declares that, with `OpenContext.readOnly`, opening, reading and closing change nothing in any system. The route
   * then never commits a delivery. It is read before `open` in a dry run. Default: the dry run fails with a `config`
   * error, unless the endpoint is structural.
   */
  readonly readOnly?: ReadOnlySupport<C> | undefined;
  /**
   * Connects, and returns the consumer or publisher. Called at startup and at every reconnect. If `context.signal`
   * aborts first, the route stops waiting and closes a result that arrives later.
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
  /** One line for `mqb describe` and the reference documentation. */
  readonly description: string;
  /** Validates the options and applies their defaults. Its result is the `config` that the other members receive. */
  readonly schema: ConfigSchema<C>;
  /** Other keys under which a configuration may name this endpoint. Default: none. */
  readonly aliases?: readonly string[];
  /**
   * Whether it composes other endpoints or only routes messages, like `fanout`, instead of connecting to a system.
   * Default: `false`.
   */
  readonly structural?: boolean;
  /**
   * For a structural output: whether it sends payloads to its nested endpoints unchanged, so that they get the input's
   * description from `OpenContext.tables.describeInput`. Default: `false`.
   */
  readonly preservesPayload?: boolean;
  /**
   * For a structural endpoint: what it does with the messages that it passes to or from its nested endpoints. See
   * `MiddlewareDefinition.effects`.
   */
  effects?(config: C, context: CheckContext): MessageEffects | undefined;
  /** The option that is set to the route's name, before validation, if the user omits it. Default: none. */
  readonly nameField?: string;
  /**
   * Returns how logs and `mqb explain` name the endpoint, such as `sqs://orders`. It must not contain secrets.
   * Default: the option `url` without its credentials and query, then `path` or `database`, and then `table`, `nameField`,
   * `index` or `collection`.
   */
  label?(config: C, side: Side): string;
  /** The source. Without it, using the endpoint as an input is a configuration error. */
  readonly input?: EndpointSide<C, InputCapabilities, Consumer>;
  /** The sink. Without it, using the endpoint as an output is a configuration error. */
  readonly output?: EndpointSide<C, OutputCapabilities, Publisher>;
  /**
   * Opens a probe that measures the backlog of a route's input. The route calls it when its lag is requested, even
   * while the sink is down or before the source has opened. Without a probe, the route reports
   * `EndpointStatus.pending`.
   *
   * It must have no side effects: it joins no group, takes no lease and creates nothing. `context.readOnly` is set,
   * `context.log` is silent, `context.session` is that of the source, and `context.signal` aborts just before the probe
   * is closed.
   * @returns `undefined` if the backlog of this configuration cannot be known.
   * @throws The error is logged at debug level, and a later request tries again. The route is not affected.
   */
  openBacklog?(config: C, context: OpenContext): MaybePromise<BacklogProbe | undefined>;
  /**
   * Makes the source retain messages from now on for a consumer that opens later, for example by creating a replication
   * slot. It must be idempotent. `sequence` calls it for its later phases, through `OpenContext.nested.pin`. It is not
   * called in a dry run.
   * @throws The error reaches the endpoint that called `pin`.
   */
  pin?(config: C, context: OpenContext): Promise<void>;
  /**
   * Lists the nested endpoints, so that they are validated too. Called before `check`. It is also called with the raw
   * options if the schema has rejected them, and an error that it throws is then ignored. Default: none.
   */
  children?(config: C, side: Side, references: References): readonly ChildEndpoint[];
  /**
   * Validates the rules that the schema cannot express. Called during validation, after the schema has accepted the
   * options. It may read local files, but must not use the network.
   * @returns The problems. One with the level `error` prevents the route from starting.
   */
  check?(config: C, context: CheckContext): readonly Diagnostic[];
  /** Hooks for commands such as `mqb copy`. A route never calls them; `@mqb/sdk/commands` has their types. */
  readonly commands?: EndpointCommandsSlot<C>;
}

/**
 * A middleware type: a decorator for a consumer, a publisher or both. Its synchronous methods are called during
 * validation and must have no side effects; an `MqbError` that they throw is reported as a diagnostic.
 */
export interface MiddlewareDefinition<C = unknown> {
  /** One line for `mqb describe` and the reference documentation. */
  readonly description: string;
  /** Validates the options and applies their defaults. Its result is the `config` that the other members receive. */
  readonly schema: ConfigSchema<C>;
  /** Other keys under which a configuration may name this middleware. Default: none. */
  readonly aliases?: readonly string[];
  /**
   * Whether it leaves every payload unchanged, so that sinks get the input's description from
   * `OpenContext.tables.describeInput`. Default: `false`.
   */
  readonly preservesPayload?: boolean;
  /**
   * For a middleware that changes payloads: describes its results, given the description of the messages that it
   * receives. Called for each table whenever a later component calls `OpenContext.tables.describeInput`. Without it or
   * `preservesPayload`, that component gets no description.
   * @returns `undefined` if nothing is known about the results.
   * @throws The error reaches the component that asked.
   * @example
   * describe: (table, { into }) => withComputedFields(table, [into])
   */
  describe?(table: TableDescription, config: C, context: OpenContext): MaybePromise<TableDescription | undefined>;
  /**
   * On an input: whether it takes metadata from the payload, as `unpack` does. Default: `false`. The sender chose those
   * values, so the route marks them like received metadata. See `OutputCapabilities.guardedKeys`.
   */
  readonly restoresMetadata?: boolean;
  /**
   * Declares that, with `OpenContext.readOnly`, it changes nothing outside the process. State stores and nested
   * endpoints that it opens through its context are already covered. Default: a dry run fails with a `config` error.
   */
  readonly readOnly?: ReadOnlySupport<C> | undefined;
  /**
   * Wraps a consumer. Called at startup and at every reconnect, after `inner` has opened. The result's `close` must
   * close `inner`. Without this member, using the middleware on an input is a configuration error.
   * @throws Like `EndpointSide.open`. The route then closes `inner`.
   */
  input?(inner: Consumer, config: C, context: MiddlewareContext<InputCapabilities>): MaybePromise<Consumer>;
  /**
   * Wraps a publisher, under the same rules as `input`. Without it, using the middleware on an output is a
   * configuration error.
   */
  output?(inner: Publisher, config: C, context: MiddlewareContext<OutputCapabilities>): MaybePromise<Publisher>;
  /**
   * Declares what it does with each message on `context.side`. Called after `check`, and only for a valid
   * configuration. By default, the route assumes that the middleware may set any metadata and is unsafe to replay, so
   * it is not `effectively_once`.
   */
  effects?(config: C, context: CheckContext): MessageEffects | undefined;
  /** Returns the capabilities of the consumer that `input` returns, given those of `inner`. Default: unchanged. */
  inputCapabilities?(inner: InputCapabilities, config: C): InputCapabilities;
  /** Returns the capabilities of the publisher that `output` returns, given those of `inner`. Default: unchanged. */
  outputCapabilities?(inner: OutputCapabilities, config: C): OutputCapabilities;
  /** Lists the nested endpoints. See `EndpointDefinition.children`. */
  children?(config: C, side: Side, references: References): readonly ChildEndpoint[];
  /** Validates the rules that the schema cannot express. See `EndpointDefinition.check`. */
  check?(config: C, context: CheckContext): readonly Diagnostic[];
  /** Hooks for commands such as `mqb copy`. A route never calls them; `@mqb/sdk/commands` has their types. */
  readonly commands?: MiddlewareCommandsSlot;
}
