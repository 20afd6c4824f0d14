import { appendFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { fileURLToPath, pathToFileURL } from "node:url";
import { type ProcessEnd, type RunningProcess, runProcess, within } from "@mqb/testkit";

const ROOT = new URL("../../../", import.meta.url);
const CLI = fileURLToPath(new URL("apps/cli/dist/mqb.cjs", ROOT));
const CLOCK = pathToFileURL(fileURLToPath(new URL("clock.mjs", import.meta.url))).href;
const STARTUP_TIMEOUT_MS = 180_000;
/** Twice the shutdown grace period, to allow for a loaded machine. */
const SHUTDOWN_TIMEOUT_MS = 20_000;
const POLL_INTERVAL_MS = 250;

export interface Setup {
  /** The working directory, which also holds the configuration. */
  readonly directory: string;
  /** Plugin directories or files to list in the configuration. */
  readonly plugins: readonly string[];
  /** Builds the route. `draining` selects how it is throttled. */
  readonly route: (draining: boolean) => object;
}

/** The built `mqb` command, running in a child process that is restarted repeatedly. */
export class MqbProcess {
  /** Total reconnects, counted from the logs. Consecutive ones with the same cause count once. */
  reconnects = 0;
  /** Unexpected exits and failed shutdowns. */
  readonly failures: string[] = [];
  private readonly setup: Setup;
  private running: RunningProcess | undefined;

  constructor(setup: Setup) {
    this.setup = setup;
  }

  /** Starts the process unless it is running. Records an unexpected exit. */
  async start(): Promise<void> {
    const { running } = this;
    if (running && !(await hasEnded(running))) return;
    if (running) await this.onUnexpectedExit(running);
    this.running = this.spawn(false);
    await within(this.running.line(/at_(?:least|most)_once|effectively_once/), "the start of mqb", STARTUP_TIMEOUT_MS);
  }

  async kill(): Promise<void> {
    const { running } = this;
    if (!running) return;
    this.running = undefined;
    this.recordExit(running, await running.kill("SIGKILL"));
  }

  /** Sends SIGTERM and expects a prompt exit, which fails only if a fault made it abandon messages. */
  async terminate(): Promise<void> {
    const { running } = this;
    if (!running) return;
    this.running = undefined;
    const startedAt = performance.now();
    const end = await running.kill("SIGTERM");
    const elapsedMs = performance.now() - startedAt;
    const hasAbandoned = end.code === 1 && running.stderr.includes("MQB_HOST_ABANDONED");
    if (end.code !== 0 && !hasAbandoned)
      this.recordFailure(running, `mqb exited with ${end.code ?? end.signal} after SIGTERM`);
    if (elapsedMs > SHUTDOWN_TIMEOUT_MS) this.recordFailure(running, `the shutdown took ${Math.round(elapsedMs)} ms`);
    this.recordExit(running, end);
  }

  /** Runs until every source is empty or `isStalled` reports a stall. */
  async drain(isStalled: () => Promise<boolean>): Promise<void> {
    await this.terminate();
    const running = this.spawn(true);
    while (!(await hasEnded(running))) {
      await Promise.race([running.ended, wait(POLL_INTERVAL_MS)]);
      if (!(await isStalled())) continue;
      this.recordFailure(running, "the drain stalled");
      return this.recordExit(running, await running.kill());
    }
    const end = await running.ended;
    if (end.code !== 0) this.recordFailure(running, `the drain ended with ${end.code ?? end.signal}`);
    this.recordExit(running, end);
  }

  /** Moves the wall clock of the process. Monotonic clocks are unaffected. */
  async jumpClock(): Promise<void> {
    const { running } = this;
    // The next start detects an unexpected exit.
    if (running?.pid !== undefined && !(await hasEnded(running))) process.kill(running.pid, "SIGUSR2");
  }

  async close(): Promise<void> {
    await this.running?.kill();
  }

  private spawn(draining: boolean): RunningProcess {
    const { directory, plugins, route } = this.setup;
    const config = join(directory, "mqb.json");
    writeFileSync(config, JSON.stringify({ plugins, routes: { chaos: route(draining) } }, null, 2));
    const flags = draining ? ["--drain"] : [];
    return runProcess({
      args: ["--import", CLOCK, CLI, "run", "-c", config, "--no-metrics", "--no-ui", ...flags],
      cwd: directory,
      // Reconnects are counted from the log.
      env: { NO_COLOR: "1", RUST_LOG: undefined },
    });
  }

  private async onUnexpectedExit(running: RunningProcess): Promise<void> {
    const end = await running.ended;
    this.running = undefined;
    this.recordFailure(running, `mqb exited unexpectedly with ${end.code ?? end.signal}`);
    this.recordExit(running, end);
  }

  private recordFailure(running: RunningProcess, reason: string): void {
    this.failures.push(
      `${reason}\n${`${running.stdout}${running.stderr}`.trimEnd().split("\n").slice(-15).join("\n")}`,
    );
  }

  private recordExit(running: RunningProcess, { code, signal }: ProcessEnd): void {
    const text = `${running.stdout}${running.stderr}--- ended with ${code ?? signal}\n`;
    appendFileSync(join(this.setup.directory, "mqb.log"), text);
    this.reconnects += text.match(/; retrying/g)?.length ?? 0;
  }
}

async function hasEnded(running: RunningProcess): Promise<boolean> {
  let ended = false;
  running.ended.then(
    () => (ended = true),
    () => (ended = true),
  );
  await new Promise((resolve) => setImmediate(resolve));
  return ended;
}
