import type { Guarantee } from "./capabilities.ts";
import type { Side } from "./context.ts";
import type { OnError } from "./disposition.ts";
import type { HandlerConfig } from "./handler.ts";
import type { RetryConfig } from "./retry.ts";
import type { ScheduleConfig } from "./schedule.ts";

/**
 * The configuration types of the installed endpoints, by key. Plugins augment it for `Bridge.route` and `defineConfig`.
 *
 * Augment the interfaces of `@mqb/core/plugin` through that entry, never through another module. TypeScript copies
 * the interface for each such module, and a program then sees only one of the copies.
 * @example
 * declare module "@mqb/core/plugin" { interface EndpointConfigs { file: FileConfig } }
 */
// biome-ignore lint/suspicious/noEmptyInterface: filled by plugins
export interface EndpointConfigs {}

/** The middlewares that are installed, by key. Augmented by plugins. */
// biome-ignore lint/suspicious/noEmptyInterface: filled by plugins
export interface MiddlewareConfigs {}

/**
 * The endpoints that support only one side. Augmented by plugins.
 * @example
 * declare module "@mqb/core/plugin" { interface EndpointSides { postgres_cdc: "input" } }
 */
// biome-ignore lint/suspicious/noEmptyInterface: filled by plugins
export interface EndpointSides {}

/** The middlewares that support only one side. Augmented by plugins. */
// biome-ignore lint/suspicious/noEmptyInterface: filled by plugins
export interface MiddlewareSides {}

/** Augment it with `uncheckedRoutes: true` to make `Bridge.route` accept any configuration, as tests of plugins may need. */
// biome-ignore lint/suspicious/noEmptyInterface: filled by applications
export interface TypeOptions {}

/** The components of a side as optional keys. A union would enforce a single key, but its errors do not name the field. */
type Components<Configs, Sides, S extends Side> = {
  readonly [K in keyof Configs as K extends keyof Sides ? (Sides[K] extends S ? K : never) : K]?: Configs[K];
};

/** A middleware configuration: exactly one key, its name. */
export type MiddlewareConfig<S extends Side = Side> = Components<MiddlewareConfigs, MiddlewareSides, S> & {
  readonly custom?: CustomConfig;
};

/** An endpoint configuration: exactly one type key and an optional `middlewares` list. */
export type EndpointConfig<S extends Side = Side> = Components<EndpointConfigs, EndpointSides, S> & {
  readonly custom?: CustomConfig;
  readonly middlewares?: readonly MiddlewareConfig<S>[];
};

/** An endpoint as a URI or a path. In a program, it requires `@mqb/bridge`. */
export type UriConfig = string;

/** A route in either form, unless `Config` is `unknown` or a plain record, which is validated only at run time. */
export type RouteArgument<Config> = RouteShape<Config> & WithHandlerTypes;

/** Accepts every value. It gives the parameters of an inline handler or key their types, which a conditional type cannot. */
type WithHandlerTypes = Pick<RouteConfig, "handler" | "retry"> | NonNullable<unknown> | null | undefined;

type RouteShape<Config> = "uncheckedRoutes" extends keyof TypeOptions
  ? unknown
  : unknown extends Config
    ? Config
    : string extends keyof Config
      ? Config
      : Config extends { readonly from: unknown }
        ? ShortRouteConfig
        : RouteConfig;

/** Selects an endpoint or middleware by its registered name, without type checking of its options. */
export interface CustomConfig {
  readonly name: string;
  /** The component's configuration; `{}` if it has no options. */
  readonly config: unknown;
}

