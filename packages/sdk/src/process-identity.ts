import { readFile, readlink } from "node:fs/promises";
import { hostname } from "node:os";

/** Identifies the holder of a lease in a shared store, where no operating-system lock is available. */
export interface ProcessIdentity {
  readonly pid: number;
  readonly host: string;
  /** Start time, which detects a reused pid. Linux only. */
  readonly started: string | undefined;
  /** Containers can share a host name without sharing pids. Linux only. */
  readonly pidNamespace?: string | undefined;
}

/** Returns the identity of this process. */
export async function currentProcess(): Promise<ProcessIdentity> {
  return {
    pid: process.pid,
    host: hostname(),
    started: await startOf(process.pid),
    pidNamespace: await ownPidNamespace(),
  };
}

/** Whether the process is known to have exited. Always false for another host or PID namespace. */
export async function hasExited({ pid, host, started, pidNamespace }: ProcessIdentity): Promise<boolean> {
  if (host !== hostname()) return false;
  if (pidNamespace !== undefined && pidNamespace !== (await ownPidNamespace())) return false;
  try {
    process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "ESRCH";
  }
  const now = await startOf(pid);
  if (now === EXITED) return true;
  return started !== undefined && now !== undefined && now !== started;
}

function ownPidNamespace(): Promise<string | undefined> {
  return readlink("/proc/self/ns/pid").catch(() => undefined);
}

const EXITED = "gone";

/** Start time in clock ticks, or undefined without procfs. */
async function startOf(pid: number): Promise<string | undefined> {
  try {
    const fields = await readFile(`/proc/${pid}/stat`, "utf8");
    // Field 2 is a parenthesized name that may contain spaces; field 22 is the start time.
    const rest = fields.slice(fields.lastIndexOf(")") + 2).split(" ");
    // A zombie persists in a container whose init process does not reap children.
    return rest[0] === "Z" || rest[0] === "X" ? EXITED : rest[19];
  } catch {
    return undefined;
  }
}
