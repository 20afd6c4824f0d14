import type { Path } from "../config/path.ts";
import type { MessageBatch } from "../message/batch.ts";
import type { Accounting } from "../route/status/accounting.ts";
import type { EndpointHints, Guarantee, InputCapabilities, OutputCapabilities } from "./capabilities.ts";
import type { Clock } from "./clock.ts";
import type { DeferredAcks } from "./deferred-acks.ts";
import type { Diagnostic } from "./diagnostic.ts";
import type { MessageEffects } from "./effects.ts";
import type { Consumer, Publisher } from "./endpoint.ts";
import type { ExpressionCompiler } from "./expression.ts";
import type { DeadLetters, Retries } from "./failures.ts";
import type { HandlerWrapper } from "./handler.ts";
import type { LoadLink } from "./load.ts";
import type { Logger } from "./log.ts";
import type { Ownership } from "./ownership.ts";
import type { PositionLink } from "./position.ts";
import type { Scheduler } from "./schedule.ts";
import type { Session } from "./session.ts";
import type { SlowStep } from "./slow-step.ts";
import type { StateStore, StoreOptions } from "./store.ts";
import type { TableDescription } from "./table.ts";

/** Passed to an endpoint or middleware each time it is opened. Valid until its `close` resolves. */
export interface OpenContext {
  /** The route's name. */
  readonly route: string;
  /** The config path within the route, such as `output.middlewares[0].dlq.endpoint`. */
  readonly path: string;
  readonly side: Side;
  /** For an output endpoint: its resolved capabilities, including changes made by its middlewares. */
  readonly declared?: OutputCapabilities;
  /** For an output at any depth: the capabilities of the route's input. Absent for a publisher outside a route. */
  readonly routeInput?: InputCapabilities | undefined;
  /** The capabilities of the route's output, including changes made by its middlewares. Absent outside a route. */
  readonly routeOutput?: OutputCapabilities | undefined;
  /** On an output: a permanent failure reaches the route's policy, because no `dlq` or enclosing endpoint takes it. */
  readonly failsToRoute?: boolean | undefined;
  /**
   * For a sink: a permanent failure stops the route, and the source redelivers from that message on. Write nothing after
   * it, and fail the rest of the batch with `errors.NOT_ATTEMPTED`, so that the next run neither repeats nor reorders them.
   */
  readonly stopsAtFailure?: boolean | undefined;
  /**
   * Nothing may overtake a failed message on this route. A source delivers its unacknowledged messages before newer ones. On
   * an output, start nothing after a transient failure, and fail the rest of the batch with `errors.NOT_ATTEMPTED`.
   */
  readonly keepsOrder?: boolean | undefined;
  /**
   * On an output, while it opens: declares that the component works on one message after another.
   * @param concurrency How many messages it works on at a time.
   */
  slowStep(concurrency: number): SlowStep;
  /**
   * The wrappers around each call of the route's handler, outermost first. A middleware sets an
   * entry while it opens. Several instances of it use one name, so that a call is wrapped once.
   */
  readonly handlerWrappers: Map<string, HandlerWrapper>;
  /** For the source of a route. */
  readonly ownership?: Ownership | undefined;
  /** For an input middleware: the policy for transient failures, if the route retries messages itself. */
  readonly retries?: Retries | undefined;
  /** For an input or input middleware: set if the route has a `dead_letter`. */
  readonly deadLetters?: DeadLetters | undefined;
  /** For a sink: it gets every message of the route's input with its payload, because nothing selects or changes them. */
  readonly receivesAll?: boolean | undefined;
  /** For a sink: steps may select and change rows, but none drops a table of the route's input or sends it elsewhere. */
  readonly receivesAllTables?: boolean | undefined;
  /** For a sink: it stores the dead letters of another sink. Create local files with `fileModes` of the SDK. */
  readonly storesDeadLetters?: boolean | undefined;
  /**
   * Set for an output that the application sends to, at any depth. A middleware adds an entry while it opens. Each entry maps
   * a batch to one of the same length in the async context of the caller, which a `buffer` or a queue would otherwise lose.
   */
  readonly beforeSend?: Map<string, (batch: MessageBatch) => MessageBatch> | undefined;
  /** Aborted when opening times out or is canceled, and after the route has closed its endpoints. */
  readonly signal: AbortSignal;
  /** Adds the field `route` to each entry. */
  readonly log: Logger;
  readonly clock: Clock;
  /** The directory that relative paths in the configuration are resolved against. */
  readonly baseDir: string;
  /** The component must have no side effect in any system, as in a dry run. See `EndpointSide.readOnly`. */
  readonly readOnly?: boolean | undefined;
  /**
   * Call it with the absolute path before creating, changing or deleting a local file or directory.
   * @throws A `config` error if the host loads code or configuration from that path.
   */
  readonly assertWritable?: ((path: string) => void) | undefined;
  /** Masks known secrets and the usual forms of credentials. Apply it to error text that is stored or sent to another system. */
  readonly redact?: ((text: string) => string) | undefined;
  /** The route ends at the end of input (`exit_on_empty`, `--drain`). See `endOfInput`. */
  readonly draining: boolean;
  /**
   * The drain ends at the backlog that exists when the source opens, even if producers continue (`drain_end: backlog`, as in
   * a copy). The source may deliver newer messages that it has already received.
   */
  readonly endsAtBacklog?: boolean | undefined;
  /**
   * The route stops after it has delivered this many more messages (`--limit`). A source whose server counts deliveries should
   * not prefetch beyond what `receive` requests. Default: no limit.
   */
  readonly messageLimit?: number | undefined;
  /** For a `bounded` source that cannot always see its end: the idle time after which a drain ends. Default: 1000 ms. */
  readonly drainIdleMs?: number | undefined;
  /** For such a source, if it misses messages while it is closed: wait for the first one until this monotonic time (`--wait`). */
  readonly drainWaitsUntil?: number | undefined;
  /** The route's `required_delivery`. See `Idempotence.verifies`. */
  readonly requiredDelivery?: Guarantee | undefined;
  /** The output requires source positions, or the route refers to `mqb.src.*`: add that metadata to each message. */
  readonly positions: boolean;
  /**
   * Set for the route's input and its sinks if one of those declares `storesPositions`. A source that declares
   * `tracksPositions` then sets `MessageBatch.positions`.
   */
  readonly positionLink?: PositionLink | undefined;
  /** Set for the route's input and its sinks if one of those declares `load`. */
  readonly load?: LoadLink | undefined;
  /**
   * Set for the route's input and its sinks if one of those declares `defersAcks`. Absent for a sink whose middleware may act
   * on the result of `send`: the sink must then make each batch durable before `send` resolves.
   */
  readonly deferredAcks?: DeferredAcks | undefined;
  /** Counters that an input or input middleware updates when it removes, rejects or splits messages. */
  readonly accounting: Accounting;
  /**
   * Set if a field that no message has fails the route, as in a copy. The route calls the `checks` at its end, before it
   * commits a load, and fails with the first error. With `onlyTypos`, an earlier run may have seen the field, so its absence
   * alone is no error. See `FieldWatch` in the SDK.
   */
  readonly fieldChecks?: { readonly checks: Set<() => Error | undefined>; readonly onlyTypos: boolean } | undefined;
  /**
   * Set if a field that the input's description lacks fails the route, as in a copy. The route calls these checks before it
   * reads, when `describeInput` is available, and fails with the first error.
   */
  readonly columnChecks?: Set<() => Promise<Error | undefined>> | undefined;
  /** The route's `allow_fault_injection`. */
  readonly allowFaultInjection: boolean;
  /**
   * State for this config path that survives reconnects, such as the last acked offset. See `sessionKey`. When the route ends, values
   * that implement `Symbol.asyncDispose` are disposed, with a timeout of two seconds each.
   */
  readonly session: Session;
  /**
   * Returns why the route is closing its endpoints. Call it in `close`, when a message is nacked, or when a value of `session`
   * is disposed. It is `undefined` while the route opens or runs, even if it closes this endpoint alone, and outside a route.
   */
  closing(): Closing | undefined;
  /** For a source or an input middleware: the route has a `dead_letter`, which takes the messages that keep failing. */
  readonly hasDeadLetter: boolean;
  /**
   * For a source that discards a message after the route has nacked it, as at a delivery limit. Logs the error and counts the
   * message as received again and dropped, so that it appears in the route's status and a drain exits with 1.
   */
  reportDropped(id: string, error: unknown): void;
  /**
   * On an output: calls `Consumer.describe` of the route's input. Use it in `send` or `flush`, because the input opens
   * after the output. Returns an empty array if the input has no description, or if a handler, middleware or endpoint
   * in between has neither `preservesPayload` nor `describe`. On an input middleware: describes what it receives.
   */
  describeInput(table?: string): Promise<readonly TableDescription[]>;
  /**
   * For a sink, during `send`: reads ahead until the unwritten batches have that many messages or payload bytes, and returns
   * them in order. They are still sent as usual. It returns fewer at the end of the input, at `max_in_flight_bytes`, or after
   * waiting for one second. Absent if a handler, middleware or endpoint changes or selects the messages after the input.
   * @returns An empty array unless the route drains a source with cumulative positions and without change events.
   */
  readonly peekInput?: ((messages: number, bytes: number) => Promise<readonly MessageBatch[]>) | undefined;
  /**
   * For a source that allows one reader and is waiting in `open` for another process to release it. Until the returned
   * function is called, the route is in the healthy state `standby` and the startup timeout does not apply.
   */
  standby(reason: string): () => void;
  /** Returns the bridge-wide value for `key`, creating it on first use. */
  local<T>(key: string, create: () => T): T;
  /**
   * Acquires a reference-counted, bridge-wide resource, such as a client keyed by its connection settings. Concurrent
   * callers share one creation attempt, and a failure is not cached. `dispose` runs after the last release.
   */
  share<T>(key: string, create: () => Promise<T>, dispose: (value: T) => Promise<void>): Promise<Shared<T>>;
  /**
   * Opens a nested source. The caller closes it.
   * @param path Relative to this endpoint's configuration, as in `ChildEndpoint`.
   * @param options With `draining`, the source reports `endOfInput()` even if the route is not draining.
   */
  openConsumer(endpoint: unknown, path: string | Path, options?: { readonly draining?: boolean }): Promise<Consumer>;
  /** Calls `EndpointDefinition.pin` of a nested endpoint, if it has one. */
  pin(endpoint: unknown, path: string | Path): Promise<void>;
  openPublisher(endpoint: unknown, path: string | Path): Promise<Publisher>;
  /** Opens a state store by URL, e.g. `file:///var/lib/mqb/state.json` or `memory:`. */
  openStore(url: string, options?: StoreOptions): Promise<StateStore>;
  /** Returns the raw configuration of a named endpoint, or `undefined`. */
  reference(name: string): unknown;
  /**
   * Returns the expression compiler.
   * @throws A `config` error if no plugin provides one.
   */
  expressions(): ExpressionCompiler;
  readonly service: FindService;
}

