import { type Clock, errors } from "@mqb/sdk";
import type { MongoClient } from "mongodb";

/** The wait for a response after which the server is asked whether it still runs the command. */
const INQUIRE_AFTER_MS = 30_000;
/** The time for that inquiry, and for a response that was on its way. */
const GRACE_MS = 20_000;
/** The limit if the server cannot be asked. */
const UNVERIFIED_TIMEOUT_MS = 120_000;

export interface WatchOptions {
  /** Appears in the `platform` of the client's metadata. */
  readonly clientId: string;
  /** Whether an inquiry reaches the server with this address. */
  isPrimary(address: string): boolean;
  readonly clock: Clock;
  readonly target: string;
  fail(error: unknown): void;
}

/**
 * Fails the client if a command exceeds `socketTimeoutMS`. Without that option, a command may take as long as the server
 * reports it as running. The driver's heartbeats use other connections, and it never settles a command whose socket closes
 * just before it is written.
 */
export function watchCommands(client: MongoClient, { clientId, isPrimary, clock, target, fail }: WatchOptions): void {
  const { socketTimeoutMS: limitMs, maxPoolSize } = client.options;
  const timers = new Map<string, () => void>();
  const timeOut = (ms: number): void => {
    const hint = "set a higher socketTimeoutMS in the URL if commands need more time";
    fail(errors.TIMEOUT({ target, reason: `a command had no response for ${ms} ms` }, { hint }));
  };
  const watch = (key: string, address: string): void => {
    const after = (ms: number, next: () => void) => timers.set(key, clock.timer(ms, next));
    if (limitMs) {
      after(limitMs, () => timeOut(limitMs));
      return;
    }
    after(INQUIRE_AFTER_MS, () => {
      let state: "running" | "absent" | "unknown" = isPrimary(address) && maxPoolSize !== 1 ? "absent" : "unknown";
      hasLongCommand(client, clientId).then(
        (isRunning) => isRunning && (state = "running"),
        (error: Error) => error.name === "MongoServerError" && (state = "unknown"),
      );
      after(GRACE_MS, () => {
        const waitedMs = INQUIRE_AFTER_MS + GRACE_MS;
        if (state === "running") watch(key, address);
        else if (state === "absent") timeOut(waitedMs);
        else after(UNVERIFIED_TIMEOUT_MS - waitedMs, () => timeOut(UNVERIFIED_TIMEOUT_MS));
      });
    });
  };
  client.on("connectionCheckedOut", ({ address, connectionId }) => watch(`${address} ${connectionId}`, address));
  client.on("connectionCheckedIn", ({ address, connectionId }) => {
    timers.get(`${address} ${connectionId}`)?.();
    timers.delete(`${address} ${connectionId}`);
  });
  client.on("topologyClosed", () => {
    for (const cancel of timers.values()) cancel();
  });
}

/** Every user may list their own operations. Heartbeats, inquiries and the short commands of other routes do not count. */
async function hasLongCommand(client: MongoClient, clientId: string): Promise<boolean> {
  const $match = {
    "clientMetadata.platform": { $regex: clientId },
    "command.maxAwaitTimeMS": { $exists: false },
    ns: { $ne: "admin.$cmd.aggregate" },
    secs_running: { $gte: 2 },
  };
  const stages = [{ $currentOp: { localOps: true } }, { $match }, { $limit: 1 }, { $project: { opid: 1 } }];
  return (await client.db("admin").aggregate(stages, { readPreference: "primary" }).toArray()).length > 0;
}
