import type { StoreCommandsSlot } from "../slots.ts";
import type { OpenContext, PluginServices } from "./context.ts";
import type { EndpointDefinition, MiddlewareDefinition } from "./definition.ts";
import type { MaybePromise } from "./maybe-promise.ts";
import type { StateStore, StoreOptions } from "./store.ts";
import type { SchemeDefinition } from "./uri.ts";

/** The plugin API version. It increases with every breaking change. */
export const API_VERSION = 2;

/** Passed to a state store when it is opened. */
export type StoreContext = Pick<OpenContext, "log" | "clock" | "baseDir" | "local" | "readOnly" | "assertWritable">;

/** A state store type, selected by URL scheme. */
export interface StoreDefinition {
  /** One line for `mqb describe` and the reference documentation. */
  readonly description: string;
  /** Whether the state survives a process restart. */
  readonly durable: boolean;
  /**
   * Declares that, with `context.readOnly`, `open` and `getMany` create and change nothing. The bridge then keeps writes
   * in memory. A store that does not declare it is rejected in a dry run.
   */
  readonly readOnly?: true;
  /**
   * Opens the store. Called when a component passes a URL with this scheme to `OpenContext.openStore`.
   * @throws A `connection` error if the server is unreachable, or a `config` error for an invalid URL. The error
   *   reaches that component.
   */
  open(url: string, context: StoreContext, options?: StoreOptions): MaybePromise<StateStore>;
  /** Hooks for commands such as `mqb doctor`. A route never calls them; `@mqb/sdk/commands` has their types. */
  readonly commands?: StoreCommandsSlot;
}

/** A metadata key that changes what a plugin, or the server that it writes to, does with a message. */
export interface ControlKey {
  /** The name, or a prefix followed by `*`. */
  readonly key: string;
  /** What the key causes, such as `selects the request method`. */
  readonly effect: string;
  /** The configuration without which a sender's value has no effect. Omit it only if the effect is harmless. */
  readonly enabledBy?: string;
  /** The most harmful valid value. The conformance suite sends it to every connector. */
  readonly hostileValue: string;
}

/**
 * The components of a plugin. They are read once, when a registry is created. A name that two plugins provide is a
 * `config` error.
 */
export interface PluginDefinition {
  /** The package name, used in error messages. */
  readonly name: string;
  /** The `API_VERSION` that the plugin was built with. An unsupported version is a `config` error. */
  readonly apiVersion: number;
  /** Endpoint types, by their configuration key. */
  readonly endpoints?: Readonly<Record<string, EndpointDefinition>>;
  /** Middleware types, by their configuration key. */
  readonly middlewares?: Readonly<Record<string, MiddlewareDefinition>>;
  /** State store types, by URL scheme without the colon. */
  readonly stores?: Readonly<Record<string, StoreDefinition>>;
  /** The URI forms of the endpoints, by scheme without the colon. */
  readonly schemes?: Readonly<Record<string, SchemeDefinition>>;
  /** Services that other components look up with `OpenContext.service`, such as `expressions`. */
  readonly services?: Partial<PluginServices>;
  /** Every metadata key that the plugin interprets. The conformance suite checks that a sender cannot abuse them. */
  readonly controlMetadata?: readonly ControlKey[];
}

/** The result of `definePlugin`. It is branded, so that other copies of core recognize it. */
export interface Plugin extends PluginDefinition {
  readonly [PLUGIN_BRAND]: true;
}

export const PLUGIN_BRAND: unique symbol = Symbol.for("mqb.plugin") as never;
