import type { Clock, MaybePromise, Plugin, StateStore, StoreOptions } from "@mqb/core/plugin";
import type { FakeClock } from "../fakes/clock.ts";
import type { Address } from "../fault-proxy.ts";
import type { Silence } from "../silence.ts";
import type { Scenario } from "../suite.ts";

/** The argument of `testStateStore`. */
export interface StateStoreUnderTest {
  /** The plugin that provides the store. */
  readonly plugin: Plugin;
  /** The store's URL scheme, without the colon. */
  readonly scheme: string;
  /** Creates an empty store. Called once per test. */
  readonly fresh: () => MaybePromise<StoreTarget>;
  /** Only one handle per URL can be open; a second `open` fails with a coded error. Default: false. */
  readonly exclusive?: boolean;
  /** The server's address. It enables the silent connection scenario. */
  readonly server?: Address;
  /** As for a connector. `shorten` modifies the URL. */
  readonly silence?: Silence<(url: URL) => void>;
  /** Number of entries in the bulk scenario. Default: 10,000. */
  readonly manyKeys?: number;
  /** Timeout for one test in milliseconds. Default: 300,000. */
  readonly timeoutMs?: number;
}

/** The store owned by one test. */
export interface StoreTarget {
  readonly url: string;
  /** Returns the URL with the address of a proxy. Default: replaces its host and port. */
  via?(address: Address): string;
  cleanup?(): MaybePromise<void>;
}

export interface StoreSubject extends Pick<StateStoreUnderTest, "server" | "silence"> {
  readonly durable: boolean;
  readonly exclusive: boolean;
}

/** The setup of one test: an empty store whose handles are closed afterwards. */
export interface StoreLab extends AsyncDisposable {
  readonly subject: StoreSubject;
  readonly target: StoreTarget;
  readonly clock: FakeClock;
  readonly manyKeys: number;
  /** Opens a new handle to the store. */
  open(options?: StoreOptions, overrides?: { readonly url: string; readonly clock: Clock }): Promise<StateStore>;
}

export type StoreScenario = Scenario<StoreSubject, StoreLab>;
