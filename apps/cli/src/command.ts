import { DURATION_FORMAT, type Host, parseShutdownTimeout } from "@mqb/host";
import { type Argument, InvalidArgumentError, Option } from "commander";
import type { Output } from "./output.ts";

/** The parts of the process that a command can use. Tests provide their own. */
export interface Runtime {
  readonly environment: NodeJS.ProcessEnv;
  readonly cwd: string;
  /** Aborts on the first SIGINT or SIGTERM. */
  readonly stop: AbortSignal;
  /** Subscribes to SIGHUP, and returns a function that unsubscribes. */
  readonly onHangup?: (listener: () => void) => () => void;
  /** Prompts the user. Absent without a terminal. */
  readonly ask?: (question: string) => Promise<string>;
}

export interface Invocation<Options> {
  readonly args: readonly string[];
  readonly options: Options;
  /** Configured from `--config`, `--plugin` and the related options. */
  readonly host: Host;
  readonly output: Output;
  readonly runtime: Runtime;
}

/** A command. Parsing, help, shell completion and the reference page are derived from it. */
export interface CommandDefinition<Options = never> {
  /** One word, or a group and a word, such as `config show`. */
  readonly name: string;
  readonly summary: string;
  readonly description?: string;
  /** Runs when its group is given without a subcommand. */
  readonly isDefault?: true;
  readonly arguments?: readonly Argument[];
  /** Its own arguments are YAML files, so the first one is not taken for the configuration. */
  readonly takesYamlFiles?: true;
  readonly options: readonly Option[];
  readonly examples: readonly string[];
  /** @returns The exit code. Default: 0. */
  readonly run: (invocation: Invocation<Options>) => Promise<number | undefined> | Promise<void>;
}

/** Declares a command. Add it to `COMMANDS` in `commands/index.ts`. */
export function defineCommand<Options extends object = object>(
  definition: CommandDefinition<Options & { readonly json?: boolean }>,
): CommandDefinition {
  return definition;
}

export function integerOption(flags: string, description: string, min: number, max = Number.MAX_SAFE_INTEGER): Option {
  return new Option(flags, description).argParser((text) => {
    if (/^\d+$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text);
    throw new InvalidArgumentError(`Expected an integer from ${min} to ${max}.`);
  });
}

export const JSON_OPTION = new Option("--json", "print JSON");

export const SHUTDOWN_OPTION = new Option(
  "--shutdown-timeout <duration>",
  "how long a stop waits for the batches in flight (env: MQB_SHUTDOWN_TIMEOUT; default: 5s)",
).argParser((text) => {
  const ms = parseShutdownTimeout(text);
  if (ms === undefined) throw new InvalidArgumentError(`Expected ${DURATION_FORMAT}.`);
  return ms;
});

export const PLUGIN_OPTION = new Option("--plugin <package|path>", "load a plugin; can be repeated").argParser(
  (plugin, previous: readonly string[] = []) => [...previous, plugin],
);

export const CONFIG_FILE_OPTION = new Option(
  "-c, --config <path>",
  "the configuration file (env: CONFIG_FILE; default: config.yml or mqb.yaml)",
);

export const CONFIG_OPTIONS: readonly Option[] = [
  CONFIG_FILE_OPTION,
  new Option("--config-str <yaml>", "a configuration to merge over the file (env: CONFIG_STRING)"),
  new Option("-i, --init-config <path>", "the configuration to use if the file does not exist (env: INIT_CONFIG_FILE)"),
  new Option("--init-config-str <yaml>", "like --init-config, as a string (env: INIT_CONFIG_STRING)"),
  PLUGIN_OPTION,
];