/** The state of a route that is closing its endpoints. See `OpenContext.closing`. */
export interface Closing {
  /**
   * Read it in `close`, because the route chooses `reconnect` and `end` only after it has settled its messages.
   * - `reconnect`: the route will open the endpoint again. `close` can leave a subscription in `session` instead of requeuing
   *   its messages. The route may still be stopped first, which disposes the session.
   * - `end`: the route has read its whole input and flushed its output.
   * - `stop`: the route was told to stop before that.
   * - `other`: the route has failed or reached its message limit.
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

/** Passed to a middleware each time it is opened. */
export interface MiddlewareContext<Capabilities> extends OpenContext {
  /** The endpoint and the middlewares that this middleware wraps. */
  readonly endpoint: WrappedEndpoint;
  /** The capabilities of the wrapped consumer or publisher, including inner middlewares. */
  readonly below: Capabilities;
  /** The resolved nested endpoints, in the order returned by `MiddlewareDefinition.children`. */
  readonly children: readonly ChildDescription[];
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
  /** Idempotent. */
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
      options: {
        baseDir: string;
        references: { get(name: string): unknown; names(): readonly string[] };
      },
    ): { config?: object; problems: readonly Diagnostic[]; notices: readonly string[]; writtenPath(path: Path): Path };
    /** Applies the stricter rules of the short form to a valid long form and its `RoutePlan`. Returns all problems. */
    lint(name: string, config: object, plan: object, problems: readonly Diagnostic[]): readonly Diagnostic[];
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
  /** Compiles the expressions of `filter`, `switch` and other components. */
  readonly expressions: ExpressionCompiler;
}

/** Returns a service, or `undefined` if no plugin provides it. */
export type FindService = <K extends keyof PluginServices>(name: K) => PluginServices[K] | undefined;
