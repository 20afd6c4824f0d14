import type { OpenContext } from "@mqb/core/plugin";

type Context = Partial<Pick<OpenContext, "local">>;

/** The number of requests that can wait for the next route of a listener. */
export const MAX_WAITING_REQUESTS = 4096;

/** Keeps a listener open between two routes: calls `release` when `successor` resolves, or earlier if the port is needed. */
export function holdPort(context: Context, port: number, successor: Promise<void>, release: () => Promise<void>): void {
  const holds = holdsOf(context, port);
  let released: Promise<unknown> | undefined;
  const end = () =>
    (released ??= release()
      .catch(() => {})
      .then(() => holds.delete(end)));
  holds.add(end);
  void successor.then(end);
}

/**
 * Closes a listener that only `holdPort` keeps open, for a route that needs the port with other settings.
 * @returns Whether the port was held.
 */
export async function releasePort(context: Context, port: number): Promise<boolean> {
  const holds = [...holdsOf(context, port)];
  await Promise.all(holds.map((end) => end()));
  return holds.length > 0;
}

/**
 * Makes the HTTP listeners of a bridge respond with 503 for paths without a route. A shared listener stays open until its last
 * route has stopped, and clients would not retry a 404 at another replica.
 */
export function announceShutdown(bridge: Context): void {
  shutdownOf(bridge).hasBegun = true;
}

export function shutdownOf({ local }: Context): { hasBegun: boolean } {
  const create = () => ({ hasBegun: false });
  return local?.("listener shutdown", create) ?? create();
}

function holdsOf({ local }: Context, port: number): Set<() => Promise<unknown>> {
  return local?.(`held port ${port}`, () => new Set()) ?? new Set();
}
