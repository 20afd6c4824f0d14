import { setTimeout as delay } from "node:timers/promises";
import { integer, type Random } from "../random.ts";
import { type ProcessOptions, runProcess } from "./run-process.ts";

export interface InterruptOptions extends ProcessOptions {
  /** The number of interruptions before the final run. */
  readonly times: number;
  /** Appended to `args` in the final run. A program that exits only with them cannot finish before its interruption. */
  readonly finalArgs?: readonly string[];
  /** Chooses the timing and the signal (SIGKILL or SIGTERM). */
  readonly random: Random;
  /** Polled for a number that changes when the program makes progress. */
  progress(): Promise<number>;
  /** Called before each run with its number. */
  before?(run: number): Promise<void>;
}

const POLL_MS = 5;
/** Maximum delay between progress and the interruption. */
const MAX_DELAY_MS = 60;

/**
 * Runs a program repeatedly and interrupts it shortly after it makes progress. The last run must exit with 0. Returns
 * the number of runs that were actually interrupted.
 */
export async function runInterrupted(options: InterruptOptions): Promise<number> {
  const { times, random, progress, before, finalArgs = [], ...process } = options;
  let interrupted = 0;
  for (let run = 0; ; run++) {
    await before?.(run);
    const start = await progress();
    await using running = runProcess(run < times ? process : { ...process, args: [...process.args, ...finalArgs] });
    let exited = false;
    const onExit = (): void => {
      exited = true;
    };
    running.ended.then(onExit, onExit);
    if (run < times) {
      // Always yield to the event loop, or a synchronous `progress` would starve the exit event.
      do await delay(POLL_MS);
      while (!exited && (await progress()) === start);
      await delay(integer(random, 0, MAX_DELAY_MS));
      if (exited) continue;
      // After SIGTERM the program may exit with 0.
      await running.kill(random() < 0.5 ? "SIGKILL" : "SIGTERM");
      interrupted++;
      continue;
    }
    const { code, signal } = await running.ended;
    if (code === 0) return interrupted;
    throw new Error(`the last run exited with ${code ?? signal}\n${running.stdout}${running.stderr}`);
  }
}
