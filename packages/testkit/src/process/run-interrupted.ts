import { setTimeout as pause } from "node:timers/promises";
import { integer, type Random } from "../random.ts";
import { type ProcessOptions, runProcess } from "./run-process.ts";

export interface InterruptOptions extends ProcessOptions {
  /** The number of interruptions before the final run. */
  readonly times: number;
  /** Chooses the timing and the signal (SIGKILL or SIGTERM). */
  readonly random: Random;
  /** Polled for a number that changes when the program makes progress. */
  progress(): Promise<number>;
  /** Called before each run with its number. */
  before?(run: number): Promise<void>;
}

const POLL_MS = 5;
/** Maximum delay between progress and the interruption. */
const WITHIN_MS = 60;

/**
 * Runs a program repeatedly and interrupts it shortly after it makes progress. The last run must exit with 0. Returns
 * the number of runs that were actually interrupted.
 */
export async function runInterrupted(options: InterruptOptions): Promise<number> {
  const { times, random, progress, before, ...process } = options;
  let broken = 0;
  for (let run = 0; ; run++) {
    await before?.(run);
    const start = await progress();
    await using running = runProcess(process);
    let isOver = false;
    const over = (): void => {
      isOver = true;
    };
    running.ended.then(over, over);
    if (run < times) {
      // Always yield to the event loop, or a synchronous `progress` would starve the exit event.
      do await pause(POLL_MS);
      while (!isOver && (await progress()) === start);
      await pause(integer(random, 0, WITHIN_MS));
      if (isOver) continue;
      // After SIGTERM the program may exit with 0.
      await running.kill(random() < 0.5 ? "SIGKILL" : "SIGTERM");
      broken++;
      continue;
    }
    const { code, signal } = await running.ended;
    if (code === 0) return broken;
    throw new Error(`it ended with ${code ?? signal} by itself\n${running.stdout}${running.stderr}`);
  }
}
