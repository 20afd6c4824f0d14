import { readFileSync } from "node:fs";

/** Identifies a process despite pid reuse. */
export interface ProcessStamp {
  readonly pid: number;
  /** Start time in Unix milliseconds. */
  readonly began: number;
}

export function currentProcessStamp(): ProcessStamp {
  return { pid: process.pid, began: Math.round(performance.timeOrigin) };
}

/** Whether the process is still running. A process in another pid namespace counts as exited. */
export function isAlive({ pid, began }: ProcessStamp): boolean {
  const own = currentProcessStamp();
  if (pid === own.pid) return began === own.began;
  try {
    process.kill(pid, 0);
    return !isZombie(pid);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EPERM";
  }
}

/** A killed process remains a zombie indefinitely in a container whose init process does not reap it. */
function isZombie(pid: number): boolean {
  try {
    const fields = readFileSync(`/proc/${pid}/stat`, "latin1");
    // The state follows the parenthesized name, which may contain spaces.
    return /^[ZX]/.test(fields.slice(fields.lastIndexOf(")") + 2));
  } catch {
    return false;
  }
}
