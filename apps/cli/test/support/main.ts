import { EventEmitter } from "node:events";
import { Writable } from "node:stream";
import { main, type Process } from "../../src/main.ts";
import { metricsEnvironment } from "./cli.ts";

export interface MainOptions extends Partial<Pick<Process, "stop" | "ask">> {
  readonly cwd: string;
  readonly env?: NodeJS.ProcessEnv;
}

export interface MainResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface RunningMain {
  readonly done: Promise<MainResult>;
  /** Resolves with the stream's content when it matches. Rejects if the command ends first. */
  waitFor(pattern: RegExp, stream?: "stdout" | "stderr"): Promise<string>;
  /** Has the effect of SIGTERM. */
  stop(): Promise<MainResult>;
}

/** Starts a command line in this process. Rows that a sink writes to standard output are not captured. */
export function startMain(argv: readonly string[], { env = {}, ...options }: MainOptions): RunningMain {
  const text = { stdout: "", stderr: "" };
  const events = new EventEmitter();
  const capture = (name: keyof typeof text): Writable =>
    new Writable({
      write(chunk, _encoding, callback) {
        text[name] += String(chunk);
        events.emit("write");
        callback();
      },
    });
  const [stdout, stderr] = [capture("stdout"), capture("stderr")];
  const controller = new AbortController();
  const streams = { stdout: () => stdout, stderr: () => stderr, terminal: false };
  const environment = { ...metricsEnvironment(argv), ...env };
  const done = main({ argv, environment, stop: controller.signal, ...streams, ...options }).then((code) => ({
    code,
    ...text,
  }));
  return {
    done,
    waitFor: (pattern, stream = "stderr") =>
      new Promise((resolve, reject) => {
        const check = (): void => void (pattern.test(text[stream]) && resolve(text[stream]));
        events.on("write", check);
        check();
        void done.then(() => reject(new Error(`ended before ${pattern} appeared:\n${text.stderr}`)));
      }),
    stop() {
      controller.abort();
      return done;
    },
  };
}

export function runMain(argv: readonly string[], options: MainOptions): Promise<MainResult> {
  return startMain(argv, options).done;
}
