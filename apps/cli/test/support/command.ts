import { fileURLToPath } from "node:url";
import { type CliOptions, type Finished, runCli } from "./cli.ts";
import { runMain } from "./main.ts";

const PLUGINS = fileURLToPath(new URL("../../../../plugins", import.meta.url));

/** Endpoints access the standard streams and `${env:…}` through the process, not through `main`. */
const USES_PROCESS = /(?:^|=)-(?:[?|&]|$)|\/dev\/|env:/m;
/** Node.js and the AWS SDK read these variables from the process too. */
const PROCESS_VARIABLE = /^(?:NODE_|AWS_|TZ$)/;

/** Whether an argument or a configuration works only in a process of its own. */
export function needsProcess(text: string): boolean {
  return USES_PROCESS.test(text);
}

/**
 * Runs a command to its end. It runs in this process, which is several times cheaper, unless its arguments or options need
 * a process of their own. Configuration files are not inspected: use `runCli` if one names a standard stream.
 */
export function runCommand(args: readonly string[], options: CliOptions): Promise<Finished> {
  const { cwd, env = {}, stdin } = options;
  const changesProcess = Object.keys(env).some(
    (name) => PROCESS_VARIABLE.test(name) && env[name] !== process.env[name],
  );
  if (stdin !== undefined || changesProcess || args.some(needsProcess)) return runCli(args, options);

  return runMain(args, { cwd, env: { HOME: cwd, ...env } });
}

/** The environment of the tests, with another home directory and all plugins of this checkout. */
export function userEnvironment(home: string): NodeJS.ProcessEnv {
  return { ...process.env, HOME: home, MQB_PLUGIN_DIR: PLUGINS };
}

/** A part of a shell word: in single quotes, in double quotes, or without quotes and special characters. */
const PART = /'([^']*)'|"((?:[^"\\`$]|\$[A-Z])*)"|((?:[\w.,:/=+%@-]|\$[A-Z])+)/g;
const WORD = new RegExp(`(?:${PART.source})+`, "g");

/**
 * Splits a command line into words as a shell does, and expands `$NAME`.
 * @returns `undefined` if the line has any other shell syntax, such as a pipe, a redirection or a pattern.
 */
export function splitWords(line: string, env: NodeJS.ProcessEnv): string[] | undefined {
  if (/[^ ]/.test(line.replace(WORD, ""))) return undefined;

  const expand = (text: string): string => text.replace(/\$(\w+)/g, (_, name: string) => env[name] ?? "");
  return line
    .match(WORD)
    ?.map((word) => word.replace(PART, (_, literal, quoted, bare) => literal ?? expand(quoted ?? bare)));
}
