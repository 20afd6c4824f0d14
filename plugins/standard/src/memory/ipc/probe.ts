import { constants } from "node:fs";
import { access, lstat } from "node:fs/promises";
import { dirname } from "node:path";
import { describeError } from "@mqb/sdk";
import type { ProbeContext, ProbeResult } from "@mqb/sdk/commands";
import type { IpcAddress } from "../address.ts";
import { isListening } from "./claim.ts";
import { resolveConnectPath, type SocketEnvironment, START_CONSUMER_HINT, socketEnvironment } from "./socket-path.ts";

/** Checks whether the socket is usable, without creating directories or leaving a connection open. */
export async function probeIpc(
  address: IpcAddress,
  { side }: Pick<ProbeContext, "side">,
  environment: SocketEnvironment = socketEnvironment(),
): Promise<readonly ProbeResult[]> {
  const path = await resolveConnectPath(address, environment).catch(() => undefined);
  const identity = `memory ${path ?? address.url}`;
  let live: boolean;
  try {
    live = path !== undefined && (await isListening(path));
  } catch (error) {
    return [{ check: "reachable", ok: false, detail: `${path}: ${describeError(error)}`, identity }];
  }
  if (side === "output") {
    const detail = live ? `a consumer is listening on ${path}` : `no consumer is listening on ${path ?? address.url}`;
    return [{ check: "reachable", ok: live, detail, identity, ...(live ? {} : { hint: START_CONSUMER_HINT }) }];
  }
  if (live) {
    const hint = "this is expected if the route is already running; otherwise use another address";
    return [{ check: "free", ok: false, detail: `another consumer is listening on ${path}`, hint, identity }];
  }
  if (path === undefined || address.kind === "pipe") {
    return [{ check: "free", ok: true, detail: `no consumer is listening on ${address.url}`, identity }];
  }
  return [{ ...(await writable(path)), identity }];
}

async function writable(path: string): Promise<ProbeResult> {
  const found = await lstat(path).catch(() => undefined);
  if (found && !found.isSocket()) return { check: "free", ok: false, detail: `${path} exists and is not a socket` };
  let directory = dirname(path);
  for (;;) {
    try {
      await access(directory, constants.W_OK | constants.X_OK);
      return { check: "writable", ok: true, detail: `a socket can be created at ${path}` };
    } catch (error) {
      const missing = (error as NodeJS.ErrnoException).code === "ENOENT";
      if (!missing || directory === dirname(directory)) {
        return { check: "writable", ok: false, detail: `${directory}: ${describeError(error)}` };
      }
      directory = dirname(directory);
    }
  }
}
