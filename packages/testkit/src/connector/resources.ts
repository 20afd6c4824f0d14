import { createHook } from "node:async_hooks";
import { readdirSync, readlinkSync } from "node:fs";
import { sep } from "node:path";
import { eventually } from "../wait.ts";

/**
 * Tracks the handles opened by a test that keep the process alive: timers, sockets, servers, workers and child
 * processes.
 */
export interface HandleTracker extends Disposable {
  /** Waits until all are closed. Returns those still open after the timeout. */
  leaked(timeoutMs: number): Promise<string[]>;
}

interface Referenced {
  hasRef(): boolean;
}

/** Starts tracking handles. Those already open are ignored. */
export function trackHandles(): HandleTracker {
  const opened = new Map<number, { readonly type: string; readonly resource: Referenced }>();
  let watching = true;
  const hook = createHook({
    init(id, type, _, resource) {
      if (watching && type !== "Immediate" && isReferenced(resource)) opened.set(id, { type, resource });
    },
    destroy(id) {
      opened.delete(id);
    },
  }).enable();
  const alive = (): string[] =>
    [...opened.values()].filter(({ resource }) => resource.hasRef()).map(({ type }) => type);
  return {
    async leaked(timeoutMs) {
      watching = false;
      // Poll, because closing is asynchronous and the test runner has its own timers.
      let last: string[] = [];
      await eventually(() => (last = alive()).length === 0, "everything to be closed", timeoutMs).catch(() => {});
      return last;
    },
    [Symbol.dispose]() {
      hook.disable();
    },
  };
}

/** The files in a directory that this process has open. Always empty on platforms other than Linux. */
export function openFiles(directory: string): string[] {
  let descriptors: string[];
  try {
    descriptors = readdirSync("/proc/self/fd");
  } catch {
    return [];
  }
  return descriptors.map(linkTarget).filter((path) => path === directory || path.startsWith(directory + sep));
}

function linkTarget(descriptor: string): string {
  try {
    return readlinkSync(`/proc/self/fd/${descriptor}`);
  } catch {
    return "";
  }
}

function isReferenced(resource: object): resource is Referenced {
  return typeof (resource as Partial<Referenced>).hasRef === "function";
}
