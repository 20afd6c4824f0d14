import { within } from "../contract/abort.ts";
import type { Consumer, Publisher } from "../contract/endpoint.ts";
import { describeError } from "../errors/mqb-error.ts";
import type { OpenScope } from "./scope.ts";

type RouteScope = Pick<OpenScope, "route" | "bridge">;

export type Closable = Pick<Consumer | Publisher, "close">;

const CLOSE_TIMEOUT_MS = 2000;

/** Closes an endpoint with a timeout. Logs failures and never rejects. */
export async function closeEndpoint(end: Closable, name: string, { bridge }: RouteScope): Promise<void> {
  const { clock, log } = bridge;
  try {
    if (await within(clock, CLOSE_TIMEOUT_MS, (async () => await end.close())())) return;
    log.warn(`the ${name} did not close within ${CLOSE_TIMEOUT_MS} ms`);
  } catch (error) {
    log.warn(`closing the ${name} failed: ${describeError(error)}`);
  }
}

/** Disposes the session values of a route that has ended. */
export async function disposeSessions({ sessions, ...scope }: RouteScope & Pick<OpenScope, "sessions">): Promise<void> {
  for (const [path, session] of sessions) {
    for (const value of session.clear()) {
      await closeEndpoint({ close: async () => await value[Symbol.asyncDispose]() }, path, scope);
    }
  }
}
