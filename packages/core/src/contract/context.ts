import type { Path } from "../util/path.ts";
import type { MessageBatch } from "../message/batch.ts";
import type { BacklogProbe } from "./backlog.ts";
import type { EndpointHints, Guarantee, InputCapabilities, OutputCapabilities } from "./capabilities.ts";
import type { Clock } from "../util/clock.ts";
import type { DeferredAcks } from "./deferred-acks.ts";
import type { Diagnostic } from "../errors/diagnostic.ts";
import type { MessageEffects } from "./effects.ts";
import type { Consumer, Publisher } from "./endpoint.ts";
import type { ExpressionCompiler } from "./expression.ts";
import type { LoadLink } from "./load.ts";
import type { Logger } from "./log.ts";
import type { Ownership } from "./ownership.ts";
import type { PositionLink } from "./position-link.ts";
import type { Scheduler } from "./schedule.ts";
import type { Session } from "./session.ts";
import type { SlowStep } from "./slow-step.ts";
import type { StateStore, StoreOptions } from "./store.ts";
import type { TableDescription } from "./table.ts";

/**
 * Passed to an endpoint or middleware each time it is opened: at startup and at every reconnect. It is valid until the
 * component's `close` resolves, and its properties do not change meanwhile.
 *
 * Most components need only `log`, `clock`, `signal`, `session` and `drain`. The groups `acks`, `tables` and `nested` are for
 * the few that take part in the route's acknowledgments, write tables or open other endpoints.
 */
export interface OpenContext {
  // Identity.

  /** The route's name. It is the usual default for the name of a topic, queue or consumer group. */
  readonly route: string;
  /** The component's config path within the route, such as `output.middlewares[0].dlq.endpoint`. Use it in error messages. */
  readonly path: string;
  /** `input` for a source and its middlewares, `output` for a sink and its middlewares. */
  readonly side: Side;

  // Services.

  /** Adds the field `route` to each entry. */
  readonly log: Logger;
  /** Use it for the time and for all timers, so that a test can control them. */
  readonly clock: Clock;
  /**
   * Pass it to each wait in `open`. It aborts when opening times out or is canceled, and after the route has closed its
   * endpoints. If `open` ignores it and resolves later, the route closes the result.
   */
  readonly signal: AbortSignal;
  /**
   * State of this component that survives reconnects, such as the last acknowledged offset. See `sessionKey`. When the route
   * ends, values that implement `Symbol.asyncDispose` are disposed, with a timeout of two seconds each.
   */
  readonly session: Session;
  /** The directory against which to resolve relative paths in the configuration. */
  readonly baseDir: string;
  /**
   * Returns the value that all routes of the bridge share under `key`. It is never disposed; use `share` for a resource.
   * @param create Called on first use. If it throws, so does `local`, and the next call tries again.
   */
  local<T>(key: string, create: () => T): T;
  /**
   * Acquires a reference to a resource that all routes of the bridge share, such as a client keyed by its connection settings.
   * Call it in `open`, and release the reference in `close`.
   * @param create Concurrent callers share one attempt. If it rejects, so do their calls, and the next call tries again.
   * @param dispose Called after the last release.
   */
  share<T>(key: string, create: () => Promise<T>, dispose: (value: T) => Promise<void>): Promise<Shared<T>>;
  /**
   * Opens a state store by URL, such as `file:///var/lib/mqb/state.json` or `memory:`. The caller closes it. With `readOnly`,
   * its writes stay in memory.
   * @throws A `config` error if no plugin provides the URL's scheme, or the store's own error if it cannot open.
   */
  openStore(url: string, options?: StoreOptions): Promise<StateStore>;
  /** Returns a service of another plugin, such as `expressions`, or `undefined` if no plugin provides it. */
  readonly service: FindService;
  /**
   * Call it with the absolute path before creating, changing or deleting a local file or directory. If the first write comes
   * later, also call it while opening, so that the route fails before it reads. Absent if the host protects no paths.
   * @throws A `config` error if the host loads code or configuration from that path or, while opening, if it cannot be created.
   */
  readonly assertWritable?: ((path: string) => void) | undefined;
  /**
   * Masks known secrets and the usual forms of credentials. Apply it to error text before storing it or sending it to another
   * system. Absent if the host provides none.
   */
  readonly redact?: ((text: string) => string) | undefined;
  /**
   * For a sink or an output middleware that works on one message after another. Call it in `open`, so that the route
   * acknowledges finished work about once a second instead of once per batch. On an input, the result has no effect.
   * @param concurrency How many messages the component works on at a time.
   */
  slowStep(concurrency: number): SlowStep;
  /**
   * For a source that discards a nacked message, as at a delivery limit, or sees that its server has lost unread ones. Logs the
   * error and counts them as received and dropped, so that they appear in the route's status and a drain exits with 1.
   * @param id The id or position of the first message.
   * @param count Default: 1.
   */
  reportDropped(id: string, error: unknown, count?: number): void;

