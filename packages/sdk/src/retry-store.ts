import type { FindService, KeyReader, MiddlewareDefinition } from "@mqb/core/plugin";

declare module "@mqb/core/plugin" {
  interface PluginServices {
    readonly "retry-store": RetryStore;
  }
}

/** The `config` of the middleware that keeps the waiting messages of a route. */
export interface RetryStoreSettings {
  /** The URL of a SQL database. */
  readonly store: string;
  /** Absent if the messages have no key. */
  readonly keyOf: KeyReader | undefined;
  /** Stands for `keyOf` in the store, so that a change of the key is noticed. */
  readonly keyName: string;
}

/** What `@mqb/retry` provides to the planner of a route's `retry`. */
export interface RetryStore {
  /** Whether the URL is that of a database in which messages can wait. */
  accepts(url: string, service: FindService): boolean;
  /** The planner adds it to the route's input. It is not registered, because nobody can write it as a step. */
  readonly middleware: MiddlewareDefinition;
}
