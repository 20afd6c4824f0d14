import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { levelOf } from "@mqb/config";
import { codeOf, describeError } from "@mqb/core/plugin";
import {
  createHost,
  type Host,
  hostErrors,
  type Installation,
  isConfigured,
  type LoggerRequest,
  reportError,
} from "@mqb/host";
import type { Runtime } from "./command.ts";
import { COMMANDS } from "./commands/index.ts";
import { cliErrors } from "./errors.ts";
import { EXIT, needsPlugin } from "./exit.ts";
import { importPlugin } from "./import-plugin.ts";
import { createLogger, environmentFilter } from "./logger.ts";
import { Output, type Streams } from "./output.ts";
import { parseCommandLine } from "./program.ts";

export interface Process extends Runtime, Streams {
  readonly argv: readonly string[];
}

/** The options that apply to every command that accepts them. */
interface SharedOptions {
  readonly config?: string;
  readonly configStr?: string;
  readonly initConfig?: string;
  readonly initConfigStr?: string;
  readonly plugin?: readonly string[];
  readonly json?: boolean;
  readonly verbose?: boolean;
  readonly transport?: string;
  readonly shutdownTimeout?: number;
}

const USAGE_CODES: readonly unknown[] = [cliErrors.USAGE.code, hostErrors.INVALID_INPUT.code];

/** Runs a command line. Resolves with the exit code after all output has been written, and never rejects. */
export async function main(process: Process, output = new Output(process, process.environment)): Promise<number> {
  output.redactor.learn([...process.argv]);
  const code = await dispatch(process, output).catch((error: unknown) => {
    if (output.json && !output.hasResult) output.print({ error: reportError(error, output.redactor) }, () => []);
    output.error(error);
    if (needsPlugin(error)) return EXIT.pluginsMissing;
    return USAGE_CODES.includes(codeOf(error)) ? EXIT.usage : EXIT.failed;
  });
  await output.flush();
  if (output.failure === undefined) return code;
  output.error(hostErrors.CANNOT_WRITE({ path: "the output", reason: describeError(output.failure) }));
  await output.flush();
  return EXIT.failed;
}

async function dispatch(process: Process, output: Output): Promise<number> {
  const { version } = installation();
  // Read before parsing, so that it also applies to usage errors.
  const color = /(?:^|\0)--color[=\0](always|never)/.exec(process.argv.join("\0"))?.[1];
  if (color !== undefined) output.color = color === "always";
  const parse = (argv: readonly string[]) => parseCommandLine(argv, COMMANDS, version, (text) => output.result(text));
  if (process.argv.length === 0 && !isConfigured(process.cwd, process.environment)) {
    parse(["--help"]);
    throw cliErrors.USAGE({ message: "no configuration found", hint: "create one with mqb init, or use mqb copy" });
  }
  const parsed = parse(process.argv);
  if (!parsed) return EXIT.ok;
  const { definition, args } = parsed;
  const options: SharedOptions = parsed.options;
  output.json = options.json === true;
  let host: Host | undefined;
  const invocation = {
    args,
    options: options as never,
    output,
    runtime: process,
    // Created on first use, because it requires the working directory to exist.
    get host() {
      return (host ??= hostFor(options, process, output));
    },
  };
  return (await definition.run(invocation)) ?? EXIT.ok;
}

function installation(): Installation {
  const folder = fileURLToPath(new URL("..", import.meta.url));
  const { version } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8")) as { readonly version: string };
  return { folder, version, importPlugin };
}

function hostFor(options: SharedOptions, { cwd, environment }: Runtime, output: Output): Host {
  const { config: file, configStr: text, initConfig: initialFile, initConfigStr: initialText } = options;
  const reservesStdio = options.transport === "stdio";
  output.cwd = cwd;
  return createHost({
    installation: installation(),
    cwd,
    environment,
    source: { file, text, initialFile, initialText },
    plugins: options.plugin ?? [],
    shutdownTimeoutMs: options.shutdownTimeout,
    reservesStdio,
    remoteCallers: options.transport !== undefined,
    redactor: output.redactor,
    createLogger(request: LoggerRequest) {
      const toStdout = environment["MQB_LOG_STDOUT"] === "1" && !request.stdoutInUse && !reservesStdio;
      const level = options.verbose ? "info" : "warn";
      // Tables, publications and slots outlive the command, so their creation is shown by default, as is where a source starts
      // and what it skips in a file.
      const configured = environmentFilter(environment) ?? request.filter;
      const isBrief = !configured && !options.verbose;
      const filter = configured ?? {
        level,
        modules: new Map(["created", "position", "layout"].map((name) => [name, "info" as const])),
      };
      if (levelOf(filter) === "debug") output.stacks = true;
      return createLogger({
        filter,
        format: request.format ?? (isBrief ? "brief" : "plain"),
        paint: toStdout ? undefined : (name, label) => output.paint(name, label),
        redactor: output.redactor,
        write: (line) => (toStdout ? output.result(line) : output.log(line)),
        now: Date.now,
      });
    },
  });
}