  // Facts about the route.

  /**
   * Set if the route ends at the end of its input (`exit_on_empty`, `--drain`). A `bounded` source then throws `endOfInput()`
   * instead of waiting for new messages. Absent in a continuous route.
   */
  readonly drain?: Drain | undefined;
  /**
   * Returns why the route is closing its endpoints. Call it in `close`, when a message is nacked, or when a value of `session`
   * is disposed. It is `undefined` until the route is told to stop or stops reading, even if the route closes this endpoint
   * alone. Outside a route, it is always `undefined`.
   */
  closing(): Closing | undefined;
  /**
   * The component must have no side effect in any system, as in a dry run. See `EndpointSide.readOnly`. Default: `false`.
   */
  readonly readOnly?: boolean | undefined;
  /** The capabilities of the route's input, including changes made by its middlewares. Absent outside a route. */
  readonly routeInput?: InputCapabilities | undefined;
  /** The capabilities of the route's output, including changes made by its middlewares. Absent outside a route. */
  readonly routeOutput?: OutputCapabilities | undefined;
  /**
   * Nothing may overtake a failed message on this route. A source delivers its unacknowledged messages before newer ones. A
   * sink starts nothing after a transient failure, and fails the rest of the batch with `errors.NOT_ATTEMPTED`.
   * Default: `false`.
   */
  readonly keepsOrder?: boolean | undefined;
  /**
   * For a sink: a permanent failure stops the route, and the source redelivers from that message on. Write nothing after
   * it, and fail the rest of the batch with `errors.NOT_ATTEMPTED`, so that the next run neither repeats nor reorders them.
   * Default: `false`.
   */
  readonly stopsAtFailure?: boolean | undefined;
  /**
   * For a source or an input middleware: the route has a `dead_letter`, which takes the messages that keep failing. Always
   * `false` on an output.
   */
  readonly hasDeadLetter: boolean;
  /**
   * The endpoint holds dead letters, which may contain sensitive data. Make the local files that it creates readable only by
   * their owner. Default: `false`.
   */
  readonly storesDeadLetters?: boolean | undefined;
  /**
   * For a source: add the `mqb.src.*` metadata to each message, because the output requires positions or the route refers to
   * those keys. Otherwise the source may save that work.
   */
  readonly positions: boolean;
  /**
   * The route stops after it has delivered this many more messages (`--limit`). A source whose server counts deliveries should
   * not prefetch beyond what `receive` requests. Default: no limit.
   */
  readonly messageLimit?: number | undefined;

  // Groups that a simple component does not need.

  /** For components that influence when the source is acknowledged, or that share a source with other readers. */
  readonly acks: AckContext;
  /** For components that work with the tables and columns of the route's input. */
  readonly tables: TableContext;
  /** For components whose configuration contains other endpoints. */
  readonly nested: NestedContext;
}

/** How a drain ends. See `OpenContext.drain`. */
export interface Drain {
  /**
   * The drain ends at the backlog that exists when the source opens, even if producers continue (`drain_end: backlog`, as in
   * a copy). Determine that end in `open`. The source may deliver newer messages that it has already received.
   * Default: `false`, so the drain ends when the source is empty.
   */
  readonly endsAtBacklog?: boolean | undefined;
  /** For a `bounded` source that cannot always see its end: report it after this many idle milliseconds. Default: 1000. */
  readonly idleMs?: number | undefined;
  /**
   * For such a source, if it misses messages while it is closed: wait for the first one until this time of `clock.monotonic()`
   * (`--wait`). Default: no longer than `idleMs`.
   */
  readonly waitsUntil?: number | undefined;
}