/** A route in the long form, which is mq-bridge's. */
export interface RouteConfig {
  readonly input: EndpointConfig<"input">;
  /** Default: `null`, which discards messages. */
  readonly output?: EndpointConfig<"output"> | null;
  /** Your own code, which is called with each message after the input's middlewares. What it returns goes to the output. */
  readonly handler?: HandlerConfig | undefined;
  readonly description?: string;
  /** Maximum number of batches that are processed at a time, and of calls of the handler. Default: 1. */
  readonly concurrency?: number;
  /** Maximum number of messages per batch. Default: the sink's preference, or 512. */
  readonly batch_size?: number;
  /** Maximum number of batches waiting to be committed. Default: 4096. */
  readonly commit_concurrency_limit?: number;
  /** Timeout for connecting both endpoints; 0 allows a single immediate attempt. Default: 5000. */
  readonly startup_timeout_ms?: number;
  /** Initial reconnect backoff. Default: 5000. */
  readonly reconnect_interval_ms?: number;
  /** Delay after the source returns an empty batch. Default: 10. */
  readonly empty_batch_delay_ms?: number;
  /** Enables the `random_panic` middleware. Default: `false`. */
  readonly allow_fault_injection?: boolean;
  /** Ends the route at the end of input. Default: `false`. */
  readonly exit_on_empty?: boolean;
  /** Where a drain ends: when the input is `empty` (default), or at the `backlog` that existed when it started. */
  readonly drain_end?: "empty" | "backlog";
  /** Runs a drain at the times of a cron expression, by default to the `backlog`. Requires the plugin `@mqb/schedule`. */
  readonly schedule?: string | ScheduleConfig;
  /** Fails startup if the inferred delivery guarantee is weaker. */
  readonly required_delivery?: Guarantee;
  /** The failure policy. Default: `fail` for an outbox or if the output applies change events, otherwise `drop`. */
  readonly on_error?: OnError;
  /** Receives each message that fails in an input middleware, the handler or the output, unless a `dlq` takes it. */
  readonly dead_letter?: EndpointConfig<"output">;
  /** The delays between the attempts of a message, and where it waits. Default: a backoff from 20 ms to 10 s, in memory. */
  readonly retry?: readonly string[] | RetryConfig;
  /**
   * Attempts after which a transient failure becomes a dead letter or goes back to the source. An outage uses none. Default: 10,
   * or one more than `retry` has delays.
   */
  readonly max_attempts?: number;
  /** Reading pauses while this many payload bytes are in flight. Default: 64 MiB. */
  readonly max_in_flight_bytes?: number;
}

/**
 * A route in the short form. It follows its source, keeps its position under its name, and stops at a failed message unless it
 * has a `dead_letter`. In a program, it requires `@mqb/bridge`.
 * @example
 * { from: "kafka://localhost:9092/orders", steps: [{ filter: "amount > 0" }], to: { uri: "shop.db", table: "orders" } }
 */
export interface ShortRouteConfig extends Omit<RouteConfig, "input" | "output" | "dead_letter"> {
  readonly from: ShortEndpoint<"input">;
  /** They run in this order, before the route's handler. `retry`, `timeout` and `dlq` always wrap the write. */
  readonly steps?: readonly StepConfig[];
  /** Each endpoint of a list gets every message. Optional with a `handler`, whose results are then discarded. */
  readonly to?: ShortEndpoint<"output"> | readonly ShortEndpoint<"output">[];
  /** Receives each message that fails in a step, the handler or the target, unless a `dlq` takes it. */
  readonly dead_letter?: ShortEndpoint<"output">;
}

/** An endpoint of a short route: a URI, a URI with options, or one endpoint type. Its own `steps` run next to it. */
export type ShortEndpoint<S extends Side = Side> =
  | UriConfig
  | { readonly uri: UriConfig; readonly steps?: readonly StepConfig[]; readonly [option: string]: unknown }
  | (ShortComponents<Components<EndpointConfigs, EndpointSides, S>> & {
      readonly uri?: never;
      readonly steps?: readonly StepConfig[];
    });

/** A step: the name of a middleware, or that name as the one key for its options. */
export type StepConfig = keyof MiddlewareConfigs | ShortComponents<MiddlewareConfigs>;

/** No option is required, because the short form has defaults that the long form lacks. */
type ShortComponents<Configs> = { readonly [K in keyof Configs]?: Partial<WithShortEndpoints<Configs[K]>> };

type WithShortEndpoints<T> = T extends ((...args: never) => unknown) | Uint8Array
  ? T
  : T extends object
    ? string extends keyof T
      ? { readonly [K in keyof T]: WithShortEndpoints<T[K]> }
      : "middlewares" extends keyof T
        ? ShortEndpoint | readonly ShortEndpoint[]
        : { readonly [K in keyof T]: WithShortEndpoints<T[K]> }
    : T;
