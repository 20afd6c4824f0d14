import { writeSync } from "node:fs";
import { isatty } from "node:tty";
import { describeError } from "@mqb/core/plugin";
import * as z from "zod";
import { loadEnvFile } from "./env-file.ts";
import { cliErrors } from "./errors.ts";
import { EXIT } from "./exit.ts";
import { printable } from "./format.ts";
import { main, type Process } from "./main.ts";
import { Output, stackOf } from "./output.ts";

/** Runs a command line with the signals, streams and environment of this process, then exits. */
export async function runProcess(argv: readonly string[]): Promise<never> {
  // By default, this signal opens the inspector to every user of the machine.
  process.on("SIGUSR1", () => {});
  // A route that waits on an in-process topic holds no handle that would keep Node running.
  setInterval(() => {}, 2 ** 30);
  // Plugins that depend on this version use this copy instead of loading another; see scripts/build/zod.cjs.
  const { major, minor, patch } = z.core.version;
  Object.assign(globalThis, { [Symbol.for(`mqb.zod@${major}.${minor}.${patch}`)]: z });
  // Loaded before the output exists, because it can set NO_COLOR.
  const envFileError = await loadEnvFile(".env", process.env).catch((error: unknown) => error);

  const current: Process = {
    argv,
    stdout: () => process.stdout,
    stderr: () => process.stderr,
    terminal: isatty(2),
    environment: process.env,
    // A getter, so that help works in a deleted directory.
    get cwd() {
      try {
        return process.cwd();
      } catch {
        throw cliErrors.NO_FOLDER({});
      }
    },
    stop: stopSignal(),
    onHangup,
    ...(isatty(0) && isatty(2) ? { ask } : {}),
  };
  const output = new Output(current, process.env);
  maskArguments(argv, output);
  process.on("unhandledRejection", (error) => crash(error, output));
  process.on("uncaughtException", (error) => crash(error, output));
  if (envFileError !== undefined) {
    output.error(envFileError);
    await output.flush();
    process.exit(EXIT.failed);
  }
  process.exit(await main(current, output));
}

/** Every user of the machine can list the arguments of a process. On Linux and macOS, its title replaces them. */
function maskArguments(argv: readonly string[], { redactor }: Output): void {
  redactor.learn([...argv]);
  const masked = argv.map((argument) => redactor.text(argument));
  if (masked.some((argument, index) => argument !== argv[index])) process.title = ["mqb", ...masked].join(" ");
}

/** Aborts on the first SIGINT or SIGTERM. The second one exits immediately. */
function stopSignal(): AbortSignal {
  const controller = new AbortController();
  for (const [name, code] of Object.entries({ SIGINT: EXIT.interrupted, SIGTERM: EXIT.terminated }))
    process.on(name, () => (controller.signal.aborted ? process.exit(code) : controller.abort(name)));
  return controller.signal;
}

/** On a terminal, SIGHUP means that the terminal has closed, so it keeps its default action. */
function onHangup(listener: () => void): () => void {
  if ([0, 1, 2].some(isatty) || process.platform === "win32") return () => {};
  process.on("SIGHUP", listener);
  return () => void process.off("SIGHUP", listener);
}

/** After an uncaught error the state of the routes is unknown, so continuing could lose messages. */
function crash(error: unknown, { redactor, stacks }: Output): void {
  const details = stacks ? stackOf(error) : "\n  hint: RUST_LOG=debug shows the stack trace";
  try {
    writeSync(2, `error: unexpected: ${printable(redactor.text(describeError(error) + details))}\n`);
  } finally {
    process.exit(EXIT.failed);
  }
}

async function ask(question: string): Promise<string> {
  const { createInterface } = await import("node:readline/promises");
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  // In raw mode, Ctrl-C does not send a signal to the process.
  lines.once("SIGINT", () => process.exit(EXIT.interrupted));
  try {
    return await new Promise((resolve, reject) => {
      lines.once("close", () => reject(cliErrors.USAGE({ message: "the input ended before an answer" })));
      lines.question(question).then(resolve, reject);
    });
  } finally {
    lines.close();
  }
}