/** The state of a route that is closing its endpoints. See `OpenContext.closing`. */
export interface Closing {
  /**
   * Read it in `close`, because the route chooses `reconnect` and `end` only after it has settled its messages.
   * - `reconnect`: the route will open the endpoint again. `close` can leave a subscription in `session` instead of requeuing
   *   its messages. The route may still be stopped first, which disposes the session.
   * - `end`: the route has read its whole input and flushed its output.
   * - `stop`: the route was told to stop before that. It may still be opening, or reading what the source has buffered.
   * - `other`: the route has failed or reached its message limit. Before `close`, as in the last `flush`, it also means that
   *   the route has not chosen yet.
   */
  readonly reason: "reconnect" | "end" | "stop" | "other";
  /**
   * Set once the route was told to stop: always with `stop`, and with `end` if the input ended at the same time. `nextInput` is
   * the input of the route that replaces this one in a reload.
   */
  readonly stopRequest?: { readonly nextInput?: Pick<WrappedEndpoint, "type" | "config"> | undefined } | undefined;
  /**
   * The route has stopped reading this source and gives back its unfinished messages. A nack may now be for a message that was
   * never attempted, so it must not count toward a delivery limit. Until then, a route that stops may still be processing the
   * messages that the source has buffered. Default: `false`.
   */
  readonly stoppedReading?: boolean | undefined;
}

/**
 * Coordinates the acknowledgments of a route's source with its sinks and with other readers. See `OpenContext.acks`.
 *
 * The optional members are absent outside a route, and for an endpoint that does not carry the route's messages, such as that
 * of a lookup.
 */
export interface AckContext {
  /**
   * Lets a sink accept a batch before it is durable. Set for the route's input and its sinks if one of those declares
   * `defersAcks`. Absent for a sink whose middleware may act on the result of `send`: the sink must then make each batch
   * durable before `send` resolves.
   */
  readonly deferredAcks?: DeferredAcks | undefined;
  /**
   * Lets a sink make all messages of a drain visible at once. Set for the route's input and its sinks if one of those declares
   * `load`. The sink registers its commit in `open`.
   */
  readonly load?: LoadLink | undefined;
  /**
   * Lets a sink store the source's position together with the messages. Set for the route's input, steps and sinks if one
   * of those declares `storesPositions`. A source that declares `tracksPositions` then sets `MessageBatch.positions`.
   */
  readonly positionLink?: PositionLink | undefined;
  /** For a source whose messages can move to another reader. Call its methods at each rebalance. */
  readonly ownership?: Ownership | undefined;
  /**
   * For a source that allows one reader. Call it in `open`, before waiting for another process to release the source. The route
   * is then in the healthy state `standby`, and the startup timeout does not apply. At any other time, it has no effect.
   * @param reason Appears in the log.
   * @returns A function to call when the wait is over. It restarts the timeout.
   */
  standby(reason: string): () => void;
}

/** Describes the rows that reach a component, so that a sink can create its tables and keys. See `OpenContext.tables`. */
export interface TableContext {
  /**
   * Returns the tables of the route's input, as they reach this component. On an output, call it in `send` or `flush`, because
   * the input opens after the output. It rejects if `Consumer.describe` of the input does.
   * @param table The name of one table. Default: all tables.
   * @returns An empty array if the input has no description, or if a handler, middleware or endpoint in between has neither
   * `preservesPayload` nor `describe`.
   */
  describeInput(table?: string): Promise<readonly TableDescription[]>;
  /**
   * For a sink that infers column types. Call it during `send` to read ahead until the unwritten batches have that many
   * messages or payload bytes. It returns fewer at the end of the input, at `max_in_flight_bytes`, or after waiting for one
   * second. Absent if a handler, middleware or endpoint changes or selects the messages after the input.
   * @returns Those batches in order. They are still sent as usual. The array is empty unless the route drains a source with
   * cumulative positions and without change events.
   */
  readonly peekInput?: ((messages: number, bytes: number) => Promise<readonly MessageBatch[]>) | undefined;
  /**
   * For a sink: how much of the route's input reaches it.
   * - `all`: every message with its payload, because nothing selects or changes them.
   * - `all-tables`: steps may select and change rows, but none drops a table or sends it elsewhere.
   * - `some`: neither is certain, as after a handler or outside a route.
   */
  readonly receives: "all" | "all-tables" | "some";
  /** The route's `required_delivery`. See `Idempotence.verifies`. Absent if it has none, and for its `dead_letter`. */
  readonly requiredDelivery?: Guarantee | undefined;
}

/**
 * Opens the endpoints in a component's configuration, each with its own middlewares. See `OpenContext.nested`.
 *
 * `endpoint` is the configuration as the user wrote it, and `path` is relative to the component's, as in `ChildEndpoint`. List
 * the same endpoints in the definition's `children`, so that they are validated before the route starts.
 */
