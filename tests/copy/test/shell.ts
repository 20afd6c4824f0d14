import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { runProcess, TempDir } from "@mqb/testkit";
import { afterAll, expect, onTestFinished, vi } from "vitest";
import { runCommand, splitWords, userEnvironment } from "../../../apps/cli/test/support/command.ts";

export const ROOT = fileURLToPath(new URL("../../..", import.meta.url));

/** `exec`, so that a signal reaches the CLI. */
const MQB = `mqb() { exec "${process.execPath}" "${ROOT}/apps/cli/dist/mqb.cjs" "$@"; }`;

/**
 * Commands that the current test has taken from the docs and has not run yet. While the set is not empty, `run` uses bash and
 * the built CLI for every command, because a test may edit a documented command before it runs it.
 */
const documented = new Set<string>();

export interface Finished {
  /** The exit code, or the signal that ended the command. */
  readonly code: number | NodeJS.Signals | null;
  readonly stdout: string;
  readonly stderr: string;
  /** The lines of `stdout`. */
  readonly lines: string[];
}

/** A directory in which commands run as a user types them. */
export interface Shell {
  readonly dir: TempDir;
  /** Starts one command or pipeline. It is killed when the test ends. */
  start(command: string): ReturnType<typeof runProcess>;
  /** Runs a command to its end. A plain `mqb` command that is not from a recipe runs in this process. */
  run(command: string): Promise<Finished>;
  /** Like `run`, but fails the test unless the exit code is 0. */
  succeed(command: string): Promise<Finished>;
}

/** Creates a shell for the current test. `variables` are those of the docs, such as `PG` or `KAFKA`. */
export async function createShell(variables: Readonly<Record<string, string>> = {}): Promise<Shell> {
  const dir = await TempDir.create();
  onTestFinished(() => dir[Symbol.asyncDispose]());
  const env = { ...userEnvironment(dir.path), ...variables };
  // The AWS SDK reads the variables of the process.
  for (const [name, value] of Object.entries(variables)) if (name.startsWith("AWS_")) vi.stubEnv(name, value);

  const start: Shell["start"] = (command) => {
    documented.delete(command);
    const started = runProcess({ command: "bash", args: ["-c", `${MQB}\n${command}`], cwd: dir.path, env });
    onTestFinished(() => started[Symbol.asyncDispose]());
    return started;
  };
  const runInBash = async (command: string) => {
    const started = start(command);
    const { code, signal } = await started.ended;
    return { code: code ?? signal, stdout: started.stdout, stderr: started.stderr };
  };
  const run: Shell["run"] = async (command) => {
    // The routes of `mqb run` may write to standard output, which its arguments do not show.
    const isPlain = documented.size === 0 && /^mqb (?!run\b|-)/.test(command);
    const args = isPlain ? splitWords(command, env)?.slice(1) : undefined;
    const finished = await (args ? runCommand(args, { cwd: dir.path, env }) : runInBash(command));
    return { ...finished, lines: finished.stdout.split("\n").slice(0, -1) };
  };
  const succeed: Shell["succeed"] = async (command) => {
    const finished = await run(command);
    expect(finished.code, `${command}\n${finished.stderr}`).toBe(0);
    return finished;
  };
  return { dir, start, run, succeed };
}

/** The `mqb` commands in the `sh` blocks of a Markdown file, without their comments. */
export function commandsOf(path: string): string[] {
  const blocks = readFileSync(`${ROOT}/${path}`, "utf8").matchAll(/^```sh\n(.*?)^```/gms);
  const lines = [...blocks].flatMap((block) => block[1]!.replaceAll("\\\n", "").split("\n"));
  return lines.filter((line) => /(?:^|\| )mqb /.test(line)).map((line) => line.replace(/\s+# .*/, ""));
}

/**
 * Reads `docs/NAME.md`. Call it at the top level of a test file, which then fails unless its tests take every command.
 * @returns A function that returns the one command that contains `text`. Call it in a test.
 */
export function recipe(name: string): (text: string) => string {
  const commands = commandsOf(`docs/${name}.md`);
  const untested = new Set(commands);
  afterAll(() => expect([...untested], `commands of the recipe ${name} that no test ran`).toEqual([]));
  return (text) => {
    const matches = commands.includes(text) ? [text] : commands.filter((command) => command.includes(text));
    expect(matches, `commands of the recipe ${name} that contain ${text}`).toHaveLength(1);

    const command = matches[0]!;
    untested.delete(command);
    documented.add(command);
    onTestFinished(() => documented.clear());
    return command;
  };
}

/** The URL of a test server, such as `serverUrl("REDIS")`. */
export function serverUrl(server: string): string {
  const url = process.env[`MQB_TEST_${server}_URL`];
  if (!url) throw new Error(`${server} is not running; start it with scripts/services up`);
  return url;
}
