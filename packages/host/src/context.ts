import type { LogFilter, Redactor } from "@mqb/config";
import type { BridgeOptions } from "@mqb/core";
import type { Clock, Logger } from "@mqb/core/plugin";
import type { ProtectedPaths } from "./configuration/protected-paths.ts";

/** The application that embeds the host. */
export interface Installation {
  readonly version: string;
  /** The application's package directory. The plugins among its dependencies are built in. */
  readonly folder: string;
  /** Imports a built-in plugin by package name. Default: the entry point in its package.json. */
  readonly importPlugin?: (name: string) => Promise<unknown>;
}

/** Where the configuration is read from. Each field falls back to the environment variable that it names. */
export interface ConfigurationSource {
  /** `CONFIG_FILE`. Default: the first existing file of config.yml, mqb.yaml, mqb.yml and mqb.config.*. */
  readonly file?: string | undefined;
  /** The result of that search. The host sets it when it is created, so a file that appears later is never loaded. */
  readonly defaultFile?: string | undefined;
  /** `CONFIG_STRING`: YAML that is merged over the file. */
  readonly text?: string | undefined;
  /** `INIT_CONFIG_FILE`: used if `file` does not exist. */
  readonly initialFile?: string | undefined;
  /** `INIT_CONFIG_STRING`: used if `file` does not exist and there is no `initialFile`. */
  readonly initialText?: string | undefined;
}

export interface LoggerRequest {
  /** The `log_level` and `logger` settings of the configuration, when its routes are run. */
  readonly filter?: LogFilter;
  readonly format?: "plain" | "json";
  /** Standard output carries data, so the logger must not write to it. */
  readonly stdoutInUse?: boolean;
}

/** The settings of a host, with defaults applied. They are trusted and never come from the input of an operation. */
export interface HostContext {
  readonly installation: Installation;
  /** The base directory for relative paths. */
  readonly cwd: string;
  readonly environment: NodeJS.ProcessEnv;
  readonly source: ConfigurationSource;
  /** Packages or paths to load in addition to the discovered plugins. */
  readonly plugins: readonly string[];
  /** The front end uses standard input and output for a protocol, so routes must not. */
  readonly reservesStdio?: boolean;
  /** The inputs of operations come from another program, so they must not load code or write where it is loaded from. */
  readonly remoteCallers?: boolean;
  /** How long a route that stops waits for its batches in flight. Default: `MQB_SHUTDOWN_TIMEOUT`, or 5000. */
  readonly shutdownTimeoutMs?: number | undefined;
  readonly clock: Clock;
  /** Learns the secrets of every configuration that the host reads. */
  readonly redactor: Redactor;
  /** Learns the code and configuration files of the host. */
  readonly protectedPaths: ProtectedPaths;
  readonly createLogger: (request: LoggerRequest) => Logger;
  /** The options that all bridges of the host share. */
  readonly bridgeOptions: Pick<
    BridgeOptions,
    "drainIdleMs" | "graceMs" | "readOnly" | "assertWritable" | "redact" | "loadHandler"
  > & {
    readonly clock: Clock;
    readonly baseDir: string;
  };
}