export interface NestedContext {
  /**
   * Opens a nested sink. The caller closes it.
   * @throws A `config` error if the configuration is invalid, or the error of the sink's `open`.
   */
  openPublisher(endpoint: unknown, path: string | Path): Promise<Publisher>;
  /**
   * Opens a nested source. The caller closes it.
   * @param options With `draining`, the source reports `endOfInput()` even if the route is not a drain. Default: `false`.
   * @throws A `config` error if the configuration is invalid, or the error of the source's `open`.
   */
  openConsumer(endpoint: unknown, path: string | Path, options?: { readonly draining?: boolean }): Promise<Consumer>;
  /**
   * Makes a nested source that opens later retain its messages from now on. Does nothing with `readOnly`, or if the source has
   * no `EndpointDefinition.pin`.
   * @throws A `config` error if the configuration is invalid, or the error of the source's `pin`.
   */
  pin(endpoint: unknown, path: string | Path): Promise<void>;
  /** Returns the configuration of a named endpoint as the user wrote it, or `undefined` if there is none with that name. */
  reference(name: string): unknown;
}

/** Passed to a middleware each time it is opened. */
export interface MiddlewareContext<Capabilities> extends OpenContext {
  /** The endpoint and the middlewares that this middleware wraps. */
  readonly endpoint: WrappedEndpoint;
  /** The capabilities of the wrapped consumer or publisher, including inner middlewares. */
  readonly below: Capabilities;
  /** The resolved nested endpoints, in the order returned by `MiddlewareDefinition.children`. */
  readonly children: readonly ChildDescription[];
  /** On an input: opens a probe of the source's backlog, which the caller closes. See `EndpointDefinition.openBacklog`. */
  readonly openBacklog?: (() => Promise<BacklogProbe | undefined>) | undefined;
}

/** An endpoint with its validated options and some of its middlewares, innermost first. */
export interface WrappedEndpoint {
  readonly type: string;
  readonly config: unknown;
  readonly hints?: EndpointHints;
  readonly middlewares: readonly {
    readonly name: string;
    readonly config: unknown;
    readonly effects?: MessageEffects | undefined;
  }[];
}

/** A validated nested endpoint. Its capabilities include changes made by its middlewares. */
export interface ChildDescription {
  readonly type: string;
  readonly input?: InputCapabilities;
  readonly output?: OutputCapabilities;
  readonly hints?: EndpointHints;
}

export type Side = "input" | "output";

/** A reference acquired with `OpenContext.share`. */
export interface Shared<T> {
  readonly value: T;
  /** Call it in `close`. The last release disposes the value. Idempotent. */
  release(): Promise<void>;
}

/** Services that plugins provide to each other, by name. The package that defines a service augments this interface. */
export interface PluginServices {
  /** Expands the short form. `registry` is the `Registry`, whose module imports this one. */
  readonly uris: {
    route(
      name: string,
      route: unknown,
      registry: object,
      options: { baseDir: string; references: { get(name: string): unknown; names(): readonly string[] } },
    ): { config?: object; problems: readonly Diagnostic[]; notices: readonly string[]; writtenPath(path: Path): Path };
    /** Applies the stricter rules of the short form to a valid long form and its `RoutePlan`. Returns all problems. */
    lint(name: string, config: object, plan: object, problems: readonly Diagnostic[]): readonly Diagnostic[];
    /** Like `checkRoute` for the long form, but also applies the rules that steps have for their whole route. */
    check(registry: object, name: string, config: unknown, references: object): object;
    /** For a publisher or consumer that is opened without a route. */
    endpoint(uri: string, side: Side, registry: object): object;
  };
  /** Compiles a `HandlerOptions.key` that is a string. */
  readonly keys: {
    /**
     * @returns A function that returns the key of a message, or `undefined` if the message lacks it.
     * @throws A `config` error for a malformed template.
     */
    compile(key: string): (batch: MessageBatch, index: number) => string | undefined;
  };
  readonly scheduler: Scheduler;
  /** A `RetryPlanner` of `@mqb/core/unstable`. */
  readonly retry: object;
  /** Compiles the expressions of `filter`, `switch` and other components. */
  readonly expressions: ExpressionCompiler;
}

/** Returns a service, or `undefined` if no plugin provides it. */
export type FindService = <K extends keyof PluginServices>(name: K) => PluginServices[K] | undefined;
