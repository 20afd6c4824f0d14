import type { Logger, OpenContext } from "@mqb/core/plugin";
import type { TlsConfig } from "@mqb/net";
import type { SqlxConfig } from "../options/config.ts";
import type { ChangeCapture } from "./change-capture.ts";
import type { SqlDatabase } from "./database.ts";
import type { Dialect } from "./dialect.ts";

declare module "@mqb/core/plugin" {
  interface PluginServices {
    /** The drivers that the database plugins provide, by URL scheme. */
    readonly [driver: `sql:${string}`]: SqlDriver;
  }
}

/** A database plugin's implementation of the `sqlx` endpoint. `connect` imports the vendor client. */
export interface SqlDriver {
  readonly dialect: Dialect;
  /** Options of the endpoint that have no effect with this driver. */
  readonly unused?: readonly (keyof SqlxConfig)[];
  /** Options of the endpoint that are an error with this driver, unless they are `false`. */
  readonly unsupported?: readonly (keyof SqlxConfig)[];
  /** Explains why a URL is invalid. Does no I/O. */
  validateUrl(url: string): string | undefined;
  /** A canonical name without credentials, such as `postgres://host:5432/db`, for status and messages. */
  target(url: string): string;
  /** Whether `connect` would create a missing database file. Has no side effects. */
  wouldCreate?(settings: Pick<ConnectSettings, "url" | "create">, baseDir: string): boolean;
  /** @throws A `connection` or `config` error. */
  connect(settings: ConnectSettings, context: ConnectContext): Promise<SqlDatabase>;
  /** Implements inputs with `publication`, if the database supports them. */
  readonly changes?: ChangeCapture;
}

export interface ConnectSettings {
  readonly url: string;
  readonly username?: string;
  readonly password?: string;
  readonly tls?: TlsConfig;
  readonly maxConnections: number;
  readonly minConnections: number;
  readonly acquireTimeoutMs: number;
  /** See `SessionMonitor`. */
  readonly responseTimeoutMs: number;
  readonly idleTimeoutMs: number;
  readonly maxLifetimeMs: number;
  readonly testBeforeAcquire: boolean;
  /** Apply `IDLE_LEASE_SECONDS` to every transaction. */
  readonly holdsLeases?: boolean;
  /** The database holds the state of a step. A new file is then private, has a write-ahead log, and gets its folder. */
  readonly holdsState?: boolean;
  /** The connections read a source: they get the session settings of readers, and their lock waits are not reported. */
  readonly isReader?: boolean;
  /** An application writes to the database too, possibly from this process. */
  readonly isOutbox?: boolean;
  /** Create a missing database file, unless the URL sets a mode. */
  readonly create: boolean;
}

export interface ConnectContext {
  /** The endpoint's config path, for messages. */
  readonly path: string;
  readonly baseDir: string;
  readonly log: Logger;
  readonly signal: AbortSignal;
  /** Default: the system clock. */
  readonly clock?: OpenContext["clock"] | undefined;
  /** Shares what is known about a server between pools, and across reconnects. */
  readonly local?: OpenContext["local"] | undefined;
  /** Create and change no database file. */
  readonly readOnly?: OpenContext["readOnly"];
  readonly assertWritable?: OpenContext["assertWritable"];
  readonly storesDeadLetters?: OpenContext["storesDeadLetters"];
}
