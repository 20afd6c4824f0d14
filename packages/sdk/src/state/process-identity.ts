import { readFileSync, readlinkSync } from "node:fs";
import { hostname } from "node:os";

/** Identifies the owner of a lease or a file where no operating-system lock is available. Only `pid` is required. */
export interface ProcessIdentity {
  readonly pid: number;
  /** Default: this host. */
  readonly host?: string | undefined;
  /** Start time in clock ticks since boot, which detects a reused pid. Linux only. */
  readonly started?: string | undefined;
  /** A time in Unix milliseconds at which the process was running. It detects a reused pid where `started` is unknown. */
  readonly runningAt?: number | undefined;
  /** Containers can share a host name without sharing pids. Linux only. Default: this namespace. */
  readonly pidNamespace?: string | undefined;
}

/** Allows for clock adjustments and the rounding of the boot time. */
const TOLERANCE_MS = 2000;
/** The unit of times in /proc. */
const MS_PER_TICK = 10;

/** Returns the identity of this process. */
export function currentProcess(): ProcessIdentity & { readonly host: string } {
  return { pid: process.pid, host: hostname(), started: statusOf(process.pid)?.started, pidNamespace: ownNamespace() };
}

/** Whether the process is known to have exited. Always false for another host or PID namespace. */
export function hasExited({ pid, host, started, runningAt, pidNamespace }: ProcessIdentity): boolean {
  if (host !== undefined && host !== hostname()) return false;
  if (pidNamespace !== undefined && pidNamespace !== ownNamespace()) return false;
  try {
    process.kill(pid, 0);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ESRCH") return true;
  }
  const status = statusOf(pid);
  if (!status) return false;
  // A zombie persists in a container whose init process does not reap children.
  if (status.isZombie) return true;
  if (started !== undefined) return started !== status.started;
  return runningAt !== undefined && startedAfter(status.started, runningAt);
}

function startedAfter(ticks: string, time: number): boolean {
  const bootSeconds = /^btime (\d+)$/m.exec(fromProcfs(() => readFileSync("/proc/stat", "latin1")) ?? "")?.[1];
  return bootSeconds !== undefined && 1000 * Number(bootSeconds) + MS_PER_TICK * Number(ticks) > time + TOLERANCE_MS;
}

function ownNamespace(): string | undefined {
  return fromProcfs(() => readlinkSync("/proc/self/ns/pid"));
}

function statusOf(pid: number): { readonly isZombie: boolean; readonly started: string } | undefined {
  const line = fromProcfs(() => readFileSync(`/proc/${pid}/stat`, "latin1"));
  if (line === undefined) return undefined;
  // Field 2 is a parenthesized name that may contain spaces. Field 3 is the state, and field 22 the start time.
  const fields = line.slice(line.lastIndexOf(")") + 2).split(" ");
  return { isZombie: fields[0] === "Z" || fields[0] === "X", started: fields[19]! };
}

/** Returns `undefined` on a system without procfs. */
function fromProcfs(read: () => string): string | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
