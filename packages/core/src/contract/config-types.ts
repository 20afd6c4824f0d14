/**
 * The configuration types of the installed endpoints, by key. Plugins augment it for `defineConfig`.
 * @example
 * declare module "@mqb/core/plugin" { interface EndpointConfigs { file: FileConfig } }
 */
// biome-ignore lint/suspicious/noEmptyInterface: filled by plugins
export interface EndpointConfigs {}

/** The middlewares that are installed, by key. Augmented by plugins. */
// biome-ignore lint/suspicious/noEmptyInterface: filled by plugins
export interface MiddlewareConfigs {}

/** Exactly one of the keys. */
type OneOf<T> = {
  [K in keyof T]: { readonly [P in K]: T[K] } & { readonly [P in Exclude<keyof T, K>]?: never };
}[keyof T];

export type MiddlewareConfig = OneOf<MiddlewareConfigs> | { readonly custom: CustomConfig };

/** An endpoint configuration: exactly one type key and an optional `middlewares` list. */
export type EndpointConfig = (OneOf<EndpointConfigs> | { readonly custom: CustomConfig }) & {
  readonly middlewares?: readonly MiddlewareConfig[];
};

export interface CustomConfig {
  readonly name: string;
  /** The component's configuration; `{}` if it has no options. */
  readonly config: unknown;
}

export type Guarantee = "at_most_once" | "at_least_once" | "effectively_once";

/** A route configuration. */
export interface RouteConfig {
  readonly input: EndpointConfig;
  /** Default: `null`, which discards messages. */
  readonly output?: EndpointConfig | null;
  readonly description?: string;
  /** Maximum number of batches processed concurrently. Default: 1. */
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
  /** Fails startup if the inferred delivery guarantee is weaker. */
  readonly required_delivery?: Guarantee;
  /** Reading pauses while this many payload bytes are in flight. Default: 64 MiB. */
  readonly max_in_flight_bytes?: number;
}
