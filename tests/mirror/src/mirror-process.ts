import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { resolve } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";

/** The launcher of a checkout. `MQB_FUZZ_CLI` selects another one. */
const CLI = resolve(process.env["MQB_FUZZ_CLI"] || fileURLToPath(new URL("../../../mqb", import.meta.url)));

const MAX_CAUSE_LENGTH = 240;

/** The error with which a process ended, including its hint. */
export function errorIn(lines: readonly string[]): string {
  return lines.slice(lines.findLastIndex((line) => /^error/.test(line))).join("\n");
}

/** The first line of an error without the names, keys and numbers that differ between runs. */
export function causeOf(error: string): string {
  const [line = ""] = error.split("\n");
  const reason = line.replace(/^.*stopped at .*?: /, "");
  return reason.replace(/\{.*?\}|"[^"]*"|\S*\d\S*/g, "…").slice(0, MAX_CAUSE_LENGTH);
}

/** One `mqb copy` process. It is running, suspended for a limited time, or has ended. */
export class MirrorProcess implements AsyncDisposable {
  readonly lines: string[] = [];
  /** Resolves with the exit code, or the name of the fatal signal, after the last line was read. */
  readonly ended: Promise<number | string>;
  hasEnded = false;
  /** Whether it was sent SIGTERM or SIGKILL. */
  wasSignaled = false;
  private readonly child: ChildProcess;

  constructor(home: string, args: readonly string[], onLine: (line: string) => void) {
    const env = { ...process.env, HOME: home, MQB_NO_BUILD: "1", NO_COLOR: "1", RUST_LOG: undefined };
    const child = spawn(process.execPath, [CLI, "copy", ...args], { cwd: home, env });
    this.child = child;
    for (const input of [child.stdout, child.stderr])
      createInterface({ input }).on("line", (line) => {
        this.lines.push(line);
        onLine(line);
      });
    this.ended = once(child, "close").then(([code, signal]) => {
      this.hasEnded = true;
      return code ?? signal;
    });
  }

  signal(signal: "SIGTERM" | "SIGKILL"): void {
    if (this.child.kill(signal)) this.wasSignaled = true;
  }

  /** A timer resumes the process, because the workload may wait for one of its locks. */
  suspend(ms: number): void {
    this.child.kill("SIGSTOP");
    setTimeout(() => this.child.kill("SIGCONT"), ms).unref();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.signal("SIGKILL");
    await this.ended;
  }
}
