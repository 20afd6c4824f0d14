import { readFile, rm, writeFile } from "node:fs/promises";
import { type ConnectorContext, errors, once } from "@mqb/sdk";
import { hasExited } from "@mqb/sdk/unstable";
import { acquireFileLock } from "@mqb/state";
import type { Config } from "./config.ts";
import { codeOf } from "./errors.ts";
import { GUARD_SUFFIX } from "./names.ts";
import type { Spool } from "./spool.ts";

/** Long enough for a previous holder to finish closing. */
const HANDOVER_MS = 1000;

export interface RoleLock {
  /** The previous holder exited without releasing the lock. */
  readonly recovered: boolean;
  release(): Promise<void>;
}

const NO_LOCK: RoleLock = { recovered: false, release: async () => {} };

/**
 * Claims the producer or consumer role. The pid file excludes mq-bridge. An operating-system lock next to it excludes
 * other mqb processes, also in containers whose pids are not visible.
 */
export async function claimRole(context: ConnectorContext<Config, Spool>, file: string): Promise<RoleLock> {
  const { client, config, target, log } = context;
  if (config.claim === "off") return NO_LOCK;
  const path = client.path(file);
  const result = await tryLock(path, config.claim === "exclusive" ? HANDOVER_MS : 0);
  if ("release" in result) return result;
  const reason = `the lock file ${path} is held by ${result.holder}`;
  if (config.claim === "exclusive") {
    throw errors.UNAVAILABLE({ target, reason }, { hint: "stop that process; if it is not running, delete the file" });
  }
  log.warn(`${target}: ${reason}; continuing without a lock because of claim: warn`);
  return NO_LOCK;
}

async function tryLock(path: string, waitMs: number): Promise<RoleLock | { readonly holder: string }> {
  const previousGuard = await readFile(path + GUARD_SUFFIX, "utf8").catch(() => undefined);
  const guard = await acquireFileLock(path, waitMs);
  if ("holder" in guard) return guard;
  let acquired = false;
  try {
    const holder = await readHolder(path);
    if (holder) {
      // An abandoned guard proves that its owner is gone, even if a reboot reused the pid or truncated the file.
      const abandoned = holder.pid ? previousGuard?.startsWith(`process ${holder.pid} `) : previousGuard !== undefined;
      if (holder.isAlive && !abandoned) return { holder: holder.description };
      await rm(path, { force: true });
    }
    await writeFile(path, String(process.pid), { flag: "wx" });
    acquired = true;
    return {
      recovered: holder !== undefined,
      release: once(async () => {
        try {
          await rm(path, { force: true });
        } finally {
          await guard.release();
        }
      }),
    };
  } finally {
    if (!acquired) await guard.release();
  }
}

export interface Holder {
  readonly pid: number | undefined;
  /** Also true if the file is unreadable. */
  readonly isAlive: boolean;
  readonly description: string;
}

/** Reads a pid file. Returns `undefined` if there is none. */
export async function readHolder(path: string): Promise<Holder | undefined> {
  const text = await readFile(path, "utf8").catch((error: unknown) => (codeOf(error) === "ENOENT" ? undefined : ""));
  if (text === undefined) return undefined;
  if (!/^[1-9]\d{0,9}$/.test(text.trim())) return { pid: undefined, isAlive: true, description: "an unknown process" };
  const pid = Number(text);
  const isAlive = !hasExited({ pid });
  return { pid, isAlive, description: `process ${pid}` };
}
