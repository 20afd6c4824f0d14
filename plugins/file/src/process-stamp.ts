import { hasExited } from "@mqb/sdk/unstable";

/** Names the process that wrote a temporary file. */
export interface ProcessStamp {
  readonly pid: number;
  /** Start time in Unix milliseconds. */
  readonly began: number;
}

export const OWN_STAMP: ProcessStamp = { pid: process.pid, began: Math.round(performance.timeOrigin) };

/** Whether the writer has exited. A restarted container reuses the pid, so this process compares start times. */
export function isAbandoned({ pid, began }: ProcessStamp): boolean {
  return pid === OWN_STAMP.pid ? began !== OWN_STAMP.began : hasExited({ pid });
}
