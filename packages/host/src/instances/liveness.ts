import { readFileSync } from "node:fs";
import type { InstanceRecord } from "./record.ts";

/** Allows for clock adjustments and the rounding of the boot time. */
const TOLERANCE_MS = 2000;
/** The unit of times in /proc. */
const TICKS_PER_SECOND = 100;

/**
 * Whether a process has exited without removing its record. A process with the same pid that started after the record
 * was created is a different one. Returns `false` if this cannot be determined.
 */
export function hasExited({ pid, started_at_ms: announced }: Pick<InstanceRecord, "pid" | "started_at_ms">): boolean {
  if (pid === process.pid) return false;
  try {
    process.kill(pid, 0);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ESRCH") return true;
  }
  const found = startTimeOf(pid);
  return found === "dead" || (found !== undefined && found > announced + TOLERANCE_MS);
}

/** The start time in Unix milliseconds, or `dead` for a zombie. */
function startTimeOf(pid: number): number | "dead" | undefined {
  try {
    const fields = readFileSync(`/proc/${pid}/stat`, "latin1");
    // The second field is a parenthesized name that may contain spaces. The start time is field 22.
    const rest = fields.slice(fields.lastIndexOf(")") + 2).split(" ");
    if (rest[0] === "Z" || rest[0] === "X") return "dead";
    const booted = /^btime (\d+)$/m.exec(readFileSync("/proc/stat", "latin1"))?.[1];
    return booted === undefined ? undefined : 1000 * (Number(booted) + Number(rest[19]) / TICKS_PER_SECOND);
  } catch {
    return undefined;
  }
}
