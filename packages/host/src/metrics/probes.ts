import type { RouteStatus } from "@mqb/core";

const FAILURE_CONDITIONS = {
  /** Restarting the process does not repair an endpoint, so liveness ignores the routes. */
  "/live": () => false,
  /** A route that is reconnecting stays ready: an outage of a sink affects every replica alike. */
  "/ready": ({ state }: RouteStatus) => ["idle", "connecting", "stopping", "failed"].includes(state),
  "/health": ({ healthy }: RouteStatus) => !healthy,
};

/** Evaluates a probe. The body of a 503 has one line per route that fails it. */
export function probe(
  path: keyof typeof FAILURE_CONDITIONS,
  routes: readonly RouteStatus[],
): { status: 200 | 503; body: string } {
  const lines = routes.filter(FAILURE_CONDITIONS[path]).map((route) => `${route.name}: ${reasonOf(route)}\n`);
  return lines.length === 0 ? { status: 200, body: "OK\n" } : { status: 503, body: lines.join("") };
}

/** Probes need no token, so they never include the text of an error. */
function reasonOf({ state, errorCode }: RouteStatus): string {
  const condition = state === "running" ? "unhealthy" : state;
  return errorCode === undefined ? condition : `${condition} ${errorCode}`;
}
